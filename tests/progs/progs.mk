# The test programs that need rules of their own.

# These use modules of rlock.
WITH_MODULES := $(B)/progs/periods $(B)/progs/cleanup_ms $(B)/progs/print_scripts
$(WITH_MODULES): $(B)/progs/%: tests/progs/%.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)

# These have no sanitizers, since they have to start quickly.
$(B)/progs/ask $(B)/progs/hold_port: $(B)/progs/%: tests/progs/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(filter-out $(SANITIZE),$(COMPILE)) $(LDFLAGS) -o $@ $< $(HIREDIS_LIBS)

# Libraries to be preloaded.  They have no sanitizers, since rlock's command loads them, too.
PRELOADED := bad_path clock_ahead count_fnmatch frozen_clock late_ack late_vfork no_memory \
	sample_host stepped_clock timers utc_host
$(PRELOADED:%=$(B)/progs/%): $(B)/progs/%: tests/progs/%.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(filter-out $(SANITIZE),$(COMPILE)) -fPIC -shared $(LDFLAGS) -o $@ $<
