#!/usr/bin/env bats
# The links between documents work.
# shellcheck disable=SC2016

load ../lib/rlock
load docs

setup() { trace_failures_only; }

# anchors FILE: those that GitHub gives to its headings.
anchors() { sed -n '/^```/,/^```/d; s/^##* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9_\n-'; }

@test "each link in the documents leads to a file, and to a heading in it" {
  local document link file count=0
  local -A anchors_of
  for document in "$RLOCK_TESTS"/../{.,man,src,src/*,tests,tests/*}/*.md; do
    [ -e "$document" ] || continue
    while read -r link; do
      echo "$document: $link"
      file=${document%/*}/${link%#*} count=$((count + 1))
      [[ $link != '#'* ]] || file=$document
      [ -e "$file" ]
      [[ $link == *'#'* ]] || continue
      : "${anchors_of[$file]:=$(anchors "$file")}"
      [[ $'\n'${anchors_of[$file]}$'\n' == *$'\n'"${link#*#}"$'\n'* ]]
    done < <(grep -oE '\]\([^):]+\)' "$document" | tr -d ']()' | sort -u)
  done
  between 200 "$count" 1000
}

@test "each heading that a message or a comment names is on the page that it names" {
  local heading page count=0
  local pattern='(\\?"[A-Z][^"\\]+\\?"|[A-Z]{2,}( [A-Z]+)*) in (man )?rlock-[a-z]+'
  while IFS=$'\t' read -r heading page; do
    count=$((count + 1))
    grep -qixE "#+ $heading" "$MANUAL/$page".[1-9].md || { echo "$page has no heading $heading"; return 1; }
  done < <(grep -rhoE "$pattern" "$RLOCK_TESTS/../src" | tr -d '\\"' | sed -E 's/ in (man )?(rlock-[a-z]+)$/\t\2/')
  between 12 "$count" 100
}
