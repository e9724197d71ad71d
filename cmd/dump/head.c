/* head.c - raft-dump --print-head, and --check --head. */

#include "dump/head.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "base/timestamp.h"
#include "shared/cmd_progress.h"

struct printer {
	bool is_json;
	struct rk_error error;
};

static bool
print_head(void *user, const struct rk_entry *entry)
{
	struct printer *const p = user;
	char line[RK_HEAD_LINE_BYTES], time[TIMESTAMP_BYTES];

	if (rk_head_line(entry->data, entry->len, line, &p->error))
		return false;
	timestamp_format(entry->time_ms, time);
	if (p->is_json)
		printf("{\"head\":\"%s\",\"index\":%" PRIu64
		       ",\"time\":\"%s\"}\n",
		       line, entry->index, time);
	else
		printf("%s # %.10s\n", line, time);
	return true;
}

enum rk_code
head_print_newest(struct dump *d, const char *source, struct rk_error *err)
{
	struct printer printer = {.is_json = d->cmd.json};
	enum rk_code rc;

	d->what = (struct rk_read){.level = d->what.level,
				   .types = 1U << RK_ENTRY_DATA};
	d->keys = (struct rk_key_read){.key = RK_HEAD_KEY, .latest = true};
	d->print = print_head;
	d->user = &printer;
	rc = entries_read(d, source, err);
	d->print = nullptr;
	d->user = nullptr;
	if (rc)
		return rc;
	if (d->count == 0)
		return cmd_error(err, RK_ABSENT,
				 "members sign heads with the setting "
				 "sign-head; see raftkit-audit(7)",
				 "there is no head");
	*err = printer.error;
	return err->code;
}

static void
print_erased(void *user, rk_index index, rk_index record, uint64_t time_ms)
{
	const bool *is_json = user;
	char time[TIMESTAMP_BYTES];

	timestamp_format(time_ms, time);
	if (*is_json)
		printf("{\"erased\":%" PRIu64 ",\"record\":%" PRIu64
		       ",\"time\":\"%s\"}\n",
		       index, record, time);
	else
		printf("erased since: entry %" PRIu64 ", by entry %" PRIu64
		       " at %s\n",
		       index, record, time);
}

static void
print_result(const struct cmd *c, const struct rk_head_check *what,
	     const struct rk_head_result *r)
{
	char time[TIMESTAMP_BYTES];

	timestamp_format(r->time_ms, time);
	if (c->json) {
		printf("{\"whole\":%s,\"first\":%" PRIu64 ",\"last\":%" PRIu64
		       ",\"source_last\":%" PRIu64 ",\"signer\":%" PRIu64
		       ",\"time\":\"%s\",\"authority\":%s"
		       ",\"erased_before\":%" PRIu64
		       ",\"erased_since\":%" PRIu64 "}\n",
		       r->first == 1 ? "true" : "false", r->first, r->last,
		       r->source_last, r->signer, time,
		       what->cacert != nullptr ? "true" : "false",
		       r->erased_before, r->erased_since);
		return;
	}
	cmd_print_escaped(stdout, what->source, strlen(what->source));
	printf(": %s up to the head: entries %" PRIu64 " to %" PRIu64
	       " are as signed\n",
	       r->first == 1 ? "the whole history" : "a part of the history",
	       r->first, r->last);
	printf("signed by member %" PRIu64 " at %s; %s\n", r->signer, time,
	       what->cacert != nullptr
		       ? "the authority has issued all certificates"
		       : "certificates not checked without --cacert");
	printf("erased: %" PRIu64 " before the head, %" PRIu64 " since\n",
	       r->erased_before, r->erased_since);
	printf("not covered by the head: entries %" PRIu64 " to %" PRIu64 "\n",
	       r->last + 1, r->source_last);
}

/* The authority that the options name; null: none. Those of the environment and
 * of client.conf do not count, as the source may be another cluster's. */
static const char *
find_authority(const struct rk_tls *tls, char path[PATH_MAX])
{
	if (tls->cacert != nullptr && tls->cacert[0] != '\0')
		return tls->cacert;
	if (tls->dir == nullptr || tls->dir[0] == '\0')
		return nullptr;
	snprintf(path, PATH_MAX, "%s/ca.pem", tls->dir);
	return path;
}

/* A directory has more than the lines that were hashed. */
static enum rk_code
check_directory(const char *source, struct rk_error *err)
{
	struct rk_checked found;
	struct stat status;

	if (stat(source, &status) < 0 || !S_ISDIR(status.st_mode) ||
	    rk_check(source, &found, err) == RK_OK)
		return RK_OK;
	return err->code == RK_ABSENT ? err->code = RK_FAILED : err->code;
}

enum rk_code
head_check(const struct cmd *c, const char *source, const char *file,
	   struct rk_error *err)
{
	bool is_json = c->json;
	char path[PATH_MAX];
	const struct rk_head_check what = {
		.source = source,
		.head_file = strcmp(file, "-") == 0 ? "/dev/stdin" : file,
		.cacert = find_authority(&c->tls, path),
		.erased = print_erased,
		.user = &is_json,
	};
	struct rk_head_result result;
	enum rk_code rc;

	cmd_progress(c, "checking %s", source);
	rc = rk_head_check(&what, &result, err);
	if (result.first == 0)
		return rc;
	if (check_directory(source, err))
		return err->code;
	print_result(c, &what, &result);
	return rc;
}
