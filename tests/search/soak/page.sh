#!/bin/sh
# page.sh - make the scoreboard from the ledger, and from nothing else
#
# Only the runs of the newest commit count: the others say nothing of its code.
set -eu

jq -rs '
def words: gsub("[-_]"; " ");
def sum(f): map(f // 0) | add // 0;
def totals(f): map(f // {} | to_entries[] | .key |= words) | group_by(.key) |
	map({key: .[0].key, value: map(.value) | add}) | from_entries;
def figure: if . != floor then tostring else tostring | explode | reverse |
	[range(0; length; 3) as $i | .[$i:$i + 3]] | map(reverse | implode) |
	reverse | join(",") end;
def hours: . / 360 | round / 10 | if . > 100 then round else . end;
def rows: to_entries | sort_by(-.value) |
	map("| \(.key | words) | \(.value | figure) |");

last.commit as $commit | map(select(.commit == $commit)) as $all |
"# Scoreboard",
"",
"What `make soak MINUTES=N` has run on commit \($commit), last on \(last.date[:10]).",
"`make scoreboard` makes this page from `ledger.jsonl`.",
"",
"**\($all | sum(.counts.acknowledged) | figure) entries acknowledged under fault, " +
"\($all | sum(.counts.lost) | figure) lost.** " +
"\($all | length | figure) runs, \($all | sum(.seconds) | hours) hours of machine time, " +
"\($all | sum(.counts.cluster_ms) / 1000 | hours | figure) simulated cluster-hours; " +
"\($all | map(select(.failures > 0)) | length) runs failed.",
"Besides, \($all | sum(.counts | .last_write_given_up, .only_copy_lost, .of_another_cluster)) " +
"simulated losses were of the kinds that tests/search/sim/README.md accepts.",
($all | map(select(.kind == "damage").counts) | select(length > 0) |
	sum(.mended) as $mended | sum(.mendable) as $of | "",
	"\($mended | figure) of \($of | figure) clusters with damaged " +
	"disks mended themselves, \(100 * $mended / $of | floor) %.",
	"An entry also counts as lost there if the test has destroyed all its copies;",
	"tests/search/damage/known has those cases."),
"",
"## What was run",
"",
"| what | runs | hours | failed | counted |",
"|---|---|---|---|---|",
($all | group_by(.kind)[] |
	"| \(.[0].kind | words) | \(length) | \(sum(.seconds) | hours) | " +
	"\(map(select(.failures > 0)) | length) | " +
	(totals(.counts) | to_entries |
		map("\(.value | figure) \(.key | words)") | join(", ")) + " |"),
"",
"## Faults injected",
"",
"| fault | times |",
"|---|---|",
($all | map(select(.kind != "bugs")) | totals(.faults) | rows[]),
(if $all | any(.failures > 0) then
"",
"## Runs that failed",
"",
"| what | seed |",
"|---|---|",
($all[] | select(.failures > 0) |
	"| \(.kind | words) | \(.seed) |")
else empty end)' "${LEDGER:-build/soak/ledger.jsonl}"
