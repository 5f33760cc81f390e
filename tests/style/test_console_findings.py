"""The console's Chinese patterns agree with the English findings in the C++ sources. Needs no build.

The sources assemble a finding from several string literals. So each literal must occur in a pattern, and each pattern
must consist of whole literals. tests/ui/test_chinese.py checks assembled findings."""

import ast
import functools
import itertools
import pathlib
import re

REPO = pathlib.Path(__file__).resolve().parents[2]
CATALOG = "cmd/ui/web/src/i18n/findings.zh.ts"
SOURCES = [
    "core/admin/diagnosis.cc",
    "core/admin/diagnosis.h",
    "core/admin/health.cc",
    "core/broker/api/describe_log_dirs.cc",
    "storage/kafka/stalled_work.cc",
]
# Only a few of the literals in these files are parts of findings.
OTHER_SOURCES = ["cmd/server/kafka/retention_guard.cc", "core/broker/zk/zk_continuity.cc", "core/ports/log.h"]
# The starts of literals that need no translation: parts of commands, and text that is never a finding on the overview.
EXEMPT = (
    " --",
    "abort --topic",
    "forceTerminateTransaction",
    "Unexpected broker id",
    "the broker receives no metadata",
    "whether all coordinators are up",
)

STRING = r'"(?:[^"\\\n]|\\.)*"'
TS_STRING = rf"{STRING}|'.*'"
PATTERNS = {
    ast.literal_eval(english): ast.literal_eval(chinese)
    for english, chinese in re.findall(rf"^  ({TS_STRING}):\s+({TS_STRING}),$", (REPO / CATALOG).read_text(), re.M)
}


def literals(path):
    """The string literals of a C++ file, except JSON keys. Adjacent ones are joined."""
    found = re.findall(rf'//.*|#include.*|\{{"\w+",|((?:{STRING}\s*)+)', (REPO / path).read_text())
    return [ast.literal_eval(f"({literal})") for literal in found if literal]


def phrases(text):
    """The text between placeholders and commands."""
    return [phrase for phrase in re.split(r"`[^`]*`?|\{.*?\}", text) if phrase]


def pattern_phrases(pattern):
    choices = [part.split("|") for part in re.split(r"[\[\]]", pattern)]
    return {phrase for form in itertools.product(*choices) for phrase in phrases("".join(form))}


def test_each_english_finding_has_a_translation():
    translated = "\n".join(phrase for pattern in PATTERNS for phrase in pattern_phrases(pattern))
    missing = [
        f"{path}: {literal}"
        for path in SOURCES
        for literal in literals(path)
        if " " in literal and not literal.startswith(EXEMPT)
        if any(phrase not in translated for phrase in phrases(literal))
    ]
    assert not missing, f"Translate these in {CATALOG}, or add them to EXEMPT:\n" + "\n".join(missing)


def test_each_translation_has_an_english_finding():
    english = {phrase for path in SOURCES + OTHER_SOURCES for literal in literals(path) for phrase in phrases(literal)}

    @functools.cache
    def is_assembled(text):
        return not text or any(text.startswith(phrase) and is_assembled(text[len(phrase) :]) for phrase in english)

    stale = [pattern for pattern in PATTERNS if not all(map(is_assembled, pattern_phrases(pattern)))]
    assert not stale, f"The English text has changed. Update or remove these in {CATALOG}:\n" + "\n".join(stale)


def test_translations_keep_the_placeholders():
    for english, chinese in PATTERNS.items():
        assert sorted(re.findall(r"\{.*?\}", english)) == sorted(re.findall(r"\{.*?\}", chinese)), english
