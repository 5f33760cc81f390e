"""The scripts of the Helm chart."""

import re

import kzlib


def test_requests_to_pods_bypass_the_proxy():
    """Many clusters set http_proxy in every pod, and the wget of BusyBox ignores no_proxy."""
    scripts = list((kzlib.REPO / "packaging/helm/kz/files").glob("*.sh"))
    assert scripts
    assert [script.name for script in scripts if re.search(r"\bwget (?!-Y off )", script.read_text())] == []
