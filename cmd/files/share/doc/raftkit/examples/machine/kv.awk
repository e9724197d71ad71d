# kv.awk - a key-value store: set KEY VALUE, get KEY, cas KEY OLD NEW
#
# Run it with awk -W interactive -f kv.awk: else mawk waits until it has more.
# With mawk, an entry that contains a NUL stops the service, until you skip that entry.
BEGIN { FS = "[ ]" }
$1 == "set" && NF >= 3 {
	value[$2] = substr($0, length($1 $2) + 3)
	print "ok"
	next
}
$1 == "get" && NF >= 2 {
	print value[$2]
	next
}
$1 == "cas" && NF == 4 {
	# As texts: as numbers, 1 and 1.0 would be the same.
	is_old = (value[$2] "" == $3 "")
	if (is_old)
		value[$2] = $4
	print is_old ? "ok" : "no"
	next
}
{ print "unknown command" }
