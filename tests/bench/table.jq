# table.jq - the benchmark's samples as a table: medians, and the worst
def median: map(select(. != null)) | sort |
	if length == 0 then null
	elif length % 2 == 1 then .[length / 2 | floor]
	else (.[length / 2 - 1] + .[length / 2]) / 2 end;
def figures: if . == null then ""
	elif . >= 1000 then (. | round | tostring)
	elif . >= 100 then (. * 10 | round / 10 | tostring)
	elif . >= 1 then (. * 100 | round / 100 | tostring)
	else (. * 10000 | round / 10000 | tostring) end;
def of(f): map(f) | median | figures;
# Beside the samples of the same load on `peer`, if there are any.
# To etcd, all entries have keys.
def beside($peer; $samples; f):
	($peer + "-" + (.[0].row |
		if $peer == "old" then . else ltrimstr("keys") end)) as $row
	| ($samples | map(select(.row == $row) | f) | median) as $its
	| if $its > 0 then (map(f) | median) / $its else null end | figures;

(["row", "unit", "median", "worst", "floor", "x floor", "p50 ms", "x floor",
	"p99 ms", "x floor", "CPU s/1000", "x floor", "of the leader",
	"syncs/1000", "x floor", "bytes/entry", "peak RSS MB", "errors",
	"x etcd", "CPU x etcd", "x etcd's HTTP", "x libraft", "x NATS",
	"x NATS that syncs", "x PostgreSQL", "x Valkey", "x old",
	"CPU x old", "n"]
	| "| " + join(" | ") + " |", (map("---") | "|" + join("|") + "|")),
(. as $samples | reduce .[] as $s ([]; if any(.[]; .[0].row == $s.row)
	then map(if .[0].row == $s.row then . + [$s] else . end)
	else . + [[$s]] end)
| .[] | . as $all | [
	.[0].row, .[0].unit, of(.value),
	(map(.value) | if $all[0].unit | IN("entries/s", "jobs/s", "locks/s", "% of link")
		then min else max end | figures),
	of(.floor), of(.ratio),
	of(.p50_ms), of(.p50_ratio), of(.p99_ms), of(.p99_ratio),
	of(.cpu_s_per_1000), of(.cpu_ratio), of(.leader_cpu_s_per_1000),
	of(.syncs_per_1000), of(.syncs_ratio),
	of(.bytes_per_entry), of(.rss_mb),
	(map(.errors // 0) | add | tostring),
	beside("etcd"; $samples; .value),
	beside("etcd"; $samples; .cpu_s_per_1000),
	beside("etcdhttp"; $samples; .value),
	beside("libraft"; $samples; .value),
	beside("nats"; $samples; .value),
	beside("natssync"; $samples; .value),
	beside("pg"; $samples; .value),
	beside("valkey"; $samples; .value),
	beside("old"; $samples; .value),
	beside("old"; $samples; .cpu_s_per_1000),
	(length | tostring)]
	| "| " + join(" | ") + " |")
