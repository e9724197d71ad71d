/* launch.c - start a program of the portable archive with the archive's glibc.
 *
 * Linked statically, and installed in bin under each program's name; pack.sh
 * describes the layout. It sets no variable, so the user's commands see nothing
 * of the bundled libraries. A script would change their environment: dash drops
 * variables such as A-B, and the functions that bash has exported. */

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Exit as the loader does if it cannot start a program. */
[[noreturn]] static void
fail(const char *what, const char *hint)
{
	fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, what,
		strerror(errno));
	if (hint != nullptr)
		fprintf(stderr, "  %s\n", hint);
	exit(127);
}

/* The path of the file in lib/raftkit/`dir` that has the name of `self`. */
static char *
bundled(const char *self, const char *dir)
{
	const char *const name = basename(self);
	char *path;

	if (asprintf(&path, "%.*s../lib/raftkit/%s/%s", (int)(name - self),
		     self, dir, name) < 0)
		fail("start", nullptr);
	return path;
}

[[noreturn]] static void
launch(const char *self, int argc, char *const *argv)
{
	const char *const path = bundled(self, "ld");
	/* $ORIGIN is the program's directory. Only the last word, which becomes
	 * its argv[0], has its name: a guard erases that to survive pkill -f.
	 */
	char *const loader[] = {"ld.so", "--inhibit-cache", "--library-path",
				"$ORIGIN/..", bundled(self, "bin")};
	const size_t count = sizeof loader / sizeof *loader;
	char **const args = calloc(count + (size_t)argc, sizeof *args);

	if (args == nullptr)
		fail("start", nullptr);
	memcpy(args, loader, sizeof loader);
	/* The program's arguments, and the final null. */
	memcpy(args + count, argv + 1, (size_t)argc * sizeof *args);
	execv(path, args);
	fail(path, "leave this program in its unpacked archive, and link to "
		   "it with ln -s");
}

int
main(int argc, char **argv)
{
	char self[PATH_MAX] = "";

	if (readlink("/proc/self/exe", self, sizeof self - 1) < 0)
		fail("/proc/self/exe", "mount /proc; see raftkit-portable(7)");
	launch(self, argc, argv);
}
