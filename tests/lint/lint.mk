# The linters, and the formatter.

HEADERS  := $(sort $(wildcard src/*/*.h))

# `make quick` picks its tests from these.
QUICK_PARTS = $(ALL_PARTS) $(SLOW_PARTS) chaos

.PHONY: lint quick format .lint-rules .lint-tools

# run-lint OBJECTS,ARGUMENTS: run lint.sh, and compile with both compilers in any case.  lint.sh uses
# one processor and takes longest, so it starts first.
run-lint = $(MAKE) --no-print-directory -k .lint-rules $(1) LINT_ARGUMENTS='$(2)'

.lint-rules:
	@$(EXPORT) CC=$(call quote,$(CC)) CHECK_PARTS='$(QUICK_PARTS)' LINT_FLAGS="$(STANDARD) -Isrc $(subst ",\",$(RLOCK_CPPFLAGS))" \
	    bash tests/lint/lint.sh $(LINT_ARGUMENTS)

lint: $(B)/rlock $(if $(LUA),$(B)/script_data.o) .lint-tools
	+@$(call run-lint,$(LINT_OBJS))

BASE    ?=
CHANGED  = $(call once,CHANGED,bash tests/lint/changed.sh $(BASE))
BELONGS  = python3 -I -B tests/lint/belongs.py '$(QUICK_PARTS)'
quick: $(B)/rlock .lint-tools
	@bash tests/lint/changed.sh $(BASE) >/dev/null # CHANGED would hide that BASE is not a commit
	+@$(call run-lint,$(filter $(CHANGED:%=$(B)/lint/gcc/%.o) $(CHANGED:%=$(B)/lint/clang/%.o),$(LINT_OBJS)),--only $(CHANGED))
	@tests=$$($(BELONGS) $(CHANGED)) && set -- $(if $(filter-out %.md man/% blocks/%,$(CHANGED)),unit) $$tests && \
	{ [ $$# = 0 ] || $(MAKE) --no-print-directory check T="$$*"; }
	@$(BELONGS) --release $(CHANGED)

format:
	bash tests/lint/format.sh -i

# Every source with both compilers, and every header alone; warnings are errors.  With WERROR, the
# build has already compiled some of the sources in that way.
BUILT_SRC := $(SRC) $(UNIT_SRC) $(SIM_SRC) $(if $(LUA),$(B)/script_data.c)
LINT_SRC  := $(BUILT_SRC) $(PROG_SRC) $(BENCH_SRC) $(FUZZ_SRC) $(CHAOS_SRC) $(HEADERS)
LINT_OBJS := $(patsubst %,$(B)/lint/gcc/%.o,$(filter-out $(if $(WERROR),$(BUILT_SRC)),$(LINT_SRC))) \
	$(LINT_SRC:%=$(B)/lint/clang/%.o)
lint quick: $(if $(WERROR),$(patsubst tests/%.c,$(B)/%.o,$(UNIT_SRC) $(SIM_SRC)))

LINT_COMPILE = @mkdir -p $(@D) && $(1) $(RLOCK_CPPFLAGS) $(LUA_CFLAGS) $(RLOCK_CFLAGS) -Werror \
	-O2 $(DEPEND) $(CPPFLAGS) -x c $<

$(B)/lint/gcc/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(CC)) -c -o $@

# GCC finds some faults only while it optimizes, but Clang finds them while it parses.
$(B)/lint/clang/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(CLANG)) -fsyntax-only && touch $@

ifneq ($(filter $(B)/lint/%,$(MAKECMDGOALS)),)
-include $(LINT_OBJS:.o=.d)
endif

.lint-tools:
	@bash tests/lint/tools.sh '$(CLANG)'
