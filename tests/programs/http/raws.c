/* raws.c - requests that are malformed as HTTP. */

#include "base/mem.h"
#include "cases.h"

#define HOST    "Host: localhost\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n"
#define LAST    "0\r\n\r\n"

#define POST(headers)  "POST /v1/log HTTP/1.1\r\n" HOST headers "\r\n"
#define GET(target)    "GET " target " HTTP/1.1\r\n" HOST "\r\n"
#define PLAIN(headers) "GET /livez HTTP/1.1\r\n" HOST headers "\r\n"

/* What stands behind a request that is refused must never be served, for who
 * knows where that one ended. */
#define NEXT POST("Content-Length: 8\r\n") "smuggled"

#define BYTES(text) (text), sizeof(text) - 1

const struct http_raw http_raws[] = {
	/* Where the body ends. */
	{"Content-Length and chunked are refused", 400, false,
	 POST("Content-Length: 3\r\n" CHUNKED) LAST NEXT, 0},
	{"chunked and Content-Length are refused", 400, false,
	 POST(CHUNKED "Content-Length: 3\r\n") LAST NEXT, 0},
	{"two Content-Lengths are refused", 400, false,
	 POST("Content-Length: 3\r\nContent-Length: 4\r\n") "abcd" NEXT, 0},
	{"two equal Content-Lengths are refused", 400, false,
	 POST("Content-Length: 3\r\nContent-Length: 3\r\n") "abc" NEXT, 0},
	{"a list as Content-Length is refused", 400, false,
	 POST("Content-Length: 3, 3\r\n") "abc" NEXT, 0},
	{"a Content-Length with a plus is refused", 400, false,
	 POST("Content-Length: +3\r\n") "abc" NEXT, 0},
	{"a Content-Length in hex is refused", 400, false,
	 POST("Content-Length: 0x3\r\n") "abc" NEXT, 0},
	{"a Content-Length below zero is refused", 400, false,
	 POST("Content-Length: -3\r\n") "abc" NEXT, 0},
	{"a Content-Length of 2^63 is refused", 400, false,
	 POST("Content-Length: 9223372036854775808\r\n") "abc" NEXT, 0},
	{"a Content-Length of 20 digits is refused", 400, false,
	 POST("Content-Length: 99999999999999999999\r\n") "abc" NEXT, 0},
	{"a Content-Length with leading zeros is understood", 200, true,
	 POST("Content-Length: 004\r\n") "fine", 0},
	{"an empty Content-Length is refused", 400, false,
	 POST("Content-Length:\r\n") "abc" NEXT, 0},
	{"a space before a header's colon is refused", 400, false,
	 POST("Content-Length : 3\r\n") "abc" NEXT, 0},
	{"a declared body beyond the limit is refused before it comes", 413,
	 false, POST("Content-Length: 16777217\r\n"), 0},
	{"a client that would go on with too much is told not to", 413, false,
	 POST("Expect: 100-continue\r\nContent-Length: 16777217\r\n"), 0},
	{"an append without any length is refused", 400, true, POST(""), 0},
	{"an unknown transfer encoding is refused", 400, false,
	 POST("Transfer-Encoding: xchunked\r\n") LAST NEXT, 0},
	{"an unknown transfer encoding with a length is refused", 400, false,
	 POST("Transfer-Encoding: xchunked\r\nContent-Length: 3\r\n") "ab"
								      "c" NEXT,
	 0},
	{"two transfer encodings are refused", 400, false,
	 POST(CHUNKED CHUNKED) LAST NEXT, 0},
	{"a list of transfer encodings is refused", 400, false,
	 POST("Transfer-Encoding: chunked, identity\r\n") LAST NEXT, 0},
	{"chunks to a peer's endpoint are refused", 400, false,
	 "POST /v1/peer/vote HTTP/1.1\r\n" HOST CHUNKED "\r\n" LAST NEXT, 0},
	{"a chunk of overflowing size is refused", 413, false,
	 POST(CHUNKED) "fffffffffffffffff\r\nabc\r\n" LAST NEXT, 0},
	{"a chunk of negative size is refused", 400, false,
	 POST(CHUNKED) "-3\r\nabc\r\n" LAST NEXT, 0},
	{"a chunk that is longer than it says is refused", 400, false,
	 POST(CHUNKED) "3\r\nabcXX" LAST NEXT, 0},
	/* Lines and bytes of the head. */
	{"a folded header is refused", 400, false, PLAIN("X: a\r\n b\r\n") NEXT,
	 0},
	{"blanks around a header's value are ignored", 200, true,
	 PLAIN("X:   a \t\r\n"), 0},
	{"a folded Content-Length is refused", 400, false,
	 POST("Content-Length:\r\n 3\r\n") "abc" NEXT, 0},
	{"a NUL in a header is refused", 400, false,
	 BYTES(PLAIN("X: a\0b\r\n") NEXT)},
	{"a NUL in a target is refused", 400, false,
	 BYTES("GET /livez\0x HTTP/1.1\r\n" HOST "\r\n" NEXT)},
	{"an encoded NUL in a target is refused", 400, false,
	 GET("/livez%00x") NEXT, 0},
	{"a bare carriage return is refused", 400, false,
	 PLAIN("X: a\rb\r\n") NEXT, 0},
	{"a control byte in a header is refused", 400, false,
	 PLAIN("X: a\x1b[2J\r\n") NEXT, 0},
	{"a header without a colon is refused", 400, false,
	 PLAIN("nonsense\r\n") NEXT, 0},
	{"a header without a name is refused", 400, false,
	 PLAIN(": a\r\n") NEXT, 0},
	{"lines that end with a bare line feed are understood", 200, true,
	 "GET /livez HTTP/1.1\nHost: localhost\n\n", 0},
	/* Who is meant, and from where. */
	{"two Hosts are refused", 400, false, PLAIN(HOST) NEXT, 0},
	{"no Host is refused", 400, false, "GET /livez HTTP/1.1\r\n\r\n" NEXT,
	 0},
	{"an empty Host is refused", 403, false,
	 "GET /livez HTTP/1.1\r\nHost:\r\n\r\n" NEXT, 0},
	{"a foreign Host, as of a name that was bound anew, is refused", 403,
	 false, "GET /livez HTTP/1.1\r\nHost: rebound.example\r\n\r\n" NEXT, 0},
	{"a page of another site may not append", 403, false,
	 POST("Origin: http://site.example\r\nContent-Length: 1\r\n") "x", 0},
	{"a page without an origin may not append", 403, false,
	 POST("Origin: null\r\nContent-Length: 1\r\n") "x", 0},
	/* Versions, methods, targets. */
	{"HTTP/0.9 is refused", 400, false, "GET /livez\r\n", 0},
	{"HTTP/1.0 is answered, and that is all", 200, false,
	 "GET /livez HTTP/1.0\r\n\r\n" NEXT, 0},
	{"HTTP/1.0 for a foreign Host is refused", 403, false,
	 "GET /livez HTTP/1.0\r\nHost: rebound.example\r\n\r\n" NEXT, 0},
	{"HTTP/1.0 with chunks is refused", 400, false,
	 "POST /v1/log HTTP/1.0\r\n" HOST CHUNKED "\r\n" LAST NEXT, 0},
	{"the preface of HTTP/2 is refused", 505, false,
	 "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 0},
	{"a hello of TLS is hung up on", 0, false,
	 BYTES("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n")},
	{"an unknown method is refused", 405, false,
	 "BREW /v1/log HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"the check of HAProxy is answered", 200, false,
	 "OPTIONS /livez HTTP/1.0\r\n\r\n", 0},
	{"TRACE is refused", 405, false,
	 "TRACE /livez HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"LOCK of the log is refused", 405, false,
	 "LOCK /v1/log HTTP/1.1\r\n" HOST "Connection: close\r\n\r\n" NEXT, 0},
	{"CONNECT is refused", 405, false,
	 "CONNECT localhost:22 HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"a method in lower case is refused", 405, false,
	 "get /livez HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"a whole URL as target is understood", 200, true,
	 GET("http://localhost/livez"), 0},
	{"a whole URL of a foreign host is refused", 403, false,
	 GET("http://rebound.example/livez") NEXT, 0},
	{"garbage behind a request is refused after its reply", 200, false,
	 PLAIN("") "\x01\x02 garbage\r\n\r\n" NEXT, 0},
	{"garbage alone is hung up on", 0, false, "garbage\r\n\r\n", 0},
	/* Paths and ids. */
	{"a path out of the snapshots leads nowhere", 404, true,
	 GET("/v1/snapshots/../../identity.json"), 0},
	{"an encoded path out of the snapshots leads nowhere", 404, true,
	 GET("/v1/snapshots/%2e%2e%2f%2e%2e%2fidentity.json"), 0},
	{"a path out of the log leads nowhere", 400, true,
	 GET("/v1/log/../status"), 0},
	{"an unknown path is not found", 404, true, GET("//etc/passwd"), 0},
	{"an unknown path is not found, whatever the body", 404, true,
	 "POST /etc/passwd HTTP/1.1\r\n" HOST "Content-Length: 1\r\n\r\nx", 0},
};
const size_t http_raw_count = LEN(http_raws);

const struct http_flood http_floods[] = {
	{"a header of 64 kB is refused", 431,
	 "GET /livez HTTP/1.1\r\n" HOST "X: ", "aaaaaaaaaaaaaaaa", 65536,
	 "\r\n\r\n"},
	{"3,000 headers are refused", 431, "GET /livez HTTP/1.1\r\n" HOST,
	 "X: a\r\n", 18000, "\r\n"},
	{"a target of 64 kB is refused", 414, "GET /", "aaaaaaaaaaaaaaaa",
	 65536, " HTTP/1.1\r\n" HOST "\r\n"},
	{"a chunk's extension of 8 kB is ignored", 200,
	 POST(CHUNKED) "4;x=", "aaaaaaaaaaaaaaaa", 8000, "\r\nfine\r\n" LAST},
	{"chunks beyond the limit are refused when they get there", 413,
	 "POST /v1/members HTTP/1.1\r\n" HOST CHUNKED "\r\n",
	 "10\r\naaaaaaaaaaaaaaaa\r\n", 200000, ""},
};
const size_t http_flood_count = LEN(http_floods);
