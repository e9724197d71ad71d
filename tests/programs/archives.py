"""archives.py - archives that the real tools make, and that are then spoiled at random.

The property: a file's lines arrive as its real decompressor gives them, or a message names the file
and a cause. Nothing arrives but lines that were written, once and in order. A sound archive
causes no message.

Run it in an empty directory, beside a cluster. `make` writes the archives for the logs log/*.log.
`check` makes the same ones again, and reads the messages of raft-ship from standard input.
"""

import random
import re
import subprocess as sp
import sys
from collections import defaultdict
from pathlib import Path

PACKERS = {"gz": ["gzip -n", "gzip -n -1"], "zst": ["zstd -q", "zstd -q --long", "pzstd -q -p 1"],
           "xz": ["xz -0", "xz -0 --block-size=20000"], "bz2": ["bzip2", "bzip2 -1"]}
SOUND = {"joined", "empty stream"}
CHANGES = [*sorted(SOUND), "cut", "cut end", "padded", "hole", "text", "noise", "flipped",
           "joined with another kind", "packed twice"]
CAUSES = ("it cannot be decompressed|other bytes follow|it contains another archive"
          "|use gzip, zstd, xz or bzip2|is no text")


class Archive:
    """The bytes of a file, and the lines that went into them."""
    def __init__(self, seed: str, number: int) -> None:
        self.random = random.Random(f"{seed} {number}")
        self.log = f"n{number}.log"
        self.kind = self.random.choice(list(PACKERS))
        self.path = Path("log", f"{self.log}.1.{self.kind}")
        self.has_live_log = self.random.random() < 0.5
        self.lines: list[bytes] = []
        self.data = self.stream(self.kind)
        self.magic = self.data[:10]
        self.changes = self.random.choices(CHANGES, k=self.random.choice([0, 1, 1, 1, 2, 3]))
        for change in self.changes:
            self.data = self.changed(change)

    def pack(self, kind: str, data: bytes) -> bytes:
        command = self.random.choice(PACKERS[kind]).split()
        return sp.run(command, input=data, stdout=sp.PIPE, check=True).stdout

    def stream(self, kind: str) -> bytes:
        count = self.random.choice([1, 5, 300, 300, 300, 20000])
        lines = [f"{self.log} {len(self.lines) + i} {self.random.getrandbits(64):x}\n".encode()
                 for i in range(count)]
        self.lines += lines
        return self.pack(kind, b"".join(lines))

    def changed(self, change: str) -> bytes:
        data, choice = self.data, self.random.choice
        at = self.random.randrange(len(data) or 1)
        nuls = bytes(choice([1, 3, 4, 512, 70000]))
        return {
            "joined": lambda: data + self.stream(self.kind),
            "empty stream": lambda: data + self.pack(self.kind, b""),
            # One byte stays, or a stream of another kind could take the place of the first.
            "cut": lambda: data[:at or 1],
            "cut end": lambda: data[:-self.random.randint(1, 12)] or data[:1],
            "padded": lambda: data + nuls,
            "hole": lambda: data + nuls + self.stream(self.kind),
            "text": lambda: data + choice([b"B", b"Backup done\n", b"(done)\n", b"\n"]),
            "noise": lambda: data + self.random.randbytes(choice([1, 2, 100])),
            "flipped": lambda: data[:at] + bytes(b ^ 16 for b in data[at:at + 1]) + data[at + 1:],
            "joined with another kind": lambda: data + self.stream(choice(list(PACKERS))),
            # Without its first bytes, the inner file would be data like any other.
            "packed twice": lambda: self.pack(self.kind, data) if data.startswith(self.magic) else data,
        }[change]()

    def unpack(self, data: bytes) -> sp.CompletedProcess[bytes]:
        return sp.run([PACKERS[self.kind][0].split()[0], "-dc"], input=data, capture_output=True)

    def is_only_padded(self) -> bool:
        """Whether the decompressor accepts the file without some of the NULs at its end."""
        ends = range(len(self.data.rstrip(b"\0")), len(self.data))
        return any(not self.unpack(self.data[:end]).stderr for end in ends)

    def fault(self, arrived: list[bytes], messages: str) -> str | None:
        real = self.unpack(self.data)
        is_named = re.search(rf"/{re.escape(self.path.name)}\b.*({CAUSES})", messages) is not None
        written = iter(self.lines)
        if not all(line in written for line in arrived):
            return "entries have arrived that are not its lines"
        if is_named:
            return "a message names it" if SOUND.issuperset(self.changes) else None
        if b"".join(arrived) != real.stdout:
            return f"{len(arrived)} lines have arrived, unlike those of its decompressor"
        # A decompressor drops what follows the last stream, but says so. That may be mere NULs,
        # if a cut has removed the later streams, or a skippable frame of zstd now covers them.
        if real.stderr and len(arrived) < len(self.lines) and not self.is_only_padded():
            return f"no message names it, although its decompressor says {real.stderr!r}"
        return None


def check(archives: list[Archive]) -> bool:
    messages = sys.stdin.read()
    arrived: defaultdict[bytes, list[bytes]] = defaultdict(list)
    for line in sp.check_output(["raft-dump", "--format=%k %d\\n"]).splitlines(keepends=True):
        key, _, text = line.partition(b" ")
        arrived[key.rpartition(b"/")[2]].append(text)
    faults = [(a, a.fault(arrived.pop(a.log.encode(), []), messages)) for a in archives]
    for archive, fault in faults:
        if fault:
            print(f"{archive.path} ({', '.join(archive.changes)}): {fault}")
    if arrived:
        print("entries have other keys:", *arrived)
    return not arrived and not any(fault for _, fault in faults)


def main() -> None:
    verb, seed, count = sys.argv[1:]
    archives = [Archive(seed, number) for number in range(int(count))]
    if verb == "check":
        sys.exit(not check(archives))
    for archive in archives:
        archive.path.write_bytes(archive.data)
        if archive.has_live_log:
            Path("log", archive.log).touch()


if __name__ == "__main__":
    main()
