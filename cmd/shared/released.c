/* released.c - which release added an option. */

#include <stdbool.h>
#include <string.h>

#include "shared/released.h"

/* For each release of a program, oldest first, the names that it added. Rows
 * never change; a release adds its own. */
static const struct release {
	const char *program;
	const char *names;
} releases[] = {
	{"raft-append",
	 "batch one session resume print endpoints timeout cluster json null "
	 "format quiet verbose help version"},
	{"raft-append", "if ttl tls cacert cert key token-file"},
	{"raft-append",
	 "all-or-nothing entry-key key-separator at in cancel delete "
	 "request-timeout cluster-id tls-key"},
	{"raft-append", "low-priority"},
	{"raft-bench",
	 "clients duration count size rate batch floor check endpoints "
	 "timeout cluster json quiet verbose help version"},
	{"raft-bench",
	 "keys read level any beside follow tls cacert cert key token-file"},
	{"raft-bench", "readers assert request-timeout cluster-id tls-key"},
	{"raft-cert", "scope for json quiet verbose help version"},
	{"raft-cert", "keys endpoints offline"},
	{"raft-cert", "address"},
	{"raft-cert", "name signer renew"},
	{"raft-dump",
	 "follow index all raw stale since until check diff meta stats "
	 "endpoints timeout cluster json null format quiet verbose help "
	 "version"},
	{"raft-dump", "latest tls cacert cert key token-file"},
	{"raft-dump",
	 "last entry-key by type verify head print-head request-timeout "
	 "cluster-id tls-key"},
	{"raft-dump", "skip"},
	{"raft-dump", "kept"},
	/* --remove is older than its row. But --re must not delete a group when
	 * --retry or --resume is meant, so it stays ambiguous. */
	{"raft-each",
	 "group latest batch tries drain skip ttl endpoints timeout "
	 "cluster tls cacert cert key token-file quiet verbose help version"},
	{"raft-each",
	 "table entry-key jobs failed retry drop request-timeout json null "
	 "cluster-id tls-key remove"},
	{"raft-each", "newline backoff grace new-key pause resume"},
	{"raft-each", "waiting"},
	{"raft-each", "format"},
	{"raft-each", "from"},
	{"raft-each", "no-retry-on"},
	{"raft-each", "warn-after"},
	{"raft-forget",
	 "before keep erase force dry-run yes json endpoints timeout cluster "
	 "tls cacert cert key token-file quiet verbose help version"},
	{"raft-forget", "request-timeout cluster-id tls-key"},
	{"raft-lock",
	 "no-wait wait ttl data endpoints timeout cluster tls cacert cert "
	 "key token-file quiet verbose help version"},
	{"raft-lock",
	 "max-wait after slots until-back release request-timeout cluster-id "
	 "tls-key"},
	{"raft-lock", "break"},
	{"raft-member",
	 "dry-run voter learner endpoints timeout cluster json quiet verbose "
	 "help version"},
	{"raft-member", "tls cacert cert key token-file"},
	{"raft-member", "request-timeout cluster-id tls-key"},
	{"raft-member", "scope keys"},
	{"raft-node",
	 "data-dir id listen cluster join dev insecure ready-fd config "
	 "print-config record cluster-name election-timeout-min "
	 "election-timeout-max heartbeat-interval max-payload-entries "
	 "max-payload-bytes max-inflight-requests max-inflight-bytes "
	 "replication-lag-threshold snapshot-logs-since-last "
	 "snapshot-bytes-since-last snapshot-max-chunk-size snapshot-rate "
	 "trailing-entries trailing-bytes max-entry-bytes "
	 "max-uncommitted-bytes sync quiet verbose help version"},
	{"raft-node",
	 "replace reply marker one-shot save load limit query new-cluster "
	 "advertise allow-host tls cacert cert key require-tls disk-timeout "
	 "scrub keep remove-dead-after"},
	{"raft-node",
	 "members tls-key socket-dir local-users authors sign-head witness "
	 "witness-space"},
	{"raft-node", "max-request-memory torn-wait"},
	{"raft-node", "compression"},
	{"raft-node skip",
	 "endpoints timeout cluster tls cacert cert key token-file quiet "
	 "verbose help version"},
	{"raft-node skip", "cluster-id tls-key"},
	{"raft-once",
	 "every tries no-wait ttl endpoints timeout cluster tls cacert cert "
	 "key token-file quiet verbose help version"},
	{"raft-once",
	 "force grace list check remove request-timeout json cluster-id "
	 "tls-key"},
	{"raft-once", "min-interval"},
	{"raft-ship",
	 "follow entry-key state request-timeout timeout endpoints cluster-id "
	 "cluster tls cacert cert tls-key key token-file quiet verbose help "
	 "version"},
	{"raft-ship", "many"},
	{"raft-ship", "exclude"},
	{"raft-snapshot",
	 "output verify data-dir id cluster cluster-name endpoints timeout "
	 "json quiet verbose help version"},
	{"raft-snapshot", "stale tls cacert cert key token-file"},
	{"raft-snapshot", "members request-timeout cluster-id tls-key"},
	{"raft-snapshot", "continues"},
	{"raft-status",
	 "watch wait leader is-leader check endpoints timeout cluster json "
	 "quiet verbose help version"},
	{"raft-status", "groups tls cacert cert key token-file"},
	{"raft-status",
	 "work metrics wait-for plugin wait-timeout cluster-id tls-key"},
	{"raft-status", "fields"},
	{NULL, NULL},
};

static bool
has_word(const char *words, const char *word)
{
	size_t len;

	for (; *words != '\0'; words += len + (words[len] == ' ')) {
		len = strcspn(words, " ");
		if (len == strlen(word) && memcmp(words, word, len) == 0)
			return true;
	}
	return false;
}

size_t
released_rank(const char *program, const char *name)
{
	const struct release *r;
	size_t rank = 0;

	for (r = releases; r->program != NULL; r++) {
		if (strcmp(r->program, program) != 0)
			continue;
		if (has_word(r->names, name))
			break;
		rank++;
	}
	return rank;
}
