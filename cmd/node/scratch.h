/* scratch.h - temporary directories that do not outlast a killed program. */

#ifndef NODE_SCRATCH_H
#define NODE_SCRATCH_H

#define SCRATCH_BYTES 160

struct cmd;

/* Create a directory below TMPDIR, and lock it until this process ends. First
 * remove those that this user's killed programs have left. Exits on failure. */
void scratch_create(const struct cmd *c, char path[SCRATCH_BYTES]);

/* Remove a directory and its contents. */
void scratch_remove(const char *path);

#endif /* NODE_SCRATCH_H */
