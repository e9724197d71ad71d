/* test_queue_step.c - what one step writes, for a table of situations.
 *
 * The log ends at entry 99. The head is entry 90, which is also the number of
 * new claims; older claims have 80. The leases are the entries from 50 on. The
 * time is 1000. A search that finds no new job moves `next` to 100.
 * tests/search/queue tests whole histories. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>

#include "member/queue/queue_step.h"

#define FIRST_LEASE 50
#define OLD_CLAIM   80
#define HEAD_INDEX  90
#define LAST_INDEX  99
#define NOW_MS      1000

/* The entries of a job's keys; a NEWER one has followed the head. */
#define OLDER 70
#define NEWER 95

#define RECORD(failed, lost, rest)                                             \
	"status 1 failed=" #failed " lost=" #lost                              \
	" stopped=0 retry=0 time=0 " rest "\n\nhost\nkey\nmessage"
#define ERASED ""

#define OUTCOME(first, last, end) {OLD_CLAIM, first, last, end, 0, {nullptr, 0}}

struct situation {
	const char *name;
	/* The entries from 1 on: `j` is a job, `L` one of 3 MiB, `x` an erased
	 * one, `?` one that cannot be read, `-` a forgotten entry, and `.` any
	 * other. */
	const char *log;
	const char *head; /* Without its first number; `|` ends a line. */
	struct {
		rk_index job;
		const char *text; /* Null: it has no record. */
		rk_index record, failed, copy;
		bool is_unread;
	} keys[4];
	const char *teams;   /* One digit for each lease; by default "1". */
	const char *options; /* Of all leases. */
	struct {
		rk_index lease;
		uint64_t most;
		struct queue_outcome outcomes[2];
		bool leaves;
	} takes[2];
	struct {
		enum change_verb verb;
		unsigned kinds;
		rk_index job; /* 0: all. */
		rk_index seen;
	} change;
	struct queue_cut cut;
	rk_index erased;
	uint64_t now_ms; /* 0: NOW_MS. */
	bool is_paused, is_full;
	/* The writes, then the results. The head lacks its times and teams,
	 * unless `shows_all`. */
	const char *expected;
	bool shows_all;
};

#define FAILED  (1U << ROW_FAILED)
#define WAITING (1U << ROW_WAITING)

/* A situation leaves out the last fields of a take, a key or a change. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

/* clang-format off */
static const struct situation situations[] = {
	/* ---- claims ---- */
	{"idle_take_writes_nothing", "..", "next=1 known=1",
	 .takes = {{50, 5}},
	 .expected = "idle"},
	{"claim_spans_entries_of_other_keys", ".j.jj", "next=1 known=1",
	 .takes = {{50, 2}},
	 .expected = "head 2 next=5 known=1|2:4 worker=50 claim=90; granted"},
	{"worker_with_a_claim_gets_no_other", "jj",
	 "next=2 known=1|1:1 worker=50 claim=80",
	 .takes = {{50, 1}},
	 .expected = "settled"},
	{"repeated_take_gets_one_claim", "jj", "next=1 known=1",
	 .takes = {{50, 1}, {50, 1}},
	 .expected = "head 1 next=2 known=1|1:1 worker=50 claim=90; "
		     "unsettled; granted"},
	{"take_without_a_lease_gets_nothing", "j", "next=1 known=1",
	 .takes = {{49, 1}},
	 .expected = "settled"},
	{"claim_ends_at_the_limit_of_bytes", "LjL", "next=1 known=1",
	 .takes = {{50, 9}},
	 .expected = "head 1 next=3 known=1|1:2 worker=50 claim=90; granted"},
	{"paused_group_grants_nothing", "j", "next=1 known=1",
	 .takes = {{50, 1}}, .is_paused = true,
	 .expected = "idle"},
	{"full_table_lets_only_due_jobs_run", "jj", "next=2 known=1",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}}, "11", "tries=3",
	 .takes = {{50, 1}, {51, 1}}, .is_full = true,
	 .expected = "head 2 next=2 known=1|1:1 worker=51 claim=90 failed=1 due; "
		     "idle; granted"},
	{"team_with_fewest_claims_goes_first", "jj",
	 "next=2 known=1|1:1 worker=52 claim=80", .teams = "122",
	 .takes = {{50, 1}, {51, 1}},
	 .expected = "head 1 next=100 known=1|1:1 worker=52 claim=80|"
		     "2:2 worker=50 claim=90; granted; idle"},
	{"free_range_goes_before_new_jobs", "jjj", "next=3 known=1|1:2",
	 .takes = {{50, 9}},
	 .expected = "head 1 next=3 known=1|1:2 worker=50 claim=90; granted"},
	{"jobs_with_a_setback_are_claimed_one_run_at_a_time", "jjj",
	 "next=4 known=1|1:3 lost=1", .options = "batch=2",
	 .takes = {{50, 9}},
	 .expected = "head 1 next=4 known=1|1:2 worker=50 claim=90 lost=1|"
		     "3:3 lost=1; granted"},
	{"run_with_a_setback_is_no_longer_than_the_take_asks", "jjj",
	 "next=4 known=1|1:3 lost=1", .options = "batch=3",
	 .takes = {{50, 1}},
	 .expected = "head 1 next=4 known=1|1:1 worker=50 claim=90 lost=1|"
		     "2:3 lost=1; granted"},
	{"new_jobs_follow_due_ones", "jj", "next=2 known=1",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}}, .options = "tries=3",
	 .takes = {{50, 9}},
	 .expected = "head 2 next=3 known=1|2:2 worker=50 claim=90; granted"},
	{"due_jobs_follow_new_ones_and_share_a_range", "jjj",
	 "next=3 known=1 prefers_due",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER},
	  {2, RECORD(1, 0, "waits"), .record = OLDER}},
	 .options = "tries=3", .takes = {{50, 9}},
	 .expected = "head 3 next=3 known=1|1:2 worker=50 claim=90 failed=1 due; "
		     "granted"},
	{"interrupted_due_job_is_claimed_alone", "jj", "next=3 known=1",
	 {{1, RECORD(0, 1, "waits"), .record = OLDER},
	  {2, RECORD(0, 1, "waits"), .record = OLDER}},
	 .takes = {{50, 9}},
	 .expected = "head 100 next=100 known=1 due_from=2|1:1 worker=50 claim=90 lost=1 due; "
		     "granted"},
	{"waiting_job_sets_the_time_to_wake", "j", "next=2 known=1",
	 {{1, RECORD(1, 0, "wait=500 waits"), .record = OLDER}},
	 .takes = {{50, 1}},
	 .expected = "wake 1500; idle"},
	{"claim_passes_a_cancelled_job_and_ends_before_the_next", "jjj",
	 "next=1 known=1",
	 {{1, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {3, RECORD(0, 0, "cancelled"), .record = OLDER}},
	 .takes = {{50, 9}},
	 .expected = "head 2 next=3 known=1|2:2 worker=50 claim=90; granted"},
	{"failed_key_of_an_earlier_group_holds_no_job_back", "j",
	 "next=1 known=1", {{1, nullptr, .failed = OLDER}},
	 .takes = {{50, 1}},
	 .expected = "head 1 next=2 known=1|1:1 worker=50 claim=90; granted"},
	{"claim_of_a_repeated_entry_is_dropped", "",
	 "next=90 known=1|89:89 worker=50 claim=80",
	 .takes = {{50, 1}},
	 .expected = "head 90 next=90 known=1; unsettled"},
	{"search_that_ends_early_leaves_the_take_unsettled", "?",
	 "next=1 known=1", .takes = {{50, 1}},
	 .expected = "unsettled"},
	{"step_that_cannot_read_a_range_decides_nothing", "j?",
	 "next=3 known=1|1:2 worker=50 claim=80",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_STATUS)}}},
	 .expected = "unsettled"},

	/* ---- outcomes ---- */
	{"success_writes_only_the_head", "j.j",
	 "next=4 known=1|1:3 worker=50 claim=80 since=700",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_DONE)}}}, .shows_all = true,
	 .expected = "head 3 next=4 known=1 ok=1000 ok_began=700|"
		     "3:3 worker=50 claim=80 since=1000|"
		     "team id=0000000000000001 succeeded; unsettled"},
	{"outcome_of_another_claim_is_ignored", "j",
	 "next=2 known=1|1:1 worker=50 claim=81",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_DONE)}}},
	 .expected = "settled"},
	{"outcome_of_another_worker_is_ignored", "jj",
	 "next=3 known=1|1:1 worker=50 claim=80|2:2 worker=51 claim=80",
	 .teams = "11", .takes = {{51, 0, {OUTCOME(1, 1, END_DONE)}}},
	 .expected = "settled"},
	{"success_after_a_failure_deletes_the_record_before_the_copy", "j",
	 "next=2 known=1|1:1 worker=50 claim=80 failed=1 due",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER, .copy = OLDER + 1}},
	 .takes = {{50, 0, {OUTCOME(1, 1, END_DONE)}}},
	 .expected = "delete record 1; delete copy 1; head 2 next=2 known=1; "
		     "unsettled"},
	{"failure_without_backoff_is_claimed_again_after_a_pause", "j",
	 "next=2 known=1|1:1 worker=50 claim=80", .options = "tries=3",
	 .takes = {{50, 1, {OUTCOME(1, 1, END_STATUS)}}}, .shows_all = true,
	 .expected = "record 1 again 1/0/0; head 1 next=2 known=1|"
		     "1:1 worker=50 claim=90 since=1100 failed=1 "
		     "team=0000000000000001|"
		     "team id=0000000000000001 failures=1 tried=1000; granted"},
	{"failure_with_backoff_waits_no_longer_than_its_limit", "j",
	 "next=2 known=1|1:1 worker=50 claim=80 failed=3",
	 .options = "tries=9 backoff=100 backoff_max=700",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_SIGNAL)}}},
	 .expected = "record 1 waiting 4/0/0 for 700; head 2 next=2 known=1; "
		     "unsettled"},
	{"last_try_sets_each_job_of_the_run_aside", "j.j",
	 "next=4 known=1|1:3 worker=50 claim=80 failed=1",
	 .options = "batch=2 tries=2",
	 .takes = {{50, 0, {OUTCOME(1, 3, END_STATUS)}}},
	 .expected = "record 1 failed 2/0/0; failed 1; record 3 failed 2/0/0; "
		     "failed 3; head 4 next=4 known=1; unsettled"},
	{"no_retry_sets_a_job_aside_at_once", "j",
	 "next=2 known=1|1:1 worker=50 claim=80", .options = "tries=5",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_NO_RETRY)}}},
	 .expected = "record 1 failed 1/0/0; failed 1; head 2 next=2 known=1; "
		     "unsettled"},
	{"tenth_stop_sets_a_job_aside", "jj",
	 "next=3 known=1|1:1 worker=50 claim=80 stopped=8|"
	 "2:2 worker=50 claim=80 stopped=9",
	 .takes = {{50, 0, {OUTCOME(1, 2, END_STOPPED)}}},
	 .expected = "record 2 failed 0/0/10; failed 2; "
		     "head 1 next=3 known=1|1:1 stopped=9; unsettled"},
	{"third_loss_sets_a_job_aside", "jj",
	 "next=3 known=1|1:1 worker=40 claim=80 lost=1|"
	 "2:2 worker=41 claim=80 lost=2",
	 .expected = "record 2 failed 0/3/0; failed 2; "
		     "head 1 next=3 known=1|1:1 lost=2"},
	{"returned_due_job_keeps_its_record_and_its_turn", "j",
	 "next=2 known=1|1:1 worker=50 claim=80 failed=1 due",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}},
	 .takes = {{50, 0, {OUTCOME(1, 1, END_RETURNED)}}},
	 .expected = "head 2 next=2 known=1 due_from=1; unsettled"},
	{"leave_returns_the_rest_and_deletes_the_lease_last", "jj",
	 "next=3 known=1|1:2 worker=50 claim=80",
	 .takes = {{50, 9, {OUTCOME(1, 1, END_DONE)}, .leaves = true}},
	 .expected = "head 2 next=3 known=1|2:2; delete lease 50; unsettled"},
	{"spent_batch_leaves_outcomes_and_the_leave_to_the_next_step", "LLL",
	 "next=4 known=1|1:3 worker=50 claim=80",
	 .takes = {{50, 0, {OUTCOME(1, 2, END_STATUS), OUTCOME(3, 3, END_DONE)},
		    .leaves = true}},
	 .expected = "record 1 failed 1/0/0; failed 1; record 2 failed 1/0/0; "
		     "failed 2; head 3 next=4 known=1|3:3 worker=50 claim=80; "
		     "unsettled"},

	/* ---- the brake ---- */
	{"failing_team_waits_beside_a_sound_one", "j",
	 "next=1 known=1|team id=1 failures=2 tried=900", .teams = "12",
	 .takes = {{50, 9}},
	 .expected = "wake 1150; idle"},
	{"failing_team_gets_one_run_after_its_pause", "jj",
	 "next=1 known=1|team id=1 failures=2 tried=700", .teams = "12",
	 .takes = {{50, 9}},
	 .expected = "head 1 next=2 known=1|1:1 worker=50 claim=90; granted"},
	{"failing_team_waits_beside_a_sound_one_with_short_jobs", "jj",
	 "next=2 known=1|1:1 worker=51 claim=80 since=900|"
	 "team id=1 failures=2 tried=900", .teams = "12", .takes = {{50, 9}},
	 .expected = "wake 1150; idle"},
	{"failing_team_is_not_slowed_beside_a_sound_one_with_a_long_job", "jjj",
	 "next=2 known=1|1:1 worker=51 claim=80 since=1|"
	 "team id=1 failures=2 tried=8900", .teams = "12", .takes = {{50, 9}},
	 .now_ms = 9000,
	 .expected = "head 1 next=3 known=1|1:1 worker=51 claim=80|"
		     "2:2 worker=50 claim=90; granted"},
	{"failing_team_with_one_try_is_slowed_beside_a_long_job", "jjj",
	 "next=2 known=1|1:1 worker=51 claim=80 since=1|"
	 "team id=1 failures=2 tried=8900", .teams = "12", .options = "tries=1",
	 .takes = {{50, 9}}, .now_ms = 9000,
	 .expected = "wake 9150; idle"},
	{"failing_team_alone_is_not_slowed", "jj",
	 "next=1 known=1|team id=1 failures=2 tried=900",
	 .takes = {{50, 9}},
	 .expected = "head 1 next=3 known=1|1:2 worker=50 claim=90; granted"},
	{"failing_team_gets_no_last_try_beside_a_sound_one", "j",
	 "next=2 known=1|1:1 failed=1 team=2|team id=1 failures=2",
	 .teams = "12", .options = "tries=2", .takes = {{50, 1}},
	 .expected = "idle"},
	{"failing_team_gets_no_last_try_after_its_own_failure", "j",
	 "next=2 known=1|1:1 failed=1 team=1|team id=1 failures=2|"
	 "team id=2 failures=2",
	 .teams = "12", .options = "tries=2", .takes = {{50, 1}},
	 .expected = "idle"},
	{"job_that_fails_in_a_failing_team_gets_a_second_try", "j",
	 "next=2 known=1|1:1 worker=50 claim=80|team id=1 failures=1",
	 .teams = "12", .takes = {{50, 0, {OUTCOME(1, 1, END_STATUS)}}},
	 .expected = "record 1 again 1/0/0; head 1 next=2 known=1|1:1 failed=1; "
		     "unsettled"},

	/* ---- the batch of a fallen leader ---- */
	{"newer_record_is_completed_and_nothing_else_is_done", "jj",
	 "next=2 known=1|1:1 worker=50 claim=80 due",
	 {{1, RECORD(1, 0, "aside"), .record = NEWER, .copy = OLDER}},
	 .takes = {{50, 1}},
	 .expected = "failed 1; delete copy 1; head 2 next=2 known=1; unsettled"},
	{"newer_message_leaves_its_job_in_the_claim", "j",
	 "next=2 known=1|1:1 worker=50 claim=80",
	 {{1, RECORD(1, 0, "again"), .record = NEWER}},
	 .expected = "head 1 next=2 known=1|1:1 worker=50 claim=80"},
	{"due_job_without_keys_has_succeeded", "j",
	 "next=2 known=1|1:1 worker=40 claim=80 failed=1 due",
	 .expected = "head 2 next=2 known=1 due_from=1"},

	/* ---- changes ---- */
	{"cancel_of_a_queued_job_writes_its_record", "jjj", "next=4 known=1|1:3",
	 .change = {VERB_CANCEL, 0, 2},
	 .expected = "record 2 cancelled 0/0/0; head 1 next=4 known=1|1:1|3:3; "
		     "changed 1"},
	{"cancel_of_a_claimed_job_marks_that_job_alone", "jj",
	 "next=3 known=1|1:2 worker=50 claim=80",
	 .change = {VERB_CANCEL, 0, 2},
	 .expected = "head 1 next=3 known=1|1:1 worker=50 claim=80|"
		     "2:2 worker=50 claim=80 cancelled; changed 1"},
	{"marked_job_is_cancelled_when_its_worker_lets_go", "j",
	 "next=2 known=1|1:1 worker=50 claim=80 cancelled",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_STOPPED)}}},
	 .expected = "record 1 cancelled 0/0/1; head 2 next=2 known=1; unsettled"},
	{"success_stands_against_a_cancel_in_the_same_step", "j",
	 "next=2 known=1|1:1 worker=50 claim=80",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_DONE)}}},
	 .change = {VERB_CANCEL, 0, 1},
	 .expected = "head 2 next=2 known=1; unsettled; changed 0"},
	{"cancel_waits_for_a_job_whose_keys_the_step_writes", "j",
	 "next=2 known=1|1:1 worker=50 claim=80",
	 .takes = {{50, 0, {OUTCOME(1, 1, END_STATUS)}}},
	 .change = {VERB_CANCEL, 0, 1},
	 .expected = "record 1 failed 1/0/0; failed 1; head 2 next=2 known=1; "
		     "unsettled; changed 0 up to 0"},
	{"cancel_of_an_entry_that_is_no_job_changes_nothing", "j.j",
	 "next=4 known=1|1:3", .change = {VERB_CANCEL, 0, 2},
	 .expected = "changed 0"},
	{"retry_writes_the_copy_first_and_leaves_newer_keys", "jj",
	 "next=3 known=1",
	 {{1, RECORD(1, 0, "aside"), .record = OLDER, OLDER + 1},
	  {2, RECORD(1, 0, "aside"), .record = OLDER + 2, OLDER + 3}},
	 .change = {VERB_RETRY, FAILED, 0, OLDER + 2},
	 .expected = "copy failed 1; record 1 waiting 0/0/0; delete failed 1; "
		     "head 3 next=3 known=1; changed 1"},
	{"retry_makes_a_waiting_job_due_and_keeps_its_counts", "j",
	 "next=2 known=1", {{1, RECORD(2, 0, "wait=500 waits"), .record = OLDER}},
	 .change = {VERB_RETRY, WAITING, 1, LAST_INDEX},
	 .expected = "same run 1 waiting 2/0/0; head 2 next=2 known=1; changed 1"},
	{"retry_leaves_an_erased_job", "x", "next=2 known=1",
	 {{1, ERASED, .record = OLDER, OLDER + 1}},
	 .change = {VERB_RETRY, FAILED, 0, LAST_INDEX},
	 .expected = "changed 0, erased 1"},
	{"drop_stops_at_an_unread_row", "jj", "next=3 known=1",
	 {{1, RECORD(1, 0, "aside"), .record = OLDER, OLDER + 1},
	  {2, nullptr, OLDER + 2, OLDER + 3, .is_unread = true}},
	 .change = {VERB_CANCEL, FAILED, 0, LAST_INDEX},
	 .expected = "record 1 cancelled 1/0/0; delete failed 1; "
		     "head 3 next=3 known=1; changed 1 up to 1"},
	{"copy_includes_claimed_jobs", "j",
	 "next=2 known=1|1:1 worker=50 claim=80 due",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}},
	 .cut = {.copy_from = 1, .copy_to = 2, .copy_most = 9},
	 .expected = "copy 1; head 2 next=2 known=1|1:1 worker=50 claim=80 due"},

	/* ---- cuts ---- */
	{"idle_group_moves_over_other_entries", "....j", "next=1 known=1",
	 .cut = {.idle_from = 1, .idle_to = 5},
	 .expected = "head 5 next=5 known=1"},
	{"job_that_a_forced_cut_takes_becomes_a_free_range", ".j",
	 "next=1 known=1", .cut = {1, 2, .proves_loss = true},
	 .expected = "head 2 next=3 known=1|2:2"},

	/* ---- two cancelled jobs keep their records ---- */
	{"known_passes_the_oldest_cancelled_job_first", "jjj", "next=4 known=1",
	 {{1, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {2, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {3, RECORD(0, 0, "cancelled"), .record = OLDER}},
	 .expected = "head 4 next=4 known=2"},
	{"cancelled_job_before_known_loses_its_record", "jjj", "next=4 known=2",
	 {{1, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {2, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {3, RECORD(0, 0, "cancelled"), .record = OLDER}},
	 .expected = "delete record 1; head 4 next=4 known=2"},
	{"known_does_not_pass_next", "jjj", "next=1 known=1",
	 {{1, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {2, RECORD(0, 0, "cancelled"), .record = OLDER},
	  {3, RECORD(0, 0, "cancelled"), .record = OLDER}},
	 .expected = ""},

	/* ---- erased and forgotten jobs ---- */
	{"erased_new_job_is_cancelled_and_passed", "xj", "next=1 known=1",
	 .takes = {{50, 1}},
	 .expected = "record 1 cancelled 0/0/0; "
		     "head 2 next=3 known=1|2:2 worker=50 claim=90; granted"},
	{"erased_claimed_job_is_marked_before_any_outcome", "x",
	 "next=2 known=1|1:1 worker=50 claim=80", .erased = 1,
	 .takes = {{50, 0, {OUTCOME(1, 1, END_STATUS)}}},
	 .expected = "head 1 next=2 known=1|1:1 worker=50 claim=80 cancelled; "
		     "unsettled"},
	{"unreadable_record_is_due_with_new_tries", "j", "next=2 known=1",
	 {{1, ERASED, .record = OLDER}}, .takes = {{50, 1}},
	 .expected = "head 100 next=100 known=1|1:1 worker=50 claim=90 due; "
		     "granted"},
	{"forgotten_job_with_an_erased_record_is_cancelled", "-",
	 "next=2 known=1", {{1, ERASED, .record = OLDER}}, .takes = {{50, 1}},
	 .expected = "record 1 cancelled 0/0/0; head 100 next=100 known=1; "
		     "unsettled"},
	{"forgotten_due_job_without_a_copy_stops_the_group", "-j",
	 "next=2 known=1", {{1, RECORD(1, 0, "waits"), .record = OLDER}},
	 .takes = {{50, 1}},
	 .expected = "idle"},
	{"group_with_forgotten_jobs_grants_nothing", "--j", "next=2 known=1",
	 .takes = {{50, 1}},
	 .expected = "idle"},
	{"skip_passes_forgotten_jobs_and_deletes_their_messages", "--.j",
	 "next=5 known=1|1:4",
	 {{1, RECORD(1, 0, "again"), .record = OLDER},
	  {2, RECORD(1, 0, "again"), .record = OLDER}},
	 .options = "skip", .takes = {{50, 1}},
	 .expected = "delete record 1; delete record 2; "
		     "head 4 next=5 known=3|4:4; skipped"},
	{"skip_moves_known_past_a_lost_waiting_job_first", "--", "next=3 known=1",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}},
	 .options = "tries=3 skip", .takes = {{50, 1}},
	 .expected = "head 3 next=3 known=3; skipped"},
	{"skip_then_deletes_the_record_of_that_job", "--", "next=3 known=3",
	 {{1, RECORD(1, 0, "waits"), .record = OLDER}},
	 .options = "tries=3 skip", .takes = {{50, 1}},
	 .expected = "delete record 1; head 3 next=3 known=3; skipped"},
	{"job_that_fails_and_is_skipped_in_one_step_gets_no_record", "--",
	 "next=2 known=1|1:1 worker=50 claim=80", .options = "tries=3 skip",
	 .takes = {{50, 1, {OUTCOME(1, 1, END_STATUS)}}},
	 .expected = "head 3 next=3 known=3; skipped"},
};
/* clang-format on */

struct fixture {
	const struct situation *situation;
	struct queue_head head;
	struct job_rows rows;
	struct queue_lease leases[4];
	struct queue_view view;
	struct queue_take takes[2], *take_list[2];
	struct queue_change change, *change_list[1];
	struct queue_input in;
};

/* ---- the view ---- */

static char
entry_at(const struct situation *s, rk_index index)
{
	return index <= strlen(s->log) ? s->log[index - 1] : '.';
}

static enum job_search
find(void *user, rk_index from, rk_index to, struct job_entry *e)
{
	const struct fixture *const f = user;

	assert_true(from >= f->view.log.first);
	for (; from <= (to != 0 ? to : LAST_INDEX); from++) {
		const char c = entry_at(f->situation, from);

		if (c == '?')
			return SEARCH_LATER;
		if (c == '.')
			continue;
		*e = (struct job_entry){from, c == 'L' ? 3U << 20 : 9,
					c == 'x'};
		return SEARCH_FOUND;
	}
	return SEARCH_NONE;
}

static enum job_search
find_data(void *user, rk_index job, bool is_failed, struct job_entry *e)
{
	const struct fixture *const f = user;
	const struct job_row *const row = job_rows_find(&f->rows, job);

	if (job >= f->view.log.first)
		return find(user, job, job, e);
	*e = (struct job_entry){.index = job};
	return row != nullptr && (is_failed ? row->failed : row->copy) != 0
		       ? SEARCH_FOUND
		       : SEARCH_NONE;
}

static void
replace_all(struct bytes *text, char from, char to)
{
	for (size_t i = 0; i < text->len; i++) {
		if (text->data[i] == from)
			text->data[i] = (uint8_t)to;
	}
}

static void
read_head(struct fixture *f)
{
	struct bytes text = {};

	bytes_printf(&text, "1 %s", f->situation->head);
	replace_all(&text, '|', '\n');
	assert_true(queue_head_parse(&f->head,
				     (struct slice){text.data, text.len}));
	bytes_close(&text);
}

static void
read_rows(struct fixture *f)
{
	const struct situation *const s = f->situation;

	for (size_t i = 0; i < LEN(s->keys) && s->keys[i].job != 0; i++) {
		struct job_row row = {.job = s->keys[i].job,
				      .record = s->keys[i].record,
				      .failed = s->keys[i].failed,
				      .copy = s->keys[i].copy};
		struct queue_record r;

		if (s->keys[i].text != nullptr) {
			queue_record_parse(&r, slice_of(s->keys[i].text));
			job_rows_take_record(&row, &r, NOW_MS, NOW_MS);
		}
		if (s->keys[i].is_unread)
			row.state = RECORD_UNREAD;
		job_rows_put(&f->rows, row);
	}
}

static size_t
read_leases(struct fixture *f)
{
	const struct situation *const s = f->situation;
	const char *const teams = s->teams != nullptr ? s->teams : "1";
	char text[128];

	for (size_t i = 0; teams[i] != '\0'; i++) {
		snprintf(text, sizeof text, "host 1 team=%c batch=1 %s",
			 teams[i], s->options != nullptr ? s->options : "");
		f->leases[i].index = FIRST_LEASE + i;
		queue_lease_parse(&f->leases[i], slice_of(text));
		assert_false(f->leases[i].is_old);
	}
	return strlen(teams);
}

static void
make_view(struct fixture *f)
{
	const struct situation *const s = f->situation;

	read_head(f);
	read_rows(f);
	f->view = (struct queue_view){.head = &f->head,
				      .head_index = HEAD_INDEX,
				      .rows = &f->rows,
				      .leases = f->leases,
				      .lease_count = read_leases(f),
				      .log = {1 + strspn(s->log, "-"),
					      LAST_INDEX, find, find_data, f},
				      .is_paused = s->is_paused,
				      .is_full = s->is_full};
}

static void
make_input(struct fixture *f)
{
	const struct situation *const s = f->situation;

	f->in = (struct queue_input){
		.takes = f->take_list,
		.changes = f->change_list,
		.change_count = s->change.kinds != 0 || s->change.job != 0,
		.erased = &s->erased,
		.erased_count = s->erased != 0,
		.cut = s->cut,
		.claim = HEAD_INDEX,
		.cancelled_kept = 2,
		.now_ms = s->now_ms != 0 ? s->now_ms : NOW_MS};
	for (size_t i = 0; i < LEN(s->takes) && s->takes[i].lease != 0; i++) {
		const struct queue_outcome *const o = s->takes[i].outcomes;

		f->takes[i] = (struct queue_take){
			.lease = s->takes[i].lease,
			.outcomes = o,
			.outcome_count = o[1].claim != 0 ? 2 : o[0].claim != 0,
			.most = s->takes[i].most,
			.leaves = s->takes[i].leaves};
		f->take_list[f->in.take_count++] = &f->takes[i];
	}
	f->change = (struct queue_change){
		.verb = s->change.verb,
		.kinds = s->change.kinds,
		.seen = s->change.seen,
		.jobs = s->change.job != 0 ? &s->change.job : nullptr,
		.job_count = 1,
		.before = UINT64_MAX};
	f->change_list[0] = &f->change;
}

/* ---- the result, as text ---- */

static void
begin_item(struct bytes *out, const char *text)
{
	bytes_printf(out, "%s%s", out->len > 0 ? "; " : "", text);
}

static void
hide_details(struct queue_head *h)
{
	h->ok_ms = h->ok_began_ms = h->failed_after = h->team_count = 0;
	h->prefers_due = false;
	for (size_t i = 0; i < h->range_count; i++)
		h->ranges[i].since_ms = h->ranges[i].counts.team = 0;
}

static void
put_write(struct bytes *out, const struct queue_plan *p,
	  const struct queue_write *w)
{
	static const char *const kinds[] = {
		[WRITE_RECORD] = "record ",
		[WRITE_SAME_RUN] = "same run ",
		[WRITE_FAILED] = "failed ",
		[WRITE_COPY] = "copy ",
		[WRITE_COPY_FAILED] = "copy failed ",
		[WRITE_HEAD] = "head ",
		[DELETE_RECORD] = "delete record ",
		[DELETE_FAILED] = "delete failed ",
		[DELETE_COPY] = "delete copy ",
		[DELETE_LEASE] = "delete lease ",
	};
	static const char *const states[] = {
		[RECORD_AGAIN] = "again",
		[RECORD_WAITING] = "waiting",
		[RECORD_FAILED] = "failed",
		[RECORD_CANCELLED] = "cancelled",
	};
	const struct queue_record *const r = &w->record;

	begin_item(out, kinds[w->kind]);
	if (w->kind == WRITE_HEAD)
		queue_head_format(&p->head, out);
	else
		bytes_append_u64(out, w->index);
	if (r->state != RECORD_NONE)
		bytes_printf(out, " %s %d/%d/%d", states[r->state],
			     r->counts.failed, r->counts.lost,
			     r->counts.stopped);
	if (r->wait_ms != 0)
		bytes_printf(out, " for %" PRIu64, r->wait_ms);
}

static const char *
verdict_of(const struct queue_take *t)
{
	if (t->is_settled)
		return t->is_idle ? "idle" : "settled";
	if (t->has_skipped)
		return "skipped";
	return t->is_granted ? "granted" : "unsettled";
}

static void
put_change(struct bytes *out, const struct change_result *r)
{
	begin_item(out, "changed ");
	bytes_append_u64(out, r->count);
	if (r->erased != 0)
		bytes_printf(out, ", erased %" PRIu64, r->erased);
	if (!r->is_complete)
		bytes_printf(out, " up to %" PRIu64, r->after);
}

static void
step_gives_what_is_expected(void **state)
{
	struct fixture f = {.situation = *state};
	struct bytes out = {};
	struct queue_plan p;

	make_view(&f);
	make_input(&f);
	p = queue_step(&f.view, &f.in);
	if (!f.situation->shows_all)
		hide_details(&p.head);
	for (size_t i = 0; i < p.write_count; i++)
		put_write(&out, &p, &p.writes[i]);
	if (p.wake_ms != UINT64_MAX) {
		begin_item(&out, "wake ");
		bytes_append_u64(&out, p.wake_ms);
	}
	for (size_t i = 0; i < f.in.take_count; i++)
		begin_item(&out, verdict_of(&f.takes[i]));
	if (f.in.change_count > 0)
		put_change(&out, &f.change.result);
	replace_all(&out, '\n', '|');
	bytes_append_char(&out, '\0');
	assert_string_equal((const char *)out.data, f.situation->expected);
	bytes_close(&out);
	queue_plan_close(&p);
	queue_head_close(&f.head);
	job_rows_close(&f.rows);
}

static void
job_needs_its_entry_until_its_failed_key_is_written(void **state)
{
	struct situation s = {
		.log = "jj",
		.head = "next=3 known=1|1:1 worker=50 claim=80 due",
		.keys = {{1, RECORD(2, 0, "aside"), .record = NEWER},
			 {2, RECORD(1, 0, "waits"), .record = OLDER}}};
	struct fixture f = {.situation = &s};

	(void)state;
	make_view(&f);
	assert_int_equal(queue_view_uncopied(&f.view, 1, 3)->job, 1);
	assert_int_equal(queue_view_uncopied(&f.view, 2, 3)->job, 2);
	assert_null(queue_view_uncopied(&f.view, 1, 1));
	s.keys[0].failed = NEWER + 1;
	read_rows(&f);
	assert_null(queue_view_uncopied(&f.view, 1, 2));
	queue_head_close(&f.head);
	job_rows_close(&f.rows);
}

int
main(void)
{
	static struct situation copies[LEN(situations)];
	struct CMUnitTest tests[LEN(situations) + 1] = {
		[LEN(situations)] = cmocka_unit_test(
			job_needs_its_entry_until_its_failed_key_is_written)};

	for (size_t i = 0; i < LEN(situations); i++) {
		copies[i] = situations[i];
		tests[i] = (struct CMUnitTest){
			.name = copies[i].name,
			.test_func = step_gives_what_is_expected,
			.initial_state = &copies[i]};
	}
	return unit_run("queue_step", tests, LEN(tests));
}
