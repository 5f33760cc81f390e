"""Checks that a struct with several booleans is built with field names, so that two of them cannot be swapped.

The check reads the text. It misses a list that has neither the name of its type nor two boolean literals.
A second check rejects comments that explain a positional `true` or `false`.
"""

import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
COMMENT_OR_LITERAL = re.compile(r"""//.*|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|(?<![0-9a-f])'(?:\\.|[^'\\])'""")
# A comment that quotes a literal which the next three lines pass, or an argument's name in a comment.
EXPLAINED_BOOLEAN = re.compile(r"//.*`(true|false)`(?:.*\n){1,3}.*[({, ]\1[,)}]|/\*\w+=\*/ ?(?:true|false)\b")


def blocks(text):
    """Yields the text before each pair of braces, and the text between them without what is in nested brackets."""
    stack = [["", ""]]
    for token in re.split(r"([][{}()])", COMMENT_OR_LITERAL.sub("", text)):
        if token in ("{", "(", "["):
            stack.append([stack[-1][1][-100:], ""])
        elif token in ("}", ")", "]"):
            before, inside = stack.pop()
            stack[-1][1] += "{}" if token == "}" else "()"
            if token == "}":
                yield before, inside
        else:
            stack[-1][1] += token


def positional_lists(sources):
    found = [(path, *block) for path, text in sources.items() for block in blocks(text)]
    first_boolean = {}  # by struct name and file; None unless the struct has several
    for path, before, inside in found:
        if struct := re.search(r"\bstruct (?:\w+::)*(\w+) $", before):
            fields = [line for line in inside.splitlines() if re.match(r"(?!\s*(static|using) )[^(]*(;|=)", line)]
            booleans = [i for i, field in enumerate(fields) if field.split()[0] == "bool"]
            first_boolean.setdefault(struct[1], {})[path] = booleans[0] if len(booleans) > 1 else None
    for path, before, inside in found:
        values = [value.strip() for value in inside.split(",")]
        if (
            ";" in inside
            or not inside.strip()
            or values[0].startswith(".")
            or re.search(r"( : |std::array \w+)$", before)
        ):
            continue
        named = re.search(r"\b([A-Z]\w*)(?: \w+(?: = )?)?$", before)
        structs = first_boolean.get(named and named[1], {})
        nearby = [index for file, index in structs.items() if file in (path, path.replace(".cc", ".h"))]
        indexes = nearby or structs.values()
        sets_boolean = indexes and all(index is not None and index < len(values) for index in indexes)
        if sets_boolean or values.count("true") + values.count("false") > 1:
            yield f"{path}: {before.splitlines()[-1].strip() if before else ''}{{{', '.join(values)}}}"


def test_structs_with_several_booleans_are_built_with_field_names():
    sources = {
        str(path.relative_to(REPO)): path.read_text()
        for top in ("cmd", "core", "net", "storage")
        for path in sorted((REPO / top).rglob("*"))
        if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
    }
    assert list(positional_lists(sources)) == []


@pytest.mark.parametrize(
    "code, count",
    [
        ("Vote vote{1, yes};", 1),
        ("return Vote{id(a, b), yes, late};", 1),
        ("cast({1, true, false});", 1),
        ("Vote vote{id(a, b)};", 0),
        ("cast({.id = 1, .yes = true, .late = false});", 0),
        ("for (const bool yes : {true, false}) cast(yes);", 0),
    ],
)
def test_positional_list_is_detected(code, count):
    header = "struct Vote {\n  int id;\n  bool yes;\n  bool late = false;\n};"
    assert len(list(positional_lists({"vote.h": header, "main.cc": code}))) == count


def test_no_comment_in_the_servers_explains_a_positional_boolean():
    found = [
        f"{path.relative_to(REPO)}: {match[0]}"
        for top in ("cmd/dev", "cmd/server", "core", "net", "storage")
        for path in sorted((REPO / top).rglob("*"))
        if path.suffix in (".h", ".cc")
        for match in EXPLAINED_BOOLEAN.finditer(path.read_text())
    ]
    assert found == [], "use an enum or a named field"


@pytest.mark.parametrize(
    "code, count",
    [
        ("// `true` verifies the CRC.\nscan.next(true);", 1),
        ("scan.next(/*check_crc=*/false);", 1),
        ('// The value may be `true`.\nreturn equals(value, "true");', 0),
        ("// The default is `false`.\nbool enabled = false;", 0),
    ],
)
def test_explained_boolean_is_detected(code, count):
    assert len(EXPLAINED_BOOLEAN.findall(code)) == count
