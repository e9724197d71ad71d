/* fuzz.h - what the fuzz targets have in common.
 *
 * Each target is one libFuzzer program over one decoder. It aborts when what
 * it promises in its head does not hold; the sanitizers do the rest. */

#ifndef FUZZ_FUZZ_H
#define FUZZ_FUZZ_H

#include <stdint.h>

#include "base/bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Take numbers off the front of an input; 0 when it is used up. */
uint8_t fuzz_u8(struct slice *in);
uint64_t fuzz_u64(struct slice *in);

/* Mostly small, now and then at one of the limits. */
uint64_t fuzz_number(struct slice *in);

/* A copy that ends with a NUL, which the length does not count, in a block of
 * its own, so that a read past the end is seen. The caller frees it. */
char *fuzz_text(struct slice in);

/* A name of this process's own, in memory; the caller frees it. */
char *fuzz_path(const char *name);
void fuzz_write(const char *path, struct slice data);

/* The path of a file with `data` in it, which is there until the process ends:
 * to make one takes longer than to decode it. `name` is a literal, and of few.
 */
const char *fuzz_file(const char *name, struct slice data);

/* Append a body in whose first line `"crc32c":N` and `"bytes":N` are what they
 * should be of the rest; nothing behind them would ever be reached else. */
void fuzz_put_right(struct bytes *out, struct slice body);

/* Whether both hold the same bytes. */
bool fuzz_equal(struct slice a, struct slice b);
struct slice fuzz_slice(const struct bytes *b);

#endif /* FUZZ_FUZZ_H */
