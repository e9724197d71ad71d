# examples.bash - compilers and Python, as if the library were installed

load "${BASH_SOURCE[0]%/*}/../helpers"

ROOT=$(cd "${BASH_SOURCE[0]%/*}/../../.." && pwd)
export EXAMPLES=$ROOT/cmd/files/share/doc/raftkit/examples/client

# A script in the test's PATH that runs COMMAND with its arguments.
provide() { # NAME COMMAND
	printf '#!/bin/sh\nPATH=%q exec %s "$@"\n' "$PATH" "$2" >"bin/$1"
	chmod +x "bin/$1"
}

# What a program without sanitizers must preload to use this library.
sanitizer_runtime() {
	case ${RAFTKIT_CC-} in
	*clang*address*) $RAFTKIT_CC "-print-file-name=libclang_rt.asan-$(uname -m).so" ;;
	*) ldd "$LD_LIBRARY_PATH/libraftkit.so.0" | awk '/lib[at]san/ { print $3 }' ;;
	esac
}

provide_library() {
	local c=${RAFTKIT_CC:-cc} strict='-Wall -Wextra -Wno-unused-parameter -Werror'
	cd "$BATS_TEST_TMPDIR" || return
	LD_LIBRARY_PATH=$(dirname "$(command -v raft-append)")/../lib
	export LD_LIBRARY_PATH PKG_CONFIG_PATH=$PWD
	export PYTHONPATH=$ROOT/lib/python PYTHONDONTWRITEBYTECODE=1
	printf '%s\n' 'Name: raftkit' 'Description: test' 'Version: 0' "Cflags: -I$ROOT/lib/include" \
		"Libs: -L$LD_LIBRARY_PATH -lraftkit" >raftkit.pc
	mkdir bin
	provide cc "$c $strict"
	provide c++ "$(sed 's/^cc/c++/; s/gcc/g++/; s/clang/&++/' <<<"$c") $strict"
	provide python3 "env ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$(sanitizer_runtime) \
		$(python3 -c 'import sys; print(sys.executable)')"
	PATH=$PWD/bin:$PATH
}

setup() {
	provide_library
}

# What a test has started is a job of its shell.
teardown() {
	local pid
	for pid in $(jobs -p); do
		kill -KILL "$pid" 2>/dev/null || true
	done
	cluster_stop
}
