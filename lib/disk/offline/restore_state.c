/* restore_state.c - give a restored directory the saved state of its machine.
 */

#include "disk/offline/restore_state.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/store/state_file.h"

/* Bytes to copy at a time. */
#define PIECE (UINT32_C(1) << 20)

/* Open a state with which a machine can read the entries `first` to `last`. */
static enum rk_code
open_fitting(const char *dir, bool is_old, rk_index first, rk_index last,
	     struct state_copy *state, struct rk_error *err)
{
	if (state_copy_open(dir, is_old, state, err))
		return err->code;
	if (state_copy_check(state, first, last, err) == RK_OK)
		return RK_OK;
	file_close(state->fd);
	return err->code = RK_CORRUPT;
}

/* Rename the state in `fd` into place, and verify it. Closes `fd`. */
static enum rk_code
finish(const char *dir, int fd, rk_index first, rk_index last,
       struct rk_error *err)
{
	struct state_copy state;

	if (state_file_received(dir, fd, err) ||
	    open_fitting(dir, false, first, last, &state, err))
		return err->code;
	file_close(state.fd);
	return RK_OK;
}

enum rk_code
restore_state_take(struct saved *s, const char *dir,
		   const struct snapshot_header *h, struct rk_error *err)
{
	int fd;

	if (s->header.state_bytes == 0)
		return restore_take_saved(s, dir, h, err);
	if (state_file_receive(dir, &fd, err))
		return err->code;
	s->state_fd = &fd;
	err->code = restore_take_saved(s, dir, h, err);
	s->state_fd = nullptr;
	if (!err->code)
		return finish(dir, fd, h->begin.index, h->meta.last.index, err);
	file_close(fd);
	return err->code;
}

static enum rk_code
copy_bytes(const struct state_copy *state, int fd, struct rk_error *err)
{
	uint8_t *piece = mem_alloc(1, PIECE);
	enum rk_code rc = RK_OK;
	uint64_t at;
	size_t got = 1;

	for (at = 0; got > 0 && !rc; at += got) {
		rc = file_read_at(state->fd, piece, PIECE, at, &got, err);
		if (!rc)
			rc = file_write(fd, piece, got, at, err);
	}
	mem_free(piece);
	return rc;
}

/* The state of `s` is needed, and `err` says why it cannot be used. */
static enum rk_code
refuse(const struct saved *s, struct rk_error *err)
{
	/* Only a state or the program's directory shows a machine. */
	if (err->code == RK_ABSENT &&
	    stat(path_join(s->name, "program").text, &(struct stat){}) < 0)
		return RK_OK;
	if (err->code == RK_ABSENT)
		err->code = RK_CORRUPT;
	error_wrap(err,
		   "%s: entries are forgotten, so its machine needs a state",
		   s->name);
	return error_hint(err,
			  "use another directory, or a backup; or, for the "
			  "entries alone, a copy without state and program");
}

enum rk_code
restore_state_copy(const struct saved *s, const char *dir, struct rk_error *err)
{
	rk_index first = s->addresses.kept.index;
	rk_index last = s->header.meta.last.index;
	struct state_copy state;
	struct rk_error ignored;
	enum rk_code rc;
	int fd;

	if (first < s->source.snapshot.begin.index)
		first = s->source.snapshot.begin.index;
	if (open_fitting(s->name, false, first, last, &state, err)) {
		if (first <= 1)
			return RK_OK; /* The machine can read all entries. */
		/* A start, too, uses a suspect state as the last resort. */
		if (open_fitting(s->name, true, first, last, &state, &ignored))
			return refuse(s, err);
	}
	rc = state_file_receive(dir, &fd, err);
	if (!rc && copy_bytes(&state, fd, err)) {
		rc = err->code;
		file_close(fd);
	}
	file_close(state.fd);
	return rc ? rc : finish(dir, fd, first, last, err);
}
