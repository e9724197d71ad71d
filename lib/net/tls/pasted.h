/* pasted.h - tokens and invitations, as people save, mail and paste them.
 *
 * The text may have any encoding of base/text_file.h, comments, quotes, and
 * lines that are empty, indented, quoted by a mail program or wrapped. No
 * message repeats any of it. raftkit_tls.h has the readers of files. */

#ifndef NET_TLS_PASTED_H
#define NET_TLS_PASTED_H

#include "base/bytes.h"
#include "raftkit_tls.h"

/* Find an invitation, and write it as rk_client_invite() does. RK_USAGE if
 * there is no complete one. */
[[nodiscard]] enum rk_code pasted_invitation(struct slice text,
					     char invitation[RK_INVITATION],
					     struct rk_error *err);

#endif /* NET_TLS_PASTED_H */
