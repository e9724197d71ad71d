/* route.c - follow a path, but only through symbolic links that can be trusted.
 *
 * Each step opens one name in the directory of the step before. So the link
 * that is followed is the one that was examined, whatever is renamed
 * meanwhile. */

#include "ship/route.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"

#define STEP_FLAGS (O_PATH | O_NOFOLLOW | O_CLOEXEC)

struct route {
	int fd;           /* What was reached so far. */
	struct path real; /* Its path without links; "" for the root. */
	int hops;
};

static bool walk(struct route *r, const char *path);

static bool
fail(int error)
{
	errno = error;
	return false;
}

static bool
move_to(struct route *r, int fd)
{
	if (fd < 0)
		return false;
	if (r->fd >= 0)
		close(r->fd);
	r->fd = fd;
	return true;
}

/* Follow the link `name` of the current directory. It is open as `fd`. */
static bool
follow_link(struct route *r, const char *name, int fd, uid_t owner)
{
	char *const link = mem_strdup(path_join(r->real.text, name).text);
	char text[PATH_MAX + 1] = "";
	struct stat target;
	bool ok = readlinkat(fd, "", text, PATH_MAX) > 0;

	close(fd);
	ok = ok && (++r->hops <= ROUTE_HOPS_MOST || fail(ELOOP)) &&
	     walk(r, text) && fstat(r->fd, &target) == 0;
	if (ok && owner != 0 && owner != geteuid() && owner != target.st_uid) {
		r->real = path_printf("%s", link);
		ok = fail(ROUTE_REFUSED);
	}
	mem_free(link);
	return ok;
}

static bool
step(struct route *r, const char *name, bool is_last)
{
	/* Only O_DIRECTORY triggers an automount. It fails for a link. */
	int fd = is_last ? -1 : openat(r->fd, name, STEP_FLAGS | O_DIRECTORY);
	char *const slash = strrchr(r->real.text, '/');
	struct stat st;

	if (fd < 0) {
		fd = openat(r->fd, name, STEP_FLAGS);
		if (fd < 0)
			return false;
		if (fstat(fd, &st) < 0) {
			close(fd);
			return false;
		}
		if (S_ISLNK(st.st_mode))
			return follow_link(r, name, fd, st.st_uid);
	}
	if (strcmp(name, "..") != 0 && strcmp(name, ".") != 0)
		r->real = path_join(r->real.text, name);
	else if (name[1] == '.' && slash != nullptr)
		*slash = '\0';
	return move_to(r, fd);
}

static bool
walk(struct route *r, const char *path)
{
	char name[NAME_MAX + 1];
	size_t len;

	if (path[0] == '/') {
		r->real.text[0] = '\0';
		if (!move_to(r, openat(AT_FDCWD, "/", STEP_FLAGS)))
			return false;
	}
	for (; *(path += strspn(path, "/")) != '\0'; path += len) {
		len = strcspn(path, "/");
		if (len > NAME_MAX)
			return fail(ENAMETOOLONG);
		memcpy(name, path, len);
		name[len] = '\0';
		if (!step(r, name, path[len] == '\0'))
			return false;
	}
	return true;
}

/* Close the route, and keep errno. */
static void
finish(const struct route *r, struct path *real)
{
	const int error = errno;

	if (r->fd >= 0)
		close(r->fd);
	*real = path_printf("%s", r->real.text[0] != '\0' ? r->real.text : "/");
	errno = error;
}

bool
route_resolve(const char *path, struct path *real)
{
	struct route r = {.fd = -1};
	const bool ok = walk(&r, path);

	finish(&r, real);
	return ok;
}

int
route_open(const char *path, int flags, struct path *link)
{
	struct route r = {.fd = -1};
	int fd = walk(&r, path) ? open(path, flags) : -1;
	struct stat reached, opened;

	if (fd >= 0 && (fstat(r.fd, &reached) < 0 || fstat(fd, &opened) < 0 ||
			reached.st_dev != opened.st_dev ||
			reached.st_ino != opened.st_ino)) {
		close(fd);
		fd = -1;
		errno = ESTALE;
	}
	finish(&r, link);
	return fd;
}

struct path
route_refusal(const char *link)
{
	return path_printf("the symbolic link %s is not followed, as its owner "
			   "does not own its target; if you trust the link, "
			   "give it to root with `chown -h root'",
			   link);
}
