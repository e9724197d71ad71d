/* resume.c - the session of raft-append, and which entries of the input are
 * in the log already. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "append/expired.h"
#include "append/resume.h"
#include "append/text.h"

/* ---- the file of --resume ---- */

/* The file of raft-append --resume, a small text file.
 *
 *   raft-append resume 1
 *   session ID
 *   cluster ID                 or - while it is not known
 *   acknowledged N
 *   input N HASH               of the first N entries; it detects a different
 *                              input, whose entries would be skipped
 *   before N                   only after a session has expired: the entries
 *                              after the first N use a successor of it
 *   fragment INDEX             only if a pipe has ended within the last entry
 *   pending N                  only while such an entry may be under way
 *   replaced N                 only after such an entry was appended again,
 *                              whole; that begins a successor, too
 *   sent N                     only while whole entries, up to this one, may be
 *                              under way */

#define FILE_BYTES 512

/* The hash of no entries. */
#define EMPTY_HASH UINT64_C(0xcbf29ce484222325)

/* Read the line about the input. If it is missing, or is about another number
 * of entries, the hash is not known. */
static const char *
parse_input(const char *text, struct resume *r)
{
	char number[17];
	char hash[17];
	int end = 0;

	r->hash = r->acknowledged == 0 ? EMPTY_HASH : 0;
	sscanf(text, "input %16[0-9] %16[0-9a-f]%n", number, hash, &end);
	if (end == 0)
		return text;
	if (strtoull(number, NULL, 10) == r->acknowledged)
		r->hash = strtoull(hash, NULL, 16);
	return text + end + (text[end] == '\n');
}

/* Read the line `NAME NUMBER`, which may be missing. */
static const char *
parse_number(const char *text, const char *name, uint64_t *value)
{
	char number[17] = "0";
	int end = 0;

	if (strncmp(text, name, strlen(name)) == 0)
		sscanf(text, "%*s %16[0-9]%n", number, &end);
	*value = strtoull(number, NULL, 10);
	return end == 0 ? text : text + end + (text[end] == '\n');
}

static bool
parse(const char *text, struct resume *r)
{
	char number[17]; /* 2^53 - 1 has 16 digits. */
	int end = 0;

	/* sscanf() sets %n only if everything before it matched. */
	sscanf(text,
	       "raft-append resume 1\nsession %64[A-Za-z0-9._-]\n"
	       "cluster %64[A-Za-z0-9._-]\nacknowledged %16[0-9]\n%n",
	       r->session, r->cluster, number, &end);
	if (strcmp(r->cluster, "-") == 0)
		r->cluster[0] = '\0';
	if (end == 0)
		return false;
	r->acknowledged = strtoull(number, NULL, 10);
	text = parse_number(parse_input(text + end, r), "before ", &r->before);
	text = parse_number(text, "fragment ", &r->fragment);
	text = parse_number(text, "pending ", &r->pending);
	text = parse_number(text, "replaced ", &r->replaced);
	text = parse_number(text, "sent ", &r->sent);
	/* sscanf() accepts the text without its last newline, too. */
	return text[0] == '\0' && text[-1] == '\n' &&
	       r->acknowledged <= CMD_NUMBER_MAX &&
	       r->before <= r->acknowledged;
}

/* Remove what an editor may have added: a byte order mark, CR and blank
 * lines. */
static void
normalize(char *text)
{
	const char *from = text;
	char *to = text;

	if (strncmp(text, "\xef\xbb\xbf", 3) == 0)
		from += 3;
	for (; *from != '\0'; from++) {
		if (*from == '\r' && from[1] == '\n')
			continue;
		if (*from != '\n' || (to > text && to[-1] != '\n'))
			*to++ = *from;
	}
	*to = '\0';
}

enum rk_code
resume_read(struct resume *r, struct rk_error *err)
{
	char text[FILE_BYTES] = "";
	int fd = open(r->path, O_RDONLY | O_CLOEXEC);
	enum rk_code rc = RK_OK;

	if (fd < 0 || read(fd, text, sizeof text - 1) < 0) {
		rc = cmd_error(err, errno == ENOENT ? RK_ABSENT : RK_FAILED,
			       NULL, "read %s: %s", r->path, strerror(errno));
	} else {
		normalize(text);
		if (!parse(text, r))
			rc = cmd_error(err, RK_CORRUPT,
				       "restore the file; without it the whole "
				       "input is appended again",
				       "%s was not written by --resume",
				       r->path);
	}
	if (fd >= 0)
		close(fd);
	return rc;
}

/* The new file, which will replace the old one. Only this process may use it
 * until it is closed, as the same command may be running twice. */
struct temporary {
	char path[PATH_MAX];
	int fd;
};

static enum rk_code
fail_to_write(const struct resume *r, struct rk_error *err)
{
	return cmd_error(err, RK_FAILED, NULL, "write %s: %s", r->path,
			 strerror(errno));
}

static enum rk_code
fail_in_the_way(const struct temporary *a, struct rk_error *err)
{
	return cmd_error(err, RK_FAILED, "remove it", "write %s: %s", a->path,
			 errno == ELOOP ? "it is a symbolic link"
					: strerror(errno));
}

/* Whether nothing is lost by removing this file: it has another name as well,
 * or is what a killed run or a power failure leaves of a resume file. */
static bool
is_disposable(int fd, const struct stat *st)
{
	static const char head[] = "raft-append resume ";
	static const char zeros[FILE_BYTES];
	char text[FILE_BYTES];
	ssize_t len;

	if (st->st_nlink > 1)
		return true;
	len = S_ISREG(st->st_mode) ? pread(fd, text, sizeof text, 0) : -1;
	if (len < 0 || len == sizeof text)
		return false;
	return memcmp(text, zeros, (size_t)len) == 0 ||
	       memcmp(text, head,
		      (size_t)len < strlen(head) ? (size_t)len
						 : strlen(head)) == 0;
}

static enum rk_code
open_temporary(const struct resume *r, struct temporary *a,
	       struct rk_error *err)
{
	int len = snprintf(a->path, sizeof a->path, "%s.new", r->path);
	int flags = O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	struct stat own, there;
	bool is_new, is_there;

	if (len < 0 || (size_t)len >= sizeof a->path)
		return cmd_error(err, RK_FAILED, NULL, "%s: name too long",
				 r->path);
	for (;;) {
		a->fd = open(a->path, flags | O_CREAT | O_EXCL, 0600);
		is_new = a->fd >= 0;
		if (!is_new && errno != EEXIST)
			return fail_to_write(r, err);
		/* Only to wait for the process that may be writing it. */
		if (!is_new && (a->fd = open(a->path, flags)) < 0) {
			if (errno == ENOENT)
				continue;
			return fail_in_the_way(a, err);
		}
		(void)flock(a->fd, LOCK_EX); /* Not every file system can. */
		/* Another process may have renamed or removed the file. */
		is_there = fstat(a->fd, &own) == 0 &&
			   lstat(a->path, &there) == 0 &&
			   own.st_ino == there.st_ino;
		if (is_there && is_new)
			return RK_OK;
		if (is_there && !is_disposable(a->fd, &own)) {
			close(a->fd);
			return cmd_error(
				err, RK_FAILED,
				"move it, or give --resume another name",
				"write %s: %s is in the way", r->path, a->path);
		}
		/* It was left behind, or planted: it may be a hard link. */
		if (is_there && unlink(a->path) < 0 && errno != ENOENT) {
			fail_in_the_way(a, err);
			close(a->fd);
			return err->code;
		}
		close(a->fd);
	}
}

static int
put_number(char *to, size_t size, const char *name, uint64_t value)
{
	return value > 0 ? snprintf(to, size, "%s %" PRIu64 "\n", name, value)
			 : 0;
}

/* Write the new file, rename it over the old one, and close it. */
static enum rk_code
replace_file(const struct resume *r, struct temporary *a, struct rk_error *err)
{
	char text[FILE_BYTES];
	ssize_t len;
	bool ok;

	len = snprintf(text, sizeof text,
		       "raft-append resume 1\nsession %s\ncluster %s\n"
		       "acknowledged %" PRIu64 "\ninput %" PRIu64 " %016" PRIx64
		       "\n",
		       r->session, r->cluster[0] != '\0' ? r->cluster : "-",
		       r->acknowledged, r->acknowledged, r->hash);
	len += put_number(text + len, sizeof text - (size_t)len, "before",
			  r->before);
	len += put_number(text + len, sizeof text - (size_t)len, "fragment",
			  r->fragment);
	len += put_number(text + len, sizeof text - (size_t)len, "pending",
			  r->pending);
	len += put_number(text + len, sizeof text - (size_t)len, "replaced",
			  r->replaced);
	len += put_number(text + len, sizeof text - (size_t)len, "sent",
			  r->sent > r->acknowledged ? r->sent : 0);
	ok = write(a->fd, text, (size_t)len) == len && fsync(a->fd) == 0 &&
	     rename(a->path, r->path) == 0;
	if (close(a->fd) == 0 && ok && cmd_sync_directory_of(r->path))
		return RK_OK;
	return fail_to_write(r, err);
}

/* Read the file, or create it if there is none. If the command runs several
 * times at once, one run creates the file and the others read it, so all use
 * the same session. */
static enum rk_code
read_or_create(struct resume *r, struct rk_error *err)
{
	enum rk_code rc = resume_read(r, err);
	struct temporary a;

	if (rc != RK_ABSENT)
		return rc;
	rc = open_temporary(r, &a, err);
	if (rc)
		return rc;
	rc = resume_read(r, err);
	if (rc == RK_ABSENT)
		return replace_file(r, &a, err);
	/* Another run has made the file in the meantime. */
	unlink(a.path);
	close(a.fd);
	return rc;
}

enum rk_code
resume_save(const struct resume *r, struct rk_error *err)
{
	struct rk_error why;
	struct temporary a;
	char in[48];

	if (r->path == NULL || (open_temporary(r, &a, &why) == RK_OK &&
				replace_file(r, &a, &why) == RK_OK))
		return RK_OK;
	cmd_error(err, RK_UNKNOWN, NULL, "%s", why.text);
	resume_summary(r, in, sizeof in);
	snprintf(err->hint, sizeof err->hint,
		 "%s, but the file does not say so. Repeat the same command: "
		 "it continues after them",
		 in);
	return err->code;
}

/* ---- the session ---- */

#define HASH_PRIME UINT64_C(0x100000001b3)

/* FNV-1a, over the bytes of each entry and then its length. */
static uint64_t
hash_add(uint64_t hash, const struct rk_data *entry)
{
	const unsigned char *p = entry->data;
	size_t i;

	for (i = 0; i < entry->len; i++)
		hash = (hash ^ p[i]) * HASH_PRIME;
	return (hash ^ entry->len) * HASH_PRIME;
}

static void
begin(const struct cmd *c, const char *name, struct resume *r)
{
	int end = 0;

	if (name == NULL) {
		rk_session_new(r->session);
		return;
	}
	sscanf(name, "%64[A-Za-z0-9._-]%n", r->session, &end);
	if (end == 0 || name[end] != '\0')
		cmd_usage(c,
			  "--session: '%s' is not 1 to 64 of A-Z a-z 0-9 "
			  ". _ -",
			  name);
}

void
resume_open(const struct cmd *c, const char *session, struct resume *r)
{
	struct rk_error err;

	r->cmd = c;
	r->hash = r->seen_hash = EMPTY_HASH;
	r->is_own = session == NULL && r->path == NULL;
	begin(c, session, r);
	if (r->path != NULL && read_or_create(r, &err))
		exit(cmd_fail(c, &err));
	if (session != NULL && strcmp(session, r->session) != 0)
		cmd_usage(c, "%s belongs to session %s, not %s", r->path,
			  r->session, session);
}

static bool
on_idle(void *user)
{
	const struct resume *r = user;

	if (r->seen > 0 && r->seen < r->acknowledged)
		cmd_warn(r->cmd,
			 "nothing is appended yet: according to %s, entries 1 "
			 "to %" PRIu64 " are in the log, but only %" PRIu64
			 " have been read; if this is a different input, such "
			 "as a rotated log, use another file",
			 r->path, r->acknowledged, r->seen);
	return r->seen == 0 && r->acknowledged > 0;
}

void
resume_watch(struct resume *r, struct input *input)
{
	r->input = input;
	input->user = r;
	input->isolates_last =
		r->path != NULL && !input->is_file && !input->is_whole;
	input->on_idle = r->path != NULL ? on_idle : NULL;
}

static enum rk_code
refuse_input(struct resume *r, struct rk_error *err)
{
	r->seen = 0;
	return cmd_error(
		err, RK_REJECTED,
		"it must repeat byte for byte, but a rotated log is a "
		"different input: use another file only if it has none of "
		"these entries",
		"%s belongs to a different input: its entries 1 to %" PRIu64
		" were different",
		r->path, r->acknowledged);
}

/* A hash as a number of the file; never 0. */
static uint64_t
in_short(uint64_t hash)
{
	return (hash >> 16) + 1;
}

/* The length of the beginning of `entry` that takes `hash` to `wanted`, in
 * short; 0: there is none. */
static size_t
find_fragment(uint64_t hash, const struct rk_data *entry, uint64_t wanted)
{
	const unsigned char *p = entry->data;
	size_t len;

	for (len = 1; len < entry->len; len++) {
		hash = (hash ^ p[len - 1]) * HASH_PRIME;
		if (in_short((hash ^ len) * HASH_PRIME) == wanted)
			return len;
	}
	return 0;
}

enum rk_code
resume_skip(struct resume *r, const struct rk_data *entries, size_t *count,
	    size_t *skip, struct rk_error *err)
{
	uint64_t left = r->acknowledged - r->seen, before_last = 0;
	size_t i;

	*skip = left < *count ? (size_t)left : *count;
	r->is_cut = r->path != NULL && r->input->is_cut && *skip < *count;
	*count -= r->is_cut;
	for (i = 0; i < *skip; i++) {
		before_last = r->seen_hash;
		r->seen_hash = hash_add(r->seen_hash, &entries[i]);
	}
	r->seen += *skip;
	if (*skip == 0 || r->seen < r->acknowledged)
		return RK_OK;
	if (r->hash == 0)
		r->hash = r->seen_hash;
	if (r->hash == r->seen_hash)
		return RK_OK;
	if (r->fragment == 0 || find_fragment(before_last, &entries[--*skip],
					      in_short(r->hash)) == 0)
		return refuse_input(r, err);
	cmd_warn(r->cmd,
		 "the entry at index %" PRIu64 " has only the beginning of "
		 "line %" PRIu64 ", which is now appended whole",
		 r->fragment, r->acknowledged);
	r->before = r->seen = --r->acknowledged;
	r->hash = r->seen_hash = before_last;
	r->replaced = r->fragment;
	r->fragment = 0;
	return RK_OK;
}

enum rk_code
resume_end(struct resume *r, struct rk_error *err)
{
	if (r->is_cut)
		return cmd_error(
			err, RK_REJECTED,
			"repeat this in 10 seconds: a file that has not "
			"changed for that time is complete",
			"entry %" PRIu64
			" is not appended: it does not end with a %s yet",
			r->acknowledged + 1,
			r->input->separator == 0 ? "NUL" : "newline");
	if (r->seen == r->acknowledged || r->seen == 0)
		return RK_OK;
	return refuse_input(r, err);
}

/* Note that the next `count` entries are in the log, too. */
static void
note(struct resume *r, const struct rk_data *entries, size_t count)
{
	size_t i;

	r->acknowledged += count;
	r->seen += count;
	for (i = 0; r->path != NULL && i < count; i++)
		r->hash = hash_add(r->hash, &entries[i]);
}

static enum rk_code
append(const struct resume *r, struct rk_client *client,
       const struct rk_batch *batch, const struct rk_keyed *keyed,
       const struct rk_later *later, struct rk_appended *done, rk_index *there,
       struct rk_error *err)
{
	struct rk_batch sent = *batch;
	struct rk_data *copy = NULL;
	enum rk_code rc;

	/* Only here, as the hash in a file of --resume includes the marks. */
	if (keyed->separator != NULL) {
		copy = text_without_marks(batch->entries, batch->count);
		sent.entries = copy;
	}
	if (later != NULL)
		rc = rk_client_append_later(client, &sent, keyed, later, done,
					    there, err);
	else if (r->input->is_whole)
		rc = rk_client_append_whole(client, &sent, keyed, done, there,
					    err);
	else
		rc = rk_client_append_keyed(client, &sent, keyed, done, there,
					    err);
	free(copy);
	return rc;
}

/* The session for the entries after the first `before`. Every run that
 * continues a file there finds the same one. */
static void
name_successor(const struct resume *r, uint64_t before, char id[17])
{
	const struct rk_data name = {r->session, strlen(r->session)};

	snprintf(id, 17, "%016" PRIx64,
		 (hash_add(EMPTY_HASH + r->replaced, &name) ^ before) *
			 HASH_PRIME);
}

/* Set the session and the first number of the next batch. */
static void
number(struct resume *r, struct rk_batch *batch)
{
	batch->session = r->session;
	batch->first_seq = r->acknowledged + 1 - r->before;
	if (r->path == NULL || (r->before == 0 && r->replaced == 0))
		return;
	name_successor(r, r->before, r->successor);
	batch->session = r->successor;
}

/* Other clients have begun so many sessions that the one of `batch` has
 * expired. Whether it has appended exactly the entries that are acknowledged,
 * so that the rest can use a new one. A run that was killed may have appended
 * more. */
static bool
may_succeed(const struct resume *r, struct rk_client *client,
	    const struct rk_batch *batch)
{
	char successor[17];

	if (r->acknowledged == r->before || r->path == NULL)
		return r->acknowledged > r->before && r->is_own;
	name_successor(r, r->acknowledged, successor);
	return expired_ends_at(client, batch->session,
			       r->acknowledged - r->before, successor);
}

/* The arguments of resume_append(). */
struct sending {
	struct rk_client *client;
	struct rk_batch *batch;
	const struct rk_keyed *keyed;
	const struct rk_later *later;
	uint64_t mark; /* If the first entry may be a fragment; or 0. */
};

/* Append only the first `len` bytes of the batch's first entry. RK_ABSENT: they
 * are refused. */
static enum rk_code
try_entry(const struct resume *r, const struct sending *s, size_t len,
	  struct rk_appended *done, struct rk_error *err)
{
	const struct rk_data entry = {s->batch->entries[0].data, len};
	struct rk_batch batch = *s->batch;
	rk_index there;
	enum rk_code rc;

	batch.entries = &entry;
	batch.count = 1;
	rc = append(r, s->client, &batch, s->keyed, s->later, done, &there,
		    err);
	return rc == RK_REJECTED || rc == RK_USAGE ? RK_ABSENT : rc;
}

/* RK_OK if the batch's first number is free, or belongs to the fragment of
 * `len` bytes. RK_ABSENT if it may belong to a longer entry: another copy of
 * the command may have sent that. The members tell by comparing a repeat, until
 * the session expires. */
static enum rk_code
check_fragment(struct resume *r, const struct sending *s, size_t len,
	       struct rk_error *err)
{
	struct rk_appended done;
	bool is_taken;
	enum rk_code rc;

	rc = rk_client_batch_is_repeat(s->client, s->batch, &is_taken, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	if (!rc && !is_taken && r->sent <= r->acknowledged)
		return RK_OK;
	/* If the number is free, the whole entry should get it. */
	if (!is_taken && s->mark == 0) {
		rc = try_entry(r, s, s->batch->entries[0].len, &done, err);
		if (rc && rc != RK_ABSENT)
			return rc;
		if (!rc && !done.replayed) {
			r->pending = 0;
			return RK_ABSENT;
		}
	}
	return try_entry(r, s, len, &done, err);
}

/* If a fragment of the batch's first entry may have taken its number, begin a
 * successor. That is saved before it is used, so that every later run uses it,
 * too. */
static enum rk_code
pass_pending(struct resume *r, const struct sending *s, struct rk_error *err)
{
	const size_t len =
		r->pending != 0
			? find_fragment(r->hash, s->batch->entries, r->pending)
			: 0;
	enum rk_code rc;

	if (len == 0)
		return RK_OK;
	number(r, s->batch);
	rc = check_fragment(r, s, len, err);
	if (rc)
		return rc == RK_ABSENT ? RK_OK : rc;
	r->before = r->acknowledged;
	/* The same fragment may come again, and needs another successor. */
	r->replaced =
		in_short((r->replaced * HASH_PRIME + r->pending) * HASH_PRIME);
	r->pending = 0;
	if (resume_save(r, err))
		return err->code;
	cmd_warn(r->cmd,
		 "an earlier run may have appended only the beginning of line "
		 "%" PRIu64 ", which is now appended whole",
		 r->acknowledged + 1);
	return RK_OK;
}

/* Set the batch's session and numbers. If it may be a fragment, save its `mark`
 * first, unless its number is taken: an earlier run may have appended the whole
 * entry, and a successor would then repeat that. An entry that is still under
 * way could take the number later. */
static enum rk_code
prepare(struct resume *r, struct rk_client *client, struct rk_batch *batch,
	uint64_t mark, struct rk_error *err)
{
	bool is_taken = false;
	enum rk_code rc = RK_OK;

	number(r, batch);
	if (mark == 0)
		return RK_OK;
	if (r->sent > r->acknowledged)
		return cmd_error(err, RK_REJECTED,
				 "repeat this with the whole input",
				 "the input ends within a line that an earlier "
				 "run has sent whole");
	if (!r->is_at_end)
		rc = rk_client_batch_is_repeat(client, batch, &is_taken, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	if (is_taken)
		return RK_OK;
	if (rc && r->pending != 0 && r->pending != mark &&
	    find_fragment(r->hash, batch->entries, r->pending) == 0)
		return cmd_error(
			err, RK_REJECTED,
			"repeat this with the same input, whole",
			"an earlier run has sent more of this line, or "
			"a different one");
	r->pending = mark;
	return resume_save(r, err);
}

/* Return `rc`. If the outcome is unknown, save that the entries up to
 * `last_whole` may be under way. */
static enum rk_code
note_sent(struct resume *r, uint64_t last_whole, enum rk_code rc)
{
	struct rk_error ignored;

	if (rc == RK_UNKNOWN && !r->input->is_whole && last_whole > r->sent &&
	    last_whole > r->acknowledged) {
		r->sent = last_whole;
		(void)!resume_save(r, &ignored);
	}
	return rc;
}

enum rk_code
resume_append(struct resume *r, struct rk_client *client,
	      struct rk_batch *batch, const struct rk_keyed *keyed,
	      const struct rk_later *later, struct rk_appended *done,
	      rk_index *there, struct rk_error *err)
{
	/* A line of JSON that is valid is whole. */
	const uint64_t mark =
		r->input->isolates_last && r->input->lacks_end &&
				!batch->is_json
			? in_short(hash_add(r->hash, &batch->entries[0]))
			: 0;
	const uint64_t last_whole = r->acknowledged + batch->count -
				    (r->input->lacks_end && !r->is_cut);
	const struct sending sending = {client, batch, keyed, later, mark};
	struct rk_error ignored;
	uint64_t earlier;
	enum rk_code rc;

	*done = (struct rk_appended){.count = 0};
	*there = RK_KEY_NO_INDEX;
	if (pass_pending(r, &sending, err))
		return note_sent(r, last_whole, err->code);
	earlier = r->pending;
	if (prepare(r, client, batch, mark, err))
		return err->code;
	rc = append(r, client, batch, keyed, later, done, there, err);
	if (done->expired && done->count == 0 &&
	    may_succeed(r, client, batch)) {
		if (r->is_own)
			rk_session_new(r->session);
		r->before = r->acknowledged;
		r->is_at_end = false;
		rc = prepare(r, client, batch, mark, err);
		if (!rc)
			rc = append(r, client, batch, keyed, later, done, there,
				    err);
	}
	note(r, batch->entries, (size_t)done->count);
	if (done->count > 0) {
		r->is_at_end = !done->replayed;
		/* An entry that is forgotten or erased is not compared, so a
		 * fragment passes for a repeat of the whole entry. */
		r->fragment = mark != 0 && (r->is_at_end || r->pending == mark)
				      ? done->runs[0].first
				      : 0;
		r->pending = 0;
	} else if (rc != RK_UNKNOWN && r->pending != earlier) {
		r->pending = earlier;
		(void)!resume_save(r, &ignored);
	}
	snprintf(r->cluster, sizeof r->cluster, "%s",
		 rk_client_cluster(client));
	return note_sent(r, last_whole, rc);
}

void
resume_summary(const struct resume *r, char *to, size_t size)
{
	snprintf(to, size, "%" PRIu64 " %s in the log", r->acknowledged,
		 r->acknowledged == 1 ? "entry is" : "entries are");
}

void
resume_explain(const struct resume *r, bool are_arguments, struct rk_error *err)
{
	char word[200];
	int len;

	len = snprintf(err->hint, sizeof err->hint,
		       "it may be committed. To repeat safely: raft-append "
		       "--session=%s%s%s%s",
		       r->session, r->path != NULL ? " --resume=" : "",
		       r->path != NULL
			       ? rk_shell_word(r->path, word, sizeof word)
			       : "",
		       are_arguments ? " and the same options and arguments"
				     : " with the same options and input");
	if (r->before > 0 && r->path == NULL)
		snprintf(err->hint + len, sizeof err->hint - (size_t)len,
			 ", from number %" PRIu64 " on", r->before + 1);
}
