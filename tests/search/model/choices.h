/* choices.h - repeat a piece of code with every sequence of its choices.
 *
 *   do
 *           code that calls choose()
 *   while (choices_next());
 *
 * The code must do the same whenever it gets the same choices. */

#ifndef MODEL_CHOICES_H
#define MODEL_CHOICES_H

/* A number below `count`. */
unsigned choose(unsigned count);

/* Go on to the next sequence. False: that was the last one. */
bool choices_next(void);

/* By how many steps the histories are to be longer than usual: $DEEPER. */
unsigned choices_deeper(void);

/* The story says what has happened, for the report of a broken rule. */
void story_clear(void);
__attribute__((format(printf, 1, 2))) void story_add(const char *format, ...);
const char *story_text(void);

#endif /* MODEL_CHOICES_H */
