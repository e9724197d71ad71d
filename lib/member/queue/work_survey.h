/* work_survey.h - GET /v1/work: the jobs, queues and locks of raftkit's
 * programs.
 *
 * The answer comes from a survey, which takes a few milliseconds of each pass
 * until it is done. All requests that wait share the next survey. */

#ifndef MEMBER_QUEUE_WORK_SURVEY_H
#define MEMBER_QUEUE_WORK_SURVEY_H

#include "member/node/node.h"

void surveys_open(struct node *n);
void surveys_close(struct node *n);
void surveys_tick(struct node *n);
uint64_t surveys_deadline_ms(const struct node *n);

/* Ask for a survey of the entries that are applied now. Returns its number. */
uint64_t surveys_want(struct node *n);
/* Whether `survey` or a later one is done. */
bool surveys_is_done(const struct node *n, uint64_t survey);
/* The result of the last survey, as JSON. */
struct slice surveys_report(const struct node *n);

#endif /* MEMBER_QUEUE_WORK_SURVEY_H */
