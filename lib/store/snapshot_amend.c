/* snapshot_amend.c - use a snapshot although the checksum of what is forgotten
 * is wrong.
 *
 * Members of older versions may have that from a leader whose disk was damaged.
 * Their headers then have a wrong one of the payload, too. But the two together
 * still give the right one of the whole history up to the payload's end, and so
 * do those of the blocks in DIR/snapshot/checksums. Only the block in which the
 * payload begins cannot be checked with that. */

#include "base/crc32c.h"
#include "base/mem.h"
#include "store/snapshot_files.h"

static void
set_before(struct snapshot_header *h, uint32_t before)
{
	h->crc32c = crc32c_join(before, snapshot_end_crc32c(h), h->bytes);
	h->begin.crc32c = before;
}

bool
snapshot_sum_forgotten(const struct parts *p, uint32_t *crc)
{
	struct rk_error ignored;
	uint8_t first;

	*crc = 0;
	/* If their space was given back, they are zeros. */
	return p->begin.index > 1 && p->items[0].from == 0 &&
	       snapshot_read(p, &first, 1, 0, &ignored) == RK_OK &&
	       first != 0 &&
	       snapshot_checksum(p, 0, p->begin.offset, crc, &ignored) == RK_OK;
}

bool
snapshot_amend(const struct parts *p, struct snapshot_header *h)
{
	uint32_t before;

	if (!snapshot_sum_forgotten(p, &before) || before == h->begin.crc32c)
		return false;
	set_before(h, before);
	return true;
}

void
snapshot_amend_all(const char *dir, uint64_t offset, uint32_t before)
{
	struct snapshot_header *headers, *h;
	struct rk_error ignored;
	size_t count, i;

	if (snapshot_list(dir, &headers, &count, &ignored))
		return;
	for (i = 0; i < count; i++) {
		h = &headers[i];
		if (h->begin.offset == offset && h->begin.crc32c != before) {
			set_before(h, before);
			(void)!snapshot_write_header(dir, h, &ignored);
		}
		snapshot_header_close(h);
	}
	mem_free(headers);
}
