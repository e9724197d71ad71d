#!/usr/bin/env bats
#
# "Functions as jobs" of raftkit-recipes(7). ../system/recipes runs it as a service.

load recipes

setup() {
	provide_library
	mkdir -p srv/tasks
	PYTHONPATH+=:$PWD/srv/tasks
	code functions/tasks.py | sed 's/^FUNCTIONS = {/import mine\n&**vars(mine), /' >srv/tasks/tasks.py
	cat >srv/tasks/mine.py <<-'END'
		import concurrent.futures, datetime, os, signal, subprocess, sys, threading, time
		import raftkit

		class ApiError(Exception):
		    def __init__(self, status, body):
		        super().__init__(f"{status}\n{body}")

		def throw(error):
		    raise error

		def linger():
		    threading.Thread(target=time.sleep, args=[3600]).start()
		    subprocess.Popen(["sleep", "3600"])

		def hang():
		    signal.signal(signal.SIGTERM, signal.SIG_IGN)
		    time.sleep(3600)

		def pooled():
		    with concurrent.futures.ProcessPoolExecutor(2) as pool:
		        return sum(pool.map(abs, [-20, -22]))

		def held():
		    while not os.path.exists("go"):
		        time.sleep(0.05)
		    return "finished"

		def do(id, code):
		    with open(f"{id}.tries", "a") as file:
		        print(os.getpid(), file=file)
		    return eval(code)

		def echo(value):
		    return value
	END
	cat >srv/tasks/checks.py <<-'END'
		import os, raftkit, tasks

		def submit(id, code, limit=3600):
		    tasks.submit(id, "do", id, code, limit=limit)

		def result(id):
		    return tasks.result(id, int(os.environ["RAFT_TIMEOUT"][:-1]))

		def failure(id):
		    try:
		        exit(f"{id} has the result {result(id)}")
		    except RuntimeError as error:
		        return error.args

		def tries(id):
		    return len(set(open(f"{id}.tries")))

		def same(got, wanted):
		    assert got == wanted, got
	END
	cluster_start 1
	start_worker
}

start_worker() {
	bash -c "$(unit_command functions/tasks.service |
		sed 's/--backoff=10s/--backoff=10ms --ttl=3s/')" 2>>worker.log 3>&- &
	worker=$!
}

teardown() {
	touch go
	kill "$worker" || :
	wait "$worker" || :
	cluster_stop
}

call() {
	python3 -c "from checks import *; $(cat)"
}

@test "functions: the caller gets its result, with any text, and the result is then deleted" {
	[ "$(code uuid4 | python3)" = 42 ]
	awkward_entries set
	call <<-'END'
		texts = {n: os.fsdecode(open(f"set/{n}", "rb").read()) for n in os.listdir("set")}
		for name, text in texts.items():
		    tasks.submit(name, "echo", text)
		same({name: result(name) for name in texts}, texts)
		submit("pool", "pooled()")
		submit("thread", "linger()", limit=None)
		same([result("pool"), result("thread")], [42, None])
		same(raftkit.keys("result/*"), {})
	END
	[ ! -e ran ]
}

@test "functions: an exception or a crash ends each of three attempts, and reaches the caller" {
	call <<-'END'
		cases = {
		    "1": ("throw(ApiError(503, 'later'))", "status 1", "ApiError: 503 later"),
		    "12": ("sys.exit(0)", "status 1", "SystemExit: 0"),
		    "threads": ("linger() or 1 / 0", "status 1", "ZeroDivisionError: division by zero"),
		    "type": ("throw(TypeError('mine'))", "status 1", "TypeError: mine"),
		    "crash": ("linger() or os.kill(os.getpid(), 9)", "signal 9", ""),
		}
		for id, (code, *_) in cases.items():
		    submit(id, code)
		for id, (_, *reason) in cases.items():
		    same([*failure(id), tries(id)], [*reason, 3])
	END
}

@test "functions: the time limit ends an attempt that ignores SIGTERM" {
	call <<-'END'
		submit("hangs", "hang()", limit=0.3)
		same(failure("hangs"), ("signal 14", ""))
		for pid in open("hangs.tries"):
		    assert not os.path.exists(f"/proc/{int(pid)}")
	END
}

@test "functions: NoRetry and a result that cannot be stored fail the job after one attempt" {
	call <<-'END'
		cases = {
		    "refused": ("throw(raftkit.NoRetry('no such user'))", "no such user"),
		    "date": ("datetime.date.today()", "not JSON serializable"),
		    "huge": ("'x' * 2**25", ""),
		    "large": ("'x' * (2**20 - 1)", "1048576"),
		}
		for id, (code, _) in cases.items():
		    submit(id, code)
		for id, (_, text) in cases.items():
		    assert text in failure(id)[1], failure(id)
		    same(tries(id), 1)
		submit("fits", "'x' * (2**20 - 2)")
		same(len(result("fits")), 2**20 - 2)
	END
	raft-each -g tasks --drop --all
	call <<<'same(raftkit.failed("tasks"), [])'
}

@test "functions: a job can be delayed and cancelled, and a wait can end" {
	call <<-'END'
		assert raftkit.cancel(tasks.submit("never", "area", 1, 1, delay=600))
		tasks.submit("later", "area", "ab", 2, delay=0.2)
		tasks.submit("unknown", "volume", delay=0.2)
		same(result("later"), "abab")
		same(failure("unknown"), ("status 1", "KeyError: 'volume'"))
		try:
		    exit(f"it has the result {tasks.result('never', wait=0.1)}")
		except TimeoutError:
		    pass
	END
}

@test "functions: a stop lets the running job finish" {
	call <<<'submit("last", "held()"); submit("other", "held()")'
	wait_for test -s last.tries
	call <<<'assert raftkit.queues()["tasks"].left == 2'
	kill "$worker"
	sleep 0.5
	touch go
	wait "$worker" || [ $? = 143 ]
	call <<<'same([result("last"), tries("last")], ["finished", 1])'
}

@test "functions: another worker runs the job of one that has died" {
	call <<<'submit("orphan", "held()")'
	wait_for test -s orphan.tries
	kill -KILL "$worker"
	wait_for test ! -e "/proc/$(<orphan.tries)"
	touch go
	start_worker
	call <<<'same([result("orphan"), tries("orphan")], ["finished", 2])'
}
