"""Runs the commands in README.md and the guides on simulated hosts, and checks the links and the monitoring examples.

See tests/lib/kzlib/tools/guides.py for the format of the commands."""

import json
import re
import urllib.request

import pytest

import kzlib
from kzlib.security import kerberos
from kzlib.system import hosts
from kzlib.tools import guides

REPO = kzlib.REPO
PAGES = sorted([*REPO.glob("*.md"), *REPO.glob("docs/**/*.md"), *REPO.glob("examples/**/*.md")])
PAGES = [page for page in PAGES if "node_modules" not in page.parts]

CONCEPTS = sorted(path.stem for path in REPO.glob("docs/concepts/*.md"))

# The pages of a session run in order on the same hosts. Commands run on the first host.
SESSIONS = {
    "readme": (1, ["README.md"]),
    "getting-started": (1, ["docs/getting-started.md"]),
    **{f"concepts-{name}": (1, [f"docs/concepts/{name}.md"]) for name in CONCEPTS},
    "kraft-configuration": (1, ["docs/kraft-configuration.md"]),
    "records": (1, ["docs/records.md"]),
    "copy": (1, ["docs/copy.md"]),
    "schemas": (1, ["docs/schemas.md"]),
    "consumer-protocol": (1, ["docs/consumer-protocol.md"]),
    "rebalancing": (1, ["docs/rebalancing.md"]),
    "cluster-state": (1, ["docs/cluster-state.md"]),
    "testing": (1, ["docs/testing-with-kz.md"]),
    "install": (1, ["docs/install.md"]),
    "security": (1, ["docs/security.md"]),
    "kerberos": (1, ["docs/kerberos.md"]),
    "monitoring": (1, ["docs/monitoring.md"]),
    "console": (1, ["docs/console.md"]),
    "znodes": (1, ["docs/znodes.md"]),
    "troubleshooting": (1, ["docs/troubleshooting.md"]),
    "readme-zh": (1, ["README.zh-CN.md"]),
    "getting-started-zh": (1, ["docs/zh/getting-started.md"]),
    "manual-setup": (3, ["docs/manual-setup.md", "docs/backup-restore.md", "docs/reference/recovery.md"]),
}
QUICK_SESSIONS = ("readme", "getting-started", "install", "concepts-topics", "concepts-zookeeper", "concepts-failures")


def prepare(host, kz):
    """Installs kz and a KDC, and hides the machine's directories in which the guides store data."""
    host.install(kz)
    kerberos.install_kdc(host)
    for directory in "/tmp", "/var/tmp", "/srv":
        host.hide(directory, keep=host.cluster.dir)  # has the fake ssh
    host.run("mkdir", "/opt/home")
    host.write("/opt/state", "export HOME=/opt/home; cd\n")


@pytest.mark.parametrize(
    "session", [name if name in QUICK_SESSIONS else pytest.param(name, marks=pytest.mark.slow) for name in SESSIONS]
)
def test_commands_work_as_shown(kz, session):
    count, pages = SESSIONS[session]
    cluster = hosts.Network({f"kafka{i}": f"10.23.0.{i}" for i in range(1, count + 1)})
    try:
        for host in cluster.hosts.values():
            prepare(host, kz)
        for page in pages:
            commands = list(guides.steps(page))
            assert commands, f"{page} has no commands"
            for step in commands:
                guides.run_step(cluster["kafka1"], step)
    finally:
        cluster.close()


def test_every_guide_with_commands_has_a_session():
    tested = {page for _, pages in SESSIONS.values() for page in pages} | {
        *guides.DEPLOY_PAGES,
        guides.CHINESE_DEPLOY_PAGE,
        guides.MIGRATION_PAGE,
    }
    for path in [*REPO.glob("docs/*.md"), *REPO.glob("docs/zh/*.md")]:
        page = str(path.relative_to(REPO))
        has_commands = any(guides.steps(page))
        assert page in tested or not has_commands, f"add {page} to SESSIONS"


def prose(path):
    return guides.FENCE.sub("", path.read_text())


def anchors(path):
    """Returns the anchors that GitHub generates for the headings of a page."""
    return {
        re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in re.findall(r"^#+ (.*)", prose(path), re.M)
    }


def test_relative_links_resolve():
    broken = []
    for page in PAGES:
        for link in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
            name, _, anchor = link.partition("#")
            target = page.parent / name if name else page
            if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target)):
                broken.append(f"{page.relative_to(REPO)}: {link}")
    assert not broken, "\n".join(broken)


def test_monitoring_examples_use_existing_metrics(kz, tmp_path):
    examples = REPO / "examples/monitoring"
    queries = re.findall(r"expr: (.*)", (examples / "alerts.yml").read_text())
    panels = json.loads((examples / "grafana-dashboard.json").read_text())["panels"]
    queries += [target["expr"] for panel in panels for target in panel["targets"]]
    # Without label selectors, ranges, groupings, operators and functions, only metric names remain. Prometheus itself
    # generates `up`.
    used = set(re.findall(r"[a-z_]\w+", re.sub(r"\{.*?\}|\[.*?\]|\w+ by \(.*?\)|\w+\(", " ", " ".join(queries)))) - {
        "up",
        "unless",
    }
    assert len(used) > 15

    dev = kzlib.Dev(kz, tmp_path, options=("--metrics-port", "0"))
    dev.start()
    try:
        dev.create_topic("orders")
        dev.tool("console-producer", "--topic", "orders", input="1\n2\n", check=0)
        dev.tool(
            "console-consumer", "--topic", "orders", "--group", "billing", "--from-beginning", "--max-messages", 1,
            check=0,
        )  # fmt: skip

        def all_exported():
            urls = re.findall(r"http://[\d.:]+/metrics", dev.process.output())
            text = "".join(urllib.request.urlopen(url, timeout=kzlib.LIMIT).read().decode() for url in urls)
            missing = used - set(re.findall(r"^\w+", text, re.M))
            assert not missing, f"kz does not export {sorted(missing)}"
            return True

        kzlib.wait_for("all metrics of the examples", all_exported)
    finally:
        dev.stop()
