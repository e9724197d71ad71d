/* inquiry.h - gather the facts about a file, and ask role_of() what it is. */

#ifndef SHIP_INQUIRY_H
#define SHIP_INQUIRY_H

#include "ship/logs.h"
#include "ship/role.h"

/* What the caller knows of a file; see struct role_facts. */
struct question {
	const char *path;
	bool matches, is_named;
	const char *orphan_of, *alias_of;
	/* The roster lists the path, or it is a FILE. */
	bool is_listed;
	int64_t since_ns;  /* The pattern's first run. */
	int64_t looked_ns; /* The last search before this one; 0: not known. */

	/* In a pass: its log, and what the name says to that log. */
	const struct log *asker;
	enum naming naming;
	bool ignores_content; /* Rule 3 is not asked for. */
};

struct answer {
	/* An archive was paused, so the role is not known yet: archive.h. */
	bool is_paused;
	struct role role; /* Its strings are those below. */
	struct path log, original;
	enum role_type type;
	struct stamp stamp;
	/* `log` has not seen the file as it is now, or not under this path. */
	bool is_news;
};

void inquiry_ask(struct logs *all, const struct question *q, struct answer *a);

#endif /* SHIP_INQUIRY_H */
