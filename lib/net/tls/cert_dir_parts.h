/* cert_dir_parts.h - declarations that the files cert_dir*.c share. */

#ifndef NET_TLS_CERT_DIR_PARTS_H
#define NET_TLS_CERT_DIR_PARTS_H

#include "net/tls/cert_dir.h"
#include "raftkit_tls.h"

#define ISSUED "issued"
/* In ISSUED, before the serial number of a client's certificate: the name of
 * the one that has renewed it. */
#define SUCCESSOR "after-"

#define PEM_BYTES (64U << 10)

struct authority {
	struct bytes cert;
	struct bytes key;
};

static inline struct slice
slice_of_bytes(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}

[[nodiscard]] enum rk_code cert_dir_read(const char *dir, const char *name,
					 size_t most, struct bytes *out,
					 struct rk_error *err);

/* Read a list of revocations or tokens. RK_ABSENT leaves `err` alone: there may
 * be no list yet. */
[[nodiscard]] enum rk_code cert_dir_read_list(const char *dir, const char *name,
					      struct bytes *out,
					      struct rk_error *err);

/* Add the entries of the directory's revocation list, if it has one. */
[[nodiscard]] enum rk_code cert_dir_revocations(const char *dir,
						struct revocations *revoked,
						struct rk_error *err);

[[nodiscard]] enum rk_code cert_dir_write(const char *dir, const char *name,
					  const struct bytes *data,
					  struct rk_error *err);

/* Call `each` for the copies in ISSUED. RK_ABSENT: there is no such directory.
 */
[[nodiscard]] enum rk_code
cert_dir_each_issued(const char *dir,
		     void (*each)(void *user, struct slice cert,
				  const struct cert_info *facts),
		     void *user, struct rk_error *err);

/* Store a copy, under a name of `prefix` and `serial`. */
[[nodiscard]] enum rk_code
cert_dir_save_issued(const char *dir, const char *prefix, const char *serial,
		     struct slice cert, struct rk_error *err);

[[nodiscard]] enum rk_code cert_dir_read_authority(const char *dir,
						   struct authority *a,
						   struct rk_error *err);

void cert_dir_close_authority(struct authority *a);

#endif /* NET_TLS_CERT_DIR_PARTS_H */
