/* tokens.inc - files with a token, after the token that they hold.
 *
 * The library and the module for Patroni must agree; the tests of both read
 * this table. One row a line, with escapes that C and Python share. Each `@`
 * stands for 32 hexadecimal digits. */

ROW("rk_@@", "rk_@@")
ROW("rk_@@", "\r\n\r\n\t rk_@@ \r\n\r\n")
ROW("rk_@@", "\357\273\277rk_@@\r\n")
ROW("rk_@@", "# Not rk_@00000000000000000000000000000000\rrk_@@ # 1\r")
ROW("rk_@@", "># Not rk_@00000000000000000000000000000000\nrk_@@")
ROW("rk_@@", "# \374ber\nrk_@@")
ROW("rk_@@", "\"rk_@@\"\n")
ROW("rk_@@", "'rk_@@")
ROW("rk_@@", "`rk_@@`")
ROW("rk_@@", "\342\200\234rk_@@\342\200\235\302\240")
ROW("rk_@@", "rk_@\n@\n")
ROW("rk_@@", "> rk_@\r\n>\r\n>  @")
ROW("rk_@@", "rk_@\\\n\t@")
ROW("rk_@@", "rk_@\302\255@")
ROW("rk_@@", "work_secret=rk_@@\n")
ROW("rk_@@", "rk_token = rk_@@\n")
ROW("rk_@@", "Authorization: Bearer rk_@@\n")
ROW("rk_@@", "{\"name\":\"ann\",\"token\":\"rk_@@\"}\n")
ROW("rk_@@", "Hello\n\nrk_@@.\n\nbe careful\n")

ROW("c2VjcmV0+/==", "# Ours.\n\"c2VjcmV0+/==\"\nmore text")
ROW("rk_mine", "rk_mine # Ours.")
ROW("ab", "\377\376a\0b\0\r\0\n\0")
ROW("ab", "\376\377\0a\0b")
ROW("ab", "a\0b\0")
ROW("ab", "\0a\0b")

ROW("refused", "")
ROW("refused", "\n\"\"\n")
ROW("refused", "# rk_@@")
ROW("refused", "rk_@@0")
ROW("refused", "rk_@\n")
ROW("refused", "rk_")
ROW("refused", "rk_@ and more")
ROW("refused", "two words")
ROW("refused", "{}")
ROW("refused", "-----BEGIN PRIVATE KEY-----\n@")
ROW("refused", "\377\376a")
