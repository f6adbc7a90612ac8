# Runs the demo, and records it for the README.

.PHONY: demo demo-svg

# The demo is a newcomer's first command, so it builds quietly, and in parallel even without -j.
demo: | $(filter all deps deps-%,$(MAKECMDGOALS))
	@echo 'Building rlock...'
	@$(MAKE) -s $(PARALLEL) show= all
	@$(EXPORT) bash tests/demo/demo.sh

demo-svg: $(B)/rlock
	@$(EXPORT) bash tests/demo/demo.sh >$(B)/demo.txt
	$(AWK) -f tests/demo/svg.awk $(B)/demo.txt >tests/demo/demo.svg
