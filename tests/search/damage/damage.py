"""damage - the classes of damage, and how each is done.

A class is named GROUP/WHAT/HOW/WHO. All that it leaves open is drawn: the file,
the entry, the place in it, and which members.
"""

import filecmp
import os
import shutil

from cluster import IDS
from disk import HISTORY, LOG, find_files, used_bytes

FILES = {
    'segment': LOG,
    'history': HISTORY,
    'snapshot': ('snapshot/*.json',),
    'identity': ('identity.json',),
    'other': ('keys', 'log.begun', 'log/next', 'snapshot/checksums'),
}
# Where an entry is damaged.
ENTRIES = {
    'log': (LOG,),
    'log-end': (LOG,),
    'last-entry': (LOG,),
    'history': (HISTORY,),
    'history-old': (HISTORY,),  # The log no longer has it.
    'both': (LOG, HISTORY),
    'both-end': (LOG, HISTORY),
}
# What is done before anybody knows of the damage.
ACTIONS = ('read', 'forget', 'join', 'restart')
WAYS = {'bytes': ('bit', 'page'), 'bit': ('bit',), 'page': ('page',),
        'unreadable': ('unreadable',), 'gone': ('short', 'missing', 'old')}

CLASSES = [
    *(f'file/{what}/{how}/{who}' for what in FILES
      for how in ('bytes', 'unreadable', 'gone')
      for who in ('one', 'two', 'all')),
    *(f'entry/{what}/{how}/{who}' for what in ENTRIES if what != 'last-entry'
      for how in ('bytes', 'unreadable')
      for who in ('one', 'two', 'apart', 'all')),
    *(f'{action}/{what}/bytes/{who}' for action in ACTIONS
      for what in ('log', 'history', 'history-old')
      for who in ('one', 'apart')),
    *(f'power-cut/last-entry/{how}/{who}' for how in ('bit', 'page')
      for who in ('one', 'two', 'all')),
]


def choose_members(who, rng):
    return rng.sample(IDS, {'one': 1, 'two': 2}.get(who, len(IDS)))


def damage_files(disk, old, what, how, who):
    """Damage the same file of some members; `old` has earlier ones."""
    rng = disk.rng
    way, which, where = rng.choice(WAYS[how]), rng.random(), rng.random()
    where = rng.choice((0, where, 1))
    for i in choose_members(who, rng):
        paths = find_files(f'{disk.top}/{i}', FILES[what])
        path = paths[int(which * len(paths))]
        if way in ('bit', 'page', 'unreadable'):
            disk.damage(way, path, int(where * (used_bytes(path) - 1)))
        elif way == 'short':
            os.truncate(path, used_bytes(path) // 2)
        else:
            earlier = f'{old}/{os.path.relpath(path, disk.top)}'
            is_other = way == 'old' and os.path.exists(earlier) and \
                not filecmp.cmp(earlier, path, shallow=False)
            os.unlink(path)
            if is_other:
                shutil.copy2(earlier, path)


def damage_entries(disk, lines, what, how, who):
    """Damage an entry of some members, or another one of each. Returns the
    first entry behind them."""
    rng = disk.rng
    way, ids = rng.choice(WAYS[how]), choose_members(who, rng)
    begins, last = [disk.first_in_log(i) for i in IDS], max(lines)
    if what == 'last-entry':
        low, high = last, last + 1
    elif what.endswith('-end'):
        low, high = last - 30, last - 5
    elif what == 'history-old':
        low, high = min(lines), min(begins)
    else:
        low, high = max(begins), last - 60
    is_apart = who == 'apart' or who == 'two' and rng.random() < 0.5
    step = (high - low) // len(IDS) if is_apart else 0
    index = rng.randrange(low, high - step * (len(ids) - 1))
    for n, i in enumerate(ids):
        for patterns in ENTRIES[what]:
            disk.damage(way, *disk.find_entry(i, patterns, index + n * step))
    return index + step * (len(ids) - 1) + 1
