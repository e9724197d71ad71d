"""run - damages clusters, class by class, and prints TAP; started by run.sh.

In the environment: each class gets COUNT seeds, from SEED on; ONLY has patterns
of their names. No case begins after LIMIT seconds. JOBS_DAMAGE run at a time. A
cluster gets PATIENCE seconds for each thing that has to come.
"""

import collections
import concurrent.futures
import ctypes
import fnmatch
import os
import random
import shutil
import subprocess
import sys
import time
import traceback

import report
import template
from cluster import PATIENCE_S
from damage import CLASSES
from trial import Trial

CLONE_NEWNET = 0x40000000

Result = collections.namedtuple('Result', 'name seed outcome is_whole lost why')


def setting(name, default):
    return int(os.environ.get(name) or default)


def enter_own_network():
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), 'unshare')
    subprocess.run(('ip', 'link', 'set', 'lo', 'up'), check=True)


def run_case(top, name, seed, patience, end):
    """The result of a case, or None if it is too late to begin."""
    if time.time() > end:
        return None
    kind = random.Random(f'{name} {seed}').choice(template.KINDS)
    place = f'{top}/{name.replace("/", "-")}-{seed}'
    try:
        trial = Trial(name, seed, template.Template(f'{top}/{kind}'), place,
                      patience)
        return Result(name, seed, trial.run(), trial.is_whole,
                      len(trial.lost), trial.explain())
    except Exception:  # It is a fault of the test, and must be seen.
        return Result(name, seed, 'error', None, 0, traceback.format_exc())
    finally:
        shutil.rmtree(place, ignore_errors=True)


def main(top):
    known = report.read_known()
    first, count = setting('SEED', 1), setting('COUNT', 1)
    end = time.time() + setting('LIMIT', 10 ** 9)
    only = (os.environ.get('ONLY') or '*').split()
    cases = [(name, seed) for name in CLASSES for seed in
             range(first, first + count)
             if any(fnmatch.fnmatch(name, pattern) for pattern in only)]
    random.Random(first).shuffle(cases)
    print(f'# SEED={first}', flush=True)
    with concurrent.futures.ProcessPoolExecutor(
            setting('JOBS_DAMAGE', 8 * os.cpu_count()),
            initializer=enter_own_network) as pool:
        list(pool.map(template.make, [f'{top}/{x}' for x in template.KINDS],
                      template.KINDS))
        # To see that a known fault is still there takes less patience.
        done = concurrent.futures.as_completed([
            pool.submit(run_case, top, name, seed,
                        setting('PATIENCE', 10 if name in known else PATIENCE_S),
                        end)
            for name, seed in cases])
        results = (x.result() for x in done)
        return report.show((x for x in results if x), known)


if __name__ == '__main__':
    sys.exit(main(sys.argv[1]) > 0)
