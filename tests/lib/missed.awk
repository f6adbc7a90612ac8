# missed.awk missed=FILE LISTING: read the output of `llvm-cov show`.  Write the lines that never ran
# to FILE, as PATH:NUMBER:TEXT, and print their number for each source file.
BEGIN { FS = "|" }

/^[^ ].*:$/ {
	file = $0
	sub(/.*\/src\//, "src/", file)
	files[++count] = file
}

# llvm-cov also counts braces, comments, empty lines and the definitions of macros.
$1 ~ /^ *[0-9]+$/ && $2 ~ /[0-9]/ && $3 !~ /^[ \t]*([{}]?$|#|\/\*|\* |\*\/)/ {
	all++
	total[file]++
	if ($2 + 0 == 0) {
		all_missed++
		left_out[file]++
		print file ($1 + 0) ":" substr($0, length($1 $2) + 3) >missed
	}
}

END {
	printf "" >missed
	for (i = 1; i <= count; i++)
		if (files[i] in left_out)
			printf "%-40s %4d of %4d\n", files[i], left_out[files[i]], total[files[i]]
	printf "%d of %d lines never ran: see %s, and %s for all counts\n", all_missed, all, missed, FILENAME
}
