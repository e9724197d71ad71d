/* statx.h - statx(2), which musl has only from 1.2.5 on.
 *
 * glibc emulates the call on kernels before 4.11. */

#ifndef BASE_STATX_H
#define BASE_STATX_H

#include <fcntl.h>
#include <sys/stat.h>

#ifndef STATX_BTIME
#include <linux/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#define statx(...) syscall(SYS_statx, __VA_ARGS__)
#endif

#endif /* BASE_STATX_H */
