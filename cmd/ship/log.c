/* log.c - one log: its state, and a pass that ships its new lines. */

#include "ship/log.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/mem.h"
#include "shared/progress.h"
#include "ship/migrate.h"

/* A rotation may disturb a pass, or leave a file unreadable for a moment. */
#define TRIES       10
#define TRY_WAIT_MS 20

/* Of random bytes, a tenth are control characters; wtmp has more. */
#define TEXT_CONTROLS_PART 16

/* A glance covers so many of the newest files. */
#define GLANCE_FILES 4

struct log *
log_new(struct shipping *s, const char *path, const char *key)
{
	struct log *l = mem_alloc(1, sizeof *l);

	l->shipping = s;
	l->path = mem_strdup(path);
	l->key = mem_strdup(key);
	return l;
}

void
log_free(struct log *l)
{
	if (l->is_open)
		state_close(&l->state);
	mem_free(l->path);
	mem_free(l->key);
	mem_free(l);
}

/* ---- opening ---- */

static enum rk_code
check_directory(const struct log *l, struct rk_error *err)
{
	struct path copy = path_printf("%s", l->path);
	const char *dir = dirname(copy.text);

	if (access(path_join(dir, ".").text, R_OK) == 0)
		return RK_OK;
	if (errno == EACCES)
		return state_fail(dir, err);
	return cmd_error(err, RK_ABSENT,
			 strpbrk(dir, "*?[") == NULL
				 ? NULL
				 : "only the name of FILE can be a pattern; "
				   "with --many, directories can, too",
			 "%s: no such directory", dir);
}

static enum rk_code
read_state(struct log *l, struct rk_error *err)
{
	const struct shipping *s = l->shipping;
	struct state *state = &l->state;
	enum state_use use = STATE_RUN;

	if (s->follows)
		use = s->has_many ? STATE_FOLLOW_NOW : STATE_FOLLOW;
	cmd_progress(&s->cmd, "waiting for another run");
	if (state_open(state, s->base, l->path, use, err))
		return err->code;
	state->is_one_of_many = s->has_many;
	cmd_progress(&s->cmd, "reading");
	if (state->saved == 0)
		return migrate_read(state, l->path, err);
	if (state->cluster[0] != '\0' && strcmp(state->key, l->key) != 0)
		cmd_note(&s->cmd,
			 "%s was shipped with the key '%s', so '%s' gets only "
			 "new lines; for all lines under both keys, use "
			 "another --state",
			 l->path, state->key, l->key);
	return RK_OK;
}

enum rk_code
log_open(struct log *l, struct rk_error *err)
{
	if (l->is_open)
		return RK_OK;
	if (check_directory(l, err))
		return err->code;
	if (read_state(l, err)) {
		state_close(&l->state);
		return err->code;
	}
	send_init(&l->sender, &l->shipping->channel, &l->state, l->key);
	l->is_open = true;
	return RK_OK;
}

/* ---- what a listing shows ---- */

static bool
has_shipped(const struct state *s)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->positions[i].offset > 0 || s->positions[i].note != NULL)
			return true;
	}
	return false;
}

/* A text may have a stray NUL, but few control characters in all. */
static bool
is_text(const struct file *f)
{
	size_t controls = 0, i;

	for (i = 0; i < f->head_len; i++) {
		const unsigned char byte = (unsigned char)f->head[i];

		controls += byte < ' ' && !isspace(byte) && byte != '\033';
	}
	return controls <= f->head_len / TEXT_CONTROLS_PART &&
	       !logfile_looks_compressed(f);
}

/* Whether the newest file that has data is no text. FILE alone would not tell,
 * as wtmp is empty after a rotation. */
static bool
is_binary(struct fileset *files)
{
	size_t i;

	for (i = files->count; i > 0; i--) {
		struct file *f = files->by_age[i - 1];

		if (f->naming >= NAMING_FIRST && logfile_load(f) &&
		    f->head_len > 0)
			return !is_text(f);
	}
	return false;
}

/* Whether the log is a binary file that a pattern has matched. A mark in its
 * state keeps later runs from repeating the note. */
static bool
skips_binary(const struct log *l, struct fileset *files)
{
	if (!l->is_match || has_shipped(&l->state) || !is_binary(files))
		return false;
	if (state_mark(&l->state, "binary"))
		cmd_note(&l->shipping->cmd,
			 "%s is skipped, as it is no text; to ship it, name it "
			 "without a pattern",
			 l->path);
	return true;
}

/* A pattern without --many is for one log with dated names. */
static void
warn_of_several_logs(const struct log *l, const struct fileset *files)
{
	const struct file *f;

	if (!files->is_pattern || files->live == NULL)
		return;
	for (f = files->files; f < files->files + files->count; f++) {
		if (f->naming != NAMING_FIRST ||
		    fileset_are_alike(f, files->live,
				      strrchr(l->path, '/') + 1))
			continue;
		cmd_warn(&l->shipping->cmd,
			 "%s and %s are taken for files of one log, which can "
			 "lose lines if they are two logs; then use --many",
			 f->name, files->live->name);
		return;
	}
}

static void
explain_file(const struct log *l, const struct file *f)
{
	const struct position *p = NULL;
	size_t i;

	for (i = 0; i < l->state.count; i++) {
		if (l->state.positions[i].file == f)
			p = &l->state.positions[i];
	}
	if (p != NULL && p->phase != PHASE_SKIPPED)
		cmd_note(&l->shipping->cmd,
			 "%s: %s; continuing at byte %" PRId64, p->path,
			 f->verdict, p->offset);
	else if (f->verdict != NULL)
		cmd_note(&l->shipping->cmd, "%s: %s; not shipped", f->path,
			 f->verdict);
}

/* For -v: say what each file is taken for, whenever the names have changed. */
static void
explain(struct log *l, const struct fileset *files)
{
	const uint64_t names = fileset_digest(files, NAMING_LEARNED, false);
	size_t i;

	if (!l->shipping->cmd.verbose || names == l->names)
		return;
	l->names = names;
	for (i = 0; i < files->deleted_count; i++)
		explain_file(l, &files->deleted[i]);
	for (i = 0; i < files->count; i++)
		explain_file(l, files->by_age[i]);
}

/* ---- a pass ---- */

static bool
has_work(const struct position *p)
{
	return p->file != NULL && p->phase < PHASE_FINISHED;
}

static enum rk_code
send_files(struct log *l, struct rk_error *err)
{
	struct position *positions = l->state.positions;
	struct sender *s = &l->sender;
	size_t newest = 0, i;

	s->total_bytes = s->done_bytes;
	for (i = 0; i < l->state.count; i++) {
		const struct position *p = &positions[i];

		if (p->phase != PHASE_SKIPPED && p->head_len > 0)
			newest = i;
		if (has_work(p) && logfile_length(p->file) > p->offset)
			s->total_bytes +=
				(uint64_t)(p->file->length - p->offset);
	}
	/* A last line without a newline is complete once the writer has turned
	 * to a newer file. */
	for (i = 0; i < l->state.count && !s->has_more; i++) {
		if (has_work(&positions[i]) &&
		    send_file(s, &positions[i], i < newest, err))
			return err->code;
	}
	return RK_OK;
}

static enum rk_code
refuse_compressed(const struct fileset *files, struct rk_error *err)
{
	if (files->live == NULL || !logfile_load(files->live) ||
	    !logfile_looks_compressed(files->live))
		return RK_OK;
	return cmd_error(err, RK_USAGE,
			 "give the name of the live log; to append an archive "
			 "once: zcat FILE | raft-append",
			 "%s is compressed", files->live->path);
}

static bool
uses_deleted(const struct fileset *files)
{
	size_t i;

	for (i = 0; i < files->deleted_count; i++) {
		if (files->deleted[i].position != NULL)
			return true;
	}
	return false;
}

/* List the files, and find out where each one continues. `*may_send`: they may
 * have new lines. */
static enum rk_code
place_files(struct log *l, struct fileset *files, bool is_strict,
	    bool *may_send, struct rk_error *err)
{
	struct state *state = &l->state;
	bool is_unchanged;

	*may_send = false;
	if (fileset_make(files, l->path, state, 0, err))
		return err->code;
	is_unchanged =
		fileset_digest(files, NAMING_LEARNED, true) == state->digest;
	if (!is_unchanged && skips_binary(l, files))
		return RK_OK;
	if (!is_unchanged && (refuse_compressed(files, err) ||
			      match_files(state, l->path, &l->shipping->others,
					  is_strict, files, &l->waits, err)))
		return err->code;
	if (l->shipping->follows)
		hold_update(&state->hold, files->live);
	if (is_unchanged)
		return RK_OK;
	l->has_only_deleted = files->live == NULL && uses_deleted(files);
	explain(l, files);
	if (state->saved == 0) {
		warn_of_several_logs(l, files);
		if (state_save(state, err))
			return err->code;
		migrate_clean(state);
	}
	*may_send = true;
	return RK_OK;
}

static enum rk_code
try_pass(struct log *l, struct fileset *files, bool is_strict,
	 struct rk_error *err)
{
	bool may_send;

	if (place_files(l, files, is_strict, &may_send, err))
		return err->code;
	if (!may_send)
		return RK_OK;
	if (send_files(l, err))
		return err->code;
	if (!l->waits && !l->sender.has_more)
		l->state.digest = fileset_digest(files, NAMING_LEARNED, true);
	return RK_OK;
}

enum rk_code
log_enroll(struct log *l, struct rk_error *err)
{
	struct fileset files;
	enum rk_code rc;
	bool ignored;

	if (l->state.pending_len > 0)
		return RK_OK;
	snprintf(l->state.key, sizeof l->state.key, "%s", l->key);
	rc = place_files(l, &files, false, &ignored, err);
	fileset_close(&files);
	return rc;
}

/* One run with --cluster-id must move all logs to that cluster, and not only
 * those that have a new line. The id may be mistyped, so it is recorded only
 * after that cluster has answered a request. */
static enum rk_code
adopt_given_cluster(struct log *l, struct rk_error *err)
{
	struct channel *ch = &l->shipping->channel;
	uint64_t ignored;
	enum rk_code rc;

	if (!l->shipping->has_many || !ch->is_cluster_given ||
	    l->state.cluster[0] == '\0')
		return RK_OK;
	channel_connect(ch, "");
	if (strcmp(l->state.cluster, rk_client_cluster(ch->client)) == 0)
		return RK_OK;
	rc = rk_client_last_seq(ch->client, l->state.next.session, &ignored,
				err);
	ch->is_denied = rc == RK_DENIED;
	/* These two codes are answers about the session. */
	if (rc && rc != RK_ABSENT && rc != RK_REJECTED)
		return rc;
	snprintf(l->state.cluster, sizeof l->state.cluster, "%s",
		 rk_client_cluster(ch->client));
	return RK_OK;
}

static enum rk_code
send_all(struct log *l, struct rk_error *err)
{
	struct sender *s = &l->sender;
	int tries = 0;

	s->done_bytes = s->total_bytes = 0;
	s->turn = l->turn;
	s->has_more = false;
	if (s->is_stuck)
		send_check_resend(s);
	if (send_pending(s, err) || adopt_given_cluster(l, err))
		return err->code;
	snprintf(l->state.key, sizeof l->state.key, "%s", l->key);
	for (;;) {
		const uint64_t before = s->done_bytes;
		struct fileset files;
		const enum rk_code rc =
			try_pass(l, &files, tries < TRIES / 2, err);

		fileset_close(&files);
		tries = s->done_bytes > before ? 0 : tries + 1;
		if (!rc || rc == RK_USAGE || l->state.pending_len > 0 ||
		    tries == TRIES)
			return rc;
		/* A log that fails all the time must not delay the others. */
		if (l->watch.reported == 0)
			cmd_nap(TRY_WAIT_MS);
	}
}

/* Close a former FILE that is shipped and quiet. If that file was deleted and
 * no new one has come, its writer may still write to it. */
static void
release_former(struct log *l)
{
	if (!l->sender.has_more && hold_release_former(&l->state.hold) &&
	    l->has_only_deleted)
		state_miss(
			&l->state,
			"lines may be missing: %s was deleted, and its writer "
			"has not begun a new file",
			l->path);
}

static void
report_missed(struct log *l)
{
	char *rest = l->state.missed;
	struct rk_error err;

	l->has_missed = rest[0] != '\0';
	while (rest != NULL && rest[0] != '\0') {
		cmd_error(&err, RK_ABSENT, NULL, "%s", strsep(&rest, "\n"));
		cmd_fail(&l->shipping->cmd, &err);
	}
	l->state.missed[0] = '\0';
}

void
log_save(struct log *l)
{
	struct rk_error ignored;

	/* Without this, the next run would only send more again. */
	if (l->is_open && l->state.saved != 0)
		(void)!state_save(&l->state, &ignored);
}

enum rk_code
log_pass(struct log *l, struct rk_error *err)
{
	const enum rk_code rc = send_all(l, err);

	state_own_pending(&l->state);
	if (rc) {
		log_save(l);
		return rc;
	}
	release_former(l);
	report_missed(l);
	/* The saved state has the last batch as pending, which is safe. A
	 * follower's next batch replaces it, so that one write is enough. */
	if (l->shipping->follows && l->sender.done_bytes > 0 && !l->has_missed)
		return RK_OK;
	/* A file that was skipped has had no first run yet. */
	return l->state.saved != 0 ? state_save(&l->state, err) : RK_OK;
}

/* ---- after a pass ---- */

int
log_fail(const struct log *l, const struct rk_error *err)
{
	const struct cmd *c = &l->shipping->cmd;
	/* The refusal of another cluster names the one that was expected. */
	const bool is_other_cluster =
		err->code == RK_DENIED && l->is_open &&
		l->state.cluster[0] != '\0' &&
		strstr(err->text, l->state.cluster) != NULL;

	cmd_fail(c, err);
	if (is_other_cluster)
		cmd_warn(c,
			 "%s is not shipped; if the cluster was restored from "
			 "a backup, give its new id with --cluster-id; see "
			 "raft-ship(1)",
			 l->path);
	return (int)err->code;
}

bool
log_is_gone(const struct log *l)
{
	const struct state *s = &l->state;
	size_t i;

	if (access(l->path, F_OK) == 0)
		return false;
	if (!l->is_open)
		return true;
	for (i = 0; i < s->count; i++) {
		if (s->positions[i].absence == 0 &&
		    s->positions[i].phase != PHASE_SKIPPED)
			return false;
	}
	return !l->waits && s->pending_len == 0 && s->hold.fds[HOLD_FORMER] < 0;
}

void
log_note_absence(const struct log *l)
{
	if (!l->is_match && log_is_gone(l))
		cmd_note(&l->shipping->cmd, "%s does not exist yet", l->path);
}

static uint64_t
hash_stamp(const char *path)
{
	const struct stamp stamp = logfile_stamp(path);

	return hash_bytes(&stamp, sizeof stamp);
}

uint64_t
log_glance(const struct log *l)
{
	const struct state *s = &l->state;
	struct path dir = path_printf("%s", l->path);
	uint64_t hash = hash_stamp(l->path) + hash_stamp(dirname(dir.text));
	size_t i;

	if (!l->is_open)
		return hash;
	for (i = 1; i <= GLANCE_FILES && i <= s->count; i++) {
		if (strcmp(s->positions[s->count - i].path, l->path) != 0)
			hash += hash_stamp(s->positions[s->count - i].path);
	}
	if (s->hold.fds[HOLD_FORMER] >= 0)
		hash += hash_stamp(hold_path(s->hold.fds[HOLD_FORMER]).text);
	return hash;
}
