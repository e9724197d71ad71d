/* check.h - what the checks know, for the files of the checks alone. */

#ifndef SIM_CHECK_H
#define SIM_CHECK_H

#include "base/bytes.h"
#include "checks.h"
#include "core/core.h"
#include "entry/erased.h"
#include "entry/line.h"
#include "entry/older_copy.h"
#include "net/wire/codec_members.h"

#define CLIENTS_MOST 16

/* What is known of an index. */
struct fact {
	rk_term term;      /* 0: not known to be committed. */
	rk_term seen_in;   /* The term in which that was seen first. */
	size_t from;       /* Its line, in the history of all. */
	size_t to;         /* 0: nobody has applied it. */
	bool is_hidden;    /* No data, a repeat, or of a reserved key. */
	bool has_sessions; /* Known: what the sessions were behind it. */
	uint32_t sessions;
	rk_index kept;      /* The first entry that is kept then; 0: all. */
	uint32_t before;    /* If it was the first: the checksum up to there. */
	rk_index erased_by; /* The entry that had its data erased; 0: none. */
	bool is_early;      /* Some member has them erased, and was killed in
			     * the moment in which it applied that entry. */
	rk_index stays_at;  /* If a rule keeps it: it, or its newest copy. */
	bool has_size;      /* Its rule keeps it only while the log is small. */
	bool has_snapshot;  /* Known: the header of the snapshot there. */
	uint32_t snapshot;
};

/* What became of a client's entry. */
struct serial {
	bool is_sent;
	bool is_refused;
	rk_index applied;
	rk_index acknowledged;
	size_t copies; /* Lines that have it, also repeats. */
	size_t erased; /* So many of them have it no more. */
};

struct term_facts {
	rk_id leader;
	rk_id votes[HOSTS_MOST + 1];      /* By voter, */
	uint64_t makings[HOSTS_MOST + 1]; /* and by its directory. */
	rk_index from;  /* Entries of this term, in any log... */
	rk_term before; /* ...and the term of the one before. */
};

/* What a host's log says, as last seen in this life. */
struct log_seen {
	rk_term *terms; /* By index. */
	size_t cap;
	rk_index last;
};

struct checks {
	uint64_t counts[CHECK_COUNT];
	struct fact *facts; /* By index. */
	size_t fact_cap;
	rk_index known;   /* The last that is committed. */
	rk_index applied; /* The last line of the history. */
	struct bytes history;
	struct bytes gone; /* The same, and what was erased is. */
	rk_index *erased;  /* These entries, in this order. */
	size_t erased_count;
	size_t erased_cap;
	uint64_t held_up; /* How often a member was seen that could not erase
			   * yet, as its disk was full. */
	struct term_facts *terms; /* By term. */
	size_t term_cap;
	struct log_seen logs[HOSTS_MOST];
	struct configuration_at configuration; /* Committed last, */
	struct addresses addresses;            /* and with these. */
	rk_index kept;         /* The first entry that is; 0: all. */
	bool operator_forgets; /* There was a request for that. */
	rk_index failed_job;   /* The newest entry of SIM_FAILED_JOB; or 0. */
	/* Later ones, which some leader has tried. */
	struct configuration_at *tried;
	size_t tried_count;
	size_t tried_cap;
	struct serial *serials[CLIENTS_MOST];
	size_t serial_caps[CLIENTS_MOST];
	struct check_keys *keys; /* check_keys.c */
	rk_index last_acknowledged;
	uint64_t acknowledgements;
	bool is_counted[HOSTS_MOST]; /* A witness must keep what it lacks. */
};

struct fact *check_fact(struct checks *c, rk_index index);
struct term_facts *check_term(struct checks *c, rk_term term);
struct serial *check_serial(struct checks *c, size_t client, uint64_t number);

/* The array has item `i` after that; what is new is zero. */
void *check_grow(void *items, size_t *cap, size_t i, size_t size);

/* `check` is looked at, and here is what it comes to: the run ends with the
 * words unless `holds`. */
void check_that(enum check check, bool holds, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Whether some member may have given up this entry with its last write. */
bool check_is_in_doubt(rk_index index);

/* A number in one of our own JSON messages. */
uint64_t check_number_in(const char *text, const char *key);

struct check_keys *check_keys_new(void);
void check_keys_free(struct check_keys *k);
/* Whether the leader has written `line` for retention: a copy, or the record of
 * its setting. */
bool check_is_for_retention(const struct line *line);
/* `line` was the first to be applied there, and may have a key. */
void check_key_applied(struct checks *c, const struct line *line);
/* The table of keys of a member. */
void check_table(struct checks *c, struct host *h);

/* The same: a rule of the setting `keep` may keep it, or it is a copy. */
void check_rule_applied(struct checks *c, const struct line *line);

void check_election(struct checks *c, struct host *h);
void check_log(struct checks *c, struct host *h, const struct core_status *s,
	       rk_index applied);
void check_commit(struct checks *c, struct host *h,
		  const struct core_status *s);
void check_members(struct checks *c, struct host *h,
		   const struct core_status *s);
/* In seeds with a witness: after each event; after each of its own; when it
 * sends a request; and when an entry is acknowledged. */
void check_data_members(struct checks *c);
void check_witness(struct checks *c, struct host *h);
void check_witness_sends(const struct parcel *p);
void check_data_member_has(rk_index index);
void check_history(struct checks *c, struct host *h);
/* Whether the history has these bytes at `from`, or had them until the data of
 * some entries were erased. */
bool check_is_history(struct checks *c, size_t from, struct slice bytes);
/* The entry whose data this line has. */
struct serial *check_serial_of(struct checks *c, const struct line *line,
			       size_t *client, uint64_t *number);
/* The configuration `line` was the first to be applied there. */
void check_erase(struct checks *c, const struct line *line);
/* What is erased for whoever has applied so much is so in its files. */
void check_erased(struct checks *c, struct host *h);
/* The bytes [from, to) of the history, of which these entries are erased. */
uint32_t check_crc32c(const struct checks *c, uint32_t before, size_t from,
		      size_t to, const struct erased_list *erased);
/* The configuration at `index` was the first to be applied there. */
void check_kept(struct checks *c, rk_index index);
void check_first(struct checks *c, const struct host *h);
void check_snapshot(struct checks *c, struct host *h,
		    const struct core_status *s);
/* Those that cost: now and then. */
void check_sessions(struct checks *c, struct host *h);
void check_lines(struct checks *c, struct host *h, const struct core_status *s);
/* All that the member gives to who reads, which has applied everything. */
void check_whole(struct checks *c, struct host *h);
/* All its snapshots are those of the history, and as those of the others at the
 * same index. */
void check_snapshots(const struct checks *c, const struct host *h);

#endif /* SIM_CHECK_H */
