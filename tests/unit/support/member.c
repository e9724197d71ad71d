/* member.c - a member's data directory, written as a member writes it. */

#include "member.h"

#include <string.h>

#include "base/file.h"
#include "disk/store/snapshot.h"
#include "entry/line.h"
#include "net/wire/codec_members.h"
#include "sample.h"

void
member_init(struct member *m)
{
	struct log_options options = {.segment_bytes = 1U << 20};
	struct identity wanted = {.format = STORE_FORMAT,
				  .cluster = "00000000005c1e00",
				  .node = 1};
	struct log_recovered recovered;
	struct log_end none = {};
	struct rk_error err;
	bool created;
	int lock_fd;

	*m = (struct member){.dir = sample_dir(),
			     .cluster = "1=http://127.0.0.1:7401"};
	assert_int_equal(identity_open(m->dir, &wanted, &m->identity, &created,
				       &lock_fd, &err),
			 RK_OK);
	file_unlock(lock_fd); /* Tests may treat it as stopped. */
	assert_int_equal(log_open(m->dir, &m->identity, &options, none, &m->log,
				  &m->map, &recovered, &err),
			 RK_OK);
	log_recovered_close(&recovered);
}

void
member_close_files(struct member *m)
{
	log_close(m->log);
	log_map_free(m->map);
	machine_free(m->machine);
	m->log = nullptr;
	m->map = nullptr;
	m->machine = nullptr;
}

void
member_close(struct member *m)
{
	member_close_files(m);
	bytes_close(&m->lines);
	bytes_close(&m->erased);
	sample_dir_remove(m->dir);
}

void
member_append(struct member *m, const struct bytes *lines, uint64_t count,
	      rk_index commit)
{
	struct log_op op = {
		.commit = commit,
		.first = m->last + 1,
		.count = count,
		.lines = {lines->data, lines->len},
	};
	struct log_placement placement = {};
	struct rk_error err;

	assert_int_equal(log_write(m->log, &op, 1, &placement, &err), RK_OK);
	log_map_note(m->map, &placement);
	log_placement_close(&placement);
	bytes_append(&m->lines, lines->data, lines->len);
	m->last += count;
}

void
member_append_some(struct member *m, uint64_t count, rk_index commit)
{
	struct bytes lines = {};

	sample_lines(&lines, m->last + 1, m->last + 1 + count);
	member_append(m, &lines, count, commit);
	bytes_close(&lines);
}

void
member_apply(struct member *m, rk_index last)
{
	struct sample_start start = {.dir = m->dir};
	struct slice text = {m->lines.data, m->lines.len};
	struct rk_error err;
	struct line line;
	rk_index applied;
	size_t len = 0;

	if (m->machine == nullptr)
		assert_int_equal(sample_machine_open(&start, &m->machine, &err),
				 RK_OK);
	applied = machine_applied(m->machine);
	do {
		assert_true(line_scan(text.data + len, text.len - len, false,
				      &line));
		len += line.len;
		if (line.index == applied) {
			text.data += len;
			text.len -= len;
			len = 0;
		}
	} while (line.index < last);
	text.len = len;
	assert_int_equal(
		machine_apply(m->machine, text, last - applied, nullptr, &err),
		RK_OK);
	assert_int_equal(history_flush(machine_history(m->machine), &err),
			 RK_OK);
}

void
member_snapshot(struct member *m, rk_term term)
{
	struct history *history = machine_history(m->machine);
	struct snapshot_header h = {
		.meta.last = {machine_applied(m->machine), term},
		.machine = "log",
		.bytes = history_bytes(history),
		.crc32c = history_crc32c(history),
		.time_ms = 1000,
	};
	struct configuration *c = &h.meta.configuration.configuration;
	struct addresses a = {};
	struct history_files parts;
	struct rk_error err;

	memcpy(h.cluster, m->identity.cluster, sizeof h.cluster);
	assert_int_equal(members_parse(m->cluster, c, &a, &err), RK_OK);
	members_encode(&h.addresses, c, &a);
	sessions_encode(machine_sessions(m->machine), &h.sessions);
	bytes_append(&h.erased, m->erased.data, m->erased.len);
	parts = sample_all_parts(history);
	assert_int_equal(history_sync(&parts, 0, &err), RK_OK);
	parts_close(&parts);
	assert_int_equal(snapshot_take(m->dir, history_path(history), &h, &err),
			 RK_OK);
	snapshot_header_close(&h);
}

void
member_save(struct member *m, const char *path)
{
	struct bytes out = {};
	struct snapshot_source *source;
	struct snapshot_header h;
	struct rk_error err;
	size_t skipped;

	assert_int_equal(snapshot_newest(m->dir, true, &h, &skipped, &err),
			 RK_OK);
	assert_int_equal(
		snapshot_source_open(m->dir, h.meta.last, &source, &err),
		RK_OK);
	while (out.len < snapshot_source_bytes(source))
		assert_int_equal(
			snapshot_source_read(source, out.len, 1000, &out, &err),
			RK_OK);
	sample_write(path, out.data, out.len);
	snapshot_source_free(source);
	snapshot_header_close(&h);
	bytes_close(&out);
}
