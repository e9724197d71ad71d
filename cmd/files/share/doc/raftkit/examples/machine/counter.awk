# counter.awk - counters: NAME adds 1, NAME 5 adds 5, NAME 0 only reads
#
# With mawk, an entry that contains a NUL stops the service, until you skip that entry.
{
	count[$1] += NF > 1 ? $2 : 1
	printf "%.0f\n", count[$1]
}
