# Runs the GitHub Action and the recipes for CI under programs that read workflows.

PIPELINE_TOOLS ?= $(abspath build/tools/pipelines)
export PIPELINE_TOOLS

.PHONY: check-pipelines deps-pipelines

check-pipelines: $(B)/rlock ## run the Action and the CI recipes under act, runner.py and gitlab-ci-local, without a network
	@$(EXPORT) JOBS=$(TEST_JOBS) BATS_TEST_TIMEOUT=180 sh tests/pipelines/offline.sh \
	    bash tests/lib/run-tests.sh $(B)/tap-pipelines pipelines

deps-pipelines: deps-dev ## install what check-pipelines and the Action's linters need (with micromamba, about 600 MB)
	@sh tests/pipelines/deps.sh '$(PIPELINE_TOOLS)'
