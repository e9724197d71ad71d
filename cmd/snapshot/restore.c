/* restore.c - raft-snapshot restore: create a member's directory. */

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "snapshot/commands.h"
#include "snapshot/saved.h"

/* Where raftkit@N.service has its data, but for N. */
#define SERVICE_DIR "/var/lib/raftkit/"

/* A member of the list `1=URL,2=URL`. */
struct listed {
	rk_id id;
	char address[CMD_URL_BYTES]; /* HOST:PORT, or only a port. */
	size_t host_len;
};

/* Read the member at `*list`, and move on. False: the list has ended. */
static bool
next_listed(const char **list, struct listed *m)
{
	const char *url = strchr(*list, '='), *port;

	if (url == nullptr)
		return false;
	m->id = strtoull(*list + strspn(*list, ", "), nullptr, 10);
	url += strncmp(url, "=http://", 8) == 0 ? 8 : 1;
	snprintf(m->address, sizeof m->address, "%.*s",
		 (int)strcspn(url, " /,"), url);
	port = strrchr(m->address, ':');
	m->host_len = port != nullptr ? (size_t)(port - m->address)
				      : strlen(m->address);
	*list = url + strcspn(url, ",");
	return true;
}

static bool
is_loopback(const struct listed *m)
{
	return strncmp(m->address, "127.", 4) == 0 ||
	       strncmp(m->address, "[::1]", 5) == 0 ||
	       strncmp(m->address, "localhost:", m->host_len + 1) == 0 ||
	       m->address[strspn(m->address, "0123456789")] == '\0';
}

static bool
is_on_same_host(const struct listed *a, const struct listed *b)
{
	return (is_loopback(a) && is_loopback(b)) ||
	       strncmp(a->address, b->address, a->host_len + 1) == 0;
}

/* Print the directory of `m` that corresponds to `dir` of the member `own`: a
 * name that ends with the id gets the other id. */
static void
print_directory(const char *option, const char *dir, const struct listed *own,
		const struct listed *m)
{
	size_t end = strlen(dir), begin;
	char other[PATH_MAX + 24];

	while (end > 0 && dir[end - 1] == '/')
		end--;
	for (begin = end; begin > 0 && isdigit((unsigned char)dir[begin - 1]);)
		begin--;
	snprintf(other, sizeof other, "%.*s%" PRIu64, (int)begin, dir, m->id);
	if (m->id == own->id)
		cmd_print_word(option, dir);
	else if (begin < end && strtoull(dir + begin, nullptr, 10) == own->id)
		cmd_print_word(option, other);
	else if (is_on_same_host(own, m))
		printf(" %sDIR-OF-%" PRIu64, option, m->id);
	else
		cmd_print_word(option, dir);
}

/* Print the command that starts `m`. It listens at its address, or, if that is
 * a name, at all addresses of its machine. */
static void
print_serve(const struct cmd *c, const struct rk_restore *what,
	    const struct listed *own, const struct listed *m)
{
	const bool has_dir = c->tls.dir != nullptr && c->tls.dir[0] != '\0';

	printf("raft-node serve");
	print_directory("-D ", what->dir, own, m);
	printf(" --id=%" PRIu64, m->id);
	if (is_loopback(m) || m->address[0] == '[' ||
	    strspn(m->address, "0123456789.") >= m->host_len)
		cmd_print_word("-l ", m->address);
	else
		printf(" -l 0.0.0.0%s", m->address + m->host_len);
	if (has_dir)
		print_directory("--tls=", c->tls.dir, own, m);
	if (cmd_is_encrypted(&c->tls))
		printf("%s --require-tls", has_dir ? "" : " --tls=TLS-DIR");
	cmd_print_word("--cluster=", what->cluster);
	if (what->cluster_name != nullptr)
		cmd_print_word("--cluster-name=", what->cluster_name);
	putchar('\n');
}

static bool
is_for_service(const struct rk_restore *what)
{
	char path[sizeof SERVICE_DIR + 24];
	struct stat made, service;

	snprintf(path, sizeof path, SERVICE_DIR "%" PRIu64, what->id);
	return stat(what->dir, &made) == 0 && stat(path, &service) == 0 &&
	       made.st_dev == service.st_dev && made.st_ino == service.st_ino;
}

/* Print the command that starts each member. */
static void
print_starts(const struct cmd *c, const struct rk_restore *what)
{
	const bool has_service = is_for_service(what);
	struct listed own = {}, m;
	const char *list = what->cluster;
	bool is_remote = false;

	while (own.id != what->id && next_listed(&list, &own))
		continue;
	for (list = what->cluster; next_listed(&list, &m);) {
		if (has_service)
			printf("systemctl start raftkit@%" PRIu64 "\n", m.id);
		else
			print_serve(c, what, &own, &m);
		if (m.id != what->id)
			cmd_note(
				c,
				"first restore member %" PRIu64 "'s directory "
				"on its machine, with its -D and --id=%" PRIu64,
				m.id, m.id);
		is_remote |= !is_loopback(&m);
	}
	/* A snapshot does not say whether its cluster was open. */
	if (is_remote && !has_service && !cmd_is_encrypted(&c->tls))
		cmd_note(c, "add --tls=DIR --require-tls to each command; or "
			    "--insecure, in a network that you trust");
}

/* Whether `a` has entries that `b` lacks, as Raft compares logs. */
static bool
is_newer(const struct rk_snapshot *a, const struct rk_snapshot *b)
{
	return a->term != b->term ? a->term > b->term : a->index > b->index;
}

/* Open the most up-to-date of `files`, a list that ends with null. */
static enum rk_code
open_best(const struct cmd *c, char *const *files, int *fd, struct rk_saved **s,
	  struct rk_error *err)
{
	const char *best = files[0];
	const struct rk_snapshot *has;
	struct rk_saved *next;
	int next_fd;
	size_t i;

	if (saved_open(c, best, fd, s, err))
		return err->code;
	for (i = 1; files[i] != nullptr; i++) {
		if (saved_open(c, files[i], &next_fd, &next, err)) {
			saved_close(*fd, *s);
			return err->code;
		}
		if (strcmp(rk_saved_info(next)->cluster,
			   rk_saved_info(*s)->cluster) != 0) {
			saved_close(next_fd, next);
			saved_close(*fd, *s);
			return cmd_error(
				err, RK_DENIED,
				"name only those of the one to restore",
				"%s and %s are of different clusters", best,
				files[i]);
		}
		if (is_newer(&rk_saved_info(next)->snapshot,
			     &rk_saved_info(*s)->snapshot)) {
			saved_close(*fd, *s);
			*fd = next_fd;
			*s = next;
			best = files[i];
		} else {
			saved_close(next_fd, next);
		}
	}
	has = &rk_saved_info(*s)->snapshot;
	if (i > 1)
		cmd_note(c,
			 "%s is the most up to date, with entries up to index "
			 "%" PRIu64 " of term %" PRIu64,
			 best, has->index, has->term);
	return RK_OK;
}

enum rk_code
restore_command(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *o = program;
	const struct rk_restore *what = &o->restore;
	struct rk_saved *s;
	enum rk_code rc;
	int fd;

	if (what->dir == nullptr || what->id == 0 || what->cluster == nullptr)
		cmd_usage(&o->cmd, "restore needs -D, --id and --members");
	if (open_best(&o->cmd, args, &fd, &s, err))
		return err->code;
	rc = rk_restore(s, what, err);
	if (!rc) {
		cmd_done(&o->cmd, "the directory is made");
		/* The settings only suggest a value for --tls. */
		(void)!cmd_try_configure(&o->cmd, err);
		print_starts(&o->cmd, what);
		cmd_note(&o->cmd,
			 "a backup has no settings: add the old ones, such as "
			 "--keep");
	}
	saved_close(fd, s);
	return rc;
}
