# The test programs that need rules of their own.

# It uses modules of rlock.
$(B)/progs/periods: tests/progs/periods.c $(B)/librlock.a $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(COMPILE) $(DEPEND) $(RLOCK_LDFLAGS) $(LDFLAGS) -o $@ $< $(B)/librlock.a $(LIBS)

# A library to be preloaded.  It has no sanitizers, since rlock's command loads it, too.
$(B)/progs/clock_ahead: tests/progs/clock_ahead.c $(B)/flags
	@mkdir -p $(@D)
	$(call show,CC)
	$(Q)$(filter-out $(SANITIZE),$(COMPILE)) -fPIC -shared $(LDFLAGS) -o $@ $<
