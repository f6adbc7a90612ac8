#!/bin/sh
# variant.sh DIRECTORY: print the C source of the scripts in DIRECTORY as -F plays them, with
# SCRIPT_FEW_HOLDERS at its least.  variant_digests has them in the order of script_digests.
set -eu

# The locale would change the order of the files.
export LC_ALL=C

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

echo '#define SCRIPT_FEW_HOLDERS 2' >"$work/few.h"
awk -f "$1/embed.awk" src/protocol/script.h src/schedule/schedule.h "$work/few.h" \
    "$1"/*.lua >"$work/source"
sed 's/^const char script_/static const char variant_/; s/^\t{ script_/\t{ variant_/
    s/ script_digests\[\]/ variant_digests[]/' "$work/source"
