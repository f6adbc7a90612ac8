# Builds and runs the benchmarks (README.md in this directory).

BENCH_SRC := $(sort $(wildcard tests/bench/*.c))
BENCHES  := $(BENCH_SRC:tests/%.c=$(B)/%)

.PHONY: bench deps-bench .bench-static

bench: $(B)/rlock $(PROGS) $(B)/chaos/jump.so $(BENCHES) $(if $(filter-out static,$(PART)),,.bench-static)
	@ROUNDS=$(ROUNDS) $(EXPORT) $(NO_SYSTEM_LOG) bash tests/bench/$(or $(PART),bench).sh $(if $(WRITE),--write)

.bench-static: static
	@$(MAKE) --no-print-directory static TLS=0

deps-bench:
	@sh tests/bench/deps.sh

# Static, where libc can be: what starts a program is not to be measured.
$(B)/bench/mark: tests/bench/mark.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) -static -o $@ $< 2>/dev/null || $(COMPILE) $(DEPEND) -o $@ $<

# A library to be preloaded.  It has no sanitizers, since rlock's command loads it, too.
$(B)/bench/redirect: tests/bench/redirect.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(filter-out $(SANITIZE),$(COMPILE)) -fPIC -shared $(LDFLAGS) -o $@ $<

$(B)/bench/tls_floor: private LIBS = $(OPENSSL_LIBS) $(LDLIBS)

$(B)/bench/%: tests/bench/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(LIBS) -lm

-include $(BENCHES:=.d)
