#!/bin/sh
# raft-ship - append the new lines of a log file and of its rotated files
#
# A file is known by its id, which a rotation does not change: its inode and its time of
# birth. Its bytes go to `raft-append --resume' in pieces, so that a run reads only the
# last piece again. Each FILE has a directory below --state, with these files:
#
#   current          the id that FILE had in the last run
#   ID.note          what is known of a file; see read_note()
#   ID.resume.START  the file of --resume for its piece that begins at byte START
#   cluster          the id of the cluster that has the lines
#   missed           messages about lines that cannot be shipped, until they are printed
set -eu
export LC_ALL=C # stat(1) prints the decimal point of the locale.

program=raft-ship
usage="usage: raft-ship [-k KEY] [OPTION]... --state=DIR FILE
Append the new lines of FILE and of its rotated files, each once and in order.

  -k, --entry-key=KEY        the key of all entries
      --state=DIR            record there what was appended
  -e, --endpoints=LIST       the members, as HOST:PORT,...
  -t, --request-timeout=DUR  time limit for each request; 0: none (10s)
  -q, --quiet                print no notes
  -h, --help                 print this help
  -V, --version              print the version

As for raft-append: --tls, --cacert, --cert, --tls-key, --token-file and
--cluster-id.

examples:
  raft-ship -k syslog/web1 --state=/var/lib/raft-ship /var/log/syslog"
client_options='--entry-key --endpoints --request-timeout --tls --cacert --cert --tls-key
	--token-file --cluster-id'
other_names='-k -e -t --timeout --key --cluster'

PIECE_BYTES=16777216
LINE_BYTES=1048576 # The most that an entry has.
QUIET_S=3600       # After such a pause, the session of a piece may have expired.
ROTATED=75         # The exit status of a pass that a rotation has disturbed.

. cmd/shared/script.sh

# ---- the log files ----

# Print ID:SIZE:MTIME:NAME for each file, the oldest first. FILE is measured first: a
# writer that has turned to it has finished the others by the time they are measured.
list_files() {
	format=%i-%.9W:%s:%.9Y:%n newest=''
	[ ! -f "$file" ] || newest=$(stat -Lc "$format" "$file" 2>/dev/null) || exit $ROTATED
	set --
	for name in "$file"[-._][0-9]*; do
		# shellcheck disable=SC3013 # dash and BusyBox have -ef.
		case ${name#"$file"} in
		*[!-._0-9]*) ;;
		*) [ ! -f "$name" ] || [ "$name" -ef "$file" ] || set -- "$@" "$name" ;;
		esac
	done
	[ $# -eq 0 ] || stat -Lc "$format" "$@" 2>/dev/null | sort -t : -k 3,3n
	[ -z "$newest" ] || printf '%s\n' "$newest"
}

# Open $name as descriptor 3, and make sure that it is still the file $id.
open_file() {
	{ command exec 3<"$name"; } 2>/dev/null || [ ! -e "$name" ] || [ -r "$name" ] ||
		fail 1 "$name: Permission denied"
	[ "$(stat -Lc %i-%.9W /dev/fd/3 2>/dev/null)" = "$id" ] || exit $ROTATED
}

bytes() { # FROM TO
	set -- $(($1 > 0 ? $1 : 0)) "$2"
	dd if=/dev/fd/3 bs=64K iflag=skip_bytes,count_bytes skip="$1" count=$(($2 - $1)) status=none
}

checksum_before() { # OFFSET
	bytes $(($1 - 4096)) "$1" | cksum | tr ' ' -
}

# The end of the last whole line before OFFSET; OTHERWISE if that is far away.
line_end() { # OFFSET OTHERWISE
	rest=$({ bytes $(($1 - LINE_BYTES)) "$1" && echo; } | tail -n 1 | wc -c)
	echo $((rest > LINE_BYTES ? $2 : $1 + 1 - rest))
}

# ---- the state ----

save() { # NAME TEXT
	printf '%s\n' "$2" >"$state/new"
	sync "$state/new"
	mv "$state/new" "$state/$1"
	sync "$state"
}

# The file had $size bytes at $mtime, which end with $sum; its whole lines end at $whole.
# The bytes before $end are in the log. The last piece begins at $start; -1: never ship it.
read_note() {
	read -r start end whole size mtime sum <"$state/$id.note"
}

write_note() {
	save "$id.note" "$start $end $whole $size $mtime $sum"
}

miss() { # MESSAGE
	printf '%s\n' "$1" >>"$state/missed"
}

# The file of this note is no more. It is complete if it was shipped after its rotation.
forget() { # WHAT_HAPPENED
	if [ "$start" -ge 0 ] && { [ "$id" = "$was_current" ] || [ "$end" -lt "$size" ]; }; then
		miss "lines may be missing: $1"
	fi
	rm -f "$state/$id".resume.*
	rm "$state/$id.note"
}

# Whether the last run has shipped all that it tried to, and that was long ago.
is_at_rest() {
	[ "$start" -ge 0 ] || return
	[ "$end" -eq "$size" ] || [ "$id $end" = "$was_current $whole" ] || return
	[ $(($(date +%s) - $(stat -c %Y "$state/$id.note"))) -gt $QUIET_S ]
}

# Bring the note of the file up to $new_size and $new_mtime.
survey() {
	if [ -e "$state/$id.note" ]; then
		read_note
		[ "$size $mtime" != "$new_size $new_mtime" ] || return 0
		open_file
		[ "$(checksum_before "$size")" = "$sum" ] ||
			forget "$name was truncated; rotate it with create, not copytruncate"
	fi
	if [ ! -e "$state/$id.note" ]; then
		open_file
		start=0 end=0 whole=0
		if [ "$id" != "$current" ] && [ "$current" = "${was_current:-none}" ]; then
			miss "$name is not shipped: it is a copy, as from copytruncate or gunzip"
			start=-1
		fi
	elif is_at_rest; then
		start=$end
	fi
	size=$new_size mtime=$new_mtime
	whole=$(line_end "$size" "$whole") sum=$(checksum_before "$size")
	write_note
}

# ---- shipping ----

# Append the bytes from $start to $to. They are copied first, as a pipe could break off.
append_piece() { # OPTION...
	resume=$state/$id.resume.$start
	for old in "$state/$id".resume.*; do
		[ "$old" = "$resume" ] || rm -f "$old"
	done
	bytes "$start" "$to" >"$state/piece"
	[ "$(checksum_before "$size")" = "$sum" ] || exit $ROTATED
	fold -b -w $LINE_BYTES "$state/piece" >"$state/piece.lines"
	touch -d @0 "$state/piece.lines" # Nobody is writing its last line.
	raft-append "$@" --print=none --resume="$resume" <"$state/piece.lines"
	save cluster "$(sed -n 's/^cluster //p' "$resume")"
	if [ "$(wc -c <"$state/piece.lines")" -gt $((to - start)) ]; then
		warn "$name: a line of more than 1 MiB was split into several entries"
		start=$to
	fi
}

ship() { # OPTION...
	read_note
	# A last line without a newline is complete once the writer has turned to a newer file.
	goal=$((newer_bytes > 0 ? size : whole))
	while [ "$start" -ge 0 ] && [ "$end" -lt "$goal" ]; do
		open_file
		to=$((start + PIECE_BYTES))
		if [ "$to" -lt "$goal" ]; then to=$(line_end $to $to); else to=$goal; fi
		append_piece "$@"
		end=$to
		[ "$to" -eq "$goal" ] || start=$to
		write_note
	done
}

one_pass() { # OPTION...
	list_files >"$state/files"
	[ "$(list_files | cut -d : -f 1,4-)" = "$(cut -d : -f 1,4- "$state/files")" ] || exit $ROTATED
	current='' was_current='' newer_bytes=0
	[ ! -e "$state/current" ] || read -r was_current <"$state/current"
	while IFS=: read -r id new_size new_mtime name; do
		[ "$name" != "$file" ] || current=$id
		newer_bytes=$((newer_bytes + new_size))
	done <"$state/files"
	[ -s "$state/files" ] || [ "$quiet" ] || say 6 "$file does not exist yet"

	for note in "$state"/*.note; do
		id=${note##*/} id=${id%.note}
		if [ -e "$note" ] && ! grep -q "^$id:" "$state/files"; then
			read_note
			forget "a file of $file was compressed, deleted or moved too early; use delaycompress"
		fi
	done
	while IFS=: read -r id new_size new_mtime name; do
		survey
	done <"$state/files"
	[ "$current" = "$was_current" ] || save current "$current"
	while IFS=: read -r id new_size new_mtime name; do
		newer_bytes=$((newer_bytes - new_size))
		ship "$@"
	done <"$state/files"
}

# ---- the program ----

# shellcheck disable=SC2086 # The options are words.
start_script "--quiet --help --version$(printf ' %s=' --state $client_options)" FILE "$@"

# Leave the options for raft-append in "$@".
state='' file='' quiet='' are_options=yes left=$#
while [ $((left -= 1)) -ge 0 ]; do
	word=$1
	shift
	case $are_options:$word in
	yes:--) are_options=no ;;
	yes:-h | yes:--help | yes:--help=all) print_help ;;
	yes:-V | yes:--version) print_version ;;
	yes:-q | yes:--quiet) quiet=-q ;;
	yes:-v | yes:--verbose) set -- "$@" -v ;;
	yes:--state=*) state=${word#*=} ;;
	yes:-[ket]?*) set -- "$@" "$word" ;;
	yes:-?*)
		# shellcheck disable=SC2086
		printf '%s\n' --state $client_options $other_names | grep -qxFe "${word%%=*}" ||
			unknown_option "$word"
		if [ "$word" = "${word%%=*}" ]; then
			[ $((left -= 1)) -ge 0 ] || usage_error "option $word needs a value"
			[ "$word" != --state ] || state=$1
			[ "$word" = --state ] || set -- "$@" "$word" "$1"
			shift
		else
			set -- "$@" "$word"
		fi
		;;
	*)
		[ -z "$file" ] || usage_error 'give one FILE; its rotated files are found by their names'
		file=$word
		;;
	esac
done
[ "$file" ] || usage_error 'a FILE is needed'
[ "$state" ] || usage_error '--state=DIR is needed'
[ "$(printf %s "$file" | wc -l)" -eq 0 ] || usage_error 'the name of FILE has a newline'
[ -f "$file" ] || [ ! -e "$file" ] || usage_error "$file is not a regular file"
dir=$(realpath -m -- "$(dirname -- "$file")")
file=${dir%/}/${file##*/}
[ -d "$dir" ] || fail 3 "$dir: no such directory"
ls "$dir/." >/dev/null 2>&1 || fail 1 "$dir: Permission denied"

umask 077
state=$(realpath -m -- "$state")/${file##*/}.$(printf %s "$file" | cksum | cut -d ' ' -f 1)
mkdir -p "$state" || exit
exec 9>"$state/lock"
flock 9
trap 'rm -f "$state"/piece*' EXIT
[ "${RAFT_CLUSTER-}" ] || [ ! -e "$state/cluster" ] || read -r RAFT_CLUSTER <"$state/cluster"
export RAFT_CLUSTER

set +e # Or it would be ignored within the pass.
for _ in 1 2 3 4 5 6 7 8 9 10; do
	(
		set -e
		one_pass $quiet "$@"
	)
	status=$?
	[ $status -eq $ROTATED ] || break
done
case $status in
0) ;;
7) fail 7 "$file is not shipped; see Long outages in raft-ship(1)" ;;
8) fail 8 "$file is not shipped; after a restore from a backup, see raft-ship(1)" ;;
"$ROTATED") fail 1 "$file is not shipped: its files keep changing their names" ;;
*) fail "$status" "not all of $file is shipped; the next run continues" ;;
esac
[ -e "$state/missed" ] || exit 0
uniq "$state/missed" | while read -r message; do error "$message"; done
rm "$state/missed"
exit 3
