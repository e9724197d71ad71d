# count.awk - count what gcov -b -c says of one file
#
# Prints `= FILE LINES REACHED BRANCHES TAKEN ASSERTED PAST`, and with list=-l
# before it what was not reached. ASSERTED are the branches within asserts, PAST
# the ways past every case of a switch; neither are among BRANCHES.
/^ *-: *0:Source:/ { # What a header has inline comes behind the file itself.
	close_line()
	is_ours = substr($0, index($0, "Source:") + 7) == file
}
!is_ours { next }
/^ *[^:]*: *[0-9]+:/ {
	close_line()
	count = $1
	sub(/:$/, "", count)
	match($0, /^ *[^:]*: *[0-9]+:/)
	number = substr($0, 1, RLENGTH)
	sub(/:$/, "", number)
	sub(/.*:/, "", number)
	number += 0
	text = substr($0, RLENGTH + 1)
	if (text ~ /^[ \t]*assert\(/)
		in_assert = 1
	is_assert = in_assert
	if (in_assert && text ~ /;[ \t]*(\/\*.*)?$/)
		in_assert = 0
	is_switch = text ~ /^[ \t]*switch \(/
	if (number > 0 && count != "-") {
		lines++
		if (count ~ /^[#=]+$/)
			say("line not reached")
		else
			reached++
	}
	next
}
/^branch/ {
	if (is_assert) {
		asserted++
		next
	}
	found++
	is_missed = /never executed/ || /taken 0( |$)/
	missed += is_missed
}
END {
	close_line()
	printf "= %s %d %d %d %d %d %d\n", file, lines, reached, branches, taken,
		asserted, past
}
function close_line() {
	# Every case is named; the way past them all, which gcov has last, is
	# no branch of ours.
	if (is_switch && is_missed) {
		missed--
		found--
		past++
	}
	branches += found
	taken += found - missed
	if (missed > 0)
		say(missed " of " found " branches not taken")
	found = missed = is_missed = 0
}
function say(what) {
	if (list == "-l")
		printf "%s:%d: %s: %s\n", file, number, what, trim(text)
}
function trim(t) {
	sub(/^[ \t]+/, "", t)
	return t
}
