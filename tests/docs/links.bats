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
  # A step "From 1.6 or older" belongs to the version after the last 1.6.  Nothing is older than 0.1.
  stated=$(awk -F '*' '/^## [0-9]/ {
      split($0, words, " "); series = words[2]; sub(/\.[0-9]+$/, "", series)
      condition = "From " series (series == "0.1" ? ":" : " or older:")
      if (!(condition in successor)) successor[condition] = newer
      newer = words[2]
    }
    /^### / { topic = tolower(substr($0, 5)); gsub(/,? /, "-", topic) }
    topic && /^- / { print successor[$3] ? successor[$3] " " topic : "a step without a valid condition: " $0 }' "$CHANGELOG")
  said <(echo "$stated") '^1\.0\.0 before-you-upgrade$'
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
