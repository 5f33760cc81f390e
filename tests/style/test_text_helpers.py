"""Rejects hand-written number parsers, host:port splitters, joins and shell quoting. Needs no build."""

import pathlib
import re
import typing

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): re.sub(r"(?m)(^| )// .*", "", path.read_text())
    for top in ("core", "storage", "net", "cmd")
    for path in sorted((REPO / top).rglob("*"))
    if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
}
NARROW_CAST = r"static_cast<(u?int(8|16|32)_t|int|BrokerId|LeaderEpoch|pid_t|uid_t)>"


class Rule(typing.NamedTuple):
    remedy: str
    pattern: str
    rejected: list[str]
    accepted: list[str]
    exempt: dict[str, str]  # the reason for each file


RULES = {
    "number parser": Rule(
        "use core/text/number.h",
        r"\b(from_chars|strto(u?ll?|[iu]max|f|l?d)|sto(i|u?ll?|f|l?d)|ato(i|ll?|f)|[sf]?scanf|lexical_cast)\s*[(<]"
        r"|- '0'",
        ["std::from_chars(a, b, n)", "std::strtol(s, nullptr, 10)", "std::stoi(s)", "atoi(s)", "n * 10 + (c - '0')"],
        ["parse_integer<int32_t>(s)", "stop(timer)", "c >= '0'"],
        {"core/text/number.cc": "the helper"},
    ),
    "narrowed number": Rule(
        "parse into the narrow type, or use number32(), json_int32() or narrow_integer()",
        NARROW_CAST + r"\(\s*\*?([\w.>-]+(\.|->)number\(|json_number\(|(parse|leading|take)_\w*(integer|count|hex))",
        [
            'static_cast<int32_t>(parsed.number("id"))',
            'static_cast<BrokerId>(*json_number(object, "id"))',
            "static_cast<uint16_t>(parse_count(text).value_or(0))",
        ],
        ['parsed.number32("id")', 'static_cast<size_t>(parsed.number("count"))'],
        {},
    ),
    "host:port splitter": Rule(
        "use split_host_port() or parse_host_port() of core/text/host_port.h",
        r"""(rfind|find_last_of)\(['"]:['"]\)""",
        ["const size_t colon = address.rfind(':');", 'text.find_last_of(":")'],
        ["principal.find(':')"],
        {
            "core/text/host_port.cc": "the helper",
            "core/config/kafka_config.cc": "name:protocol and host:count",
            "core/broker/security/password_encoder.cc": "name:value",
            "cmd/ui/security/password_hash.cc": "iterations:salt:key",
            "cmd/zk_client/zk_cli_text.cc": "scheme:id:permissions",
        },
    ),
    "IPv6 brackets": Rule(
        "use host_port_text() of core/text/host_port.h",
        r'"\[\{\}\]:\{\}"|"\[" \+ [\w.>-]*(host|ip|address) \+ "\]',
        ['fmt::format("[{}]:{}", host, port)', 'v6 ? "[" + e.host + "]" : e.host'],
        ['"[" + join(names, ", ") + "]"'],
        {"core/text/host_port.cc": "the helper", "net/http/url.cc": "the Host header omits a default port"},
    ),
    "join": Rule(
        "use join() or append_separated() of core/text/join.h",
        r'(?<![\w.])([\w.]+) \+=[^;]*?\b\1\.empty\(\) \? "" :'
        r'|== 0 \? "" : "[,;:| ]+"'
        r"""|if \(!([\w.]+)\.empty\(\)\) \2 \+= ['"][,;|] ?['"];"""
        r'|fmt::(format\("\{\}",\s*|to_string\()fmt::join',
        [
            'out += (out.empty() ? "" : ", ") + name;',
            'out += fmt::format("{}{}", out.empty() ? "" : ",", id);',
            'out += (i == 0 ? "" : ",") + names[i];',
            "if (!out.empty()) out += ',';",
            'fmt::format("{}", fmt::join(ids, ","))',
        ],
        ['out += where.empty() ? "" : " in " + where;', 'fmt::format("ISR {}", fmt::join(ids, ","))'],
        {},
    ),
    "shell quoting": Rule(
        "use shell_quote() or shell_quote_for_display() of core/text/escape.h",
        re.escape(r"'\\''") + "|" + re.escape(r"""'\"'\"'"""),
        [r"""out += "'\\''";"""],
        ["shell_quote(word)"],
        {"core/text/escape.cc": "the helper"},
    ),
}


@pytest.mark.parametrize("rule", RULES.values(), ids=RULES)
def test_sources_use_the_helper(rule):
    found = {path: match[0] for path, text in SOURCES.items() if (match := re.search(rule.pattern, text))}
    assert {path: form for path, form in found.items() if path not in rule.exempt} == {}, rule.remedy
    assert sorted(rule.exempt.keys() - found.keys()) == [], "remove the exemption"


@pytest.mark.parametrize("rule", RULES.values(), ids=RULES)
def test_rule_tells_the_hand_made_form_from_others(rule):
    assert [sample for sample in rule.rejected + rule.accepted if re.search(rule.pattern, sample)] == rule.rejected


def test_console_quotes_for_display():
    """Other clients choose the names in the console's previews, and users paste them into a terminal."""
    assert [path for path, text in SOURCES.items() if path.startswith("cmd/ui/") and "shell_quote(" in text] == []
