/* names.c - the host names and addresses in a certificate. */

#include "net/tls/names.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "net/tls/trust_parts.h"

#define HOST_BYTES 256
#define HOST_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_*"

/* Write the name at position `i`; "" if it is no host's. False at the end. */
static bool
read_host(gnutls_x509_crt_t crt, unsigned i, char host[HOST_BYTES])
{
	char raw[HOST_BYTES] = "";
	size_t size = sizeof raw - 1;
	const int kind = gnutls_x509_crt_get_subject_alt_name(crt, i, raw,
							      &size, nullptr);

	host[0] = '\0';
	if (kind == GNUTLS_SAN_IPADDRESS && (size == 4 || size == 16))
		inet_ntop(size == 4 ? AF_INET : AF_INET6, raw, host,
			  HOST_BYTES);
	else if (kind == GNUTLS_SAN_DNSNAME && strspn(raw, HOST_CHARS) == size)
		memcpy(host, raw, size + 1);
	return kind >= 0 || kind == GNUTLS_E_SHORT_MEMORY_BUFFER;
}

void
names_write(gnutls_x509_crt_t crt, char names[NAMES_BYTES])
{
	static const char more[] = ", ...";
	char host[HOST_BYTES];
	size_t len = 0;
	unsigned i;

	snprintf(names, NAMES_BYTES, "localhost");
	/* Each member's certificate has those of the loopback interface. */
	for (i = 0; read_host(crt, i, host); i++) {
		if (host[0] == '\0' || strcmp(host, "localhost") == 0 ||
		    strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0)
			continue;
		if (len + 2 + strlen(host) + sizeof more > NAMES_BYTES) {
			snprintf(names + len, NAMES_BYTES - len, "%s",
				 len > 0 ? more : "...");
			return;
		}
		len += (size_t)snprintf(names + len, NAMES_BYTES - len, "%s%s",
					len > 0 ? ", " : "", host);
	}
}

bool
names_cover(const struct trust *t, const char *host, char names[NAMES_BYTES])
{
	gnutls_x509_crt_t crt = nullptr;
	bool covers = true; /* The trust would not have loaded. */

	if (authority_cert_import((struct slice){t->cert.data, t->cert.len},
				  GNUTLS_X509_FMT_PEM, &crt) >= 0)
		covers = gnutls_x509_crt_check_hostname(crt, host) != 0;
	if (!covers)
		names_write(crt, names);
	gnutls_x509_crt_deinit(crt);
	return covers;
}
