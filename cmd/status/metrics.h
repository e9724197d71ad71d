/* metrics.h - write jobs and queues for node_exporter's textfile collector. */

#ifndef STATUS_METRICS_H
#define STATUS_METRICS_H

#include "status/work.h"

/* Replace the cluster's file in `dir` atomically. If `w` is null, the cluster
 * could not be asked: its file stays and ages, and another file reports the
 * error until a call succeeds. */
[[nodiscard]] enum rk_code metrics_write(const char *dir, const char *cluster,
					 const struct work *w,
					 struct rk_error *err);

#endif /* STATUS_METRICS_H */
