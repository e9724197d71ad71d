"""Run the sessions in the section EXAMPLES of a manual page, and compare their output.

usage: session.py [--guide] FILE

A session is a block of code that begins with `$ `. A command goes on in the next line if it ends
with a backslash or a pipe. All sessions of a page run in one shell, on a terminal of 80 columns,
and no command may fail. Standard error counts as output. With --guide, the sessions of all sections
run, and standard error is left out, because an election among three members may add messages.

What differs from run to run is not compared: see VARYING. Nor is the number of blanks. In the
shown output, `...` stands for any text within a line, or on a line of its own for any lines.
"""

import os
import re
import socket
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

SHOWN_HOST = "web1"
SEPARATOR = "=== end of command ==="
VARYING = re.compile(r"""
    \d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?Z?)?  # a date, with its time
  | \d{8}T\d{6}(?:\.\d+)?Z                                   # the same in a file's name
  | (?:(?:to|yester)day\ )?(?<![\d.])\d\d:\d\d(?::\d\d)?     # a time of day
  | \b\d+(?:\.\d+)?\ ?(?:ms|s)\b                             # a short duration
  | (?<=pid\ )\d+ | (?<=127\.0\.0\.1:)\d+                    # a process, a port
  | \b[0-9a-f]{16,}\b                                        # an id or a hash
""", re.VERBOSE)


@dataclass
class Command:
    text: str
    shown: str = ""


def commands_of(text: str) -> list[Command]:
    commands: list[Command] = []
    for block in re.findall(r"^```\w*\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        if not block.startswith("$ "):
            continue
        for line in block.splitlines(keepends=True):
            if line.startswith("$ "):
                commands.append(Command(line[2:]))
            elif commands[-1].text.endswith(("\\\n", "|\n")):
                commands[-1].text += line
            else:
                commands[-1].shown += line
    return commands


def normalized(output: str) -> str:
    lines = (" ".join(VARYING.sub("#", line).split()) for line in output.splitlines())
    return "".join(line + "\n" for line in lines)


def matches(shown: str, printed: str) -> bool:
    pattern = "".join(
        r"(?:.*\n)*" if line == "...\n" else ".*".join(map(re.escape, line.split("...")))
        for line in normalized(shown).splitlines(keepends=True))
    return re.fullmatch(pattern, normalized(printed)) is not None


def run(commands: list[Command]) -> list[str]:
    """Return the output of each command that has succeeded, and then the rest of the output."""
    script = Path(os.environ["BATS_TEST_TMPDIR"], "session.sh")
    script.write_text("".join(f"{c.text}echo '{SEPARATOR}'\n" for c in commands) + "wait\n")
    # Tables hide the columns that do not fit, so a longer host name gets more room.
    width = 80 + max(0, len(socket.gethostname()) - len(SHOWN_HOST))
    printed = subprocess.run(
        ["script", "-qec", f"stty cols {width} -onlcr; bash -eo pipefail {script}", "/dev/null"],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=False,
        env={**os.environ, "SHELL": "/bin/sh", "NO_COLOR": "1"}).stdout.decode()
    # A line of progress is overwritten, so only what follows its last CR stays on the screen.
    printed = re.sub(r".*\r|\x1b\[[JK]", "", printed)
    printed = re.sub(rf"(?<![\w/.-]){re.escape(socket.gethostname())}\b", SHOWN_HOST, printed)
    return printed.split(SEPARATOR + "\n")


def main() -> int:
    is_guide = sys.argv[1] == "--guide"
    text = Path(sys.argv[-1]).read_text(encoding="utf-8")
    examples = text.partition("\n## EXAMPLES\n")[2].partition("\n## ")[0]
    commands = commands_of(text if is_guide else examples)
    if not commands:
        print("there is no session")
        return 1
    if is_guide:
        commands.insert(0, Command("exec 2>messages.log\n"))
    outputs = run(commands)
    wrong = [(command, printed) for command, printed in zip(commands, outputs[:-1])
             if not matches(command.shown, printed)]
    for command, printed in wrong:
        print(f"$ {command.text}--- shown:\n{command.shown}--- printed:\n{printed}")
    if len(outputs) <= len(commands):
        print(f"$ {commands[len(outputs) - 1].text}--- failed:\n{outputs[-1]}")
        return 1
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
