#!/usr/bin/env bats
# What the TAB key does in bash, zsh and fish, and that it knows every option.

load helpers

# As it was installed, or else from here.
root=$BATS_TEST_DIRNAME/../..
share=${RAFTKIT_BIN-}/../share
[ -e "$share/zsh/site-functions/_raftkit" ] || share=$root/cmd/files/share

# Each shell finds its files below $share. Its ^T writes the line down, and begins
# a new one.
setup() {
	mkdir "$BATS_TEST_TMPDIR/here" && cd "$BATS_TEST_TMPDIR/here" || return
	mkdir data 'my dir'
	touch file.txt 'a b.snap'
	ln -s "$(command -v raft-append)" "$BATS_TEST_TMPDIR"
	export HOME=$BATS_TEST_TMPDIR ZDOTDIR=$BATS_TEST_TMPDIR TERM=dumb
	export XDG_DATA_DIRS=$share:/usr/share LINES_FILE=$HOME/lines
	cat >"$HOME/bashrc" <<-'END'
		. /usr/share/bash-completion/bash_completion
		show() { printf '%s\n' "$READLINE_LINE" >>"$LINES_FILE"; READLINE_LINE=; }
		bind -x '"\C-t": show'
	END
	cat >"$HOME/.zshrc" <<-'END'
		fpath=(${XDG_DATA_DIRS%%:*}/zsh/site-functions $fpath)
		autoload -Uz compinit && compinit -u -d $BATS_FILE_TMPDIR/zcompdump
		show() { print -r -- "$BUFFER" >>$LINES_FILE; BUFFER=; }
		zle -N show && bindkey '^T' show && bindkey '^I' complete-word
	END
	# Without it, fish begins to read all manual pages of the system.
	mkdir -p "$HOME/.local/share/fish/generated_completions"
	cat >"$HOME/fishrc" <<-'END'
		function show
			commandline >>$LINES_FILE
			commandline ''
		end
		bind \ct show
	END
}

# Type the lines of standard input in SHELL, with a TAB behind each; print what
# becomes of them.
tab() { # SHELL
	local line command
	case $1 in
	bash) command="bash --noprofile --rcfile '$HOME/bashrc' -i" ;;
	zsh) command='zsh -i' ;;
	fish) command="fish -i -C 'source $HOME/fishrc'" ;;
	esac
	rm -f "$LINES_FILE"
	{
		while IFS= read -r line; do
			printf '%s\t\024' "$line"
		done
		printf 'exit\r'
	} >"$HOME/keys"
	script -qec "$command" /dev/null <"$HOME/keys" >"$HOME/screen"
	cat "$LINES_FILE"
}

# Each line becomes the one behind the |. A blank at its end shows that the word is
# complete.
completes() { # SHELL
	cat >table <<-'END'
		raft-append --pri|raft-append --print=|
		raft-append --print=n|raft-append --print=none |
		raft-append --print n|raft-append --print none |
		~/raft-append --print=n|~/raft-append --print=none |
		raft-append --nosuch|raft-append --nosuch|
		raft-append --nosuch --print=n|raft-append --nosuch --print=none |
		raft-append -- --pri|raft-append -- --pri|
		raft-append -e http://h:1 --print=n|raft-append -e http://h:1 --print=none |
		raft-append --session 'a b"' --print=n|raft-append --session 'a b"' --print=none |
		raft-member --tls='my dir' tr|raft-member --tls='my dir' transfer |
		raft-member --tls my\ dir tr|raft-member --tls my\ dir transfer |
		raft-append f|raft-append f|
		raft-append --resume=f|raft-append --resume=file.txt |
		raft-append --resume f|raft-append --resume file.txt |
		raft-append --tls=d|raft-append --tls=data/|
		raft-append --tls f|raft-append --tls f|
		raft-append --tls=m|raft-append --tls=my\ dir/|
		raft-bench --floor=d|raft-bench --floor=data/|
		raft-cert rev|raft-cert revoke |
		raft-cert new --scope=r|raft-cert new --scope=read |
		raft-cluster ki|raft-cluster kill |
		raft-cluster kill -d data fo|raft-cluster kill -d data follower |
		raft-cluster up -d d|raft-cluster up -d data/|
		raft-dump f|raft-dump file.txt |
		raft-dump -y data,no|raft-dump -y data,noop |
		raft-forget --er|raft-forget --erase |
		raft-member tr|raft-member transfer |
		raft-node se|raft-node serve |
		raft-node serve --heart|raft-node serve --heartbeat-interval=|
		raft-node serve --sync=o|raft-node serve --sync=off |
		raft-node serve --sync o|raft-node serve --sync off |
		raft-snapshot inspect a|raft-snapshot inspect a\ b.snap |
		raft-snapshot inspect 'a|raft-snapshot inspect 'a b.snap' |
		raft-status --wait=mem|raft-status --wait=members=|
		raft-status --wait=members=|raft-status --wait=members=|
		true; raft-status --wait=h|true; raft-status --wait=healthy |
		raft-append '$(touch it)' --print=n|raft-append '$(touch it)' --print=none |
		raft-append -e "`touch it`$(touch it)" --print=n|raft-append -e "`touch it`$(touch it)" --print=none |
	END
	diff <(cut -d '|' -f 2 table) <(cut -d '|' -f 1 table | tab "$1")
	[ ! -e it ]
}

@test "completion: bash completes options, commands, words and files" {
	completes bash
}

@test "completion: zsh completes options, commands, words and files" {
	completes zsh
}

@test "completion: fish completes options, commands, words and files" {
	completes fish
}

# Whether a TAB makes of the first lines the others. The time for an answer is
# short, and the machine may be busy.
becomes() { # SHELL LINES LINES
	[ "$(tab "$1" <<<"$2")" = "$3" ]
}

@test "completion: ids come from the cluster that the line or the environment names" {
	local shell e
	cluster_start 1
	e=$RAFT_ENDPOINTS
	for shell in bash zsh fish; do
		RAFT_ENDPOINTS=$e wait_for becomes "$shell" 'raft-member remove ' \
			'raft-member remove 1 '
		RAFT_ENDPOINTS='' wait_for becomes "$shell" \
			"raft-member -e $e transfer "$'\n'"raft-node serve --join=$e --replace=" \
			"raft-member -e $e transfer 1 "$'\n'"raft-node serve --join=$e --replace=1 "
	done
	[ "$(raft-cluster --complete kill -d "$RAFT_CLUSTER_DIR" '' | tail -n 1)" = 1 ]
}

@test "completion: a cluster that does not answer is not waited for" {
	cluster_start 1
	raft-cluster pause all
	# Far less than $RAFT_TIMEOUT.
	run -0 --separate-stderr timeout 20 raft-member --complete remove ''
	[ -z "$output$stderr" ]
	raft-cluster kill all
	run -0 --separate-stderr timeout 20 raft-member --complete remove ''
	[ -z "$output$stderr" ]
	becomes bash 'raft-member remove ' 'raft-member remove '
}

@test "completion: --complete alone is no option, as it may be data" {
	run -2 raft-append --complete
	[[ $output == *'unknown option --complete'* ]]
}

@test "completion: all shells know all programs, and each answers" {
	local program
	for program in "$(dirname "$(command -v raft-append)")"/raft-*; do
		program=${program##*/}
		[ -e "$share/bash-completion/completions/$program" ]
		[ -e "$share/fish/vendor_completions.d/$program.fish" ]
		grep -qw "^#compdef.* $program" "$share/zsh/site-functions/_raftkit"
		[ -n "$("$program" --complete '' && "$program" --complete -)" ]
	done
}

@test "help: it fits into 40 lines of 80 columns, and --help=all has every option" {
	local program name
	for program in "$(dirname "$(command -v raft-node)")"/raft-*; do
		"$program" --help >usual
		"$program" --help=all >all
		[ "$(wc -l <usual)" -le 40 ]
		[ "$(cat usual all | wc -L)" -le 80 ]
		[[ $program != *-cluster ]] || continue
		"$program" --complete - | sed -n 's/^\(--[a-z-]*\).*/\1/p' >known
		[ -s known ]
		while read -r name; do
			grep -qw -e "$name" all
		done <known
		cmp -s usual all || grep -q -e --help=all usual
	done
	raft-node skip --help | grep -e --endpoints
	raft-dump -hv | cmp - <(raft-dump --help)
	run -2 raft-dump --help=some
}

# raftkit(7) has those that programs share. Some pages have only the letter.
@test "completion: every option is on its program's page, and the reverse" {
	local page program name letter help
	for page in "$root"/man/raft-*.1.md; do
		program=$(basename "$page" .1.md)
		[ "$program" != raft-cluster ] || continue
		"$program" --complete - | sed -n 's/^--\([a-z-]*\).*/\1/p' >known
		cat "$page" "$root/man/raftkit.7.md" >pages
		help=$("$program" --help=all)
		while read -r name; do
			letter=
			[[ ! $help =~ -(.),\ --${name}[^a-z] ]] || letter=${BASH_REMATCH[1]}
			grep -qE -e "--$name\>|[[\`]-${letter:-$name}\>" pages ||
				{ echo "$page lacks --$name" && return 1; }
		done <known
		grep -e '^- `-.*\\$' "$page" |
			grep -oE -e '`--[a-z][a-z-]+' | cut -c 4- >described
		[ -s known ]
		[ -s described ]
		grep -vxFf known described && return 1
	done
	true
}
