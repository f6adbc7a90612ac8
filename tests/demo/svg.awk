# svg.awk: draws the output of demo.sh as a terminal window.  Each column is placed by its
# coordinate, because not every renderer keeps runs of spaces.

function text(x, color, words) {
  gsub(/&/, "\\&amp;", words)
  gsub(/</, "\\&lt;", words)
  body = body sprintf("<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>\n", x, y, color, words)
}

BEGIN {
  colors["host-a"] = "#79c0ff"
  colors["host-b"] = "#7ee787"
  colors["server"] = "#ffa657"
}

NF == 0 { y += 8; next }

{ y += 18 }

# A wrapped message continues without a time or a host.
substr($0, 1, 16) ~ /^ +$/ {
  text(136, "#c9d1d9", substr($0, 17))
  next
}

$3 in colors {
  text(16, "#8b949e", $1 " " $2)
  text(72, colors[$3], $3)
  text(136, "#c9d1d9", substr($0, 17))
  next
}

{ text(16, "#f2cc60", $0) }

END {
  printf "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"660\" viewBox=\"0 0 660 %d\"\n", y + 16
  print "  font-family=\"Menlo, Consolas, DejaVu Sans Mono, monospace\" font-size=\"13\">"
  print "<rect width=\"100%\" height=\"100%\" rx=\"6\" fill=\"#161b22\"/>"
  print body "</svg>"
}
