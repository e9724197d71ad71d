/* overwritten.h - save entries that may have been acknowledged, before a leader
 * replaces them.
 *
 * Raft replaces only entries that were never committed. That holds no longer
 * once a member has given up a torn write (torn.h): entries of that term or an
 * earlier one may have had a majority. A member that must drop such entries
 * first writes them to DIR/overwritten-FIRST-LAST-TERM.ndjson. Only the
 * operator removes that file. */

#ifndef MEMBER_STORAGE_OVERWRITTEN_H
#define MEMBER_STORAGE_OVERWRITTEN_H

#include "member/node/node.h"

/* Look for files with saved entries. Call this at the start. */
void overwritten_open(struct node *n);

/* Call this before the core gets the request `m`. True: the entries that it
 * replaces could not be saved, and `r` is answered. */
bool overwritten_refuse(struct node *n, struct inbound_request *r,
			const struct message *m);

/* Write the file with `lines`, unless they are all no-ops. */
[[nodiscard]] enum rk_code overwritten_save(struct node *n, struct slice lines,
					    struct rk_error *err);

/* For the status: name a file that is still there, in `text`; or say that none
 * can be written. Null: neither is the case. */
const char *overwritten_trouble(struct node *n, char *text, size_t size);

#endif /* MEMBER_STORAGE_OVERWRITTEN_H */
