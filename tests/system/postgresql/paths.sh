#!/bin/sh
# paths.sh - print the variables with which Patroni and PostgreSQL run below ROOT
#
# ROOT is what unpack.sh has made, or empty if they are installed.
set -eu

root=$1
postgres=$(printf '%s\n' "$root"/usr/lib/postgresql/*/bin | sort -V | tail -n 1)
printf '%s\n' "PG_BIN=$postgres" "PYTHONPATH=$root/usr/lib/python3/dist-packages" \
	"LD_LIBRARY_PATH=$root/usr/lib/$(cc -print-multiarch)"
