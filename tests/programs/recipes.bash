# recipes.bash - the blocks and files of raftkit-recipes(7), moved into the test's directory
#
# A SOURCE is either FOLDER/FILE among the examples, or some text of a block of code.

load "${BASH_SOURCE[0]%/*}/library/examples"
load "${BASH_SOURCE[0]%/*}/awkward"

RECIPE_FOLDERS=${EXAMPLES%/client}

# Print the first block that contains TEXT, in the page or in a README, without its prompts.
find_block() { # TEXT
	TEXT=$1 awk '
		/^```/ { if (found = on && index(text, ENVIRON["TEXT"])) exit; on = !on; text = ""; next }
		{ sub(/^[a-z0-9]+# /, ""); text = text $0 "\n" }
		END { printf "%s", text; exit !found }' \
		"$ROOT/man/raftkit-recipes.7.md" "$RECIPE_FOLDERS"/*/README.md
}

# Print the code, with its paths below the test's directory.
code() { # SOURCE
	local text
	if [ -f "$RECIPE_FOLDERS/$1" ]; then
		text=$(<"$RECIPE_FOLDERS/$1")
	else
		text=$(find_block "$1") || return
	fi
	sed -E "s,/(mnt|srv|etc|var/lib)\b,$PWD&,g; s,/usr/bin/python3,python3," <<<"$text"
}

# Install the code as a program. Its #!/bin/sh is the sh in PATH.
script() { # NAME SOURCE
	code "$2" >"bin/$1" || return
	sed -i "1s,/bin/sh,$PWD/bin/sh," "bin/$1"
	chmod +x "bin/$1"
}

# Print the ExecStart of a unit, as a command for the shell.
unit_command() { # SOURCE
	code "$1" | sed ':a; /\\$/ { N; s/\\\n//; ba }' | sed -n 's/%%/%/g; s/^ExecStart=/set -f; exec /p' |
		grep .
}

stub() { # NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"
	chmod +x "bin/$1"
}
