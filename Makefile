# rlock: GNU make, one file, no configure.  `make help` lists the targets.
#
# CC CFLAGS CPPFLAGS LDFLAGS LDLIBS AR are the user's and come last.
# B=DIR builds elsewhere; WERROR=1 makes warnings errors; SAN=1 adds the
# sanitizers (as `make sanitize` does); RLOCK=FILE tests another binary; V=1
# shows the commands; TLS=0 builds a program that never loads OpenSSL.

MAKEFLAGS += --no-builtin-rules
.SUFFIXES:
.DELETE_ON_ERROR:

B       ?= build
CFLAGS  ?= -O2
AWK     ?= awk
GCC     ?= gcc
CLANG   ?= clang
JOBS    ?= $(shell nproc 2>/dev/null || echo 2)
ROUNDS  ?=
T       ?=
RLOCK   ?= $(abspath $(B))/rlock
PKG_CONFIG ?= pkg-config
Q        = $(if $(V),,@)
show     = $(if $(V),,@printf '  %-5s%s\n' $(1) $@)
ifeq ($(origin CC),default)
CC      := cc
endif
ifeq ($(origin AR),default)
AR      := ar
endif

PREFIX  ?= /usr/local
BINDIR  ?= $(PREFIX)/bin
MANDIR  ?= $(PREFIX)/share/man
BASHCOMPDIR ?= $(PREFIX)/share/bash-completion/completions
ZSHCOMPDIR  ?= $(PREFIX)/share/zsh/site-functions
FISHCOMPDIR ?= $(PREFIX)/share/fish/vendor_completions.d
TMPFILESDIR ?= $(PREFIX)/lib/tmpfiles.d

# --- what is there ------------------------------------------------------------

VERSION  := $(shell cat VERSION)
SRC      := $(sort $(wildcard src/*.c src/*/*.c))
HEADERS  := $(sort $(wildcard src/*/*.h))
LUA      := $(sort $(wildcard src/scripts/*.lua))
UNIT_SRC := $(sort $(wildcard tests/unit/test_*.c))
PROG_SRC := $(sort $(wildcard tests/progs/*.c))
BENCH_SRC := $(sort $(wildcard tests/bench/*.c))
FUZZ_SRC := $(sort $(wildcard tests/fuzz/*.c))
CHAOS_SRC := $(sort $(wildcard tests/chaos/*.c))
SIM_SRC  := $(sort $(wildcard tests/sim/*.c))

OBJS     := $(SRC:%.c=$(B)/%.o) $(if $(LUA),$(B)/script_data.o)
LIB_OBJS := $(filter-out $(B)/src/main.o,$(OBJS))
UNITS    := $(UNIT_SRC:tests/%.c=$(B)/%)
PROGS    := $(PROG_SRC:tests/%.c=$(B)/%)
SIMS     := $(addprefix $(B)/sim/,sim compare stopped_clock.so)
BENCHES  := $(BENCH_SRC:tests/%.c=$(B)/%)

# --- flags --------------------------------------------------------------------

# once NAME,COMMAND: the output of COMMAND, run at the first use of NAME; so
# `make deps all` asks pkg-config after deps has installed it.
once = $(eval $(1) := $$(shell $(2)))$($(1))

# Includes are spelled <hiredis/hiredis.h>: of -I.../hiredis the parent counts.
# Foreign headers are system headers, so that they do not warn.
pc-hiredis   = $(call once,pc-hiredis,$(PKG_CONFIG) --cflags hiredis 2>/dev/null)
hiredis-dirs = $(sort $(patsubst %/hiredis,%,$(patsubst -I%,%,$(filter -I%,$(pc-hiredis)))))
HIREDIS_CFLAGS = $(addprefix -isystem ,$(filter-out /usr/include,$(hiredis-dirs))) \
	$(filter-out -I%,$(pc-hiredis))
# The archive, where there is one: it is a codec of a few KB, and relocating
# the shared library is a fifth of all instructions of a short run.
# HIREDIS_A= links the shared one.
HIREDIS_A    = $(call once,HIREDIS_A,$(CC) -print-file-name=libhiredis.a 2>/dev/null | grep / || true)
HIREDIS_LIBS = $(or $(HIREDIS_A),$(call once,hiredis-shared,$(PKG_CONFIG) --libs hiredis 2>/dev/null || echo -lhiredis))

WARN := -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes \
	-Wmissing-prototypes -Wold-style-definition -Wpointer-arith \
	-Wwrite-strings -Wcast-qual -Wformat=2 -Wvla -Wundef -Wconversion \
	-Wno-sign-conversion -fno-common
HARDEN := -fPIE -fstack-protector-strong
HARDEN_LD := -pie -Wl,-z,relro -Wl,-z,now -Wl,--as-needed -Wl,-O1
# One mapping for code and constants: fewer pages to map and fault in at a start.
SMALL_LD := -Wl,-z,noseparate-code

# Fortify needs an optimiser, is at odds with sanitizers, and the user's wins.
optimised := $(filter-out -O0,$(lastword $(filter -O%,$(CFLAGS))))
ifeq ($(SAN)$(findstring -fsanitize,$(CFLAGS))$(findstring _FORTIFY_SOURCE,$(CFLAGS) $(CPPFLAGS)),)
HARDEN += $(if $(optimised),-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif
comma := ,
SANITIZE := $(if $(SAN),-fsanitize=address$(comma)undefined \
	-fno-sanitize-recover=all -fno-omit-frame-pointer)

# rlock has nothing that exit(3) would have to write or call, and its handlers touch
# 16 pages of memory in the two processes of a run.  Sanitizers look for leaks in them.
RLOCK_EXIT = $(if $(SAN)$(findstring -fsanitize,$(CFLAGS))$(findstring coverage,$(CFLAGS)),exit,_exit)
RLOCK_CPPFLAGS = -Isrc -D_GNU_SOURCE -DRLOCK_VERSION='"$(VERSION)"' -DRLOCK_EXIT=$(RLOCK_EXIT) \
	$(if $(filter 0,$(TLS)),-DRLOCK_WITHOUT_TLS) $(HIREDIS_CFLAGS)
RLOCK_CFLAGS   = -std=c11 $(WARN) $(if $(WERROR),-Werror) $(HARDEN) $(SANITIZE) \
	-ffile-prefix-map=$(CURDIR)=. -pthread
RLOCK_LDFLAGS  = $(HARDEN_LD) $(SMALL_LD) $(SANITIZE) -pthread
RLOCK_LDLIBS   = $(HIREDIS_LIBS)

DEPEND  = -MMD -MP -MT $@ -MF $(@:.o=).d
COMPILE = $(CC) $(RLOCK_CPPFLAGS) $(RLOCK_CFLAGS) $(CPPFLAGS) $(CFLAGS)
LINK    = $(CC) $(RLOCK_CFLAGS) $(RLOCK_LDFLAGS) $(CFLAGS) $(LDFLAGS)
LIBS    = $(RLOCK_LDLIBS) $(LDLIBS)

# --- targets ------------------------------------------------------------------

.PHONY: all check check-unit check-script check-run soak fuzz chaos sim sim-bugs replies bench lint format sanitize \
	install uninstall dist deb static check-packages clean help deps deps-dev deps-packages deps-bench demo FORCE .lint-tools .static-musl .static-glibc

all: $(B)/rlock ## build build/rlock (the default)

check: $(B)/rlock $(UNITS) $(PROGS) $(B)/chaos/jump.so $(if $(SAN),,$(SIMS)) ## run the tests; T=tests/lock runs some of them
	@$(RUN_TESTS) $(B)/tap $(or $(T),unit script run lock net docs chaos $(if $(SAN),,sim))

check-unit: $(UNITS) ## run the unit tests
	@$(RUN_TESTS) $(B)/tap-unit unit

check-script: $(PROGS) $(if $(LUA),$(B)/script_data.c) ## run the tests of the Lua scripts
	@$(RUN_TESTS) $(B)/tap-script script

check-run: $(B)/rlock $(PROGS) ## run the tests of processes and locks
	@$(RUN_TESTS) $(B)/tap-run run lock

check-packages: $(B)/rlock deb static ## test the Debian package and the static program
	@$(RUN_TESTS) $(B)/tap-packages packages

soak: $(B)/rlock $(PROGS) ## repeat partitions, crashes and failovers by the hundred; ROUNDS=20
	@ROUNDS=$(ROUNDS) BATS_TEST_TIMEOUT=860 $(EXPORT) JOBS=1 \
	    bash tests/lib/run-tests.sh $(B)/tap-soak soak; s=$$?; \
	sed -n 's/^# = //p' $(B)/tap-soak/*.tap; exit $$s

# libFuzzer's counters are in all of src; the rest as in sanitize.
FUZZ_RUNS  ?=
FUZZ_SAN   := -fsanitize=address$(comma)undefined -fno-sanitize-recover=all
fuzz: ## feed random input to the parsers, under sanitizers; FUZZ_RUNS=100000
	@$(MAKE) --no-print-directory B=build/fuzzed CC=$(CLANG) \
	    CFLAGS='-O1 -g -fsanitize=fuzzer-no-link $(FUZZ_SAN)' \
	    $(FUZZ_SRC:tests/%.c=build/fuzzed/%)
	@FUZZ_RUNS=$(FUZZ_RUNS) RLOCK_BUILD='$(abspath build/fuzzed)' bash tests/fuzz/fuzz.sh

SECONDS ?=
SEED    ?=
chaos: $(B)/rlock $(PROGS) $(B)/chaos/jump.so ## cause random faults, and look for two holders; SECONDS=60, SEED=N[/ROUND]
	@$(EXPORT) python3 -I -S -B tests/chaos/chaos.py '$(SECONDS)' '$(SEED)'

FAULTS ?=
MODE   ?=
sim: $(B)/sim/sim ## simulate rlock, with random faults; SECONDS=60 of CPU; SEED=N: that round first; FAULTS=kill,pause; MODE=-q: only several servers
	@$(EXPORT) JOBS=$(JOBS) bash tests/sim/sim.sh '$(SECONDS)' '$(SEED)' '$(FAULTS)' '$(MODE)'

BUGS ?=
sim-bugs: $(B)/sim/sim ## plant bugs, and see that the simulator finds them; BUGS='NAME NAME' plants only these
	@RLOCK_BUILD='$(B)' JOBS=$(JOBS) MAKE='$(MAKE)' bash tests/sim/bugs.sh $(BUGS)

PART ?=
replies: $(B)/rlock ## damage the replies of a server in every way; PART=1/10, SEED=N
	@$(EXPORT) python3 -I -S -B tests/chaos/replies.py '$(PART)' '$(SEED)'

bench: $(B)/rlock $(BENCHES) static ## measure rlock next to flock; ROUNDS=1000; WRITE=1 updates README.md
	@ROUNDS=$(ROUNDS) $(EXPORT) bash tests/bench/bench.sh $(if $(WRITE),--write)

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

lint: $(B)/rlock $(if $(LUA),$(B)/script_data.o) .lint-tools ## run the linters, and check that manual, help and completions agree
	@$(MAKE) --no-print-directory -k $(LINT_OBJS); s=$$?; \
	$(EXPORT) LINT_FLAGS="-std=c11 -Isrc $(subst ",\",$(RLOCK_CPPFLAGS))" \
	    bash tests/lint/lint.sh || s=1; exit $$s

format: ## format the C files with clang-format
	bash tests/lint/format.sh -i

install: all ## install into $(DESTDIR)$(PREFIX)
	install -d '$(DESTDIR)$(BINDIR)'
	install -m 755 $(B)/rlock '$(DESTDIR)$(BINDIR)/rlock'
	$(call install-file,man/rlock.1,$(MANDIR)/man1)
	$(call install-file,man/rlock-internals.7,$(MANDIR)/man7)
	$(call install-file,man/rlock-recipes.7,$(MANDIR)/man7)
	$(call install-file,man/rlock-servers.7,$(MANDIR)/man7)
	$(call install-file,completions/rlock.bash,$(BASHCOMPDIR),rlock)
	$(call install-file,completions/_rlock,$(ZSHCOMPDIR))
	$(call install-file,completions/rlock.fish,$(FISHCOMPDIR))
	$(call install-file,src/local/tmpfiles.conf,$(TMPFILESDIR),rlock.conf)
	$(if $(DESTDIR),,$(create-run-rlock))

# What every boot does, now: by this name systemd looks only where it reads at
# boot, so that an installation elsewhere changes nothing.
create-run-rlock = @systemd-tmpfiles --create rlock.conf 2>/dev/null || true

uninstall: ## remove what install has installed
	rm -f '$(DESTDIR)$(BINDIR)/rlock' '$(DESTDIR)$(MANDIR)/man1/rlock.1' \
	    '$(DESTDIR)$(MANDIR)/man7/rlock-internals.7' \
	    '$(DESTDIR)$(MANDIR)/man7/rlock-recipes.7' \
	    '$(DESTDIR)$(MANDIR)/man7/rlock-servers.7' \
	    '$(DESTDIR)$(BASHCOMPDIR)/rlock' '$(DESTDIR)$(ZSHCOMPDIR)/_rlock' \
	    '$(DESTDIR)$(FISHCOMPDIR)/rlock.fish' \
	    '$(DESTDIR)$(TMPFILESDIR)/rlock.conf'

# install-file FILE,FOLDER[,NAME]: if FILE exists
install-file = $(if $(wildcard $(1)),install -d '$(DESTDIR)$(2)' && install -m 644 $(1) '$(DESTDIR)$(2)/$(or $(3),$(notdir $(1)))')

# The files of the commit, as they are, with its time: the same bytes each time.
DIST = rlock-$(shell cat VERSION)
dist: ## build build/rlock-VERSION.tar.gz, the same bytes from the same commit
	@mkdir -p build
	git ls-files -z | LC_ALL=C sort -z | tar --null --no-recursion -T - \
	    --transform 's,^,$(DIST)/,' --format=ustar --owner=0 --group=0 \
	    --numeric-owner --mode=u+rw,go+r-w,a-s \
	    --mtime="@$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct)}" -cf - | \
	    gzip -9n >build/$(DIST).tar.gz

# musl's, where musl-gcc and hiredis' source are at hand: hiredis is built for it
# in a copy.  With glibc it is three times as big, starts slower, and getaddrinfo
# loads the libc of the system it runs on, which has to be of the same version
# (the linker warns of it).  Neither can load OpenSSL: no TLS.  RTMIN is glibc's,
# with musl as well, since most commands are.
BARE         = env -u MAKEFLAGS -u MAKELEVEL -u MFLAGS
STATIC       = $(B)/static
MUSL_GCC    ?= $(shell command -v musl-gcc)
HIREDIS_SRC ?= $(shell ls -d build/tools/hiredis 2>/dev/null)
static: ## build build/static/rlock, one file for any Linux, without TLS
	@$(MAKE) --no-print-directory .static-$(if $(and $(MUSL_GCC),$(HIREDIS_SRC)),musl,glibc)

.static-musl:
	@mkdir -p $(STATIC)/hiredis
	@[ -e $(STATIC)/hiredis/libhiredis.a ] || { cp -R $(HIREDIS_SRC)/. $(STATIC)/hiredis && \
	    $(BARE) $(MAKE) -C $(STATIC)/hiredis libhiredis.a CC=$(MUSL_GCC) CFLAGS='$(CFLAGS)'; }
	@$(MAKE) --no-print-directory B=$(STATIC) TLS=0 CC=$(MUSL_GCC) LDFLAGS='-static -no-pie $(LDFLAGS)' \
	    HIREDIS_A=$(STATIC)/hiredis/libhiredis.a HIREDIS_CFLAGS='-isystem $(STATIC)' \
	    CPPFLAGS='-DSIGNAL_RTMIN_OF_COMMANDS=34 $(CPPFLAGS)'

.static-glibc:
	@echo 'static: no musl-gcc or no HIREDIS_SRC (make deps-packages): with glibc'
	$(MAKE) B=$(STATIC) TLS=0 LDFLAGS='-static-pie $(LDFLAGS)'

# The package of the commit, by Debian's own tools, out of dist's tarball.
DEB = build/deb/$(DIST)
deb: dist ## build build/rlock_VERSION-1_ARCH.deb, a Debian package
	rm -rf build/deb
	mkdir -p build/deb
	tar -xzf build/$(DIST).tar.gz -C build/deb
	cp build/$(DIST).tar.gz build/deb/rlock_$(VERSION).orig.tar.gz
	cp -R src/debian $(DEB)/debian
	printf '%s\n' 'rlock ($(VERSION)-1) unstable; urgency=medium' '' \
	    '  * See CHANGELOG.md.' '' " -- $$(sed -n 's/^Maintainer: //p' src/debian/control)  $$(git log -1 --format=%cD)" \
	    >$(DEB)/debian/changelog
	cd $(DEB) && $(BARE) dpkg-buildpackage -us -uc
	cp build/deb/*.deb build

clean: ## remove build
	rm -rf build

deps: ## install what the build needs: a compiler, make, pkg-config, hiredis
	@sh tests/deps.sh

deps-dev: ## install what testing and linting need as well (about 600 MB)
	@sh tests/deps.sh dev

deps-packages: deps ## install what deb, static and check-packages need (on Debian)
	@sh tests/packages/deps.sh

deps-bench: ## install etcd and redlock, which bench compares with rlock
	@sh tests/bench/deps.sh

demo: $(B)/rlock ## show rlock at work; needs no server
	@$(EXPORT) bash tests/demo.sh

help: ## print this list
	@$(AWK) -F ':.*## ' '/^[a-z][a-z-]*:.*## / { printf "  %-16s%s\n", $$1, $$2 }' Makefile

# --- building -----------------------------------------------------------------

$(B)/rlock: $(OBJS) $(B)/objs
	$(call show,LD)
	$(Q)$(LINK) -o $@ $(OBJS) $(LIBS)

# A stamp holds a text and is touched only when that text changes.  `make
# install` alone takes what is built, with whatever flags it was.  The new text goes to a file
# of this make alone, since two of them may run at the same time.
stale = $(if $(filter-out install uninstall,$(or $(MAKECMDGOALS),all)),FORCE,$(if $(wildcard $@),,FORCE))
make-pid := $(shell echo $$PPID)
define stamp
	$(shell mkdir -p $(@D))$(file >$@.$(make-pid),$(1))
	@if cmp -s $@ $@.$(make-pid); then rm -f $@.$(make-pid); else mv $@.$(make-pid) $@; fi
endef

.SECONDEXPANSION:

$(B)/flags: $$(stale)
	$(call stamp,$(COMPILE) | $(LINK) $(LIBS))

$(B)/objs: $$(stale)
	$(call stamp,$(OBJS))

$(B)/src/%.o: src/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) -c -o $@ $<

$(B)/script_data.c: src/scripts/embed.awk src/protocol/script.h $(LUA) $(B)/objs
	@mkdir -p $(@D)
	$(call show,AWK)
	$(Q)LC_ALL=C $(AWK) -f src/scripts/embed.awk src/protocol/script.h $(LUA) >$@

$(B)/script_data.o: $(B)/script_data.c $(B)/flags
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) -c -o $@ $<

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

$(B)/fuzz/%: tests/fuzz/%.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) -fsanitize=fuzzer $(DEPEND) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)

$(B)/chaos/%.so: tests/chaos/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) -fPIC -shared -MMD -MP -MT $@ -MF $(@:.so=.d) $(LDFLAGS) -o $@ $< $(LDLIBS) -ldl

# The simulated Redis, and what compares it with a real one (tests/sim).
LUA_CFLAGS = $(patsubst -I%,-isystem %,$(call once,lua-cflags,$(PKG_CONFIG) --cflags lua5.1 2>/dev/null || $(PKG_CONFIG) --cflags lua-5.1))
LUA_LIBS   = $(call once,lua-libs,$(PKG_CONFIG) --libs lua5.1 2>/dev/null || $(PKG_CONFIG) --libs lua-5.1)
SIM_REDIS := $(patsubst %,$(B)/sim/%.o,redis commands script store pool)

$(B)/sim/%.o: tests/sim/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(LUA_CFLAGS) $(DEPEND) -c -o $@ $<

$(B)/sim/compare: $(B)/sim/compare.o $(SIM_REDIS) $(B)/librlock.a
	$(call show,LD)
	$(Q)$(LINK) -o $@ $^ $(LIBS) $(LUA_LIBS) -lm

# The program under test: what it asks of the operating system, it asks of the
# simulator (tests/sim/system.h).
SIM_CALLS := malloc calloc realloc free strdup strndup clock_gettime \
	getpid getuid getenv gethostname isatty prctl sched_yield syscall poll signalfd \
	timerfd_create timerfd_settime read close socket connect getsockopt setsockopt send recv
SIM_WEAK  := log_say log_say_event file_write_stdout
OBJCOPY   ?= objcopy
sim-rename = $(Q)$(OBJCOPY) $(foreach f,$(SIM_CALLS),--redefine-sym $(f)=sim_$(f)) \
	$(SIM_WEAK:%=--weaken-symbol=%) $(1) $(2)

$(B)/sim/rlock.a: $(B)/librlock.a Makefile
	@mkdir -p $(@D)
	$(call sim-rename,$<,$@)

# Empty where hiredis is a shared library.
$(B)/sim/hiredis.a: Makefile
	@mkdir -p $(@D)
	$(if $(HIREDIS_A),$(call sim-rename,$(HIREDIS_A),$@),$(Q)rm -f $@ && $(AR) rcs $@)

SIM_OBJS := $(filter-out %/compare.o %/stopped_clock.o,$(SIM_SRC:tests/%.c=$(B)/%.o)) $(B)/sim/rlock.a
sim-link  = $(Q)$(LINK) -o $@ $(^:module.c=module.o) $(if $(HIREDIS_A),,$(HIREDIS_LIBS)) $(LUA_LIBS) -lm $(LDLIBS)

$(B)/sim/sim: $(SIM_OBJS) $(B)/sim/hiredis.a
	$(call show,LD)
	$(sim-link)

# With a bug that tests/sim/bugs.sh has planted: that module comes first.
$(B)/sim/bugs/%/sim: $(B)/sim/bugs/%/module.c $(SIM_OBJS) $(B)/sim/hiredis.a
	$(Q)$(COMPILE) -w -c -o $(@D)/module.o $<
	$(call sim-rename,$(@D)/module.o)
	$(sim-link)

$(B)/sim/%.so: tests/sim/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) -fPIC -shared $(LDFLAGS) -o $@ $<

# Static, where libc can be: what starts a program is not to be measured.
$(B)/bench/mark: tests/bench/mark.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) -static -o $@ $< 2>/dev/null || $(COMPILE) $(DEPEND) -o $@ $<

# rlock's core alone, of all that is in the archive.
$(B)/bench/crowd: tests/bench/crowd.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)

$(B)/bench/%: tests/bench/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(LIBS) -lm

-include $(SIM_SRC:tests/%.c=$(B)/%.d)
-include $(OBJS:.o=.d) $(UNITS:=.d) $(PROGS:=.d) $(BENCHES:=.d)

# `make -j deps-dev check`: nothing is compiled before the packages are there.
ifneq ($(filter deps deps-%,$(MAKECMDGOALS)),)
$(B)/flags $(B)/objs .lint-tools format static deb: | $(filter deps deps-%,$(MAKECMDGOALS))
endif

# --- testing ------------------------------------------------------------------

EXPORT    = RLOCK='$(RLOCK)' RLOCK_BUILD='$(abspath $(B))'
RUN_TESTS = $(EXPORT) JOBS=$(JOBS) bash tests/lib/run-tests.sh

# Every source with both compilers, and every header alone; warnings are errors.
LINT_SRC  := $(SRC) $(UNIT_SRC) $(PROG_SRC) $(BENCH_SRC) $(FUZZ_SRC) $(CHAOS_SRC) $(SIM_SRC) $(if $(LUA),$(B)/script_data.c)
LINT_OBJS := $(LINT_SRC:%=$(B)/lint/gcc/%.o) $(LINT_SRC:%=$(B)/lint/clang/%.o) \
	$(HEADERS:%=$(B)/lint/gcc/%.o) $(HEADERS:%=$(B)/lint/clang/%.o)
LINT_COMPILE = @mkdir -p $(@D) && $(1) $(RLOCK_CPPFLAGS) $(LUA_CFLAGS) $(RLOCK_CFLAGS) -Werror \
	-O2 $(DEPEND) $(CPPFLAGS) -x c -c -o $@ $<

$(B)/lint/gcc/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(GCC))

$(B)/lint/clang/%.o: % $(B)/flags | .lint-tools
	$(call LINT_COMPILE,$(CLANG))

ifneq ($(filter $(B)/lint/%,$(MAKECMDGOALS)),)
-include $(LINT_OBJS:.o=.d)
endif

.lint-tools:
	@bash tests/lint/tools.sh '$(GCC)' '$(CLANG)'
