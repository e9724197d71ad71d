#!/bin/sh
# removals.sh - lib/REMOVALS.md names each source file that removes or overwrites
set -eu

table=lib/REMOVALS.md

system='unlink(at)?|remove|rmdir|f?truncate|rename(at2?)?|fallocate|pwritev?|creat'
store='unlink|remove|truncate|rename|publish|replace|punch_hole|open_empty|write(_at)?'
# Helpers that take the name of the file from their caller.
helpers='twin_(write|remove)|linefile_write|log_(remove|remove_old|discard|write_zeros)'
helpers="$helpers|cert_dir_write|cmd_publish"
in_c="(^|[^[:alnum:]_.>])($system|file_($store)|$helpers)\\([^)]|O_TRUNC|fopen\\(.*, \"w"
in_shell='^[^#]*((^|[^[:alnum:]_-])(rm|rmdir|mv|cp|dd|truncate) | -delete| >"?\$)'

{
	{
		git grep --untracked -lE "$in_c" -- 'lib/*.c' 'cmd/*.c'
		git grep --untracked -lE "$in_shell" -- 'cmd/*.sh' ':!cmd/files/share'
	} | while read -r file; do
		grep -qF "\`${file#lib/}\`" "$table" ||
			printf '%s: removes or overwrites; give its proof in %s\n' "$file" "$table"
	done
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	grep -oE '`[a-z_/-]+\.(c|sh)`' "$table" | tr -d '`' | sort -u | while read -r file; do
		[ -e "lib/$file" ] || [ -e "$file" ] ||
			printf '%s: names %s, which does not exist\n' "$table" "$file"
	done
} | awk '1; END { exit NR > 0 }'
