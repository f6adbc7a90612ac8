#!/bin/bash
# options.sh RLOCK PAGE: every option that a page of the manual shows is in --help all,
# and every option of --help all is in rlock(1).
set -u
export LC_ALL=C
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

"$1" --help all | sed -n 's/^ *also -/ -/p; /^ *-/p' | awk '
  { # the options come first in a line: -k, --key KEY  text; also --nb
    for (i = 1; i <= NF && $i ~ /^-|^[A-Z]/; i++) {
      word = $i
      sub(/[,=\[].*$/, "", word)
      if (word ~ /^(-[A-Za-z0-9]|--[a-z][a-z0-9-]*)$/) print word
    }
  }' | sort -u >"$folder/help"

# What the reader sees: ".Fl Fl acquire , renew" is printed as --acquire, -renew.
mandoc -T html -O fragment "$2" >"$folder/html" || exit
grep -o '<code class="Fl">[^<]*' "$folder/html" | sed 's/.*>//' | sort -u >"$folder/man"
# Commands and literal text name options, too; these are of other programs.
sed 's/<[^>]*>//g' "$folder/html" | grep -oE '(^|[ (])--[a-z][a-z0-9-]*' | tr -d ' (' |
  grep -vxE -e '--(entrypoint|foreground|init|name|replace|rm|stop-timeout|ttl)' >>"$folder/man"
sort -u -o "$folder/man" "$folder/man"

status=0
[[ -s $folder/help ]] || { echo "--help shows no option"; status=1; }
[[ -s $folder/man ]] || { echo "$2 shows no option"; status=1; }
while read -r option; do
  [[ $2 == *.1 ]] || break
  echo "$option: in --help, not in $2"
  status=1
done < <(comm -23 "$folder/help" "$folder/man")
while read -r option; do
  echo "$option: in $2, not in --help"
  status=1
done < <(comm -13 "$folder/help" "$folder/man")
exit $status
