# Runs the GitHub Action and the recipes for CI under programs that read workflows.

PIPELINE_TOOLS ?= $(abspath build/tools/pipelines)
export PIPELINE_TOOLS

.PHONY: check-pipelines deps-pipelines

check-pipelines: $(BATS_NEEDS)
	@$(EXPORT) JOBS=$(TEST_JOBS) BATS_TEST_TIMEOUT=180 sh tests/pipelines/offline.sh \
	    bash tests/lib/run-tests.sh $(B)/tap-pipelines $(or $(T),pipelines)

deps-pipelines: deps-dev
	@sh tests/pipelines/deps.sh $(call quote,$(PIPELINE_TOOLS))
