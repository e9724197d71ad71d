import json, os, select, signal, sys, time, traceback
import raftkit

def area(width, height):
    return width * height

FUNCTIONS = {"area": area}

def submit(id, name, *args, limit=60, delay=None):
    task = json.dumps([id, name, args, limit])
    return raftkit.append(task, key="tasks", delay=delay)

def result(id, wait=300):
    key, end = f"result/{id}", time.monotonic() + wait
    head = f"[{json.dumps(id)},".encode()
    with (raftkit.table(key) as done,
          raftkit.table("tasks/failed/*") as failed):
        while key not in done:
            if any(e.data.startswith(head) for e in failed.values()):
                for job in raftkit.failed("tasks"):
                    if job.data and job.data.startswith(head):
                        raise RuntimeError(job.reason, job.message)
            if (left := end - time.monotonic()) <= 0:
                raise TimeoutError(f"there is no {key}")
            select.select([done, failed], [], [], left)
            done.update()
            failed.update()
    raftkit.delete(key)
    return json.loads(done[key].data)

def run(id, name, args, limit):
    function = FUNCTIONS[name]
    signal.setitimer(signal.ITIMER_REAL, limit or 0)
    value = function(*args)
    signal.alarm(0)
    try:
        raftkit.append(json.dumps(value), key=f"result/{id}")
    except (TypeError, ValueError, raftkit.Rejected,
            raftkit.UsageError) as error:
        raise raftkit.NoRetry(error)

if __name__ == "__main__":
    try:
        run(*json.load(sys.stdin))
    except BaseException as error:
        traceback.print_exc()
        print(type(error).__name__ + ":", *str(error).split(),
              file=sys.stderr)
        os._exit(65 if isinstance(error, raftkit.NoRetry) else 1)
    os._exit(0)  # Do not wait for threads.
