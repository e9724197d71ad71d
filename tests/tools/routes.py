#!/usr/bin/env python3
"""routes.py - the table of routes in lib/member/api/api.c, for the tests that must cover all of it.

Usage: routes.py [--dictionary]

Prints the method and the path of each route; or, for libFuzzer, the words of its requests.
"""

import pathlib
import re
import sys
from typing import Iterator, NamedTuple

LIB = pathlib.Path(__file__).resolve().parents[2] / "lib"


class Route(NamedTuple):
    """HEAD has no row, as it is a GET."""

    method: str
    path: str
    parameters: list[str]
    fields: list[str]
    source: str  # The file of the handler, below lib.
    is_for_limited: bool


# The table has the fields only of some routes. The others take those that the file of
# their handler reads, or one of these files.
DECODERS = {"/v1/log": ["entry/json_lines.c"], "/v1/later": ["entry/json_lines.c"],
            "/v1/keys": ["entry/json_lines.c", "member/api/key_lock.c"],
            "/v1/peer/": ["net/wire/codec_peer.c", "net/wire/codec_peer_header.c"]}


def expand(text: str, macros: dict[str, str]) -> str:
    """Replace the macros, until none is left."""
    while True:
        new = re.sub(r"\w+", lambda word: macros.get(word[0], word[0]), text)
        if new == text:
            return text
        text = new


def lists_of(row: str, member: str) -> dict[str, list[str]]:
    """The names in `.member = {[INBOUND_GET] = "a b", ...}`, by method."""
    found = re.search(r"\.%s =\s*\{(.*?)\}" % member, row, re.S)
    return {method: re.findall(r"\w+", "".join(re.findall(r'"(.*?)"', strings)))
            for method, strings in re.findall(r'\[INBOUND_(\w+)\] =((?:\s*"[^"]*")+)',
                                              found[1] if found else "")}


def fields_read_by(path: str, source: str) -> list[str]:
    files = [source] + [f for prefix in DECODERS if path.startswith(prefix)
                        for f in DECODERS[prefix]]
    text = "".join((LIB / file).read_text() for file in files)
    return sorted({*re.findall(r'\b\w*get\w*\(\s*[\w>.-]+,\s*"(\w+)"', text),
                   *re.findall(r'\{"(\w+)", FIELD_', text)})


def read() -> Iterator[Route]:
    text = (LIB / "member/api/api.c").read_text().replace("\\\n", "")
    macros = dict(re.findall(r'^#define (\w+)\s+(".*)', text, re.M))
    macros.update(re.findall(r"^\t(ACCESS_\w+) = (.*),", text, re.M))
    table = text.partition("routes[] = {")[2].partition("\n};")[0]
    sources = {name: str(file.relative_to(LIB)) for file in LIB.rglob("*.c")
               for name in re.findall(r"^(\w+)\(struct node \*\w+, struct inbound_request \*\w+\)",
                                      file.read_text(), re.M)}
    for row in re.split(r"^\t\{", expand(table, macros), flags=re.M)[1:]:
        path, methods, _, limited, *_, handler = re.split(
            r",\s+", row.partition(".parameters")[0].rstrip(", \t\n"))
        path, source = path.strip('"'), sources[handler]
        parameters, fields = lists_of(row, "parameters"), lists_of(row, "fields")
        for method in re.findall(r"INBOUND_(?!HEAD)(\w+)", methods):
            writes = method != "GET"
            yield Route(method, path, parameters.get(method, []),
                        fields.get(method, fields_read_by(path, source) if writes else []),
                        source, limited != "LIMITED_NO")


def words_of(route: Route) -> Iterator[str]:
    yield "%s %s" % (route.method, route.path.partition("{")[0])
    yield from ("%s%s=" % (mark, name) for name in route.parameters for mark in "?&")
    yield from ('\\"%s\\":' % name for name in route.fields)


if __name__ == "__main__":
    if sys.argv[1:] == ["--dictionary"]:
        print(*sorted({'"%s"' % word for route in read() for word in words_of(route)}), sep="\n")
    else:
        print(*("%s %s" % route[:2] for route in read()), sep="\n")
