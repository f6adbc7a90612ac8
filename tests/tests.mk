# Builds and runs the tests.  tests/README.md says what each directory is for.

JOBS    ?= $(shell nproc 2>/dev/null || echo 2)
ROUNDS  ?=
T       ?=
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
# The tests wait for much of their time, so one more file runs than there are processors.
TEST_JOBS = $(if $(filter file,$(origin JOBS)),$$(($(JOBS) + 1)),$(JOBS))
RUN_TESTS = $(EXPORT) JOBS=$(TEST_JOBS) bash tests/lib/run-tests.sh

# What `make check` runs, and what that needs.
CHECK_PARTS = unit script run lock net releases servers/maintenance.bats docs lint chaos $(if $(SAN),,sim)
CHECK_NEEDS = $(B)/rlock $(UNITS) $(PROGS) $(B)/chaos/jump.so $(if $(SAN),,$(SIMS))

# A directory with rules of its own has them in a file *.mk.  Those of lint come last, since
# they need the lists of sources from the others.
include $(filter-out tests/lint/%,$(sort $(wildcard tests/*/*.mk))) tests/lint/lint.mk

.PHONY: check check-unit check-script check-run soak chaos replies sanitize deps-dev demo

check: $(CHECK_NEEDS) ## run the tests; T=tests/lock runs some of them
	@$(RUN_TESTS) $(B)/tap $(or $(T),$(CHECK_PARTS))

check-unit: $(UNITS) ## run the unit tests
	@$(RUN_TESTS) $(B)/tap-unit unit

check-script: $(PROGS) $(if $(LUA),$(B)/script_data.c) ## run the tests of the Lua scripts
	@$(RUN_TESTS) $(B)/tap-script script

check-run: $(B)/rlock $(PROGS) ## run the tests of processes and locks
	@$(RUN_TESTS) $(B)/tap-run run lock

soak: $(B)/rlock $(PROGS) ## repeat partitions, crashes and failovers by the hundred; ROUNDS=20
	@ROUNDS=$(ROUNDS) BATS_TEST_TIMEOUT=860 $(EXPORT) JOBS=1 \
	    bash tests/lib/run-tests.sh $(B)/tap-soak soak; s=$$?; \
	sed -n 's/^# = //p' $(B)/tap-soak/*.tap; exit $$s

SECONDS ?=
SEED    ?=
chaos: $(B)/rlock $(PROGS) $(B)/chaos/jump.so ## cause random faults, and look for two holders; SECONDS=60, SEED=N[/ROUND]
	@$(EXPORT) python3 -I -S -B tests/chaos/chaos.py '$(SECONDS)' '$(SEED)'

PART ?=
replies: $(B)/rlock ## damage the replies of a server in every way; PART=1/10, SEED=N
	@$(EXPORT) python3 -I -S -B tests/chaos/replies.py '$(PART)' '$(SEED)'

sanitize: ## run the tests under the address and undefined behavior sanitizers
	@rm -f build/san/report.*
	@ASAN_OPTIONS=exitcode=99:log_path=$(abspath build/san)/report \
	UBSAN_OPTIONS=print_stacktrace=1:log_path=$(abspath build/san)/report \
	$(MAKE) --no-print-directory B=build/san SAN=1 CFLAGS='-O1 -g' \
	    RLOCK=$(abspath build/san)/rlock RLOCK_SANITIZE=1 \
	    T='$(or $(T),unit run lock net chaos)' check; s=$$?; \
	for r in build/san/report.*; do \
		if [ -e "$$r" ]; then s=1; echo "sanitize: $$r"; cat "$$r"; fi; \
	done; exit $$s

deps-dev: ## install what testing and linting need as well (about 600 MB)
	@sh tests/deps.sh dev

demo: $(B)/rlock ## show rlock at work; needs no server
	@$(EXPORT) bash tests/demo.sh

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

-include $(UNITS:=.d) $(PROGS:=.d)
