# Runs the Debian package, the container image and the manual's recipes in a guest that has systemd, Docker and podman.

PACKAGE     ?=
BINARY      ?=
GUEST_IMAGE  = build/tools/guest
GUEST_NEEDS  = $(GUEST_IMAGE)/disk release
WITH_GUEST   = bash tests/systemd/guest.sh $(GUEST_IMAGE) \
    $(or $(PACKAGE),build/rlock_$(VERSION)-1_amd64.deb) $(or $(BINARY),build/static-amd64/rlock) build/image

.PHONY: check-systemd systemd-shell deps-systemd

check-systemd: $(B)/rlock $(NO_SYSTEM_LOG) $(GUEST_NEEDS)
	@$(EXPORT) JOBS=1 BATS_TEST_TIMEOUT=900 RLOCK_FILE_TIMEOUT=3600 $(WITH_GUEST) \
	    bash tests/lib/run-tests.sh $(B)/tap-systemd $(or $(T),systemd)

systemd-shell: $(GUEST_NEEDS)
	@$(WITH_GUEST) bash --rcfile tests/systemd/channel.bash

deps-systemd: deps-packages
	@sh tests/systemd/deps.sh

$(GUEST_IMAGE)/disk: tests/systemd/image.sh tests/systemd/agent.sh
	sh tests/systemd/image.sh $(@D)
