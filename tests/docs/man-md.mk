# The manual pages as Markdown, to be read in a browser.

.PHONY: man-md

man-md:
	python3 -I -S -B tests/docs/man_md.py man/*.[1-9]
