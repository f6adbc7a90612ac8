# Tests with other servers and proxies, and with maintenance on the server.

SERVERS_DIR ?= $(abspath build/tools/servers)

.PHONY: check-servers deps-servers check-maintenance

check-servers: $(B)/rlock ## test with other versions of Redis, Valkey, Kvrocks, HAProxy and twemproxy
	@SERVERS_DIR='$(SERVERS_DIR)' $(RUN_TESTS) $(B)/tap-servers servers/servers.bats

deps-servers: deps-dev ## install what check-servers needs (on Debian, about 1 GB)
	@sh tests/servers/deps.sh '$(SERVERS_DIR)'

check-maintenance: $(B)/rlock ## fail over, restart and stall real servers under running jobs (needs deps-servers); ROUNDS=20
	@$(EXPORT) python3 -I -S -B tests/servers/maintenance.py $(or $(ROUNDS),20)
	@$(EXPORT) python3 -I -S -B tests/servers/outages.py $(or $(ROUNDS),20)
	@$(EXPORT) SERVER='$(SERVERS_DIR)/valkey/bin/valkey-server' \
	    python3 -I -S -B tests/servers/outages.py $(or $(ROUNDS),20)
