/* file_fault.h - calls to the file system that fail when a test says so.
 *
 * The linker puts the functions of file_fault.c in place of those of
 * base/file.c (-Wl,--wrap), in the tests that tests.mk names for it. */

#ifndef UNIT_FILE_FAULT_H
#define UNIT_FILE_FAULT_H

#include "raftkit.h"
#include "unit.h"

/* The calls of the process are counted, so this is global for once. */
struct file_fault {
	uint64_t calls;
	uint64_t fail_at; /* 0: never. */
	enum rk_code code;
	bool half; /* A write that fails leaves its first half. */
	bool for_ever;
	bool numbered;   /* No two failures say the same. */
	uint64_t drops;  /* Files synced and dropped from the cache. */
	uint64_t lists;  /* Directories listed. */
	const char *dir; /* Of this one, or null, syncs that succeed count. */
	uint64_t syncs;
	/* Eight bytes of a file which the next read of them finds zero, as if a
	 * writer beside it were not done; 0: none. */
	uint64_t unwritten;
	/* What happens just before a directory is listed, or null. */
	void (*before_list)(void *context);
	void *context;
};
extern struct file_fault fault;

/* What file_space() tells, until the teardown; 0: the truth. */
extern uint64_t fault_free_bytes;

void fault_arm(uint64_t fail_at, enum rk_code code);
void fault_disarm(void);

/* cmocka's setup and teardown: a store_fixture, and no fault. */
int fault_setup(void **state);
int fault_teardown(void **state);

#endif /* UNIT_FILE_FAULT_H */
