/* route.h - follow a path, but only through symbolic links that can be trusted.
 *
 * A link is trusted if it belongs to root, to the user of this process, or to
 * the owner of the file or directory to which it leads. Otherwise anybody who
 * can write beside a log could have any file shipped. All paths are absolute.
 */

#ifndef SHIP_ROUTE_H
#define SHIP_ROUTE_H

#include <errno.h>

#include "base/path.h"

/* Linux follows no more links. */
#define ROUTE_HOPS_MOST 40

/* The errno for a link that is not trusted. */
#define ROUTE_REFUSED EXDEV

/* Like realpath(3). After ROUTE_REFUSED, `*real` is the link. */
bool route_resolve(const char *path, struct path *real);

/* Like open(2). ESTALE: the path led to another file a moment before. After
 * ROUTE_REFUSED, `*link` is the link. */
int route_open(const char *path, int flags, struct path *link);

/* The message for ROUTE_REFUSED. */
struct path route_refusal(const char *link);

#endif /* SHIP_ROUTE_H */
