# site.bash - run a test on three hosts with real users, and a client

load ../../programs/helpers
load ../operations/on_hosts

# Run the commands of standard input with those of cron.bash.
with_cron() {
	local -x HAS_USERS=1
	unshare --net --mount setpriv --reuid=61001 true 2>/dev/null || skip 'only root can act as other users'
	{ echo ". '$BATS_TEST_DIRNAME/cron.bash'" && cat; } | on_hosts host1 host2 host3
}
