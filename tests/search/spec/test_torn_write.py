#!/usr/bin/env python3
"""test_torn_write.py - the logs with which a member may start after a torn write

The member has entries 1 and 2 on disk, was writing 3 to 6, and had applied 4. TAP.
"""

import sys

import rules
from model import Cluster, Member

TESTS = [
    ("a start without the write is allowed", [1, 1], True),
    ("a start with the whole write is allowed", [1, 1, 2, 2, 2, 2], True),
    ("a start with the applied part of the write is allowed", [1, 1, 2, 2], True),
    ("a start with a longer part of the write is refused", [1, 1, 2, 2, 2], False),
    ("a start with other entries is refused", [1, 1, 1, 2], False),
    ("a start without an entry that was on disk is refused", [1], False),
]


def may_start(terms: list[int]) -> bool:
    member = Member(1, {})
    member.disk.term = 2
    member.disk.log.terms = [1, 1]
    member.writes.append((1, {"persist": {"append": {"from": 3, "terms": [2] * 4}}}))
    member.handed = 4
    new = {
        "term": 2,
        "vote": 0,
        "compacted": {"index": 0, "term": 0},
        "log": terms,
        "configurations": [],
    }
    try:
        rules.Restart(Cluster(), member, new)
    except rules.NotAllowed:
        return False
    return True


def main() -> bool:
    failed = False
    for number, (name, terms, is_allowed) in enumerate(TESTS, 1):
        fine = may_start(terms) == is_allowed
        failed = failed or not fine
        print(f"{'ok' if fine else 'not ok'} {number} - {name}")
    print(f"1..{len(TESTS)}")
    return failed


sys.exit(main())
