# count.awk: TAP files -> how many tests passed and failed; status 1 when one
# failed, or was skipped where -v strict=1 says that none may be; a reason that
# matches -v allowed (an ERE) may be.
#
# Tests that were planned and not seen count as failed, as does a file that
# ends badly without a failed test.  Each failure gets a line.

# The TAP of lock/queue.bats is in lock-queue.bats.tap.
function report(word, text,    name) {
  name = file
  gsub(/^.*\/|\.tap$/, "", name)
  sub(/-/, "/", name)
  print word ": " name ": " text
}

function close_file() {
  if (file == "") return
  if (planned > seen) {
    failures += planned - seen
    report("failed", planned - seen " of its tests have no result")
  }
  if (!planned_known || (code != 0 && failures == 0)) {
    failures++
    report("failed", "it has ended with status " code " after " seen " tests")
  }
  failed += failures
}

FNR == 1 {
  close_file()
  file = FILENAME
  planned = seen = failures = code = planned_known = 0
}

/^1\.\.[0-9]+/ { planned = substr($1, 4) + 0; planned_known = 1 }

/^(not )?ok( |$)/ {
  seen++
  if (/^not ok/) {
    failures++
    report("failed", substr($0, 8))
  } else if (tolower($0) ~ /# *skip/) {
    skipped++
    if (strict && !(allowed && $0 ~ allowed)) { failures++; report("skipped", substr($0, 4)) }
  } else passed++
}

/^# exit [0-9]+$/ { code = $3 }

END {
  close_file()
  if (skipped) print skipped " skipped"
  print passed + 0 " passed, " failed + 0 " failed"
  exit failed > 0
}
