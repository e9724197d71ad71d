/* words.h - lines of words such as `failed=2 due`, in the keys of a group.
 *
 * One table describes a line, both for reading and for writing it. */

#ifndef MEMBER_QUEUE_WORDS_H
#define MEMBER_QUEUE_WORDS_H

#include "base/bytes.h"

struct word {
	const char *name;
	enum word_kind {
		WORD_REQUIRED, /* NAME=DECIMAL, which every line has. */
		WORD_NUMBER,   /* NAME=DECIMAL, unless that is 0. */
		WORD_HEX,      /* NAME=HEX, unless that is 0. */
		WORD_FLAG,     /* NAME, if a bool is true. */
	} kind;
	void *value; /* An unsigned integer, or a bool. */
	size_t size; /* Of `*value`. */
};

#define WORD(name, kind, value) {name, kind, &(value), sizeof(value)}

/* Remove the text up to the first `separator` from `text`, and return it. The
 * separator is dropped. Without one, this returns all. */
struct slice words_cut(struct slice *text, char separator);

/* Store the values of the line's words. False: a word is unknown or malformed,
 * or a required one is missing. */
bool words_read(struct slice line, const struct word *words, size_t count);

/* Append the words, each after a space. */
void words_write(struct bytes *out, const struct word *words, size_t count);

#endif /* MEMBER_QUEUE_WORDS_H */
