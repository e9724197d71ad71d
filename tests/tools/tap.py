"""Judge a test file by its TAP and its exit status."""

import os
import re
from dataclasses import dataclass, field

SKIP = r"(?:\s*(?P<skip># (?i:skip))\S*\s*(?P<reason>.*))?"
PLAN = re.compile(r"1\.\.(?P<count>\d+)" + SKIP)
TEST = re.compile(r"(?P<not>not )?ok\b *\d* *(?:- )?(?P<name>.*?)" + SKIP)
LISTED = "it fails, and is listed as a test that may"
TIMED_OUT = 124  # The exit status of timeout(1).


@dataclass
class Outcome:
    passed: int = 0
    failures: list[str] = field(default_factory=list)
    skips: list[tuple[str, str]] = field(default_factory=list)  # Name and reason.
    details: list[str] = field(default_factory=list)  # All but the plan and "ok".

    def forbid_skips(self, expected: str) -> None:
        """Turn each skip whose reason does not match into a failure."""
        for name, reason in list(self.skips):
            if reason != LISTED and not re.search(expected, reason):
                self.skips.remove((name, reason))
                self.failures.append(f"{name}: unexpected skip: {reason}")

    def verdict(self) -> str:
        if self.failures:
            return "FAILED"
        return "skip" if self.skips and not self.passed else "ok"


def judge(stdout: str, stderr: str, status: int, may_fail: set[str]) -> Outcome:
    """A file passes if it has run all tests of its one plan, and has exited 0."""
    outcome = Outcome()
    is_filtered = any(map(os.environ.get, ("ONLY", "EXCEPT", "ONLY_TESTS")))
    plans = []
    ran = not_ok = 0
    for line in filter(None, stdout.split("\n")):
        if plan := PLAN.fullmatch(line):
            plans.append(int(plan["count"]))
            if plan["skip"]:
                outcome.skips.append(("all tests", plan["reason"]))
        elif test := TEST.fullmatch(line):
            ran += 1
            # cmocka before 1.1.7 prints a skip as "not ok 1 # SKIP name".
            if test["not"] and (test["name"] or not test["skip"]):
                not_ok += 1
                outcome.details.append(line)
                if test["name"] in may_fail:
                    outcome.skips.append((test["name"], LISTED))
                else:
                    outcome.failures.append(test["name"])
            elif test["skip"]:
                outcome.skips.append((test["name"], test["reason"] or "no reason given"))
            else:
                outcome.passed += 1
        else:
            outcome.details.append(line)
            if line.startswith("Bail out!"):
                outcome.failures.append(line)
    outcome.details += stderr.splitlines()
    ending = f"signal {-status}" if status < 0 else f"exit status {status}"
    if status == TIMED_OUT:
        outcome.failures.append(f"test {ran + 1} has not ended within TEST_SECONDS")
    elif plans != [ran]:
        planned = " and ".join(map(str, plans)) or "none"
        outcome.failures.append(f"{ran} tests ran, {planned} planned; {ending}")
    elif status != 0 and not outcome.failures and not (status == 1 and not_ok):
        outcome.failures.append(ending)
    elif not (ran or outcome.skips or outcome.failures or is_filtered):
        outcome.failures.append("no test ran")
    return outcome
