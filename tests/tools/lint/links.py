"""Check the links of the Markdown files that are given as arguments.

A relative link must lead to a file, and its fragment to a heading there. In the manual, each
reference to one of our pages, such as raft-each(1), must be a link.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
CODE = re.compile(r"`[^`]*`")
LINK = re.compile(r"\[[^][]*\]\(([^()\s]*)\)")
HEADING = re.compile(r"^#+ (.*)", re.MULTILINE)
REFERENCE = re.compile(r"\b(?:raft|rk_)[\w.-]*\([1-9]\)")


def prose(path: Path) -> str:
    return FENCED.sub("", path.read_text(encoding="utf-8"))


def anchors(path: Path) -> set[str]:
    """The fragments of the headings, as GitHub and GitLab make them."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in HEADING.findall(prose(path))}


def findings(path: Path) -> Iterator[str]:
    text = CODE.sub("", prose(path))
    for target in LINK.findall(text):
        if "://" in target:
            continue
        name, _, fragment = target.partition("#")
        file = path.parent / name if name else path
        if not file.exists():
            yield f"{target}: no such file"
        elif fragment and fragment not in anchors(file):
            yield f"{target}: no such heading"
    if path.parent.name == "man":
        for reference in REFERENCE.findall(HEADING.sub("", LINK.sub("", text))):
            yield f"{reference} is not a link"


def main() -> int:
    lines = [f"{name}: {finding}" for name in sys.argv[1:] for finding in findings(Path(name))]
    for line in lines:
        print(line)
    return 1 if lines else 0


if __name__ == "__main__":
    sys.exit(main())
