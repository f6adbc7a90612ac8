#!/bin/bash
# changed.sh [BASE]: print the files that differ from the commit BASE, or are new.  By default, BASE
# is where this branch has left its upstream, or main.  Without git, print the files that are newer
# than VERSION.
#
# For the README or a page of the manual, also print blocks/FILE if more than its prose has changed.
set -u

# blocks: reads a page, and prints its examples, its literal texts, and the comments that name them.
# shellcheck disable=SC2016 # the backticks are those of Markdown
blocks() { sed -nE '/^\.Bd/,/^\.Ed/p; /^```/,/^```/p; /^(\.Dl |\.Ql |\.\\"|    )/p'; }

if git rev-parse -q --verify HEAD >/dev/null 2>&1; then
  base=${1:-$(git merge-base HEAD '@{upstream}' 2>/dev/null || git merge-base HEAD main 2>/dev/null)}
  files=$(git diff --name-only --diff-filter=d "${base:-HEAD}" -- && git ls-files --others --exclude-standard)
else
  files=$(find .ci src tests man completions README.md -type f -newer VERSION)
fi || exit

for file in $files; do
  echo "$file"
  [[ $file == README.md || $file == man/*.[1-9] ]] || continue
  cmp -s <(blocks <"$file") <(git show "${base:-HEAD}:$file" 2>/dev/null | blocks) || echo "blocks/$file"
done
