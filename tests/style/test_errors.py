"""Keeps strings and needless structs out of the error types. Needs no build."""

import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): path.read_text()
    for top in ("core", "storage", "net", "cmd", "tests")
    for path in sorted((REPO / top).rglob("*"))
    if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
}
PRODUCT = {path: text for path, text in SOURCES.items() if not path.startswith("tests/")}
STRINGS = {"std::string", "std::string_view", "const char*"}
STRING_STATUS = re.compile(r"\bstd::string\s+(?:\w+::)*((?:check|validate|verify)(?:_\w+)?|\w+_problem)\(")


def error_types(text):
    """Yields the last template argument of each std::expected and std::unexpected."""
    for match in re.finditer(r"\bstd::(?:un)?expected<", text):
        depth, start = 1, match.end()
        for mark in re.compile("[<,>]").finditer(text, start):
            depth += {"<": 1, ",": 0, ">": -1}[mark[0]]
            if depth == 0:
                yield text[start : mark.start()].strip()
                break
            if depth == 1 and mark[0] == ",":
                start = mark.end()


def test_no_error_is_a_string():
    assert [path for path, text in SOURCES.items() if STRINGS & set(error_types(text))] == [], "use Fallible<T>"


def test_no_check_returns_a_string():
    found = {name for text in PRODUCT.values() for name in STRING_STATUS.findall(text)}
    # deletion_problem() only words an error code.
    assert found == {"deletion_problem"}, "return Fallible<void>"


def test_each_other_error_struct_has_a_reason():
    names = {name.split("::")[-1] for text in PRODUCT.values() for name in error_types(text)}
    unexplained = [
        name
        for text in PRODUCT.values()
        for comment, name in re.findall(r"(?m)((?:^//.*\n)*)^struct (\w+(?:Error|Failure|Problem|Exception)) \{", text)
        if name in names and "Not a Failure, because" not in comment
    ]
    assert unexplained == [], "use Failure, or say which fields the callers need"


@pytest.mark.parametrize(
    "code, types",
    [
        ("std::expected<std::map<int, int>,\n  std::string> f();", ["std::string"]),
        ("std::expected<std::map<int, std::string>, ToolError> f();", ["ToolError"]),
        ("Task<std::unexpected<const char*>> f();", ["const char*"]),
    ],
)
def test_error_types_are_found(code, types):
    assert list(error_types(code)) == types
