/* raft-snapshot.c - take, keep and restore snapshots of a replicated log. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/cmd.h"
#include "shared/progress.h"

/* ---- take and list ---- */

static void
print_object(const struct rk_snapshot *s)
{
	printf("{\"id\":");
	cmd_print_json_text(stdout, s->id);
	printf(",\"index\":%" PRIu64 ",\"term\":%" PRIu64 ",\"bytes\":%" PRIu64
	       ",\"time\":",
	       s->index, s->term, s->bytes);
	cmd_print_json_text(stdout, s->time);
	printf(",\"machine\":");
	cmd_print_json_text(stdout, s->machine);
	printf("}\n");
}

/* Text from a member is escaped: control bytes in it could do harm to a
 * terminal. */
static void
print_column(const char *text, int width, char end)
{
	int len = (int)strlen(text);

	cmd_print_escaped(stdout, text, (size_t)len, false);
	printf("%*s%c", width > len ? width - len : 0, "", end);
}

/* Take a snapshot of what a single member has, and say up to which index that
 * is. */
static enum rk_code
cmd_take_own(const struct cmd *c, struct rk_client *client,
	     struct rk_snapshot *s, struct rk_error *err)
{
	struct rk_own_snapshot own;
	enum rk_code rc = rk_client_snapshot_take_own(client, &own, err);

	if (rc != RK_OK)
		return rc;
	*s = own.snapshot;
	cmd_note(c,
		 "member %" PRIu64 " knows that entries up to index %" PRIu64
		 " are committed; the cluster may have more",
		 own.node, s->index);
	if (own.last > s->index)
		cmd_note(c,
			 "its log goes up to index %" PRIu64
			 ": raft-dump reads "
			 "the rest from its data directory",
			 own.last);
	return RK_OK;
}

/* Take a snapshot of a cluster, list snapshots, or save one. With `stale` the
 * first member that answers is enough, even if it is cut off. cmd_save() writes
 * to `file`; NULL: to a file named after the snapshot; "-": to standard
 * output. */
static enum rk_code
cmd_take(struct cmd *c, bool stale, struct rk_error *err)
{
	struct rk_client *client = cmd_client(c);
	struct rk_snapshot s;
	enum rk_code rc;

	rc = stale ? cmd_take_own(c, client, &s, err)
		   : rk_client_snapshot_take(client, &s, err);
	rk_client_close(client);
	if (rc == RK_OK)
		cmd_done(c, "the snapshot is taken");
	if (rc == RK_OK && c->json)
		print_object(&s);
	else if (rc == RK_OK)
		print_column(s.id, 0, '\n');
	return rc;
}

struct listing {
	const struct cmd *cmd;
	bool has_head;
};

static void
print_row(void *user, const struct rk_snapshot *s)
{
	struct listing *l = user;

	if (l->cmd->json) {
		print_object(s);
		return;
	}
	if (!l->has_head)
		printf("%-20s %12s %-24s %s\n", "ID", "BYTES", "TIME",
		       "MACHINE");
	l->has_head = true;
	print_column(s->id, 20, ' ');
	printf("%12" PRIu64 " ", s->bytes);
	print_column(s->time, 24, ' ');
	print_column(s->machine, 0, '\n');
}

static enum rk_code
cmd_list(const struct cmd *c, bool stale, struct rk_error *err)
{
	struct rk_client *client = cmd_client(c);
	struct listing l = {.cmd = c};
	enum rk_code rc = rk_client_snapshot_list(client, print_row, &l, err);
	rk_id node;

	if (rc == RK_OK && !stale && !rk_client_in_touch(client, &node))
		cmd_note(c,
			 "member %" PRIu64 " is cut off from the cluster, or "
			 "was removed; others may have newer snapshots",
			 node);
	rk_client_close(client);
	return rc;
}

/* ---- save: copying a snapshot to a file ---- */

/* The file that gets the bytes of a snapshot. */
struct target {
	struct cmd *cmd;
	struct rk_client *client;
	bool stale;
	int fd;
	uint64_t bytes;
	uint64_t total_bytes; /* 0: not known. */
	int error;            /* errno of a failed write; 0: none. */
	/* Caught if a half written file must be removed when a signal comes. */
	struct cmd_signals signals;
};

/* The header, with which the first piece begins, says how large the rest is. */
static void
begin_to_save(struct target *t, const void *data, size_t len)
{
	static const char name[] = "\"size\":";
	const char *size = memmem(data, len, name, strlen(name));
	char digits[24];

	cmd_progress(t->cmd, "saving");
	if (isatty(t->fd))
		cmd_progress_end();
	if (size == NULL)
		return;
	size += strlen(name);
	snprintf(digits, sizeof digits, "%.*s",
		 (int)(len - (size_t)(size - (const char *)data)), size);
	t->total_bytes = strtoull(digits, NULL, 10);
}

static bool
write_piece(void *user, const void *data, size_t len)
{
	struct target *t = user;
	const char *p = data;
	ssize_t n;

	if (t->bytes == 0)
		begin_to_save(t, data, len);
	while (len > 0) {
		n = write(t->fd, p, len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			t->error = errno;
			return false;
		}
		p += n;
		len -= (size_t)n;
		t->bytes += (uint64_t)n;
	}
	cmd_progress_at(t->bytes, t->total_bytes, NULL);
	return true;
}

static enum rk_code
fetch(struct target *t, const char *name, struct rk_error *err)
{
	struct rk_snapshot own;
	enum rk_code rc;

	if (t->stale) {
		rc = cmd_take_own(t->cmd, t->client, &own, err);
		/* The member may have taken a snapshot, but no file was
		 * written. */
		if (rc == RK_UNKNOWN) {
			rc = err->code = RK_UNREACHABLE;
			snprintf(err->hint, sizeof err->hint,
				 "nothing was saved");
		}
		if (rc != RK_OK)
			return rc;
	}
	rc = rk_client_snapshot_save(t->client, t->stale ? own.id : NULL,
				     write_piece, t, err);
	if (t->error != 0)
		rc = cmd_error(err, RK_FAILED, NULL, "write %s: %s", name,
			       strerror(t->error));
	return rc;
}

/* Read the whole file back and check it; gets the snapshot's id. */
static enum rk_code
verify(const struct cmd *c, int fd, const char *name, char id[48],
       struct rk_error *err)
{
	struct rk_saved *s;
	enum rk_code rc;

	lseek(fd, 0, SEEK_SET);
	cmd_progress_reads(c, "checking", name, 0);
	rc = rk_saved_open(fd, name, &s, err);
	if (rc != RK_OK)
		return rc;
	rc = rk_saved_read(s, NULL, NULL, err);
	memcpy(id, rk_saved_info(s)->snapshot.id, 48);
	rk_saved_close(s);
	return rc;
}

/* Give the checked file its name. */
static enum rk_code
publish(const struct target *t, const char *aside, const char *file,
	const char *id, struct rk_error *err)
{
	char name[PATH_MAX];

	snprintf(name, sizeof name, "%s", file);
	if (file[0] == '\0')
		snprintf(name, sizeof name, "%s.snap", id);
	if (fsync(t->fd) < 0 || rename(aside, name) < 0 ||
	    !cmd_sync_directory_of(name))
		return cmd_error(err, RK_FAILED, NULL, "write %s: %s", name,
				 strerror(errno));
	cmd_done(t->cmd, "the snapshot is saved");
	printf("%s\n", name);
	cmd_note(t->cmd, "saved and verified: %s, %" PRIu64 " bytes", id,
		 t->bytes);
	return RK_OK;
}

/* Whether `file` is standard output, also as /dev/stdout or the like. Such a
 * file must not be opened again: that would overwrite what it already has. */
static bool
is_standard_output(const char *file)
{
	struct stat there, out;

	return strcmp(file, "-") == 0 ||
	       (stat(file, &there) == 0 && fstat(STDOUT_FILENO, &out) == 0 &&
		out.st_dev == there.st_dev && out.st_ino == there.st_ino);
}

/* Whether `file` is a device or a pipe, which a new file must not replace. */
static bool
is_fixed(const char *file)
{
	struct stat there;

	return stat(file, &there) == 0 && !S_ISDIR(there.st_mode) &&
	       !S_ISREG(there.st_mode);
}

static enum rk_code
save_as_it_stands(struct target *t, const char *file, struct rk_error *err)
{
	enum rk_code rc;

	t->fd = open(file, O_WRONLY | O_CLOEXEC);
	if (t->fd < 0)
		return cmd_error(err, RK_FAILED, NULL, "%s: %s", file,
				 strerror(errno));
	rc = fetch(t, file, err);
	close(t->fd);
	return rc;
}

/* Write to a file with a temporary name until the snapshot is complete. */
static enum rk_code
save_aside(struct target *t, const char *file, struct rk_error *err)
{
	char aside[PATH_MAX];
	char id[48] = "";
	enum rk_code rc;

	snprintf(aside, sizeof aside, "%s.%d.part",
		 file[0] != '\0' ? file : "raft-snapshot", (int)getpid());
	cmd_signals_catch(&t->signals, t->cmd, t->client);
	t->signals.is_final = true;
	t->fd = open(aside, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	if (t->fd < 0)
		return cmd_error(err, RK_FAILED, NULL, "%s: %s", aside,
				 strerror(errno));
	rc = fetch(t, aside, err);
	if (rc == RK_OK)
		rc = verify(t->cmd, t->fd, aside, id, err);
	cmd_signals_take(&t->signals);
	if (rc == RK_OK && t->signals.count == 0)
		rc = publish(t, aside, file, id, err);
	unlink(aside); /* Fails if the file has been renamed. */
	close(t->fd);
	return rc;
}

static enum rk_code
cmd_save(struct cmd *c, const char *file, bool stale, struct rk_error *err)
{
	struct target t = {.cmd = c,
			   .client = cmd_client(c),
			   .stale = stale,
			   .fd = STDOUT_FILENO};
	enum rk_code rc;

	if (file != NULL && is_standard_output(file))
		rc = fetch(&t, "standard output", err);
	else if (file != NULL && is_fixed(file))
		rc = save_as_it_stands(&t, file, err);
	else
		rc = save_aside(&t, file != NULL ? file : "", err);
	rk_client_close(t.client);
	if (t.signals.count > 0)
		exit(cmd_signals_end(&t.signals));
	return rc;
}

/* ---- inspecting, extracting and restoring a saved snapshot ---- */

static enum rk_code
open_saved(const struct cmd *c, const char *file, int *fd, struct rk_saved **s,
	   struct rk_error *err)
{
	bool is_stdin = strcmp(file, "-") == 0;
	enum rk_code rc;

	cmd_progress_reads(c, "reading", file, cmd_reads_most(file, true));
	*fd = is_stdin ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC);
	if (*fd < 0)
		return cmd_error(err, errno == ENOENT ? RK_ABSENT : RK_FAILED,
				 NULL, "%s: %s", file, strerror(errno));
	rc = rk_saved_open(*fd, is_stdin ? "standard input" : file, s, err);
	if (rc)
		close(*fd);
	return rc;
}

static void
close_saved(int fd, struct rk_saved *s)
{
	rk_saved_close(s);
	close(fd);
}

static void
print_info(const struct rk_saved_info *info, bool verified)
{
	printf("id        %s\n", info->snapshot.id);
	printf("cluster   %s\n", info->cluster);
	printf("taken     %s\n", info->snapshot.time);
	printf("machine   %s\n", info->snapshot.machine);
	printf("index     %" PRIu64 "\n", info->snapshot.index);
	printf("term      %" PRIu64 "\n", info->snapshot.term);
	printf("members   %zu voters, %zu learners\n", info->voters,
	       info->learners);
	printf("bytes     %" PRIu64 "\n", info->snapshot.bytes);
	printf("crc32c    %08" PRIx32 "\n", info->crc32c);
	if (verified)
		printf("verified  whole\n");
}

/* Use a saved snapshot; "-" is standard input. cmd_inspect() prints what the
 * snapshot covers, and with `verify` checks the whole file. cmd_extract()
 * prints the payload. cmd_restore() makes a member's directory, and prints the
 * commands that start the members of the new cluster; of several `files`, which
 * end with NULL, it uses the one that has most. */
static enum rk_code
cmd_inspect(const struct cmd *c, const char *file, bool verify,
	    struct rk_error *err)
{
	const struct rk_saved_info *info;
	enum rk_code rc = RK_OK;
	struct rk_saved *s;
	int fd;

	if (open_saved(c, file, &fd, &s, err))
		return err->code;
	if (verify)
		rc = rk_saved_read(s, NULL, NULL, err);
	info = rk_saved_info(s);
	if (rc == RK_OK && c->json)
		fwrite(info->header, 1, info->header_len, stdout);
	else if (rc == RK_OK)
		print_info(info, verify);
	close_saved(fd, s);
	return rc;
}

static bool
print_piece(void *user, const void *data, size_t len)
{
	(void)user;
	return fwrite(data, 1, len, stdout) == len;
}

static enum rk_code
cmd_extract(const struct cmd *c, const char *file, struct rk_error *err)
{
	struct rk_saved *s;
	enum rk_code rc;
	int fd;

	if (open_saved(c, file, &fd, &s, err))
		return err->code;
	rc = rk_saved_read(s, print_piece, NULL, err);
	if (!cmd_is_written())
		rc = RK_OK; /* cmd_finish() says so. */
	close_saved(fd, s);
	return rc;
}

/* Print one word of a shell command. */
static void
print_word(const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789%+,-./:=@[]_";

	if (text[0] != '\0' && text[strspn(text, plain)] == '\0') {
		printf("%s", text);
		return;
	}
	putchar('\'');
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			printf("'\\''");
		else
			putchar(*text);
	}
	putchar('\'');
}

/* Print where a member listens: at its address, or, if that is a name, at all
 * addresses of its machine. */
static void
print_listen(const struct cmd *c, const char *address)
{
	bool is_safe = c->tls.dir != NULL && c->tls.dir[0] != '\0';
	const char *port = strrchr(address, ':');
	size_t len = port != NULL ? (size_t)(port - address) : strlen(address);
	bool is_number =
		address[0] == '[' || strspn(address, "0123456789.") >= len;

	if (strncmp(address, "127.", 4) == 0 ||
	    strncmp(address, "[::1]", 5) == 0 ||
	    strncmp(address, "localhost:", len + 1) == 0 ||
	    strspn(address, "0123456789") == strlen(address))
		printf(" -l %s", address);
	else if (is_number)
		printf(" -l %s%s", address, is_safe ? "" : " --insecure");
	else
		printf(" -l 0.0.0.0%s%s", port != NULL ? port : "",
		       is_safe ? "" : " --insecure");
	if (is_safe) {
		printf(" --tls=");
		print_word(c->tls.dir);
	}
}

/* Print the command that starts each member of `1=URL,2=URL`. */
static void
print_starts(const struct cmd *c, const struct rk_restore *what)
{
	char *list = strdup(what->cluster);
	char *rest = list;
	char *member;
	char *url;

	if (list == NULL)
		abort();
	while ((member = strsep(&rest, ",")) != NULL) {
		member += strspn(member, " ");
		url = strchr(member, '=');
		if (url == NULL)
			continue;
		*url++ = '\0';
		if (strncmp(url, "http://", 7) == 0)
			url += 7;
		url[strcspn(url, " /")] = '\0';
		printf("raft-node serve -D ");
		print_word(what->dir);
		printf(" --id=%s", member);
		print_listen(c, url);
		printf(" --cluster=");
		print_word(what->cluster);
		if (what->cluster_name != NULL) {
			printf(" --cluster-name=");
			print_word(what->cluster_name);
		}
		putchar('\n');
		if (strtoull(member, NULL, 10) != what->id)
			cmd_note(c,
				 "first make member %s's directory on its "
				 "machine: the same command with --id=%s",
				 member, member);
	}
	free(list);
}

/* Whether `a` has entries that `b` lacks, as Raft compares logs. */
static bool
has_more(const struct rk_snapshot *a, const struct rk_snapshot *b)
{
	return a->term != b->term ? a->term > b->term : a->index > b->index;
}

/* Open the source that has most. */
static enum rk_code
open_best(const struct cmd *c, char *const *files, int *fd, struct rk_saved **s,
	  struct rk_error *err)
{
	const char *best = files[0];
	const struct rk_snapshot *has;
	struct rk_saved *next;
	int next_fd;
	size_t i;

	if (open_saved(c, best, fd, s, err))
		return err->code;
	for (i = 1; files[i] != NULL; i++) {
		if (open_saved(c, files[i], &next_fd, &next, err)) {
			close_saved(*fd, *s);
			return err->code;
		}
		if (has_more(&rk_saved_info(next)->snapshot,
			     &rk_saved_info(*s)->snapshot)) {
			close_saved(*fd, *s);
			*fd = next_fd;
			*s = next;
			best = files[i];
		} else {
			close_saved(next_fd, next);
		}
	}
	has = &rk_saved_info(*s)->snapshot;
	if (i > 1)
		cmd_note(c,
			 "%s has most, up to entry %" PRIu64
			 " of term %" PRIu64,
			 best, has->index, has->term);
	return RK_OK;
}

static enum rk_code
cmd_restore(struct cmd *c, char *const *files, const struct rk_restore *what,
	    struct rk_error *err)
{
	struct rk_saved *s;
	enum rk_code rc;
	int fd;

	if (open_best(c, files, &fd, &s, err))
		return err->code;
	rc = rk_restore(s, what, err);
	if (rc == RK_OK) {
		cmd_done(c, "the directory is made");
		print_starts(c, what);
	}
	close_saved(fd, s);
	return rc;
}

/* ---- the command line ---- */

enum {
	OPTION_VERIFY = 0x2000,
	OPTION_ID,
	OPTION_MEMBERS,
	OPTION_CLUSTER_NAME,
	OPTION_STALE,
};

struct snapshot_cmd {
	struct cmd cmd;
	struct rk_restore restore;
	bool verify;
	bool stale;
	const char *output;
};

static enum rk_code
take(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	(void)args;
	return cmd_take(&s->cmd, s->stale, err);
}

static enum rk_code
list(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	(void)args;
	return cmd_list(&s->cmd, s->stale, err);
}

static enum rk_code
save(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	(void)args;
	return cmd_save(&s->cmd, s->output, s->stale, err);
}

static enum rk_code
inspect(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	return cmd_inspect(&s->cmd, args[0], s->verify, err);
}

static enum rk_code
extract(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	return cmd_extract(&s->cmd, args[0], err);
}

static enum rk_code
restore(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *s = program;

	if (s->restore.dir == NULL || s->restore.id == 0 ||
	    s->restore.cluster == NULL)
		cmd_usage(&s->cmd, "restore: -D, --id and --cluster say what "
				   "to make");
	return cmd_restore(&s->cmd, args, &s->restore, err);
}

static const struct cmd_command commands[] = {
	{"take", "", "have a member take one of all entries, and print its id",
	 take},
	{"list", "", "those of the member that answers", list},
	{"save", "", "take one, copy it to a file, and check it", save},
	{"inspect", "FILE|-", "what a saved snapshot covers", inspect},
	{"extract", "FILE|-", "its payload: the entries, as JSON Lines",
	 extract},
	{"restore", "FILE|-|OLD-DIR...",
	 "make a member's directory of a new cluster that begins with it, or "
	 "with all that an old data directory has",
	 restore},
	{NULL, NULL, NULL, NULL},
};

static const struct cmd_option options[] = {
	{'o', "output", "FILE", "where to save (INDEX-TERM.snap); -: print it"},
	{OPTION_STALE, "stale", NULL,
	 "only what one member has, without a leader"},
	{OPTION_VERIFY, "verify", NULL, "inspect: read all of it and check it"},
	{'D', "data-dir", "DIR", "restore: the directory to make"},
	{OPTION_ID, "id", "N", "restore: the member that it is for"},
	{OPTION_MEMBERS, "cluster", "LIST|ID",
	 "restore: all members of the new cluster, 1=HOST:PORT,2=...; else: "
	 "talk to this cluster only"},
	{OPTION_CLUSTER_NAME, "cluster-name", "S",
	 "restore: as raft-node will be told"},
	{0, "timeout", NULL, "until a member answers (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-snapshot",
	.groups = CMD_CLIENT | CMD_JSON,
	.options = options,
	.commands = commands,
	.usage = "Usage: raft-snapshot [OPTION]... COMMAND\n"
		 "       raft-snapshot restore FILE|-|OLD-DIR... -D DIR --id=N "
		 "--cluster=LIST\n"
		 "Keep snapshots of a replicated log.\n",
	.examples = "  raft-snapshot save -o - | gzip >backup.snap.gz\n"
		    "  raft-snapshot extract x.snap | jq -c .data | tail -n 3\n"
		    "  raft-snapshot restore x.snap -D data/1 --id=1 "
		    "--cluster=1=127.0.0.1:7401\n",
};

static void
parse_options(struct snapshot_cmd *s, int argc, char **argv)
{
	int option;

	while ((option = cmd_option(&s->cmd, argc, argv)) != -1) {
		switch (option) {
		case 'D':
			s->restore.dir = optarg;
			break;
		case 'o':
			s->output = optarg;
			break;
		case OPTION_VERIFY:
			s->verify = true;
			break;
		case OPTION_STALE:
			s->stale = true;
			break;
		case OPTION_ID:
			s->restore.id = cmd_number(&s->cmd, "--id", optarg, 1,
						   (UINT64_C(1) << 53) - 1);
			break;
		case OPTION_MEMBERS:
			s->restore.cluster = optarg;
			break;
		case OPTION_CLUSTER_NAME:
			s->restore.cluster_name = optarg;
			break;
		}
	}
}

int
main(int argc, char **argv)
{
	struct snapshot_cmd s = {.verify = false};
	const struct cmd_command *command;
	struct rk_error err;
	int status;

	cmd_begin(&s.cmd, &spec);
	parse_options(&s, argc, argv);
	command = cmd_command(&s.cmd, argc, argv);
	/* For commands without a file --cluster is the id of the only cluster
	 * to talk to. */
	if (argv[optind] == NULL && s.restore.cluster != NULL)
		s.cmd.client.cluster = s.restore.cluster;
	status = (int)command->run(&s, argv + optind, &err);
	if (status != RK_OK)
		status = cmd_fail(&s.cmd, &err);
	return cmd_finish(&s.cmd, status);
}
