# recipes.bash - the blocks of raftkit-recipes(7), moved into the test's directory

load "${BASH_SOURCE[0]%/*}/library/examples"
load "${BASH_SOURCE[0]%/*}/awkward"

# Print the first block that contains TEXT, without its prompts.
block() { # TEXT
	local text
	text=$(TEXT=$1 awk '
		/^```/ { if (found = on && index(text, ENVIRON["TEXT"])) exit; on = !on; text = ""; next }
		{ sub(/^[a-z0-9]+# /, ""); text = text $0 "\n" }
		END { printf "%s", text; exit !found }' "$ROOT/man/raftkit-recipes.7.md") || return
	sed -E "s,/(mnt|srv|etc|var/lib)\b,$PWD&,g; s,/usr/bin/python3,python3," <<<"$text"
}

# Install that block as a program. Its #!/bin/sh is the sh in PATH.
script() { # NAME TEXT
	block "$2" >"bin/$1" || return
	sed -i "1s,/bin/sh,$PWD/bin/sh," "bin/$1"
	chmod +x "bin/$1"
}

# Print the ExecStart of the unit that contains TEXT, as a command for the shell.
unit_command() { # TEXT
	block "$1" | sed ':a; /\\$/ { N; s/\\\n//; ba }' | sed -n 's/%%/%/g; s/^ExecStart=/set -f; exec /p' |
		grep .
}

stub() { # NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"
	chmod +x "bin/$1"
}
