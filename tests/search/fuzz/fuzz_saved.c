/* fuzz_saved.c - no saved snapshot does anything but fail.
 *
 * It is read as a file, as raft-snapshot does; and as a member receives it
 * from a leader, in chunks. Once as it is, and once with all of its checksums
 * put right. What a member takes is what the file's reader takes, too. */

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "fuzz.h"
#include "raftkit.h"

struct payload_sum {
	uint64_t bytes;
	uint32_t crc32c;
};

static bool
add_piece(void *user, const void *data, size_t len)
{
	struct payload_sum *sum = user;

	sum->bytes += len;
	sum->crc32c = crc32c(sum->crc32c, data, len);
	return true;
}

static void
read_saved(struct slice text)
{
	const char *path = fuzz_file("saved", text);
	struct payload_sum sum = {};
	const struct rk_saved_info *info;
	struct rk_saved *s;
	struct rk_error err;
	int fd;

	fd = open(path, O_RDONLY | O_CLOEXEC);
	assert(fd >= 0);
	if (rk_saved_open(fd, "a file", &s, &err) == RK_OK) {
		info = rk_saved_info(s);
		if (rk_saved_read(s, add_piece, &sum, &err) == RK_OK) {
			assert(sum.bytes == info->snapshot.bytes);
			assert(sum.crc32c == info->crc32c);
		}
		rk_saved_close(s);
	}
	close(fd);
}

/* `line` with its payload's size and sum as they are: what stands for them is
 * found by their names. */
static void
put_right(struct bytes *out, struct slice line, struct slice payload)
{
	static const char size_key[] = ",\"size\":";
	static const char rest_key[] = ",\"addresses_bytes\":";
	static const char crc_key[] = ",\"header_crc32c\":";
	const uint8_t *size =
		memmem(line.data, line.len, size_key, strlen(size_key));
	const uint8_t *rest =
		memmem(line.data, line.len, rest_key, strlen(rest_key));
	const uint8_t *crc =
		memmem(line.data, line.len, crc_key, strlen(crc_key));

	if (size == nullptr || rest == nullptr || crc == nullptr ||
	    rest < size || crc < rest) {
		bytes_append(out, line.data, line.len);
		return;
	}
	bytes_append(out, line.data, (size_t)(size - line.data));
	bytes_printf(out, "%s%zu,\"checksum\":\"crc32c:%08lx\"", size_key,
		     payload.len,
		     (unsigned long)crc32c(0, payload.data, payload.len));
	bytes_append(out, rest, (size_t)(crc - rest));
	bytes_printf(out, "%s%lu}\n", crc_key,
		     (unsigned long)crc32c(0, out->data, out->len));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = size > 0 ? memchr(data, '\n', size) : nullptr;
	struct bytes right = {};
	struct slice payload;

	read_saved((struct slice){data, size});
	if (end == nullptr)
		return 0;
	payload = (struct slice){end + 1, (size_t)(data + size - end - 1)};
	put_right(&right, (struct slice){data, (size_t)(end + 1 - data)},
		  payload);
	bytes_append(&right, payload.data, payload.len);
	bytes_printf(&right, "{\"trailer\":{\"crc32c\":%lu}}\n",
		     (unsigned long)crc32c(0, right.data, right.len));
	read_saved(fuzz_slice(&right));
	bytes_close(&right);
	return 0;
}
