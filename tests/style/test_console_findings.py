"""The tables of wording in core/findings agree with the sources, and with the console's Chinese. Needs no build."""

import pathlib
import re

REPO = pathlib.Path(__file__).resolve().parents[2]
STRING = r'"(?:[^"\\\n]|\\.)*"'


def english_rows(table):
    source = (REPO / f"core/findings/{table}_wording.cc").read_text()
    rows = re.findall(rf'^    \{{"([@\w]+)",((?:\s*{STRING},?)+)\}}', source, re.M)
    return [(code, "".join(text[1:-1] for text in re.findall(STRING, texts))) for code, texts in rows]


def fields(text):
    """The arguments and phrases that a text mentions outside commands and plurals, and the number of its commands."""
    commands = re.findall(r"`\$.*?`", text)
    names = set(re.findall(r"\{(@?\w+)[}?=]", re.sub(r"`\$.*?`", "", text)))
    return names, len(commands) + "".join(commands).count(" && ")


def test_each_finding_of_the_console_has_chinese_with_the_same_arguments():
    source = (REPO / "cmd/ui/web/src/i18n/findings.zh.ts").read_text()
    chinese = re.findall(rf'^  "?([@\w]+)"?: \[((?:\s*{STRING},?)+)\s*\]', source, re.M)
    english = english_rows("cluster")
    assert len(english) > 50
    assert {code: fields(text) for code, text in chinese} == {code: fields(text) for code, text in english}


def test_each_code_has_one_row_and_each_row_is_used():
    rows = [row for table in ("cluster", "doctor", "deploy") for row in english_rows(table)]
    codes = [code for code, _ in rows]
    assert [code for code in codes if codes.count(code) > 1] == []
    sources = "".join(
        path.read_text()
        for top in ("core", "storage", "cmd")
        for path in (REPO / top).rglob("*.cc")
        if not path.name.endswith("_wording.cc") and "node_modules" not in path.parts
    )
    phrases = set(re.findall(r"\{(@\w+)\}", sources + "".join(text for _, text in rows)))
    assert sorted(set(codes) - phrases - set(re.findall(r'"(\w+)"', sources))) == []
    # error_finding() needs no row.
    level = r'(?:[^,;"()]*Level::k\w+|level)'
    call = rf"(?:Finding::(?:problem|warning|note)\(|(?:Finding::of\(|add_finding\(|\{{\s*){level},)"
    assert sorted((phrases | set(re.findall(rf'{call}\s*"(\w+)"', sources))) - set(codes)) == []
