# Builds and runs the tests.  tests/README.md says what each directory is for.

JOBS    ?= $(shell sh tests/lib/processors.sh)
ROUNDS  ?=
T       ?=
TITLE   :=
export RLOCK_TITLE = $(value TITLE)
RLOCK   ?= $(abspath $(B))/rlock
GCC     ?= gcc
CLANG   ?= clang

UNIT_SRC := $(sort $(wildcard tests/unit/test_*.c))
PROG_SRC := $(sort $(wildcard tests/progs/*.c))
CHAOS_SRC := $(sort $(wildcard tests/chaos/*.c))
UNITS    := $(UNIT_SRC:tests/%.c=$(B)/%)
PROGS    := $(PROG_SRC:tests/%.c=$(B)/%)
LIB_OBJS := $(filter-out $(B)/src/main.o,$(OBJS))

EXPORT    = RLOCK='$(RLOCK)' RLOCK_BUILD='$(abspath $(B))' RLOCK_CONFIG=/dev/null
# TEST_JOBS files run at the same time.  Those of `make check` wait for most of their time.
# The default is at most 16, because a container may not show the limit on its processors.
given-or  = $(if $(filter file,$(origin JOBS)),$$(($(1) < 16 ? $(1) : 16)),$(JOBS))
TEST_JOBS = $(call given-or,$(JOBS) + 1)
check quick: TEST_JOBS = $(call given-or,$(JOBS) * $(if $(SAN),2,4))
RUN_TESTS = $(EXPORT) JOBS=$(TEST_JOBS) bash tests/lib/run-tests.sh

# What `make check` runs, and what that needs.
CHECK_PARTS = endings net releases run lock docs script $(if $(SAN),,sim) unit
CHECK_NEEDS = $(B)/rlock $(UNITS) $(PROGS) $(B)/chaos/jump.so $(if $(SAN),,$(SIMS))
# What `make check-slow` runs: slow tests, those of the tools, and all that read LARGE.
SLOW_PARTS  = slow releases lint chaos $(shell cd tests && grep -lw LARGE */*.bats)

# A directory with rules of its own has them in a file *.mk.  Those of lint come last, since
# they need the lists of sources from the others.
include $(filter-out tests/lint/%,$(sort $(wildcard tests/*/*.mk))) tests/lint/lint.mk

.PHONY: check check-unit check-slow chaos replies sanitize deps-check deps-dev

check: $(CHECK_NEEDS)
	@$(RUN_TESTS) $(B)/tap $(or $(T),$(CHECK_PARTS))

check-unit: $(UNITS)
	@$(RUN_TESTS) $(B)/tap-unit unit

check-slow: $(CHECK_NEEDS)
	@LARGE=1 $(RUN_TESTS) $(B)/tap-slow $(or $(T),$(SLOW_PARTS))

SECONDS   ?=
SEED      ?=
SCENARIOS ?=
chaos: $(B)/rlock $(PROGS) $(B)/chaos/jump.so $(B)/chaos/job
	@$(EXPORT) RLOCK_OLD="$${RLOCK_OLD:-$$(bash tests/releases/latest.sh)}" \
	    python3 -I -S -B tests/chaos/chaos.py $(or $(ROUNDS),2) '$(SEED)' $(SCENARIOS)

PART ?=
replies: $(B)/rlock
	@$(EXPORT) python3 -I -S -B tests/chaos/replies.py '$(PART)' '$(SEED)'

sanitize:
	@rm -f build/san/report.*
	@ASAN_OPTIONS=exitcode=99:log_path=$(abspath build/san)/report \
	UBSAN_OPTIONS=print_stacktrace=1:log_path=$(abspath build/san)/report \
	$(MAKE) --no-print-directory B=build/san SAN=1 CFLAGS='-O1 -g' \
	    RLOCK=$(abspath build/san)/rlock RLOCK_SANITIZE=1 \
	    T='$(or $(T),net run lock chaos unit)' check; s=$$?; \
	for r in build/san/report.*; do \
		if [ -e "$$r" ]; then s=1; echo "sanitize: $$r"; cat "$$r"; fi; \
	done; exit $$s

deps-check:
	@sh tests/deps.sh check

deps-dev:
	@sh tests/deps.sh dev

# A test may bring its own version of a module: an archive gives way to it.
$(B)/librlock.a: $(LIB_OBJS) $(B)/objs
	@rm -f $@
	$(call show,AR)
	$(Q)$(AR) rcs $@ $(LIB_OBJS)

$(B)/unit/%: tests/unit/%.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)

$(B)/progs/%: tests/progs/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(LIBS)

$(B)/chaos/%.so: tests/chaos/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) -fPIC -shared -MMD -MP -MT $@ -MF $(@:.so=.d) $(LDFLAGS) -o $@ $< $(LDLIBS) -ldl

$(B)/chaos/job: tests/chaos/job.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $<

-include $(UNITS:=.d) $(PROGS:=.d)
