"""trial - one case: a cluster is damaged, started, and judged."""

import os
import random
import signal
import time

from cluster import IDS, URLS, Cluster
from damage import damage_entries, damage_files
from disk import LINE, LOG, REPEAT, Disk, copy, find_files

EIO = f'{os.environ["RAFTKIT_TESTS"]}/search/damage/eio.so'
assert os.path.exists(EIO), 'the dynamic linker would go on without it'
SCRUB = '--scrub=2s'
# What is whole nowhere is not waited for as long as the rest.
HOPELESS_S = 10
# So many new snapshots replace all that are damaged, however long each takes.
SNAPSHOTS = 10


class Trial:
    """The case of a name and a seed, in the directory TOP, which it makes."""

    def __init__(self, name, seed, template, top, patience):
        self.group, *self.damage = name.split('/')
        copy(template.now, top)
        self.disk = Disk(top, random.Random(f'{seed} {name}'))
        self.cluster = Cluster(top, {
            'LD_PRELOAD': EIO, 'DAMAGE_EIO': self.disk.rows}
            if 'unreadable' in self.damage else {})
        self.patience = patience    # From the damage on.
        self.old, self.lines = template.old, dict(template.lines)
        self.is_whole = None    # Whether each entry was whole somewhere.
        self.wrong, self.lost, self.unread = set(), set(), set()

    def run(self):
        """What became of the cluster."""
        c = self.cluster
        try:
            if self.group == 'file':
                damage_files(self.disk, self.old, *self.damage)
                self.look_for_whole()
            elif self.group == 'entry':
                self.damage_entries()
                self.read_directories()
            elif self.group == 'power-cut':
                self.cut_power()
            else:
                self.damage_running()
                c.stop()
            c.start(options=[SCRUB])
            return self.judge()
        finally:
            c.stop(how=signal.SIGKILL)

    def damage_entries(self):
        behind = damage_entries(self.disk, self.lines, *self.damage)
        self.look_for_whole()
        return behind

    def look_for_whole(self):
        whole = self.disk.whole_lines()
        self.is_whole = all(REPEAT.sub(b'}\n', line) in whole
                            for line in self.lines.values())
        self.cluster.patience = self.patience if self.is_whole else HOPELESS_S

    def read_directories(self):
        """Where one of two copies is damaged, raft-dump needs no member."""
        if self.damage[0] not in ('log', 'history'):
            return
        for i in IDS:
            if self.compare(f'{self.cluster.top}/{i}'):
                raise RuntimeError(f'raft-dump cannot read directory {i}')

    def cut_power(self):
        """Damage an entry that was acknowledged a moment before."""
        c = self.cluster
        c.start()
        c.wait_healthy()
        last = int(c.must('raft-append', '--print=index', 'acknowledged'))
        while not all(self.disk.find_entry(i, LOG, last) for i in IDS):
            c.watch()
        c.stop(how=signal.SIGKILL)
        before = max(self.lines)
        for path in find_files(f'{c.top}/1', LOG):
            for line in LINE.finditer(self.disk.read(path)):
                if before < int(line[1]) <= last:
                    self.lines[int(line[1])] = line[0]
        self.damage_entries()

    def damage_running(self):
        """Damage what members have open, and go on before anybody knows."""
        c = self.cluster
        c.start(options=[SCRUB] if self.group == 'read' else [])
        if not c.wait_healthy():
            raise RuntimeError('not healthy before the damage')
        # So that no file goes while it is looked for.
        c.send_signal(signal.SIGSTOP)
        behind = self.damage_entries()
        c.send_signal(signal.SIGCONT)
        if self.group == 'forget':
            self.forget(behind + 40)
        elif self.group == 'join':
            c.ids.append(4)
            c.start(4)
            c.wait_healthy()
        elif self.group == 'restart':
            for i in IDS:
                c.stop(i)
                c.start(i)
                c.wait_healthy()
        self.read()

    def forget(self, first):
        self.cluster.run('raft-forget', f'--before={first}')
        self.lines = {i: x for i, x in self.lines.items() if i >= first}
        # Snapshots follow.
        self.cluster.run('raft-append', '--print=none', '-w', '50',
                         data=b'more\n' * 700)

    # ---- judging ----

    def judge(self):
        """Wait for the members to mend their disks, and look at all they give.
        Ends as soon as nothing can change any more."""
        c = self.cluster
        is_healthy = c.wait_healthy()
        serves = is_healthy or \
            c.run('raft-append', '--print=none', 'more')[0] == 0
        if serves:
            self.read()
        else:
            for i in list(c.running):
                self.compare(URLS[i], '--stale', '-t', '2s',
                             until=lambda: False)
        is_sound = is_healthy and self.wait_sound()
        if is_sound:
            c.stop()
            c.start(options=[SCRUB])
            is_sound = c.wait_healthy()
            self.read()
        if c.crashed:
            return 'crash'
        if self.wrong:
            return 'wrong'
        if self.lost:
            return 'lost'
        if not serves or not c.has_majority():
            return 'out'
        if not is_healthy or c.ended:
            return 'down'
        return 'mended' if is_sound and not self.unread else 'damaged'

    def read(self):
        """Compare all entries of each member that runs with what was
        written."""
        c = self.cluster
        self.unread = set()
        for i in list(c.running):
            end = time.monotonic() + c.patience
            while self.compare(URLS[i]) and c.has_majority():
                if time.monotonic() > end:
                    self.unread.add(i)
                    break

    def compare(self, source, *options, until=None):
        """The exit status of raft-dump, whose entries are compared."""
        status, out = self.cluster.run('raft-dump', '-J', '--all', *options,
                                       source, until=until)
        given = {int(line[1]): line for line in LINE.finditer(out)}
        for index, line in self.lines.items():
            if index not in given:
                # A member that answers without the others may lack the last.
                if status == 0 and '--stale' not in options:
                    self.lost.add(index)
            elif given[index][0] != line:
                is_other = given[index][2] != LINE.match(line)[2]
                (self.lost if is_other else self.wrong).add(index)
        return status

    def wait_sound(self):
        """Whether no disk has damage in the end. A damaged snapshot goes when
        there are newer ones."""
        c = self.cluster
        end, taken = time.monotonic() + c.patience, 0
        while any(c.run('raft-dump', '--check', f'{c.top}/{i}')[0]
                  for i in c.ids):
            if c.ended or taken >= SNAPSHOTS and time.monotonic() > end:
                return False
            taken += 1
            c.run('raft-append', '--print=none', 'more')
            for i in c.ids:
                c.run('raft-snapshot', 'take', '-e', URLS[i])
            c.run('sleep', '0.3')
        return True

    def explain(self):
        """What it is that went wrong."""
        c = self.cluster
        rows = [f'{what}: {len(found)} entries, as {min(found)}'
                for what, found in (('wrong', self.wrong), ('lost', self.lost))
                if found]
        return '\n'.join(rows + [f'{i}: {c.last_words(i)}'
                                 for i in (*c.ids, 'programs')])
