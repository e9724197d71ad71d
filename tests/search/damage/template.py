"""template - the stopped cluster that each case begins with a copy of.

DIR/now has it, DIR/old has it as it was earlier, and DIR/truth has the lines of
all its entries. The data are always the same, but for times and terms. So are the
snapshots, and where the logs begin: the members take none by themselves.
"""

import json
import os
import random
import re
import time
from contextlib import closing
from http.client import HTTPConnection

from cluster import IDS, PATIENCE_S, TRAILING, URLS, Cluster
from disk import LINE, copy

KINDS = ('first', 'forgotten')
NO_SNAPSHOTS = '--snapshot-logs-since-last=0'


class Template:
    def __init__(self, path):
        self.now, self.old = f'{path}/now', f'{path}/old'
        with open(f'{path}/truth', 'rb') as f:
            self.lines = {int(LINE.match(x)[1]): x for x in f}


class Writer:
    """Appends entries of all sorts, and notes what was acknowledged."""

    def __init__(self, cluster):
        self.cluster, self.rng = cluster, random.Random(1)
        self.acknowledged = {}

    def text(self):
        return '%x' % self.rng.getrandbits(self.rng.randrange(200, 4800))

    def append(self, *options, count=1):
        texts = [self.text() for _ in range(count)]
        out = self.cluster.must('raft-append', '--print=index', *options,
                                data='\n'.join(texts).encode() + b'\n')
        self.acknowledged.update(zip(map(int, out.split()), texts))

    def fill(self, count):
        self.append('-w', '20', count=count // 2)
        self.append('-w', '20', f'--session=s{len(self.acknowledged)}',
                    count=count - count // 2)
        for n in range(3):
            self.append('-k', f'table/{n}')
            self.append('-k', f'lease/{n}', '--ttl=1h')
        self.cluster.must('raft-lock', 'lock', '--', 'true')


def make(path, kind):
    """Make a template in the directory PATH: with the first file of a history,
    or with what remains after entries were forgotten and erased."""
    os.makedirs(f'{path}/now')
    cluster = Cluster(f'{path}/now')
    writer = Writer(cluster)
    gone, first = [], 1
    start(cluster)
    writer.fill(1100)
    take_snapshots(cluster)
    cluster.stop()
    copy(f'{path}/now', f'{path}/old')
    start(cluster)
    writer.fill(500)
    if kind == 'forgotten':
        first = 500
        gone = writer.rng.sample(range(1200, 1400), 3)
        cluster.must('raft-forget', '--erase', *map(str, gone))
        cluster.must('raft-forget', f'--before={first}')
        wait_for_logs(cluster, 'without what is erased',
                      lambda begins: begins[0] > max(gone))
    take_snapshots(cluster)
    writer.fill(300 if kind == 'first' else 900)
    take_snapshots(cluster)
    # Only the log has these. A running member holds them in memory for a moment.
    writer.append('-w', '20', count=50)
    cluster.must('raft-status', '--wait=healthy')
    wait_for_all(cluster, max(writer.acknowledged))
    cluster.stop()
    check_disks(cluster, first)
    lines = common_lines(cluster)
    check(writer.acknowledged, lines, gone, first)
    with open(f'{path}/truth', 'wb') as f:
        f.write(b''.join(lines.values()))


def start(cluster):
    """No program waits for long for members that do not listen yet."""
    cluster.start(options=[NO_SNAPSHOTS])
    cluster.must('raft-status', '--wait=healthy')


def wait_for_all(cluster: Cluster, index: int) -> None:
    """Wait until each member has applied that entry. In a healthy cluster it may
    still be on its way to one."""
    end = time.monotonic() + cluster.patience
    for i in IDS:
        while applied_by(i) < index:
            if time.monotonic() > end:
                raise RuntimeError(f'member {i} does not apply entry {index}')
            cluster.run('sleep', '0.1')


def applied_by(i: int) -> int:
    with closing(HTTPConnection(URLS[i].split('//')[1],
                                timeout=PATIENCE_S)) as member:
        member.request('GET', '/v1/status')
        return json.load(member.getresponse())['applied']


def take_snapshots(cluster):
    """Have all members take a snapshot, and wait until their logs have dropped
    what they need not have any more."""
    cluster.must('raft-status', '--wait=healthy')
    end = min(int(cluster.must('raft-snapshot', 'take', '-e', URLS[i])
                  .split(b'-')[0]) for i in IDS)
    wait_for_logs(cluster, f'of {TRAILING} entries before the snapshot',
                  lambda begins: all(x >= end - TRAILING for x in begins[1:]))


def wait_for_logs(cluster, what, is_right):
    """Wait until `is_right` is true for where the segments of each log begin."""
    end = time.monotonic() + cluster.patience
    while True:
        begins = {i: indexes(f'{cluster.top}/{i}/log', '.seg') for i in IDS}
        if all(map(is_right, begins.values())):
            return
        if time.monotonic() > end:
            raise RuntimeError(f'no logs {what}: segments begin at {begins}')
        cluster.run('sleep', '0.1')


def indexes(path, ending):
    """The indexes that names of files begin with."""
    return sorted(int(re.match(r'\d+', x)[0]) for x in os.listdir(path)
                  if x.endswith(ending))


def check_disks(cluster, first):
    """The log goes on where the last snapshot but one ends, so that this will do
    if the last one is damaged. Before the log are entries that only the history
    has, which begins with `first`."""
    for i in IDS:
        ends = indexes(f'{cluster.top}/{i}/snapshot', '.json')
        begin = indexes(f'{cluster.top}/{i}/log', '.seg')[0]
        if len(ends) < 2 or not first + 100 < begin <= ends[-2] + 1:
            raise RuntimeError(f'member {i} has snapshots at {ends}, and a log '
                               f'from {begin} on: no state for these cases')


def common_lines(cluster):
    """What all members have. While they end, some may begin another term, with
    an entry of its own."""
    lines = {}
    for i in IDS:
        cluster.must('raft-dump', '--check', f'{cluster.top}/{i}')
    dumps = [cluster.must('raft-dump', '-J', '--all', f'{cluster.top}/{i}')
             for i in IDS]
    for same in zip(*(x.splitlines(True) for x in dumps)):
        if len(set(same)) > 1:
            break
        lines[int(LINE.match(same[0])[1])] = same[0]
    return lines


def check(acknowledged, lines, gone, first):
    for index, text in acknowledged.items():
        if index >= first and index not in gone and \
                json.loads(lines[index])['data'] != text:
            raise RuntimeError(f'entry {index} is wrong before any damage')
