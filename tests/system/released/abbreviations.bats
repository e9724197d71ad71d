#!/usr/bin/env bats

# Each abbreviation that a released program accepted keeps its meaning. Where releases
# differ, the newest counts.

load ../../programs/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Print `ABBREVIATION NAMES KIND PROGRAM' for what getopt_long(3) makes of options.txt.
# Of a run of prefixes with one meaning, the shortest stands for all, as a new option
# makes it ambiguous first. But a prefix that is a whole name today is always printed.
abbreviations() {
	awk -F '\t' '
	FILENAME == "today" { is_name[$1, $2]; next }
	/^#/ { next }
	{
		split("", fits); split("", exact)
		for (i = split($3, options, " "); i > 0; i--) {
			names = options[i]
			kind = sub(/=$/, "", names) ? "value" : sub(/\?$/, "", names) ? "optional" : "flag"
			for (j = split(names, name, "|"); j > 0; j--) {
				exact[name[j]] = names " " kind
				for (n = length(name[j]); n > 0; n--) {
					prefix = substr(name[j], 1, n)
					is_other = prefix in fits && fits[prefix] != names " " kind
					fits[prefix] = is_other ? "" : names " " kind
				}
			}
		}
		for (prefix in fits) {
			meant = prefix in exact ? exact[prefix] : fits[prefix]
			if (meant != "") meaning[$2, prefix] = meant
		}
	}
	END {
		for (key in meaning) {
			split(key, part, SUBSEP)
			shorter = part[1] SUBSEP substr(part[2], 1, length(part[2]) - 1)
			if (key in is_name || !(shorter in meaning) || meaning[shorter] != meaning[key])
				print part[2], meaning[key], part[1]
		}
	}' today "$BATS_TEST_DIRNAME/options.txt"
}

@test "abbreviations: all that were accepted keep their meaning" {
	local program
	grep -v '^#' "$BATS_TEST_DIRNAME/options.txt" | cut -f 2 | uniq | while read -r program; do
		$program --complete -- | sed -nE "s/^--([a-z0-9-]+).*/$program\t\1/p"
	done >today
	# The newest release refused --r and --re of raft-each, which would delete a group.
	abbreviations | sed 's/^r \(remove flag raft-each\)$/rem \1/' >all
	run -125 raft-each -g g --re
	[[ $output == *ambiguous*--remove* ]]
	[ "$(wc -l <all)" -gt 400 ]
	# A complaint about the value names the option, and nothing is done.
	sample 100 <all >some
	bash -s 3<some >wrong <<-'end'
		while read -r -u 3 short names kind program; do
			case $kind in
			flag) said=$($program "--$short=x" --version 2>&1) ;;
			value) said=$($program "--$short" 2>&1) ;;
			optional)
				said=$($program "--$short=x" --version 2>&1)
				[ "$said" != "$($program "--${names%%|*}=x" --version 2>&1)" ] || continue
				;;
			esac
			[[ $said =~ option\ --($names)\ (takes\ no|needs\ a)\ value ]] ||
				echo "$program --$short is not --$names: $said"
		done
	end
	prints_nothing cat wrong
}

@test "abbreviations: an old one takes its value, also after other arguments" {
	cluster_start 1
	RAFT_ENDPOINTS=unix:nobody raft-append one --en "$(url_of 1)" two --i=k=0 -k k --re=file
	[ -s file ]
	[ "$(raft-dump --la --r)" = two ]
}
