#!/bin/bash
# action.sh: check the types and the style of the GitHub Action, and the workflows in .github and
# in the manual.  Environment: PIPELINE_TOOLS (see tests/pipelines/deps.sh).
set -euo pipefail
export RLOCK_TESTS=$PWD/tests
# shellcheck source=tests/docs/docs.bash
source tests/docs/docs.bash

if [[ ! -x ${PIPELINE_TOOLS:-}/node_modules/.bin/tsc ]]; then
  echo 'skipped, since the tools are missing: make deps-pipelines'
  [[ -z ${SKIPS_AS_FAILS:-} ]]
  exit
fi
PATH=$PIPELINE_TOOLS/node_modules/.bin:$PIPELINE_TOOLS/bin:$PATH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{.git,.github/workflows,src}
cp -r src/action "$work/src"
cp -r action.yml .github "$work"
ln -s "$PIPELINE_TOOLS/node_modules" "$work"
for name in github-action github-jobs; do
  # actionlint checks the inputs of an action only if it has its files.
  recipe "$name" | sed 's,OWNER/rlock@v3,./,' >"$work/.github/workflows/$name.yml"
done
{
  recipe github-action | sed -n '1,/steps:/p'
  recipe github-terraform | sed 's,^,      ,; s,OWNER/rlock@v3,./,'
} >"$work/.github/workflows/terraform.yml"
cd "$work"
cat >eslint.config.mjs <<'END'
import js from '@eslint/js';
import globals from 'globals';
export default [js.configs.recommended, { languageOptions: { globals: globals.nodeBuiltin } }];
END
tsc --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2024 --module nodenext \
  --types node src/action/*.mjs
eslint src
actionlint
