/* test_identity.c - whose directory it is. */

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "base/prng.h"
#include "disk/store/identity.h"
#include "store.h"

static const struct identity wanted = {.cluster = "00000000005c1e00",
				       .node = 1};

/* Opens it and lets go of the lock. */
static enum rk_code
try_open(struct store_fixture *f, const struct identity *want, bool *created)
{
	enum rk_code rc;
	int lock;

	rc = identity_open(f->dir, want, &f->id, created, &lock, &f->err);
	if (rc == RK_OK)
		file_close(lock);
	return rc;
}

/* Field by field: what lies between them is anybody's. */
static void
assert_same(const struct identity *a, const struct identity *b)
{
	assert_int_equal(a->format, b->format);
	assert_string_equal(a->cluster, b->cluster);
	assert_int_equal(a->node, b->node);
	assert_string_equal(a->incarnation, b->incarnation);
	assert_string_equal(a->origin, b->origin);
	assert_int_equal(a->joined, b->joined);
}

static void
how_it_was_made_is_kept(void **state)
{
	struct identity want = wanted;
	struct store_fixture *f = *state;
	struct identity again;
	bool created;

	store_remove_dir(f->dir);
	memcpy(want.origin, "00000000000000aa", sizeof want.origin);
	want.joined = true;
	assert_int_equal(try_open(f, &want, &created), RK_OK);
	assert_int_equal(identity_read(f->dir, &again, &f->err), RK_OK);
	assert_string_equal(again.origin, want.origin);
	assert_true(again.joined);
	assert_same(&again, &f->id);
}

static void
new_directory_gets_an_identity(void **state)
{
	struct store_fixture *f = *state;
	struct identity again;
	struct stat st;
	char path[256];
	bool created;

	store_remove_dir(f->dir);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_true(created);
	assert_string_equal(f->id.cluster, wanted.cluster);
	assert_int_equal(f->id.node, 1);
	assert_int_equal(strlen(f->id.incarnation), 16);
	assert_int_equal(identity_read(f->dir, &again, &f->err), RK_OK);
	assert_same(&again, &f->id);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_false(created);
	assert_same(&again, &f->id);
	assert_int_equal(stat(f->dir, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700);
	snprintf(path, sizeof path, "%s/identity.json", f->dir);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
}

static void
incarnations_differ(void **state)
{
	struct store_fixture *f = *state;
	struct identity first;
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	first = f->id;
	store_remove_dir(f->dir);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_string_not_equal(first.incarnation, f->id.incarnation);
}

static void
founder_is_told_by_its_origin(void **state)
{
	struct store_fixture *f = *state;
	struct identity lone = wanted;
	bool created;

	assert_false(identity_is_founder(&(struct identity){.node = 1}));
	identity_new_incarnation(lone.incarnation);
	memcpy(lone.origin, lone.incarnation, sizeof lone.origin);
	assert_int_equal(try_open(f, &lone, &created), RK_OK);
	assert_string_equal(f->id.incarnation, lone.incarnation);
	assert_true(identity_is_founder(&f->id));
	assert_int_equal(identity_read(f->dir, &f->id, &f->err), RK_OK);
	assert_true(identity_is_founder(&f->id));
	f->id.origin[3] ^= 1; /* A snapshot's. */
	assert_false(identity_is_founder(&f->id));
}

static void
f15_directory_of_another_member_is_refused(void **state)
{
	struct store_fixture *f = *state;
	struct identity other = wanted;
	char want[512];
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	other.node = 2;
	assert_int_equal(try_open(f, &other, &created), RK_USAGE);
	snprintf(want, sizeof want,
		 "%s belongs to member 1 of cluster 00000000005c1e00, not to "
		 "member 2",
		 f->dir);
	assert_string_equal(f->err.text, want);
	assert_string_equal(f->err.hint, "start it with --id=1, or give member "
					 "2 a directory of its own");
	other.node = 0; /* Whose it is is asked. */
	assert_int_equal(try_open(f, &other, &created), RK_OK);
	assert_int_equal(f->id.node, 1);
}

static void
f15_directory_of_another_cluster_is_refused(void **state)
{
	struct store_fixture *f = *state;
	struct identity other = wanted;
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	other.cluster[3] = '9';
	assert_int_equal(try_open(f, &other, &created), RK_USAGE);
	other.cluster[0] = '\0';
	assert_int_equal(try_open(f, &other, &created), RK_OK);
	assert_string_equal(f->id.cluster, wanted.cluster);
}

static void
new_directory_needs_a_cluster_and_a_member(void **state)
{
	struct store_fixture *f = *state;
	struct identity nothing = {.node = 1};
	bool created;

	assert_int_equal(try_open(f, &nothing, &created), RK_USAGE);
	nothing = wanted;
	nothing.node = 0;
	assert_int_equal(try_open(f, &nothing, &created), RK_USAGE);
	assert_int_equal(identity_read(f->dir, &nothing, &f->err), RK_ABSENT);
}

static void
newer_format_is_refused(void **state)
{
	static const char text[] =
		"{\"format\":2,\"cluster\":\"00000000005c1e00\",\"node\":1,"
		"\"incarnation\":\"0123456789abcdef\"}\n";
	struct store_fixture *f = *state;
	bool created;

	assert_int_equal(file_replace(f->dir, "identity.json",
				      (struct slice){(const uint8_t *)text,
						     sizeof text - 1},
				      &f->err),
			 RK_OK);
	assert_int_equal(try_open(f, &wanted, &created), RK_CORRUPT);
	assert_non_null(strstr(f->err.text, "format 2"));
}

static void
f11_cut_or_damaged_identity_is_corrupt(void **state)
{
	struct store_fixture *f = *state;
	struct bytes data = {};
	char path[256];
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	snprintf(path, sizeof path, "%s/identity.json", f->dir);
	store_read_file(path, &data);
	for (data.len -= 2; data.len > 0; data.len--) {
		store_write_file(path, &data);
		assert_int_equal(try_open(f, &wanted, &created), RK_CORRUPT);
	}
	store_write_file(path, &data);
	assert_int_equal(try_open(f, &wanted, &created), RK_CORRUPT);
	bytes_close(&data);
}

/* S7: an incarnation with a flipped bit looks like another one. */
static void
every_flipped_bit_of_the_identity_is_corrupt(void **state)
{
	struct store_fixture *f = *state;
	struct bytes data = {};
	struct identity found;
	char path[256];
	uint64_t bit;
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	snprintf(path, sizeof path, "%s/identity.json", f->dir);
	store_read_file(path, &data);
	for (bit = 0; bit < data.len * 8; bit++) {
		store_flip(path, bit / 8, (uint8_t)(1U << bit % 8));
		assert_int_equal(identity_read(f->dir, &found, &f->err),
				 RK_CORRUPT);
		store_flip(path, bit / 8, (uint8_t)(1U << bit % 8));
	}
	assert_int_equal(identity_read(f->dir, &found, &f->err), RK_OK);
	bytes_close(&data);
}

static void
identity_without_a_checksum_is_read(void **state)
{
	static const char text[] =
		"{\"format\":1,\"cluster\":\"00000000005c1e00\",\"node\":1,"
		"\"incarnation\":\"0123456789abcdef\"}\n";
	struct store_fixture *f = *state;
	bool created;

	assert_int_equal(file_replace(f->dir, "identity.json",
				      (struct slice){(const uint8_t *)text,
						     sizeof text - 1},
				      &f->err),
			 RK_OK);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_false(created);
}

/* R5: a member without its identity may have voted under it. */
static void
lost_identity_is_not_made_anew_beside_a_log(void **state)
{
	struct store_fixture *f = *state;
	char path[256];
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_int_equal(store_open_log(f), RK_OK);
	store_close_log(f);
	snprintf(path, sizeof path, "%s/identity.json", f->dir);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(try_open(f, &wanted, &created), RK_CORRUPT);
	assert_false(created);
}

/* Create a witness's directory. Its log has the copy of the identity. */
static void
create_witness(struct store_fixture *f, char path[256])
{
	struct identity witness = wanted;
	bool created;

	witness.witness = true;
	assert_int_equal(try_open(f, &witness, &created), RK_OK);
	assert_int_equal(store_open_log(f), RK_OK);
	store_close_log(f);
	snprintf(path, 256, "%s/identity.json", f->dir);
}

static bool
is_repaired(struct store_fixture *f)
{
	bool is;

	assert_int_equal(identity_repair(f->dir, &is, &f->err), RK_OK);
	return is;
}

/* No damage makes it pass for the identity of a newer version. */
static void
raised_identity_is_repaired_after_any_flipped_bit(void **state)
{
	struct store_fixture *f = *state;
	struct bytes data = {};
	struct identity found;
	char path[256];
	bool created;

	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	assert_int_equal(store_open_log(f), RK_OK);
	store_close_log(f);
	snprintf(path, sizeof path, "%s/identity.json", f->dir);
	assert_int_equal(identity_raise(f->dir, &f->err), RK_OK);
	assert_int_equal(identity_read(f->dir, &found, &f->err), RK_OK);
	assert_int_equal(found.format, STORE_FORMAT_ERASES);
	assert_false(is_repaired(f));
	store_read_file(path, &data);
	for (uint64_t bit = 0; bit < data.len * 8; bit++) {
		store_flip(path, bit / 8, (uint8_t)(1U << bit % 8));
		assert_int_equal(identity_read_either(f->dir, &found, &f->err),
				 RK_OK);
		assert_same(&found, &f->id);
		store_flip(path, bit / 8, (uint8_t)(1U << bit % 8));
	}
	bytes_close(&data);
}

/* Its format is not STORE_FORMAT, and no checksum shows the damage. */
static void
witness_is_repaired_if_the_name_of_its_checksum_is_damaged(void **state)
{
	struct store_fixture *f = *state;
	struct bytes data = {};
	struct identity found;
	const uint8_t *name;
	char path[256];

	create_witness(f, path);
	store_read_file(path, &data);
	name = memmem(data.data, data.len, "crc32c", strlen("crc32c"));
	assert_non_null(name);
	store_flip(path, (uint64_t)(name - data.data), 1);
	bytes_close(&data);
	assert_int_equal(identity_read(f->dir, &found, &f->err), RK_CORRUPT);
	assert_true(is_repaired(f));
	assert_int_equal(identity_read(f->dir, &found, &f->err), RK_OK);
	assert_same(&found, &f->id);
	assert_true(found.witness);
}

static void
newer_format_is_not_replaced_by_the_copy(void **state)
{
	static const char *const starts[] = {
		"{\"format\":2",
		"{\"format\":3",
		"{\"format\":3,\"witness\":true",
	};
	struct store_fixture *f = *state;
	struct bytes text = {};
	char path[256];
	bool created;
	size_t i;

	create_witness(f, path);
	for (i = 0; i < 2 * LEN(starts); i++) {
		text.len = 0;
		bytes_append_text(&text, starts[i / 2]);
		if (i % 2 == 1)
			bytes_printf(&text, ",\"crc32c\":%u",
				     (unsigned)crc32c(0, text.data, text.len));
		bytes_append_text(&text, "}\n");
		store_write_file(path, &text);
		assert_false(is_repaired(f));
		assert_int_equal(try_open(f, &wanted, &created), RK_CORRUPT);
		assert_non_null(
			strstr(f->err.text, "this program reads format"));
	}
	bytes_close(&text);
}

static void
directory_is_locked_within_a_process(void **state)
{
	struct store_fixture *f = *state;
	bool created;
	int lock, copy;

	assert_int_equal(identity_open(f->dir, &wanted, &f->id, &created, &lock,
				       &f->err),
			 RK_OK);
	assert_int_equal(try_open(f, &wanted, &created), RK_REJECTED);
	assert_int_equal(identity_check_unused(f->dir, &f->err), RK_REJECTED);
	assert_non_null(strstr(f->err.hint, "the same program"));
	assert_int_equal(try_open(f, &wanted, &created), RK_REJECTED);
	copy = dup(lock); /* As in a child process. */
	file_unlock(lock);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
	close(copy);
}

/* F16: the second process is refused, and told by whom. */
static void
f16_locked_directory_is_refused_with_the_pid(void **state)
{
	struct store_fixture *f = *state;
	char want[64];
	char byte = 0;
	bool created;
	int ends[2];
	int lock;
	pid_t child;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) { /* Hold it until the other end is closed. */
		close(ends[0]);
		if (identity_open(f->dir, &wanted, &f->id, &created, &lock,
				  &f->err) == RK_OK &&
		    write(ends[1], &byte, 1) == 1)
			_exit((int)read(ends[1], &byte, 1));
		_exit(1);
	}
	close(ends[1]);
	assert_int_equal(read(ends[0], &byte, 1), 1);
	assert_int_equal(try_open(f, &wanted, &created), RK_REJECTED);
	snprintf(want, sizeof want, "locked by process %d", (int)child);
	assert_non_null(strstr(f->err.text, want));
	snprintf(want, sizeof want, "end process %d first", (int)child);
	assert_non_null(strstr(f->err.hint, want));
	close(ends[0]);
	assert_int_equal(waitpid(child, nullptr, 0), child);
	assert_int_equal(try_open(f, &wanted, &created), RK_OK);
}

static void
directory_may_be_named_in_any_way(void **state)
{
	static const char *const names[] = {"d", "d//", "./d"};
	struct store_fixture *f = *state;
	struct store_fixture here = *f;
	bool created;
	int before = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	size_t i;

	assert_int_equal(chdir(f->dir), 0);
	for (i = 0; i < LEN(names); i++) {
		snprintf(here.dir, sizeof here.dir, "%s", names[i]);
		assert_int_equal(try_open(&here, &wanted, &created), RK_OK);
		assert_true(created);
		store_remove_dir(here.dir);
	}
	assert_int_equal(fchdir(before), 0);
	close(before);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(how_it_was_made_is_kept),
		TEST(new_directory_gets_an_identity),
		TEST(incarnations_differ),
		TEST(founder_is_told_by_its_origin),
		TEST(f15_directory_of_another_member_is_refused),
		TEST(f15_directory_of_another_cluster_is_refused),
		TEST(new_directory_needs_a_cluster_and_a_member),
		TEST(newer_format_is_refused),
		TEST(every_flipped_bit_of_the_identity_is_corrupt),
		TEST(identity_without_a_checksum_is_read),
		TEST(f11_cut_or_damaged_identity_is_corrupt),
		TEST(lost_identity_is_not_made_anew_beside_a_log),
		TEST(raised_identity_is_repaired_after_any_flipped_bit),
		TEST(witness_is_repaired_if_the_name_of_its_checksum_is_damaged),
		TEST(newer_format_is_not_replaced_by_the_copy),
		TEST(directory_is_locked_within_a_process),
		TEST(f16_locked_directory_is_refused_with_the_pid),
		TEST(directory_may_be_named_in_any_way),
	};

	return unit_run("identity", tests, LEN(tests));
}
