"""Text that two pages repeat is the same on both. Needs no build."""

import pathlib
import re

REPO = pathlib.Path(__file__).resolve().parents[2]


def find(pattern, page):
    matches = re.findall(pattern, (REPO / page).read_text(), re.M | re.S)
    assert matches, f"{page} has nothing that matches {pattern}"
    return matches


def test_the_english_guide_has_the_units_that_tests_deploy_runs_from_the_chinese_one():
    block = r"^cat > zookeeper\.service.*?^```"
    chinese = [text.replace("/opt/module", "/usr/local") for text in find(block, "docs/zh/three-hosts.md")]
    assert find(block, "docs/manual-setup.md") == chinese
