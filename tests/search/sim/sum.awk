# sum.awk - sims' output as one: TAP numbered, sums added up, the tally last.
#
# A long run must inject each kind of fault; a short one may miss a rare kind by
# chance. `least` is how many of each there ought to be; 0 demands nothing.

/^1\.\./ { next }
/^#count / { counts[$3] += $2; note(count_order, $3); next }
/^#fault / { faults[$3] += $2; note(fault_order, $3); next }
/^#check / {
	n = $2
	sub(/^#check [0-9]+ /, "")
	checks[$0] += n
	note(check_order, $0)
	next
}
/^not ok/ { failed++ }
/^(not )?ok/ { tests++ }
{ print; fflush() }

function note(order, name) {
	if (!((order, name) in seen)) {
		seen[order, name] = 1
		names[order, ++sizes[order]] = name
	}
}

function report(sentence, bad) {
	tests++
	failed += bad
	print (bad ? "not ok - " : "ok - ") sentence
}

function object(order, values, i, text) {
	for (i = 1; i <= sizes[order]; i++)
		text = text (i > 1 ? "," : "") "\"" names[order, i] "\":" \
			sprintf("%.0f", values[names[order, i]])
	return "{" text "}"
}

BEGIN {
	ALL_CHECKS_SEEDS = 90 # Some checks need the one seed of 31 with narrow links.
	LONG_RUN_SEEDS = 1000
	count_order = "count"
	fault_order = "fault"
	check_order = "check"
	"date +%s" | getline began
	close("date +%s")
}

END {
	for (i = 1; i <= sizes[check_order]; i++) {
		name = names[check_order, i]
		printf "# looked at %d times: %s\n", checks[name], name
		unchecked += !checks[name]
	}
	for (i = 1; i <= sizes[fault_order]; i++) {
		name = names[fault_order, i]
		printf "# %s: %d\n", name, faults[name]
		if (!faults[name])
			none = none " " name
		if (faults[name] < least)
			few = few " " name
	}
	if (least && counts["seeds"] >= ALL_CHECKS_SEEDS)
		report("every promise was looked at", unchecked > 0)
	if (least && counts["seeds"] >= LONG_RUN_SEEDS) {
		report("every fault was injected" (none ? ", but not" none : ""),
			none != "")
		if (few)
			print "# fewer than " least " of" few
	}
	print "1.." tests
	"date +%s" | getline now
	printf "# tally {\"kind\":\"simulation\",\"seconds\":%d,", now - began
	printf "\"failures\":%d,\"counts\":%s,", failed,
		object(count_order, counts)
	printf "\"faults\":%s}\n", object(fault_order, faults)
	exit failed > 0
}
