# said.jq - compare what the programs have said with the log; see said.sh.

# The entries that took effect.
[$log[] | select(.repeat | not)] as $applied |

# ---- the keys, and the rows of raft-status --work that follow from them ----

# The delivery of a delayed entry names that entry by its number. A copy for a rule of
# --keep is the only repeat that changes a key: it is the value of @kept until the last
# copy has been made.
def apply($e):
	if $e.repeat and $e.key != "@kept" or ($e.key | not) then .
	elif $e.type == "delete" then del(.[$e.key])
	else .[$e.key] = $e end |
	if $e.session // "" | startswith("._raftkit-later_.") then
		delpaths([keys[] | select(startswith("@later/\($e.seq)/")) | [.]])
	else . end;

def table($at): reduce $log[:$at][] as $e ({}; apply($e));

# The entries of the keys with this prefix; the rest of the key is their name.
def below($prefix):
	.[keys[] | select(startswith($prefix))] | .name = .key[$prefix | length:];

def words: .data // "" | split("\n")[0] // "" | split(" ");

def word($n): words[$n];

def has_word($word): any(words[]; . == $word);

def field($name):
	[words[] | split("=") | select(.[0] == $name) | .[1]][0];

def number: if . then tonumber else . end;

def jobs($times): . as $keys | below("@once/") | select(.name[:1] != "@") |
	field("late") as $late |
	{kind: "job", name, host: word(1), since: field("since"),
	state: (if word(0) != "began" then word(0)
		elif $keys["@once/@running/" + .name] then "running"
		else "lost" end),
	status: (field("status") | number), "try": (field("try") | number),
	succeeded: field("ok"), due: field("due"),
	overdue: ($times | map($late != null and $late <= .))};

def is_job($pattern): .type == "data" and (.key // "" |
	if contains("/failed/") then false
	elif $pattern == "" then .[:1] != "@"
	elif $pattern[-1:] == "*" then startswith($pattern[:-1])
	else . == $pattern end);

# A head is `FIRST next=NEXT known=...`, with a line `FROM:TO ...` for each range and
# `team id=...` for each team.
def lines: .data | split("\n")[1:][] | {data: .};

def ranges($at): [field("next"), $at],
	(lines | word(0) | select(. != "team") | split(":")) | map(tonumber);

def is_failing($team): any(lines | select(word(0) == "team" and field("id") == $team);
	(field("failures") // "0" | tonumber) >= if has_word("succeeded") then 2 else 1 end);

# The jobs that have keys, each with its state; null: its keys do not decide that.
def states($name): . as $keys |
	[below("@each-job/\($name)/", "@each-retry/\($name)/", "\($name)/failed/").name |
	 select(test("^[0-9]+$"))] | unique[] |
	$keys["@each-job/\($name)/\(.)"] as $record |
	$keys["\($name)/failed/\(.)"].index as $failed |
	$keys["@each-retry/\($name)/\(.)"].index as $copy |
	{job: tonumber, record: $record.index, state: ($record |
		if has_word("waits") then "waiting"
		elif has_word("aside") then if $failed then "failed" else "cancelled" end
		elif has_word("cancelled") then
			if $failed > .index then "failed" else "cancelled" end
		elif $copy > $failed and (has_word("again") | not) then "waiting"
		elif $failed then "failed"
		else null end)};

# A record that is newer than the head has taken its job out of it.
def has_left($head): .state and (.record > $head.index or
	.job >= ($head | field("next") | tonumber));

def queue($name; $at):
	(.["@each/" + $name] // {data: "1 next=1"}) as $head |
	[states($name)] as $states |
	(.["@each-selection/" + $name].data |
	 if . == "all entries" then "" else ltrimstr("-k ") end) as $key |
	[select($key) | $head | ranges($at) | $log[.[0] - 1:.[1]][] |
	 select((.repeat | not) and is_job($key)).index] as $in_head |
	{kind: "queue", $name, state: "ok", $key,
	position: ($head | word(0) | tonumber),
	counts: ([[($in_head - [$states[] | select(has_left($head)).job] +
		    [$states[] | select(.state == "waiting").job] | unique),
		   ($states | map(select(.state == "failed")))] |
		  map(length) | if $key then . else .[0] = null end]),
	paused: has("@each-job/\($name)/paused"),
	workers: [below("@each/@workers/\($name)/") |
		field("team") as $team |
		{host: word(0), pid: (word(1) | number),
		failing: ($head | is_failing($team))}]};

def rows($at; $times):
	jobs($times),
	queue([below("@each/", "@each-selection/").name | select(.[:1] != "@")] |
	      unique[]; $at),
	(below("@lock/") | {kind: "lock", name, state: "held", host: word(0),
		pid: (word(1) | number)}),
	([below("@later/")] | select(length > 0) | {kind: "later", delayed: length});

# Whether a row has these values. A job may become overdue during the call, or
# by a wrong clock.
def shows($model): . as $row | all($model | to_entries[];
	if .key == "overdue" then
		(.value | index($row.overdue)) or ($with | contains("clock"))
	elif .key == "counts" then any(.value[]; . == [$row.left, $row.failed])
	elif .key == "workers" then ($row.workers | sort) == (.value | sort)
	else $row[.key] == .value end);

def are($models): length == ($models | length) and
	all([., $models] | transpose[]; .[1] as $model | .[0] | shows($model));

def is_ok: (.overdue or .failed > 0 or (.problems | length > 0) or
	(.state | IN("failed", "lost", "abandoned"))) | not;

# ---- what was said ----

# The least length of the log after so many answers, and the most before one.
def least($count): [0, $answers[:$count][].index] | max;
def most($count): first(($answers[$count:][].index | values), ($log | length));

# The rows are those after one entry; an earlier one only if they are stale.
def check_rows($i): . as $said |
	(if .status == 5 then 0 else least($i) end) as $from |
	select(.rows != [] or .status == 0) |
	if any(foreach range($from; most($i) + 1) as $at (table($from);
			if $at > $from then apply($log[$at - 1]) else . end;
			[rows($at; $said.times)]);
		. as $models | $said.rows | are($models)) | not then
		"wrong row: at no index from \($from) to \(most($i)): \(.rows)"
	elif any(.rows[]; .ok != is_ok or .stale != ($said.status == 5)) or
		.status != 5 and (.status == 0) != all(.rows[]; .ok) then
		"wrong row: status \(.status) for \(.rows)"
	else empty end;

def check_mark: .mark as $data |
	[$applied[] | select(.data == $data and (.key | not)).index] as $at |
	select(if .status == 0 then $at != [.index]
	       elif .status == 6 then $at | length > 1
	       else $at != [] end) |
	"wrong exit status: raft-append said \(.), but its entry is at \($at)";

# After --retry, no job is still set aside that was so before.
def check_retry: {group: .[0], from: .[1], to: .[2]} | . as $retry |
	table(most(.to + 1)) as $after |
	table(least(.from)) | below("\($retry.group)/failed/") |
	select($after[.key].index == .index and
	       $after["@each-retry/\($retry.group)/\(.name)"].index < .index) |
	"wrong exit status: --retry had status 0, but left \(.key)";

# The round says how many more verdicts may be `healthy`; null: all.
def check_verdicts: foreach $verdicts[] as $v ({};
	if $v | has("may_be_healthy") then {left: $v.may_be_healthy, during: $v.during}
	elif $v.asking then .counts = (.left != null)
	elif .counts then .left -= 1
	else . end;
	select($v.healthy and .counts and .left < 0) |
	"wrong verdict: healthy during \(.during)");

# Forgotten entries must have left their keys, and what the rules keep.
def check_backup: .last as $last |
	(select((.keys | map({key, data}) | sort) !=
		([table($last)[] | {key, data}] | sort)) |
	 "wrong backup: \(.name) has other keys than the log had"),
	(select([.jobs[].index] !=
		[$applied[] | select(.index <= $last and is_job("jobs/*")).index]) |
	 "wrong backup: \(.name) has other jobs than the log had");

(range($answers | length) as $i | $answers[$i] |
	if .mark then check_mark else check_rows($i) end),
($retries[] | check_retry),
check_verdicts,
($backups[] | check_backup)
