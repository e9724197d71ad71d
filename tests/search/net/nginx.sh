#!/bin/sh
# nginx.sh - start nginx in front of members 1 to COUNT: nginx.sh DIR COUNT
#
# It has a port for each, and default settings but for its files, which are in
# DIR. Returns when it listens; it ends with the namespace of its process.
set -eu

dir=$1/nginx
mkdir "$dir"
{
	printf 'user root; pid pid; events {}\nhttp {\naccess_log access.log;\n'
	for kind in client_body proxy fastcgi uwsgi scgi; do
		printf '%s_temp_path %s;\n' "$kind" "$kind"
	done
	for id in $(seq "$2"); do
		printf 'server { listen 10.9.0.254:%d;\n' $((7400 + id))
		printf 'location / { proxy_pass http://10.9.0.%d:7400; } }\n' "$id"
	done
	printf '}\n'
} >"$dir/nginx.conf"
PATH=$PATH:/usr/sbin:build/debian/nginx/usr/sbin
exec nginx -p "$dir" -c nginx.conf -e error.log
