/* resume_files.h - the files of the model of --resume, in memory: the file
 * `ck`, `ck.new`, their locks, and the input. They replace the system calls. */

#ifndef MODEL_RESUME_FILES_H
#define MODEL_RESUME_FILES_H

#include <setjmp.h>
#include <stddef.h>

#define FILES_PATH       "ck"
#define FILES_TEXT_BYTES 192
#define FILES_INPUT_FD   900

enum input_kind {
	INPUT_PIPE,
	INPUT_OLD_FILE,
	INPUT_FRESH_FILE, /* It is still being written. */
};

/* Begin again, with no descriptor open and this text in `ck`; "": no file. */
void files_reset(const char text[FILES_TEXT_BYTES]);

/* Copy the text of `ck`, padded with zeros. */
void files_get(char text[FILES_TEXT_BYTES]);

/* What the next run reads from FILES_INPUT_FD. */
void files_set_input(enum input_kind kind, const char *text, size_t len);

/* Where a run goes that would have to wait for a lock. */
extern jmp_buf files_blocked;

#endif /* MODEL_RESUME_FILES_H */
