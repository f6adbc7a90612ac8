# Tests with other servers and proxies.

SERVERS_DIR ?= $(abspath build/tools/servers)

.PHONY: check-servers deps-servers

check-servers: $(BATS_NEEDS)
	@SERVERS_DIR=$(call quote,$(SERVERS_DIR)) $(RUN_TESTS) $(B)/tap-servers $(or $(T),servers)

deps-servers: deps-dev
	@sh tests/servers/deps.sh $(call quote,$(SERVERS_DIR))
