#!/bin/bash
# format.sh -i | --check [FILE...]: clang-format over these C files, or over all.  Headers are laid
# out by hand: their tables of members would not survive.
#
# Version 14 is the reference.  Later ones, as on Debian 13, differ in a few places.  With them,
# those places are not checked, and -i leaves a file alone if nothing else is wrong in it.
# CLANG_FORMAT names the program.
set -euo pipefail
shopt -s globstar nullglob
mode=$1
shift
if ! tool=$(command -v "${CLANG_FORMAT:-clang-format-14}" || command -v "${CLANG_FORMAT:-clang-format}"); then
  echo "format: clang-format is not installed (make deps-dev)" >&2
  exit 69
fi
version=$("$tool" --version | sed -n 's/.*version \([0-9]*\)\..*/\1/p')

# Removes the layout of what the versions disagree on.
comparable() {
  if [[ $version == 14 ]]; then
    cat
  else
    perl -0777 -pe 's/(\bfor (\((?:[^()]|(?2))*\))|^#define(?:.*\\\n)*.*|\) ")/$1 =~ tr| \t\n\\||dr/gem'
  fi
}

files=("$@")
((${#files[@]})) || files=({src,tests}/**/*.c)
status=0
for file in "${files[@]}"; do
  # The dot keeps the shell from removing newlines at the end.
  wanted=$("$tool" "$file" | comparable && echo .)
  found=$(comparable <"$file" && echo .)
  [[ $found != "$wanted" ]] || continue
  if [[ $mode == -i ]]; then
    "$tool" -i "$file" || status=1
  else
    echo "$file: not formatted (make format)"
    status=1
  fi
done
[[ $version == 14 ]] ||
  echo "clang-format $version instead of 14: heads of for loops, macros and casts of strings are left out"
exit $status
