/* shred.c - recognize a rotated file that shred(1) overwrites. */

#include "ship/shred.h"

#include <ctype.h>
#include <string.h>

#include "base/hash.h"
#include "shared/encoding.h"
#include "ship/content.h"

#define SECTOR_BYTES 512

/* A tenth of random bytes are control characters, and an eighth are strays:
 * continuation bytes of UTF-8 that follow ASCII. No text has many of both. */
static bool
is_random(const unsigned char *bytes, size_t len)
{
	size_t controls = 0, strays = 0, i;

	for (i = 1; i < len; i++) {
		controls += bytes[i] < ' ' && !isspace(bytes[i]) &&
			    bytes[i] != '\033';
		strays += (bytes[i] & 0xc0) == 0x80 && bytes[i - 1] < 0x80;
	}
	return controls > len / 32 && controls < len / 4 && strays > len / 32 &&
	       !encoding_is_utf16((struct rk_data){bytes, len});
}

/* With more than three passes, shred also repeats patterns of 12 bits. It may
 * change the first byte of each sector. */
static bool
is_pattern(const unsigned char *bytes, size_t len)
{
	return len >= SECTOR_BYTES &&
	       memcmp(bytes + 1, bytes + 4, SECTOR_BYTES - 4) == 0 &&
	       (bytes[3] << 4 | bytes[4] >> 4) ==
		       ((bytes[4] & 0xf) << 8 | bytes[5]);
}

static bool
is_noise(const char *head, size_t len)
{
	const unsigned char *const bytes = (const unsigned char *)head;

	return is_random(bytes, len) || is_pattern(bytes, len);
}

/* Whether the log's own data look like that, as those of a binary log can. */
static bool
has_noisy_log(const struct state *s, struct file *live)
{
	return is_noise(s->head, s->head_len) ||
	       (live != nullptr && logfile_load(live) &&
		is_noise(live->head, live->head_len));
}

/* Any archive looks random, but one that is being shredded has no format. */
static bool
looks_shredded(const struct state *s, const struct fileset *files,
	       const struct file *f)
{
	if (f->packing != PACKING_NONE)
		return f->packing == PACKING_OTHER && !content_is_settled(f);
	return is_noise(f->head, f->head_len) && !has_noisy_log(s, files->live);
}

bool
shred_has_overwritten(const struct state *s, const struct fileset *files,
		      struct file *f)
{
	const struct position *p;
	bool is_known = false;

	if (f == files->live || !logfile_load(f) ||
	    !looks_shredded(s, files, f))
		return false;
	for (p = s->positions; p < s->positions + s->count; p++) {
		if (!logfile_is_same(&p->stamp, &f->stamp))
			continue;
		if (p->head_len > 0 && p->head_len <= f->head_len &&
		    hash_bytes(f->head, p->head_len) == p->head_hash)
			return false;
		is_known = true;
	}
	/* A new archive without a known format is one of zip, or the like. */
	return f->packing == PACKING_NONE || is_known;
}
