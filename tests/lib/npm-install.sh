#!/bin/sh
# npm-install.sh PACKAGE.JSON DIRECTORY: install these packages into DIRECTORY, unless it has them.
# It fails if Node.js is older than the file requires.
set -eu

! cmp -s "$1" "$2/installed.json" || exit 0

echo "+ npm install, for $1"
mkdir -p "$2"
rm -f "$2/installed.json"
cp "$1" "$2/package.json"
npm install --prefix "$2" --engine-strict --include dev --ignore-scripts --no-audit --no-fund \
    --loglevel error
cp "$1" "$2/installed.json"
