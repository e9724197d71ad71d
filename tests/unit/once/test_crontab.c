/* test_crontab.c - a crontab's lines, the names of its jobs, and its faults. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "once/crontab.h"
#include "once/zone.h"

#define HEAD                                                                   \
	"SHELL=/usr/bin/raft-once\n* * * * * root raft-once --crontab shop\n"

/* 2027-02-01 12:00 UTC. */
#define NOON_MS UINT64_C(1801483200000)

static struct crontab
parsed(const char *text)
{
	struct crontab t;

	zone_enter("UTC");
	crontab_parse(&t, "FILE", nullptr, mem_strdup(text), strlen(text));
	return t;
}

static void
name_is_the_program_and_never_an_argument(void **state)
{
	static const char *const rows[][2] = {
		{"/usr/bin/pg_dump shop | gzip", "pg_dump-"},
		{"backup>log", "backup-"},
		{"~/bin/sync.sh", "sync.sh-"},
		{"cd /srv/shop && php artisan", "php-"},
		{"cd '/my shop'&&./run", "run-"},
		{"cd /srv; run", "cd-"},
		{"PGPASSWORD=secret A= pg_dump", "pg_dump-"},
		{"P='a secret' Q=\"b \\\" secret\" R=c\\ secret dump", "dump-"},
		{"P=$(echo a secret) dump", "job-"},
		{"P=`echo a secret` dump", "job-"},
		{"P=${A:-a secret} dump", "job-"},
		{"P=$'a\\' secret' dump", "job-"},
		{"P=\"$A b$\" dump", "dump-"},
		{"P='a secret dump", "job-"},
		{"P=secret; dump", "job-"},
		{"$HOME/bin/dump", "job-"},
		{"\"/my bin/dump\"", "job-"},
		{"(dump)", "job-"},
		{". /etc/profile; dump", "job-"},
		{"dump # job: two words", "dump-"},
		{"dump# job: glued", "job-"},
		{"dump # job: nightly", "nightly"},
		{"dump\t#job:a.b-c  %input # job: other", "a.b-c"},
	};

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		char *const command = line_command(rows[i][0]);
		const size_t len = strlen(rows[i][1]);
		char name[LINE_NAME_BYTES];

		line_name("root", command, name);
		if (strncmp(name, rows[i][1], len) != 0 ||
		    strlen(name) != len + (rows[i][1][len - 1] == '-' ? 6 : 0))
			fail_msg("%s is named %s", command, name);
		mem_free(command);
	}
}

/* The cluster stores them. */
static void
names_never_change(void **state)
{
	char name[LINE_NAME_BYTES];

	(void)state;
	line_name("backup", "pg_dump shop | gzip >/var/backups/shop.gz", name);
	assert_string_equal(name, "pg_dump-057819");
	line_name("root", "pg_dump shop | gzip >/var/backups/shop.gz", name);
	assert_string_not_equal(name, "pg_dump-057819");
}

static void
line_is_found_in_the_form_of_each_cron(void **state)
{
	/* The text; then what Debian's cron, cronie and BusyBox pass. */
	static const char *const rows[][4] = {
		{"a  b ", "a  b ", "a  b ", "a  b"},
		{"a", "  \ta", "a", "a"},
		{"date +\\%F", "date +%F", "date +%F", "date +\\%F"},
		{"mail%Hi%", "mail", "mail", "mail%Hi%"},
		{"a \\\\n \\n", "a \\n \\n", "a \\\\n \\n", "a \\\\n \\n"},
		{"a \\\\%b", "a \\", "a \\\\", "a \\\\%b"},
		{"a # job: b", "a # job: b", "a # job: b", "a"},
		{"a\\", "a\\", "a\\", "a\\"},
	};

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		for (size_t form = 1; form < 4; form++) {
			if (line_form_of(rows[i][0], rows[i][form]) ==
			    FORM_NONE)
				fail_msg("%s is not %s", rows[i][form],
					 rows[i][0]);
		}
		assert_int_equal(line_form_of(rows[i][0], "a b"), FORM_NONE);
	}
}

static void
variables_are_read_as_cron_reads_them(void **state)
{
	/* A line, and the value that it gives to A; null: it sets no variable.
	 */
	static const char *const rows[][2] = {
		{"A=b c \t\r", "b c"}, {" \tA = b=#c", "b=#c"},
		{"A=\" b \"", " b"},   {"'A'='b' ", "b"},
		{"A=\"'b'\"", "b"},    {"A=\"\"", ""},
		{"A=b\"", "b\""},      {"A=\"b", nullptr},
		{"A='b' c", nullptr},  {"A B=c", nullptr},
		{"#A=b", nullptr},
	};

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		char text[256];
		struct crontab t;
		const char *value;

		snprintf(text, sizeof text, "%s\n" HEAD, rows[i][0]);
		t = parsed(text);
		value = crontab_variable(&t, t.duty, "A");
		if (rows[i][1] == nullptr)
			assert_null(value);
		else
			assert_string_equal(value, rows[i][1]);
		crontab_close(&t);
	}
}

static void
lines_with_one_user_and_command_are_one_job(void **state)
{
	struct crontab t =
		parsed("SHELL=/bin/bash\n0 1 * * * ann report\n"
		       "SHELL = \"/opt/raft-once\"\n"
		       "*\t* * * *\troot\t/opt/raft-once --message --zone UTC "
		       "--grace=2h --crontab=shop # note\n"
		       "0 9 * * * ann report%first\n0 9 * * * bob report\n"
		       "SHELL=/bin/zsh\nSHELL=/opt/raft-once\n"
		       "@hourly\tann  report %second\n@reboot ann report\n");
	const struct crontab_line *line =
		crontab_find_line(&t, "ann", "report", NOON_MS);

	(void)state;
	assert_int_equal(t.fault_count, 0);
	assert_string_equal(t.name, "shop");
	assert_string_equal(t.zone, "UTC");
	assert_int_equal(t.grace_ms, 120 * MINUTE_MS);
	assert_true(t.wish.stores_message);
	assert_int_equal(t.job_count, 2);
	assert_int_equal(line->number, 9);
	assert_string_equal(line->shell, "/bin/zsh");
	assert_string_equal(crontab_find_job(&t, line->name)->timetable.text,
			    "0 9 * * *|0 * * * *");
	line = crontab_find_line(&t, "bob", "report", NOON_MS);
	assert_string_equal(line->shell, "/bin/bash");
	assert_null(crontab_find_line(&t, "root", "report", NOON_MS));
	crontab_close(&t);
}

static void
comment_tells_two_lines_apart(void **state)
{
	struct crontab t =
		parsed(HEAD "*/5 * * * * root x # job: five\n@hourly root x\n"
			    "@daily root y # jobs of the shop\n");

	(void)state;
	assert_int_equal(t.fault_count, 0);
	assert_int_equal(crontab_find_line(&t, "root", "x", NOON_MS)->number,
			 4);
	assert_int_equal(
		crontab_find_line(&t, "root", "x # job: five", NOON_MS)->number,
		3);
	crontab_close(&t);
}

static void
fault_names_its_line_and_reaches_no_further_than_needed(void **state)
{
	static const struct {
		const char *text;
		enum fault_reach reach;
		const char *says;
	} rows[] = {
		{HEAD "0~30 * * * * root a\n", FAULT_LINE,
		 "line 3: bad minute \"0~30\""},
		{"0~30 * * * * root a\n" HEAD, FAULT_REMARK,
		 "line 1: bad minute"},
		{HEAD "* * * * * root\n", FAULT_LINE,
		 "line 3: the command is missing"},
		{HEAD "* * * * * root a\r\n", FAULT_LINE,
		 "line 3: it ends with a carriage"},
		{HEAD "\r\n", FAULT_LINE, "line 3: it ends with a carriage"},
		{HEAD "* * * * * root a", FAULT_LINE,
		 "line 3: the newline at its end"},
		{HEAD "A=b", FAULT_REMARK, "line 3: the newline at its end"},
		{HEAD "@daily root a # job: two words\n", FAULT_REMARK,
		 "line 3: its name is not used"},
		{HEAD "MAILTO=\n", FAULT_REMARK, "line 3: write MAILTO=\"\""},
		{HEAD "* * * * * a*b c\n", FAULT_LINE,
		 "line 3: the user's name"},
		{HEAD "SHELL=/bin/sh\n@daily root a\n", FAULT_LINE,
		 "line 4 runs on every host, as line 3 sets SHELL"},
		{HEAD "@daily a x # job: u\n@daily a y # job: u\n", FAULT_LINE,
		 "line 3: lines 3 and 4 have the name \"u\", but different "
		 "commands"},
		{HEAD "CRON_TZ=UTC\n@daily root a\n", FAULT_FILE,
		 "line 3: CRON_TZ needs --zone"},
		{HEAD "@daily root -n a\n", FAULT_LINE,
		 "line 3: options before the command"},
		{HEAD "0 0 * * mon-sun root a\n", FAULT_REMARK,
		 "line 3: a range that runs backwards"},
		{HEAD "0 5,22-2 * * * root a\n", FAULT_REMARK,
		 "line 3: a range that runs backwards"},
		{HEAD "0 0 30 2 * root a\n", FAULT_REMARK,
		 "line 3: no time matches"},
		{HEAD "RANDOM_DELAY=30\n@daily root a\n", FAULT_REMARK,
		 "line 4: with its RANDOM_DELAY"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab a "
		 "--zone=UTC\n"
		 "CRON_TZ=UTC\n@daily root a\nCRON_TZ=Asia/Tokyo\n@daily root "
		 "b\n",
		 FAULT_REMARK, "line 6: its CRON_TZ must be"},
		{HEAD HEAD, FAULT_FILE,
		 "line 4: it is a second --crontab line"},
		{"\xef\xbb\xbf"
		 "A=b\n" HEAD,
		 FAULT_REMARK, "line 1: it begins with a byte order mark"},
		{"", FAULT_FILE, "it has no --crontab line"},
		{"* * * * * root raft-once --crontab a\n", FAULT_REMARK,
		 "line 1: --crontab needs SHELL"},
		{"SHELL=raft-once\r\n* * * * * root raft-once --crontab a\r\n",
		 FAULT_FILE, "line 2: it ends with a carriage"},
		{"SHELL=raft-once\n*/2 * * * * root raft-once --crontab a\n",
		 FAULT_FILE, "line 2: --crontab needs the schedule"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab\n",
		 FAULT_FILE, "line 2: --crontab needs a name"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab a/b\n",
		 FAULT_FILE, "line 2: --crontab needs a name"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab a >log\n",
		 FAULT_FILE, "line 2: --crontab takes only"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab a "
		 "--grace=5s\n",
		 FAULT_FILE, "line 2: --grace is not between"},
		{"SHELL=raft-once\n* * * * * root raft-once --crontab a "
		 "--zone=Berlin\n",
		 FAULT_FILE, "line 2: --zone: "},
	};

	(void)state;
	for (size_t i = 0; i < LEN(rows); i++) {
		struct crontab t = parsed(rows[i].text);

		if (t.fault_count == 0 || t.faults[0].reach != rows[i].reach ||
		    strstr(t.faults[0].text, rows[i].says) != t.faults[0].text)
			fail_msg("row %zu: %s", i,
				 t.fault_count > 0 ? t.faults[0].text
						   : "no fault");
		crontab_close(&t);
	}
}

static void
file_in_utf16_is_named_as_such(void **state)
{
	static const char text[] = "\xff\xfe#\0 \0a\0\n\0";
	struct crontab t;

	(void)state;
	crontab_parse(&t, "FILE", nullptr, mem_dup(text, sizeof text),
		      sizeof text - 1);
	assert_int_equal(t.fault_count, 1);
	assert_non_null(
		strstr(t.faults[0].text, "line 1: the file is in UTF-16"));
	crontab_close(&t);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(name_is_the_program_and_never_an_argument),
		cmocka_unit_test(names_never_change),
		cmocka_unit_test(line_is_found_in_the_form_of_each_cron),
		cmocka_unit_test(variables_are_read_as_cron_reads_them),
		cmocka_unit_test(lines_with_one_user_and_command_are_one_job),
		cmocka_unit_test(
			fault_names_its_line_and_reaches_no_further_than_needed),
		cmocka_unit_test(comment_tells_two_lines_apart),
		cmocka_unit_test(file_in_utf16_is_named_as_such),
	};

	return unit_run("crontab", tests, LEN(tests));
}
