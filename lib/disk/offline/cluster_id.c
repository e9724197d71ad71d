/* cluster_id.c - compute the id of a cluster. */

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "disk/offline/cluster_id.h"

/* Write the hash of `seed` to `text`, and close `seed`. The hash is FNV-1a,
 * then a final mix, so that all digits of the id differ even if the inputs are
 * short and similar. */
static void
finish(struct bytes *seed, char text[STORE_ID_TEXT])
{
	uint64_t h = hash_fnv(HASH_FNV_EMPTY, seed->data, seed->len);

	h = (h ^ (h >> 32)) * UINT64_C(0x9e3779b97f4a7c15);
	snprintf(text, STORE_ID_TEXT, "%016" PRIx64, h ^ (h >> 29));
	bytes_close(seed);
}

void
cluster_id_derive(const char *name, const struct configuration *c,
		  const struct addresses *a, const char *origin,
		  char text[STORE_ID_TEXT])
{
	struct bytes seed = {};
	size_t i;

	bytes_append_text(&seed, name);
	for (i = 0; i < c->voters.count; i++) {
		bytes_printf(&seed, "\n%" PRIu64 "=%s", c->voters.ids[i],
			     addresses_find(a, c->voters.ids[i]));
	}
	if (origin[0] != '\0')
		bytes_printf(&seed, "\nfrom %s", origin);
	finish(&seed, text);
}

void
cluster_id_origin(const struct snapshot_header *h, char text[STORE_ID_TEXT])
{
	struct bytes seed = {};

	bytes_printf(&seed, "%s %" PRIu64 "-%" PRIu64 " %" PRIu64 " %" PRIu32,
		     h->cluster, h->meta.last.index, h->meta.last.term,
		     h->bytes, h->crc32c);
	finish(&seed, text);
}
