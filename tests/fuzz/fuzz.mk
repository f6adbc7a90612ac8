# Builds and runs the fuzzers.

FUZZ_SRC := $(sort $(wildcard tests/fuzz/*.c))

.PHONY: fuzz

# libFuzzer's counters are in all of src; the rest as in sanitize.
FUZZ_RUNS  ?=
FUZZ_SAN   := -fsanitize=address$(comma)undefined -fno-sanitize-recover=all
fuzz:
	@$(MAKE) --no-print-directory B=build/fuzzed CC=$(CLANG) \
	    CFLAGS='-O1 -g -fsanitize=fuzzer-no-link $(FUZZ_SAN)' \
	    $(FUZZ_SRC:tests/%.c=build/fuzzed/%)
	@FUZZ_RUNS=$(FUZZ_RUNS) RLOCK_BUILD='$(abspath build/fuzzed)' bash tests/fuzz/fuzz.sh

$(B)/fuzz/%: tests/fuzz/%.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) -fsanitize=fuzzer $(DEPEND) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)
