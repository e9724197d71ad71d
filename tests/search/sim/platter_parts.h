/* platter_parts.h - what a simulated disk consists of. For platter*.c alone. */

#ifndef SIM_PLATTER_PARTS_H
#define SIM_PLATTER_PARTS_H

#include "../disk/names.h"
#include "platter_file.h"

#define FD_FIRST 100
#define FDS_MOST 256

/* A change of a directory, not yet durable: a new name, one moved here (`from`
 * is not empty), or one removed. */
struct change {
	char from[PATH_SIZE];
	char to[PATH_SIZE];
	struct file *file;
	bool removes;
	bool is_lost;
};

struct descriptor {
	struct file *file; /* Null: closed. */
	char path[PATH_SIZE];
	uint64_t at; /* Where the next read() or write() begins. */
};

struct platter {
	struct names seen;
	struct names kept;
	struct change *changes; /* In the order in which they were made. */
	size_t change_count;
	size_t change_cap;
	struct descriptor fds[FDS_MOST];
	struct file *files;
	size_t file_count;
	size_t sweep_at;
	bool takes_time;
	struct file *under_way; /* Its sync; null: none. */
	struct platter_faults faults;
	bool is_damaged; /* Perhaps. */
};

/* ---- platter_names.c ---- */

/* `file` is at `to` now; `from` is where it was, or "". */
void changes_note(struct platter *d, const char *from, const char *to,
		  struct file *file);
void changes_sync(struct platter *d, const char *dir);
/* Any of them are on disk, and are what is seen. */
void changes_power_cut(struct platter *d);

#endif /* SIM_PLATTER_PARTS_H */
