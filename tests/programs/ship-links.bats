#!/usr/bin/env bats
# Whose symbolic links raft-ship follows.

load ship

# The directory `logs' is that of another user, who may not read the files in `private'.
prepare() {
	[ "$(id -u)" -eq 0 ] || skip 'only root can give files away'
	mkdir logs
	mkdir -m 700 private
	echo public >logs/app.log
	chown -R 65534 logs
	echo secret-2 | gzip >private/app.log.2.gz
	echo secret-1 >private/app.log.1
	echo secret-0 >private/app.log
}

link_of() { # USER TARGET LINK
	ln -sfn "$2" "$3" && chown -h "$1" "$3"
}

is_refused() { # LINK
	[[ $output == *"the symbolic link $(pwd -P)/$1 is not followed"*'chown -h'* ]] &&
		[[ $(raft-dump --raw) != *secret* ]]
}

@test "raft-ship: another user's link is refused in each part of the path" {
	prepare
	link_of 65534 ../private/app.log logs/file.log
	LOG=logs/file.log run -1 ship
	is_refused logs/file.log
	LOG='logs/fil*' run -1 ship
	is_refused logs/file.log
	link_of 65534 "$PWD/private" logs/dir
	LOG=logs/dir/app.log run -1 ship
	is_refused logs/dir
	link_of 0 logs/dir/app.log chain.log
	LOG=chain.log run -1 ship
	is_refused logs/dir
	link_of 0 private/app.log own.log
	link_of 65534 ../own.log logs/far.log
	LOG=logs/far.log run -1 ship
	is_refused logs/far.log
}

@test "raft-ship: another user's link is refused as a rotated file or an archive" {
	prepare
	link_of 65534 ../private/app.log.1 logs/app.log.1
	LOG=logs/app.log run -1 ship
	is_refused logs/app.log.1
	rm logs/app.log.1
	LOG=logs/app.log ship
	next_moment
	touch private/app.log.2.gz
	link_of 65534 ../private/app.log.2.gz logs/app.log.1.gz
	LOG=logs/app.log run -1 ship
	is_refused logs/app.log.1.gz
	has_shipped public
}

@test "raft-ship --many: a refused link holds up no other log, not even that of its target" {
	prepare
	echo other >other
	link_of 65534 ../other logs/a.log
	link_of 0 ../other logs/z.log
	link_of 65534 ../private/app.log logs/file.log
	link_of 65534 ../private logs/dir
	run -1 many 'logs/*.log' 'logs/*/*.log'
	is_refused logs/file.log
	is_refused logs/dir
	log_has logs/app.log public
	log_has logs/z.log other
}

@test "raft-ship -f: a file that a refused link has led to is not held" {
	prepare
	: >private/empty
	link_of 65534 ../private/empty logs/held.log
	LOG=logs/held.log follow
	wait_for sh -c 'ls state/*/state'
	echo secret >>private/empty
	wait_for grep 'is not followed' said
	rm logs/held.log
	echo own >logs/held.log
	wait_for has_shipped own
}

@test "raft-ship: the links of root and of a target's owner are followed" {
	prepare
	# A deployment: its user owns the link and the release, and another user writes the log.
	mkdir -p releases/1
	echo deployed >releases/1/app.log
	chown 1234 releases/1
	chown 65534 releases/1/app.log
	link_of 1234 releases/1 current
	link_of 65534 app.log logs/latest
	link_of 0 ../private/./app.log logs/container
	many current/app.log logs/latest logs/container
	log_has current/app.log deployed
	log_has logs/latest public
	log_has logs/container secret-0
}

@test "raft-ship --many: a link does not become a log while its target is rotated" {
	# The new file appears after a search has listed the directory, as it examines the link.
	cat >late.c <<-'end'
		#include <fcntl.h>
		#include <string.h>
		#include <unistd.h>
		ssize_t readlink(const char *path, char *to, size_t size) {
			int fd = strstr(path, "/link.log") ? open("logs/pods/web.log",
				O_WRONLY | O_CREAT | O_EXCL, 0644) : -1;
			if (fd >= 0 && write(fd, "2\n", 2) == 2)
				close(fd);
			return readlinkat(AT_FDCWD, path, to, size);
		}
	end
	cc -shared -fPIC -o late.so late.c
	mkdir -p logs/{links,pods}
	echo 1 >logs/pods/web.log.1
	ln -s ../pods/web.log logs/links/link.log
	ASAN_OPTIONS=verify_asan_link_order=0 LD_PRELOAD=$PWD/late.so many 'logs/*/*.log'
	many 'logs/*/*.log'
	log_has logs/pods/web.log '1 2'
	log_has logs/links/link.log ''
}
