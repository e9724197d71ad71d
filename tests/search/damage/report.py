"""report - what came of the cases, compared with what is known."""

import collections
import json
import os
import time

COLUMNS = {'one': 'one', 'two': 'two', 'apart': 'all, at different places',
           'all': 'all, at the same place'}


def read_known():
    """The classes that need not be mended, and whether each may be lost."""
    with open(f'{os.path.dirname(__file__)}/known') as f:
        rows = [line.split() for line in f if line[0] not in '#\n']
    return {name: may == ['lost'] for name, *may in rows}


def is_allowed(result, known):
    """Whether a case ended as it must. What is whole nowhere cannot be mended;
    but no cluster may go on without it."""
    if result.outcome in ('down', 'out', 'damaged'):
        return result.name in known or not result.is_whole
    return result.outcome == 'mended' or \
        result.outcome == 'lost' and known.get(result.name, False)


def show(results, known):
    """Print TAP as the cases end, then all figures. Returns the failures."""
    began, shown, failures = time.time(), [], 0
    for result in results:
        shown.append(result)
        is_ok = is_allowed(result, known)
        failures += not is_ok
        print(f'{"ok" if is_ok else "not ok"} {len(shown)} - {result.name}, '
              f'seed {result.seed}: {result.outcome}', flush=True)
        if not is_ok:
            print(''.join(f'#   {line}\n' for line in result.why.splitlines()),
                  f'# again: make check-damage ONLY={result.name} '
                  f'SEED={result.seed}', sep='', flush=True)
    print(f'1..{len(shown)}')
    show_table(shown)
    show_mended(shown, known)
    show_tally(shown, failures, time.time() - began)
    return failures


def show_table(results):
    """A row for each kind of damage, a column for how many members have it."""
    table = collections.defaultdict(
        lambda: collections.defaultdict(collections.Counter))
    for result in results:
        row, _, who = result.name.rpartition('/')
        table[row][who][result.outcome + '*' * (not result.is_whole)] += 1
    print(f'#\n# | damage | {" | ".join(COLUMNS.values())} |')
    print(f'# |---|{"---|" * len(COLUMNS)}')
    for row in sorted(table):
        cells = (', '.join(f'{outcome} {count}' for outcome, count
                           in sorted(table[row][who].items()))
                 for who in COLUMNS)
        print(f'# | {row} | {" | ".join(cells)} |')
    print('# *: an entry was whole on no disk\n#')


def show_mended(results, known):
    whole = [x for x in results if x.is_whole]
    mended = sum(x.outcome == 'mended' for x in whole)
    print(f'# mended without help: {mended} of {len(whole)} clusters that had '
          f'every entry on some disk, {100 * mended // max(1, len(whole))} %')
    for name in known:
        outcomes = [x.outcome for x in results if x.name == name]
        if outcomes and set(outcomes) == {'mended'}:
            print(f'# always mended (of {len(outcomes)}), but in '
                  f'tests/search/damage/known: {name}')


def show_tally(results, failures, seconds):
    whole = [x for x in results if x.is_whole]
    counts = {'cases': len(results), 'mendable': len(whole),
              'mended': sum(x.outcome == 'mended' for x in whole),
              'lost': sum(x.lost for x in whole),
              'wrong': sum(x.outcome == 'wrong' for x in results)}
    faults = collections.Counter('damaged-' + x.name.split('/')[1]
                                 for x in results)
    print('# tally', json.dumps({
        'kind': 'damage', 'seconds': round(seconds), 'failures': failures,
        'counts': counts, 'faults': faults}, separators=(',', ':')))
