# Runs the Debian package and the manual's units in a guest that has systemd and podman.

PACKAGE     ?=
GUEST_IMAGE  = build/tools/guest
GUEST_NEEDS  = $(GUEST_IMAGE)/disk $(if $(PACKAGE),,deb)
WITH_GUEST   = bash tests/systemd/guest.sh $(GUEST_IMAGE) \
    $(or $(PACKAGE),build/rlock_$(VERSION)-1_amd64.deb)

.PHONY: check-systemd systemd-shell deps-systemd

check-systemd: $(GUEST_NEEDS) ## run the manual's units, podman and a reboot under qemu; PACKAGE=FILE.deb, T=FILE
	@$(EXPORT) JOBS=1 BATS_TEST_TIMEOUT=600 $(WITH_GUEST) \
	    bash tests/lib/run-tests.sh $(B)/tap-systemd $(or $(T),systemd)

systemd-shell: $(GUEST_NEEDS) ## boot the guest of check-systemd, and start a shell that has `guest COMMAND`
	@$(WITH_GUEST) bash --rcfile tests/systemd/channel.bash

deps-systemd: deps ## install what check-systemd needs (on Debian)
	@sh tests/systemd/deps.sh

$(GUEST_IMAGE)/disk: tests/systemd/image.sh tests/systemd/agent.sh
	sh tests/systemd/image.sh $(@D)
