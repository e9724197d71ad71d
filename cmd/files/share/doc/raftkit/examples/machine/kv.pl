#!/usr/bin/perl
# kv.pl - a key-value store: set KEY VALUE, get KEY, cas KEY OLD NEW
#
# With a secret WORD it also saves its state, for raft-node --save='WORD save %f'
# --load='WORD load %f' ... -- perl kv.pl WORD.
use strict;
use warnings;
use Storable;

my $word = shift // "\n";
my %value;

# The answer to the entry in $_.
sub answer {
	if (/^set (\S+) (.*)$/) {
		$value{$1} = $2;
		return 'ok';
	}
	return $value{$1} // '' if /^get (\S+)/;
	if (/^cas (\S+) (\S*) (\S+)$/) {
		return 'no' if ($value{$1} // '') ne $2;
		$value{$1} = $3;
		return 'ok';
	}
	return store(\%value, $1) && 'ok' if /^\Q$word\E save (.+)$/;
	return (%value = %{ retrieve($1) }) && 'ok' if /^\Q$word\E load (.+)$/;
	return 'unknown command';
}

# All entries that have come are answered at once, which is faster than one by one.
$| = 1;
my $input = '';
while (sysread STDIN, $input, 65536, length $input) {
	my @entries = split /\n/, $input, -1;
	$input = pop @entries;
	print map { answer() . "\n" } @entries;
}
