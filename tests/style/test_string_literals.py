"""Rejects the fragments that remain when a long string literal is broken twice. Needs no build."""

import pathlib
import re

REPO = pathlib.Path(__file__).resolve().parents[2]
# A line of only a few words, in the middle of a sentence that the lines before and after it hold.
FRAGMENT = re.compile(r'(?<= "\n) *"(?:[^"\\\n]|\\[^n]){0,39} "(?=\n *")')


def test_the_pattern_finds_only_fragments():
    assert FRAGMENT.search('f("a request is in "\n  "flight "\n  "now");')
    assert not FRAGMENT.search('f("a request is in "\n  "flight ");')
    assert not FRAGMENT.search('f("one "\n  "line\\n"\n  "another line\\n");')


def test_no_literal_has_a_fragment():
    found = [
        f"{path.relative_to(REPO)}: {fragment.strip()}"
        for top in ("core", "storage", "net", "cmd")
        for path in sorted((REPO / top).rglob("*"))
        if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
        for fragment in FRAGMENT.findall(path.read_text())
    ]
    assert not found, "join the whole literal into one line, and run `make fmt`:\n" + "\n".join(found)
