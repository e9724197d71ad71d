/* settings_changed.h - what has changed in a running member's file of settings.
 *
 * A member reads that file only at its start. */

#ifndef MEMBER_SETTINGS_SETTINGS_CHANGED_H
#define MEMBER_SETTINGS_SETTINGS_CHANGED_H

#include "base/trace.h"
#include "raftkit.h"

struct settings_lines;

/* Read the file that was loaded into `s`, for settings_lines_free(). Null if
 * there is none, or it cannot be read twice. `s` may be null. */
struct settings_lines *settings_lines_new(const struct rk_settings *s);
void settings_lines_free(struct settings_lines *lines);

/* Read the file again, and warn of the settings that differ from `before`,
 * which may be null. */
void settings_lines_warn(const struct settings_lines *before,
			 const struct trace *trace);

#endif /* MEMBER_SETTINGS_SETTINGS_CHANGED_H */
