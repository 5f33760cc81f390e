"""Checks that each planted bug is a statement of its own, so that deleting it leaves the correct code."""

import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): path.read_text()
    for top in ("core", "storage", "net", "cmd")
    for path in sorted((REPO / top).rglob("*"))
    if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
}
USE = re.compile(r"\bplanted_bugs\.(?!h\b)")
# Further terms may only narrow the cases in which the bug strikes.
OWN_STATEMENT = re.compile(r"if \(planted_bugs\.\w+(?: && (?:\([^()]*\)|[^|?])*)?\)(?: .*)?")


def entangled_bugs(text):
    lines = [line.strip() for line in text.splitlines() if USE.search(line)]
    with_else = re.findall(r"^( *)(if \(planted_bugs\..*\{)\n(?:\1 .*\n)*\1\} else", text, re.M)
    return [line for line in lines if not OWN_STATEMENT.fullmatch(line)] + [line for _, line in with_else]


def test_every_planted_bug_is_a_statement_of_its_own():
    assert any(USE.search(text) for text in SOURCES.values())
    assert [f"{path}: {line}" for path, text in SOURCES.items() for line in entangled_bugs(text)] == []


@pytest.mark.parametrize(
    "code",
    [
        "if (stale && !planted_bugs.x) return;",
        "if (!planted_bugs.x) fence();",
        "if (planted_bugs.x || synced) ack();",
        "if (planted_bugs.x && late || synced) ack();",
        "end = planted_bugs.x ? a : b;",
        "} else if (planted_bugs.x) {",
        "if (planted_bugs.x) {\n  skip();\n} else {",
    ],
)
def test_a_bug_inside_a_rule_is_found(code):
    assert entangled_bugs(code)
