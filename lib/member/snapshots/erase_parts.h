/* erase_parts.h - how far an erasure is, for the files of this module. */

#ifndef MEMBER_SNAPSHOTS_ERASE_PARTS_H
#define MEMBER_SNAPSHOTS_ERASE_PARTS_H

#include "member/snapshots/erase.h"

enum erasing_stage {
	ERASING_NOTHING,
	ERASING_FILES,
	ERASING_SEGMENT,
	ERASING_SNAPSHOT,
	ERASING_LOG,
	ERASING_NOTE,
};

struct erasing {
	struct erased_list todo;  /* Not erased in the history yet. */
	struct erased_list noted; /* In DIR/erasing. */
	/* A large erasure takes several steps. */
	size_t stepped;    /* How many entries it has erased so far. */
	bool is_under_way; /* The next step follows at once. */
	bool is_noted;     /* DIR/erasing has all of `todo`. */
	bool is_used;      /* Some data were erased, ever. */
	rk_index learnt;   /* The leader's last snapshot that was examined. */
	enum erasing_stage stage;
	bool is_busy;      /* The janitor removes files now. */
	uint64_t retry_ms; /* Check again then. */
	uint64_t seq;      /* Until this is on disk, the data may be written. */
	/* The newest segment that may have the data; 0: that is not known
	 * yet. */
	uint64_t segment;
	rk_index upto; /* The last entry that may be in `segment`. */
};

#endif /* MEMBER_SNAPSHOTS_ERASE_PARTS_H */
