/* view.h - the page at GET /: the state of a cluster, for people.
 *
 * It is complete without scripts. What is in it comes from users and other
 * members, so all text goes through markup.h. */

#ifndef PAGE_VIEW_H
#define PAGE_VIEW_H

#include "base/json.h"
#include "raftkit.h"

/* Enough for the verdict, and for what is wrong with one member. */
#define VIEW_SENTENCE_BYTES 2048
#define VIEW_TROUBLE_BYTES  600

/* The beginning of the page, up to the first element that differs: page.html.
 * Ended by a NUL. */
extern const char view_head[] __attribute__((visibility("hidden")));

struct view {
	const struct rk_cluster_status *status;
	/* The member that shows it: its own status. */
	const struct rk_member_status *self;
	const json_t *recent; /* A reply to GET /v1/recent. */
	struct slice lines;   /* The newest entries, as canonical lines. */
	const char *unread;   /* Why there are none; NULL: they were read. */
	rk_index first;       /* The first entry that is not forgotten. */
	uint64_t now_ms;      /* Unix time. */
	bool is_encrypted;    /* Programs need certificates. */
};

/* Append the whole page. */
void view_write(struct bytes *out, const struct view *v);

/* The same for terminals: the verdict, and where to read on. */
void view_write_text(struct bytes *out, const struct view *v);

/* The value of Content-Security-Policy that the page needs. */
void view_policy(struct bytes *out);

#endif /* PAGE_VIEW_H */
