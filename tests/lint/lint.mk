# The linters, and the formatter.

HEADERS  := $(sort $(wildcard src/*/*.h))

.PHONY: lint quick format .lint-rules .lint-tools

# run-lint OBJECTS,ARGUMENTS: run lint.sh, and compile with both compilers in any case.  lint.sh uses
# one processor and takes longest, so it starts first.
run-lint = $(MAKE) --no-print-directory -k .lint-rules $(1) LINT_ARGUMENTS='$(2)'

.lint-rules:
	@$(EXPORT) CC=$(call quote,$(CC)) CHECK_PARTS='$(CHECK_PARTS) $(SLOW_PARTS)' LINT_FLAGS="$(STANDARD) -Isrc $(subst ",\",$(RLOCK_CPPFLAGS))" \
	    bash tests/lint/lint.sh $(LINT_ARGUMENTS)

lint: $(B)/rlock $(if $(LUA),$(B)/script_data.o) .lint-tools
	+@$(call run-lint,$(LINT_OBJS))

BASE    ?=
CHANGED  = $(call once,CHANGED,bash tests/lint/changed.sh $(BASE))
quick: $(B)/rlock .lint-tools
	+@$(call run-lint,$(filter $(CHANGED:%=$(B)/lint/gcc/%.o) $(CHANGED:%=$(B)/lint/clang/%.o),$(LINT_OBJS)),--only $(CHANGED))
	@tests=$$(python3 -I -B tests/lint/belongs.py '$(CHECK_PARTS) $(SLOW_PARTS)' $(CHANGED)) && \
	$(MAKE) --no-print-directory check T="unit $$tests"

format:
	bash tests/lint/format.sh -i

# Every source with both compilers, and every header alone; warnings are errors.
LINT_SRC  := $(SRC) $(UNIT_SRC) $(PROG_SRC) $(BENCH_SRC) $(FUZZ_SRC) $(CHAOS_SRC) $(SIM_SRC) $(if $(LUA),$(B)/script_data.c)
LINT_OBJS := $(LINT_SRC:%=$(B)/lint/gcc/%.o) $(LINT_SRC:%=$(B)/lint/clang/%.o) \
	$(HEADERS:%=$(B)/lint/gcc/%.o) $(HEADERS:%=$(B)/lint/clang/%.o)
LINT_COMPILE = @mkdir -p $(@D) && $(1) $(RLOCK_CPPFLAGS) $(LUA_CFLAGS) $(RLOCK_CFLAGS) -Werror \
	-O2 $(DEPEND) $(CPPFLAGS) -x c -c -o $@ $<

$(B)/lint/gcc/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(CC))

$(B)/lint/clang/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(CLANG))

ifneq ($(filter $(B)/lint/%,$(MAKECMDGOALS)),)
-include $(LINT_OBJS:.o=.d)
endif

.lint-tools:
	@bash tests/lint/tools.sh '$(CLANG)'
