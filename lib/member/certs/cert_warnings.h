/* cert_warnings.h - what a member knows of certificates that need attention.
 *
 * Two sources name the clients whose certificates end soon. A member that can
 * sign has the newest one of each client, also of one that seldom connects. And
 * each member sees those that are in use, also an old copy on a host that has
 * missed the renewal. */

#ifndef MEMBER_CERTS_CERT_WARNINGS_H
#define MEMBER_CERTS_CERT_WARNINGS_H

#include "member/node/node.h"

void cert_warnings_open(struct node *n);
void cert_warnings_close(struct node *n);
void cert_warnings_tick(struct node *n);

/* The directory of certificates has changed. */
void cert_warnings_look_soon(struct node *n);

/* Call this for each request. */
void cert_warnings_note(struct node *n, const struct inbound_request *r);
/* The certificate of `name` that ends at `until_s` has a successor. */
void cert_warnings_note_renewed(struct node *n, const char *name,
				int64_t until_s);

/* Whether this member had a usable key of the authority a few seconds ago. */
bool cert_can_sign(const struct node *n);

/* The cert_dir_issued_ns() of the last look; 0: this member cannot sign, or is
 * about to look again. */
uint64_t cert_issued_ns(const struct node *n);

/* The highest id of a member that has got a certificate here. False: that is
 * not known until the directory has been read again, which takes time. */
bool cert_last_id(struct node *n, rk_id *id);

/* The clients whose certificates end soon, the earliest first. */
#define ENDING_MOST 100
struct ending_clients {
	struct {
		char name[65];
		int64_t until_s;
	} clients[ENDING_MOST];
	size_t count;
	bool has_more;
};
void cert_ending(const struct node *n, struct ending_clients *out);

/* A message if the certificate lacks this member's address, or the authority's
 * files cannot be used; otherwise null. */
const char *cert_fault(const struct node *n);

/* Write which certificates expire soon; false if none does. */
#define CERTIFICATES_TEXT_BYTES 256
bool cert_warning(const struct node *n, char text[CERTIFICATES_TEXT_BYTES]);

/* How n->trust has followed its files. */
struct reloads {
	uint64_t count;   /* How often n->trust was replaced. */
	bool has_revoked; /* There was a list of revoked certificates. */
	char error[160];  /* Why n->trust is older than its files; or "". */
};

struct reloads *cert_reloads(const struct node *n);

#endif /* MEMBER_CERTS_CERT_WARNINGS_H */
