/* frames.inc - what may precede a pasted secret, and what may follow it.
 *
 * The library and raft-setup must agree; the tests of both read this table. One
 * row a line, with escapes that C and printf(1) share. */

{"", ""},
{"", "\n"},
{"\r\n\r\n\t ", " \r\n\r\n"},
{"# Not rk_0123456789abcdef0f1e2d3c4b5a697800000000000000000000000000000000\r", " # 1\r"},
{"\"", "\"\n"},
{"'", "'"},
{"work_secret=", "\n"},
{"Here it is, see http://wiki:\n\n> ", ".\n\nbe careful\n"},
