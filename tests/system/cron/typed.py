"""typed.py - crontabs as people type them, and a judge of their runs.

    typed.py write SEED DIR   write DIR/shared/NAME and DIR/plain/NAME
    typed.py judge DIR HOST   compare the runs in DIR/seen of HOST with those of `client'

Each job runs DIR/look with its crontab and line as the first argument. The judge passes over the
lines that DIR/said/NAME, the errors of --explain, name; and over a file with any other error.
"""

import collections
import pathlib
import random
import re
import sys

FILES = 12
SHELL = "SHELL=/usr/local/bin/raft-once"

VARIABLES = [
    "A=b c", 'B = " x y "', "C='a \"b\"'", '"D"=1', "E=$HOME/x", 'F=""', "G=a#b", "H=100%", "TZ=Asia/Tokyo",
    "PATH=/opt/shop/bin:$PATH", "PATH=/usr/local/bin:/usr/bin:/bin", "HOME=/var/backups", 'MAILTO=""',
]
TIMES = [
    "* * * * *", "* * * * *", "*/2 * * * *", "0 12 * * *", "1,2 12 1 feb *", "0-59/3 11-13 * * Mon",
    "00 012 * * 1-5", "* * 15 * MON", "* * */2 * *", "@hourly", "* * * * mon-sun", "* 22-2,12 * * *",
]
ENDINGS = [
    "", "", " a  b", " 'a  b' \"$A\"", " $(date +\\%F)", " a\\\\b \\n", "%one", " %one%%two \\% \\\\ x%", "%",
    " # a comment", " #50% off", " 2>&1", " ; true", " \t", " " + "long " * 150,
]


def write(seed: int, root: pathlib.Path) -> None:
    r = random.Random(seed)

    def blanks() -> str:
        return r.choice([" ", " ", "\t", "   ", " \t ", "\t\t"])

    def indent() -> str:
        return r.choice(["", "", blanks()])

    def typed(times: str, user: str, command: str) -> str:
        return indent() + "".join(word + blanks() for word in [*times.split(), user]) + command

    for name in (f"typed{n}" for n in range(FILES)):
        # Each line, and whether only the shared file has it.
        lines = [(indent() + r.choice(VARIABLES), False) for _ in range(r.randrange(3))]
        lines += [(SHELL, True), (f"RAFT_CRONTAB=/etc/cron.d/{name}", True),
                  (typed("* * * * *", "root", f"raft-once{blanks()}--crontab{blanks()}{name}"), True)]
        for _ in range(6):
            other = r.choice(["", "", "# a comment", "variable", "variable", "shell"])
            if other == "shell":
                lines += [("SHELL=" + r.choice(["/bin/bash", "/bin/sh"]), False), (SHELL, True)]
            else:
                lines.append((indent() + (r.choice(VARIABLES) if other == "variable" else other), False))
            command = f"{root}/look {name}:{len(lines) + 1}{r.choice(ENDINGS)}"
            lines.append((typed(r.choice(TIMES), r.choice(["root", "backup"]), command), False))
        (root / "shared" / name).write_text("".join(f"{text}\n" for text, _ in lines))
        (root / "plain" / name).write_text("".join("#\n" if is_shared else f"{text}\n" for text, is_shared in lines))


def is_named(root: pathlib.Path, job: str) -> bool:
    name, number = job.split(":")
    errors = [line for line in (root / "said" / name).read_text().splitlines() if line.startswith("raft-once:")]
    numbers = [re.search(r": line (\d+)", line) for line in errors]
    return any(found is None or found[1] == number for found in numbers)


def runs_of(root: pathlib.Path, host: str) -> dict[str, list[str]]:
    runs = collections.defaultdict(list)
    for path in (root / "seen").glob(f"{host}.*"):
        job, rest = path.read_text().split("\n", 1)
        runs[job].append(rest)
    return runs


def judge(root: pathlib.Path, host: str) -> int:
    plain, shared = runs_of(root, "client"), runs_of(root, host)
    jobs = sorted(job for job in plain.keys() | shared.keys() if not is_named(root, job))
    different = [job for job in jobs if sorted(plain[job]) != sorted(shared[job])]
    for job in different:
        name, number = job.split(":")
        print(job, repr((root / "shared" / name).read_text().split("\n")[int(number) - 1]))
        print("  plain: ", sorted(plain[job]), "\n  shared:", sorted(shared[job]))
    print(f"{len(jobs)} lines with {sum(len(plain[job]) for job in jobs)} runs; {len(different)} differ")
    return 1 if different or len(jobs) < FILES else 0


if __name__ == "__main__":
    if sys.argv[1] == "write":
        write(int(sys.argv[2]), pathlib.Path(sys.argv[3]))
    else:
        sys.exit(judge(pathlib.Path(sys.argv[2]), sys.argv[3]))
