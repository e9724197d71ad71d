/* work_parts.h - private declarations of work*.c. */

#ifndef API_WORK_PARTS_H
#define API_WORK_PARTS_H

#include "machine/backlog.h"
#include "machine/keys.h"
#include "records/position.h"

/* The newest entry of a key in a folder. */
struct work_record {
	char *name; /* The key without the folder. */
	struct key_entry entry;
	bool is_read;
	uint64_t time_ms;
	char *text; /* The beginning of the data; NULL: they are not text. */
	bool is_running; /* Of a job: a host holds its lock. */
};

/* The records of a folder (machine/keys.h), sorted by name. */
struct shelf {
	struct work_record *records;
	size_t count;
	uint64_t version;  /* Of the folder. */
	bool is_truncated; /* It has only the newest. */
};

/* The keys below a prefix of a group. */
struct group_keys {
	uint64_t version; /* Of the folder. */
	uint64_t count;
	/* The one whose time is reported, once it is read. */
	struct work_record shown;
};

struct queue {
	char *name;
	const struct work_record *position, *choice; /* NULL: there is none. */
	struct group_keys failed, retried;
	/* These follow from the entries with the indexes `counted_*`. */
	rk_index counted_position, counted_choice;
	bool has_selection;
	struct selection selection;
	rk_index first; /* The first entry that is not done; 0: unknown. */
	rk_index next;
	enum position_loss loss, loss_without_workers;
	uint64_t claimed; /* The jobs in the ranges before `next`. */
	uint64_t claimed_ms;
	struct backlog rest; /* Those from `next` on. */
};

/* The state of the cluster's work when `applied` was the last entry. */
struct survey {
	rk_index applied;
	uint64_t delayed;
	struct shelf jobs, locks, positions, choices, workers;
	struct queue *queues; /* Sorted by name. */
	size_t queue_count;
};

/* The number of records whose names sort before `name`. */
size_t shelf_seek(const struct shelf *s, const char *name);

/* Append the survey as JSON. `now_ms` is Unix time. */
void survey_write(const struct survey *s, uint64_t now_ms, struct bytes *out);

#endif /* API_WORK_PARTS_H */
