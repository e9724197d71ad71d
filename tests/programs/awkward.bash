# awkward.bash - entries as users have them, with which every example is run

# Write each entry to the file DIRECTORY/NAME. An example that runs an entry as a command
# leaves a file called `ran' in its working directory.
awkward_entries() { # DIRECTORY
	mkdir -p "$1"
	printf 'one\n2' >"$1/two-lines"
	printf '' >"$1/empty"
	printf -- '-v' >"$1/dash"
	printf 'blank ' >"$1/blank"
	printf '%s' "\"it's" >"$1/quotes"
	printf '%s' 'back\nslash' >"$1/backslash"
	printf 'a,b' >"$1/comma"
	# shellcheck disable=SC2016
	printf '%s' 'x[$(touch ran)]' >"$1/substitution"
	printf '*' >"$1/star"
	printf '../x' >"$1/parent"
	printf 'dos\r\n' >"$1/crlf"
	printf 'caf\351' >"$1/latin1"
	printf 'n\0l' >"$1/nul"
}
