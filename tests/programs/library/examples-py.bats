#!/usr/bin/env bats

# The example programs in Python.

load examples-all

@test "examples: those in Python work when they are killed, or run twice at once" {
	all_work py
}

@test "examples: the structures of the module are those of the headers" {
	printf '#include "%s"\n' "$ROOT"/lib/include/raftkit*.h >layout.c
	python3 - >>layout.c <<-'END'
		import ctypes, re
		from raftkit import _c
		for name, c in vars(_c).items():
		    if hasattr(c, "_fields_"):
		        s = "struct rk" + re.sub("([A-Z])", r"_\1", name).lower()
		        print(f'_Static_assert(sizeof({s}) == {ctypes.sizeof(c)}, "");')
		        for f, _ in c._fields_:
		            at = getattr(c, f).offset
		            print(f'_Static_assert(offsetof({s}, {f}) == {at}, "");')
	END
	grep -q 'struct rk_member, ready_fd' layout.c
	cc -c layout.c
}
