/* age.c - compare a stored time with the present. */

#include "records/age.h"

bool
age_is_future(uint64_t then_ms, uint64_t now_ms)
{
	return then_ms > now_ms + AGE_SLACK_MS;
}

uint64_t
age_ms(uint64_t then_ms, uint64_t now_ms)
{
	if (age_is_future(then_ms, now_ms))
		return now_ms;
	return now_ms > then_ms ? now_ms - then_ms : 0;
}
