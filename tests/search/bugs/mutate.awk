# mutate.awk - plant a bug: print a source file with its text replaced
#
# usage: awk -f mutate.awk NAME.bug SOURCE
#
# In the bug's file a line `---` begins the original lines and `+++` the ones
# in their place, as often as there are places. Fails unless each original is
# in the source exactly once, so that no bug outlives the code it was made for.

FNR == NR {
	if ($0 == "---") {
		part = "old"
		n++
		old[n] = new[n] = "\n"
	} else if ($0 == "+++") {
		part = "new"
	} else if (part == "old") {
		old[n] = old[n] $0 "\n"
	} else if (part == "new") {
		new[n] = new[n] $0 "\n"
	}
	next
}

{ text = text "\n" $0 }

END {
	text = text "\n"
	for (i = 1; i <= n; i++) {
		at = index(text, old[i])
		rest = at + length(old[i]) - 1
		if (old[i] == "\n" || at == 0 ||
		    index(substr(text, rest), old[i]) != 0) {
			printf "%s: text %d is there %s, not once\n",
			       FILENAME, i, at ? "again" : "never" >"/dev/stderr"
			exit 1
		}
		text = substr(text, 1, at - 1) new[i] substr(text, rest + 1)
	}
	if (n == 0) {
		print FILENAME ": nothing to replace" >"/dev/stderr"
		exit 1
	}
	printf "#line 1 \"%s\"%s", FILENAME, text
}
