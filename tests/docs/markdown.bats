#!/usr/bin/env bats
# The manual pages as Markdown, as GitHub's renderer shows them.
# shellcheck disable=SC2016

load ../lib/rlock

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  cp --no-preserve=mode "$RLOCK_TESTS"/../man/*.[1-9] .
}
teardown() { show_last_result; }

man_md() { python3 -I -S -B "$RLOCK_TESTS/docs/man_md.py" "$@"; }

html() { cmark-gfm --unsafe -e table -e strikethrough -e autolink "$1"; }

# What is left of a text without its layout: no blanks, quotes, dashes or numbers of lists.
bare() { LC_ALL=C sed -E 's/^ *[0-9]+\.  +//' | LC_ALL=C tr -cd '!#-&(-,.-_a-~'; }

@test "markdown: each page has the words and signs that mandoc shows, in their order" {
  command -v mandoc >/dev/null || skip 'no mandoc'
  man_md ./*.[1-9]
  for page in *.[1-9]; do
    mandoc -T ascii -O width=1000 "$page" | sed 's/.\x08//g; 1d; $d' | bare | fold >wanted
    html "$page.md" | sed -E '1,2d; s/<[^>]*>//g; s/&quot;//g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g' |
      bare | fold >got
    [[ -s wanted ]]
    cmp wanted got || { diff wanted got | grep -m1 '^<'; diff wanted got | grep -m1 '^>'; false; }
  done
}

@test "markdown: every table of the pages is a table, and every reference a link" {
  man_md ./*.[1-9]
  for page in *.[1-9]; do
    html "$page.md" >out
    is "$(grep -c '<table>' out)" "$(grep -c '^\.Bl -column' "$page")"
    (($(grep -o 'href="[^"]*#' out | wc -l) >= $(grep '^\.[A-Z]' "$page" | grep -ow Sx | wc -l)))
    is "$(grep -o 'href="rlock[a-z-]*\.[157]\.md"' out | wc -l)" "$(grep -o 'Xr rlock' "$page" | wc -l)"
  done
}

@test "markdown: a link leads to its section, even if another has the same anchor; cells keep their signs" {
  printf '%s\n' '.Ss The end' '.Sh THE END' '.Sx THE END ,' '.Xr rlock 1 , Xr sh 1' '.Bl -column a b' \
    '.It Em a Ta Em b' '.It Li x|y Ta *z* <b>' '.Pq Fl Fl key Ns = Ns Ar K .' '.El' >t.1
  man_md t.1
  html t.1.md >out
  grep -F '<a href="#the-end-1">THE END</a>, <a href="rlock.1.md">rlock(1)</a>, sh(1)' out
  grep -Fx '<th><em>b</em></th>' out
  grep -Fx '<td><code>x|y</code></td>' out
  grep -Fx '<td>*z* &lt;b&gt; (<code>--key</code>=<em>K</em>).</td>' out
}

@test "markdown: a link does not take its page from the next row" {
  printf '%s\n' '.Sh SIGNALS' '.Bl -column a b' '.It a Ta Sx SIGNALS' '.It b Ta Sx OPTIONS No in Xr rlock 1' .El >t.1
  man_md t.1
  is "$(grep -o '([^(]*#[a-z]*)' t.1.md | xargs)" '(#signals) (rlock.1.md#options)'
}

@test "markdown: what the generator does not know is an error, with its place" {
  for line in '.Fn f' '.Ar a Va b' '.Bl -hang' '.Bd -ragged' 'a \fBb' '.Sx NOWHERE' '.Bl -tag' .El; do
    printf '%s\n' '.Sh NAME' "$line" >t.1
    try man_md t.1
    [[ $status == 1 && $output == 't.1:2: '* && ! -e t.1.md ]] || is "$output" "$line"
  done
}

@test "markdown: --check fails if the page or its Markdown has changed, or that is missing" {
  not man_md --check rlock.1
  for file in rlock.1 rlock.1.md; do
    man_md rlock.1
    man_md --check rlock.1
    echo more >>"$file"
    try man_md --check rlock.1
    is "$status $output" '1 rlock.1.md differs from rlock.1: run make man-md'
  done
}
