# raft-append.fish - completion for all programs of raftkit; the others are links
#
# The program itself says what may stand at the cursor. Nothing that is typed or
# answered is evaluated.

function __raftkit_complete
	set -l words (commandline -opc)
	set -l word (commandline -ct)
	set words[1] (string replace -r '^~/' "$HOME/" -- $words[1])
	for line in (command $words[1] --complete $words[2..] "$(string unescape -- $word)" 2>/dev/null)
		switch $line
			case FILE
				complete -C "raftkit-file $word"
			case DIR
				complete -C "raftkit-file $word" | string match -r '.*/$'
			case '*'
				printf '%s\n' $line
		end
	end
end

complete -c (string replace .fish '' (status basename)) -f -a '(__raftkit_complete)'
