#!/bin/bash
# crontab.sh: compares --crontab on 2,000 jobs with 200, and fails if time or memory grow faster than
# the file.  Environment: RLOCK, RLOCK_BUILD, ROUNDS (100).
set -eu -o pipefail
export LC_ALL=C
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT

for count in 200 2000; do
  seq -f '0 2 * * * (/bin/rlock -k job%.0f --max-run 1h) cd /srv && ./job >>log' "$count" >"$directory/$count"
done
"$RLOCK_BUILD/bench/paired" "${ROUNDS:-100}" \
  large "$RLOCK" --crontab "$directory/2000" + small "$RLOCK" --crontab "$directory/200" | awk '
  $1 == "time" { ms[$2] = $3 / 1000 }
  $1 == "faults" { pages[$2] = $3 }
  $1 == "ratio" && $2 == "large" { ratio = $4 }
  END {
    print "| --crontab | 200 jobs | 2000 jobs | ratio |\n|---|---|---|---|"
    printf "| time | %.1f ms | %.1f ms | %.1f |\n", ms["small"], ms["large"], ratio
    printf "| page faults | %d | %d | %.1f |\n", pages["small"], pages["large"], pages["large"] / pages["small"]
    exit (ratio > 11 || pages["large"] > 11 * pages["small"])
  }'
