/* resume_files.c - the files of the model of --resume, in memory. */

#include "resume_files.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* Of __wrap_NAME(). */
#pragma GCC diagnostic ignored "-Wunused-parameter"

#define FIRST_FD    1000
#define INODES_MOST 32

jmp_buf files_blocked;

static struct inode {
	char text[FILES_TEXT_BYTES];
	int locked_by; /* A descriptor; 0: none. */
} inodes[INODES_MOST];

static size_t inode_count, fd_count;
static struct inode *named[2];            /* ck and ck.new; or null. */
static struct inode *opened[INODES_MOST]; /* By descriptor. */

static struct {
	enum input_kind kind;
	const char *text;
	size_t len;
} input;

static struct inode **
name_of(const char *path)
{
	assert(strncmp(path, FILES_PATH, strlen(FILES_PATH)) == 0);
	return &named[strcmp(path, FILES_PATH) != 0];
}

static struct inode *
inode_new(void)
{
	assert(inode_count < INODES_MOST);
	return memset(&inodes[inode_count++], 0, sizeof inodes[0]);
}

static int
fail(int error)
{
	errno = error;
	return -1;
}

void
files_reset(const char text[FILES_TEXT_BYTES])
{
	inode_count = fd_count = 0;
	named[0] = text[0] != '\0' ? inode_new() : nullptr;
	named[1] = nullptr;
	if (named[0] != nullptr)
		memcpy(named[0]->text, text, FILES_TEXT_BYTES);
}

void
files_get(char text[FILES_TEXT_BYTES])
{
	memset(text, 0, FILES_TEXT_BYTES);
	if (named[0] != nullptr)
		memcpy(text, named[0]->text, FILES_TEXT_BYTES);
}

void
files_set_input(enum input_kind kind, const char *text, size_t len)
{
	input.kind = kind;
	input.text = text;
	input.len = len;
}

int
__wrap_open(const char *path, int flags, ...)
{
	struct inode **name = name_of(path);

	if (*name != nullptr && (flags & O_EXCL) != 0)
		return fail(EEXIST);
	if (*name == nullptr && (flags & O_CREAT) == 0)
		return fail(ENOENT);
	if (*name == nullptr)
		*name = inode_new();
	assert(fd_count < INODES_MOST);
	opened[fd_count] = *name;
	return FIRST_FD + (int)fd_count++;
}

int
__wrap_close(int fd)
{
	if (opened[fd - FIRST_FD]->locked_by == fd)
		opened[fd - FIRST_FD]->locked_by = 0;
	return 0;
}

int
__wrap_fcntl(int fd, int command, const struct flock *range)
{
	struct inode *inode = opened[fd - FIRST_FD];

	if (inode->locked_by != 0 && command == F_OFD_SETLK)
		return fail(EAGAIN);
	if (inode->locked_by != 0)
		longjmp(files_blocked, 1);
	inode->locked_by = fd;
	return 0;
}

ssize_t
__wrap_read(int fd, void *data, size_t size)
{
	const bool is_input = fd == FILES_INPUT_FD;
	const char *text = is_input ? input.text : opened[fd - FIRST_FD]->text;
	const size_t len = is_input ? input.len : strlen(text);

	assert(len <= size);
	memcpy(data, text, len);
	if (is_input)
		input.len = 0;
	return (ssize_t)len;
}

ssize_t
__wrap_write(int fd, const void *data, size_t len)
{
	assert(len < FILES_TEXT_BYTES);
	memcpy(opened[fd - FIRST_FD]->text, data, len);
	return (ssize_t)len;
}

int
__wrap_rename(const char *from, const char *to)
{
	*name_of(to) = *name_of(from);
	*name_of(from) = nullptr;
	return 0;
}

static int
describe(const struct inode *inode, struct stat *st)
{
	if (inode == nullptr)
		return fail(ENOENT);
	*st = (struct stat){.st_ino = (ino_t)(inode - inodes)};
	return 0;
}

int
__wrap_stat(const char *path, struct stat *st)
{
	return describe(*name_of(path), st);
}

int
__wrap_fstat(int fd, struct stat *st)
{
	if (fd != FILES_INPUT_FD)
		return describe(opened[fd - FIRST_FD], st);
	*st = (struct stat){.st_mode = input.kind == INPUT_PIPE ? S_IFIFO
								: S_IFREG};
	if (input.kind == INPUT_FRESH_FILE)
		clock_gettime(CLOCK_REALTIME, &st->st_mtim);
	return 0;
}

int
__wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	return 1;
}

int
__wrap_fsync(int fd)
{
	return 0;
}

bool
__wrap_cmd_sync_directory_of(const char *path)
{
	return true;
}
