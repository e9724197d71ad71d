#!/usr/bin/env bats
# How raft-ship reads archives: spoiled ones, and large ones. archives.py states a property.
# SEED=N repeats its archives.

load ship

PACKERS=(gzip:gz zstd:zst xz:xz bzip2:bz2)

# Begin the log app.log, so that later archives are not from before the first run.
begin() {
	touch app.log
	ship_silently
	next_moment
}

# Print an archive that takes an hour to decompress. Its content repeats standard input.
endless() {
	local n
	head -c 20M | bzip2 >part
	for n in {1..15}; do
		cat part part >"part$n"
		mv "part$n" part
	done
	cat part
}

long_lines() {
	yes "$(printf %0250d 0)"
}

terminate() {
	kill "$follower"
	wait_for test ! -e "/proc/$follower/cwd"
	wait "$follower"
}

bytes_read() {
	sed -n 's/^rchar: //p' "/proc/$follower/io"
}

ends_with() { # KEY LINE
	[ "$(raft-dump -k "$1" --latest --raw)" = "$2" ]
}

@test "archives: whatever is done to them, their lines arrive, or a message names the file" {
	local seed=${SEED:-${SAMPLE:-$RANDOM}} count
	echo "# SEED=$seed" >&3
	count=$(rounds 300 60)
	mkdir log
	many -q 'log/*.log'
	next_moment
	python3 -B "$BATS_TEST_DIRNAME/archives.py" make "$seed" "$count"
	run skewed 1 raft-ship --many -k host --state=state 'log/*.log'
	[[ $status == [03] ]]
	python3 -B "$BATS_TEST_DIRNAME/archives.py" check "$seed" "$count" <<<"$output"
}

@test "archives: the streams before other bytes are shipped, and the file is named once" {
	local packer n=0
	begin
	for packer in "${PACKERS[@]}"; do
		n=$((n + 1))
		{
			echo "$n" | "${packer%:*}"
			head -c 4095 /dev/zero
			echo late | "${packer%:*}"
		} >"app.log.$n.${packer#*:}"
		run -3 ship
		[[ $output == *"lines may be missing: "*"/app.log.$n.${packer#*:}: other bytes follow"* ]]
		ship_silently
		rotate
		rm app.log.1
	done
	has_shipped '1 2 3 4'
}

@test "archives: one that unpacks to no text is named, if its log is skipped for that" {
	mkdir log
	many -q 'log/*.log'
	next_moment
	printf '\1\2\3\4' | gzip >log/new.log.1.gz
	touch log/new.log
	run -0 many 'log/*.log'
	[[ $output == *'/new.log is skipped, as '*'/new.log.1.gz is no text'* ]]
}

@test "archives: an archive or a tar file inside one is named, and not shipped" {
	begin
	seq 1000 >lines
	gzip <lines | gzip >app.log.3.gz
	xz <lines | bzip2 >app.log.2.bz2
	tar -czf app.log.1.gz lines
	echo 1 >app.log
	run -3 ship
	[ "$(grep -c 'app.log.[123].*: it contains another archive' <<<"$output")" = 3 ]
	ship_silently
	has_shipped 1
}

@test "archives: one for which memory is lacking is shipped by a later run" {
	local packer n=0
	(ulimit -v 200000 && raft-ship --version) || skip 'this build needs more address space'
	begin
	for packer in 'xz --lzma2=dict=256MiB,mf=hc3,nice=4:xz' 'zstd --long=28:zst'; do
		n=$((n + 1))
		echo "$n" | ${packer%:*} >"app.log.$n.${packer#*:}"
		run -1 skewed 1 sh -c 'ulimit -v 200000 && exec raft-ship -k app --state=state app.log'
		[[ $output == *"/app.log.$n.${packer#*:}: Cannot allocate memory" ]]
		ship_silently
		rotate
		rm app.log.1
	done
	has_shipped '1 2'
}

@test "archives: endless ones hold up neither another log nor SIGTERM" {
	long_lines | head -n 100 | tee lines.log >moved.log
	echo 1 | tee nuls.log >quiet.log
	many '*.log' 'old/*.log'
	next_moment
	mkdir old
	long_lines | endless | tee lines.log.1.bz2 >old/other.log.bz2
	endless </dev/zero >nuls.log.1.bz2
	rm lines.log nuls.log moved.log
	follow_many '*.log' 'old/*.log'
	for n in 2 3 4; do
		echo "$n" >>quiet.log
		wait_for ends_with "host$PWD/quiet.log" "$n"
	done
	echo new >new.log
	wait_for log_has new.log new
	terminate
	[ "$(entry_count)" = 206 ]
}

@test "archives: an endless one does not hold up SIGTERM for a single log" {
	begin
	long_lines | endless >app.log.1.bz2
	follow
	wait_for eval "find /proc/$follower/fd -lname '*.bz2' | grep ."
	terminate
}

@test "archives: a follower reads a large one twice, however many turns that takes" {
	# These lines compress badly, so that all other reads do not count beside the archive.
	awk 'BEGIN { srand(1); while (++n <= 200000) print rand(), rand(), rand(), rand(), rand(), rand() }' >lines
	head -n 160000 lines >app.log
	many '*.log'
	bzip2 -1 <lines >app.log.1.bz2
	rm app.log
	echo last >app.log
	follow_many '*.log'
	wait_for ends_with "host$PWD/app.log" last
	[ "$(bytes_read)" -lt $(($(stat -c %s app.log.1.bz2) * 5 / 2)) ]
	raft-dump --raw | cmp - <(cat lines app.log)
	[ ! -s said ]
}

@test "archives: a large one in another directory continues its log, without a false alarm" {
	mkdir log old
	seq -f '%0100.0f' 200000 >lines
	head -n 100 lines >log/app.log
	many '*/*.log'
	next_moment
	bzip2 -1 <lines >old/former.log.bz2
	rm log/app.log
	echo last >log/app.log
	follow_many '*/*.log'
	wait_for ends_with "host$PWD/log/app.log" last
	raft-dump -k "host$PWD/log/app.log" --raw | cmp - <(cat lines log/app.log)
	[ ! -s said ]
}

@test "archives: more large ones than a follower keeps decoders for are all shipped" {
	local n
	touch {1..12}.log
	many '*.log'
	next_moment
	for n in {1..12}; do
		seq -f "$n %0500.0f" 12000 | bzip2 -1 >"$n.log.1.bz2"
		echo last >"$n.log"
	done
	follow_many '*.log'
	for n in {1..12}; do
		wait_for ends_with "host$PWD/$n.log" last
		raft-dump -k "host$PWD/$n.log" --raw | cmp - <(bzcat "$n.log.1.bz2" && echo last)
	done
	[ ! -s said ]
}
