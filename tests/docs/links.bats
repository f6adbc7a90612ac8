#!/usr/bin/env bats
# The changelog leads from each version to its upgrade steps, and the links between documents work.
# shellcheck disable=SC2016

load ../lib/rlock
load docs

CHANGELOG=$RLOCK_TESTS/../CHANGELOG.md

@test "each version links to exactly the topics that have a step for it" {
  local linked stated
  linked=$(awk '/^## / { version = $2 }
    /^Upgrade steps: / { n = split($0, parts, /[#)]/); for (i = 2; i < n; i += 2) print version, parts[i] }' "$CHANGELOG")
  stated=$(awk -F '*' '/^### / { topic = tolower(substr($0, 5)); gsub(/,? /, "-", topic) }
    topic && /^- / { n = split($3, versions, /[,:] */); for (i = 1; i < n; i++) print versions[i], topic }
    topic && /^- / && n < 2 { print "a step without a version:", $0 }' "$CHANGELOG")
  said <(echo "$stated") '^1\.0\.0 general$'
  diff <(sort <<<"$linked") <(sort -u <<<"$stated")
}

# anchors FILE: those that GitHub gives to its headings.
anchors() { sed -n '/^```/,/^```/d; s/^##* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9_\n-'; }

@test "each link in the documents leads to a file, and to a heading in it" {
  local document link file count=0
  for document in "$RLOCK_TESTS"/../{.,man,src,src/*,tests,tests/*}/*.md; do
    [ -e "$document" ] || continue
    while read -r link; do
      echo "$document: $link"
      file=${document%/*}/${link%#*} count=$((count + 1))
      [[ $link != '#'* ]] || file=$document
      [ -e "$file" ]
      [[ $link != *'#'* ]] || anchors "$file" | grep -x -e "${link#*#}" >/dev/null
    done < <(grep -oE '\]\([^):]+\)' "$document" | tr -d ']()' | sort -u)
  done
  between 200 "$count" 1000
}
