"""The life cycle of the deb and the rpm on a host with systemd. The tests run in order and share the host.

The rpm is installed with Debian's rpm program. That runs its scripts, but cannot check its dependencies."""

import json
import re

import pytest

import kzlib
from kzlib.system import systemd_hosts

SERVERS = ["kz-zookeeper", "kz-kafka"]
UNITS = [*SERVERS, "kz-ui"]
EDIT = "num.partitions=7"
SCRIPT, SCRIPT_EDIT = "/usr/bin/kafka-server-start.sh", "export JMX_PORT=9999"


class Installation:
    def __init__(self, host, kind):
        self.host, self.kind = host, kind

    def install(self, dist):
        """Installs or upgrades the package, and returns the output."""
        command = "dpkg --install" if self.kind == "deb" else "rpm --upgrade --nodeps"
        return self.host.sh(f"{command} {self.host.upload(dist.file(f'*.{self.kind}'))}")

    def remove(self):
        self.host.sh("dpkg --remove kz" if self.kind == "deb" else "rpm --erase kz")

    def version(self):
        return self.host.sh(
            "dpkg-query --show --showformat '${Version}' kz"
            if self.kind == "deb"
            else "rpm -q --qf %{VERSION}-%{RELEASE} kz"
        )


@pytest.fixture(scope="module", params=["deb", "rpm"])
def package(request, dist):
    with systemd_hosts.SystemdHosts({"single": "10.25.0.1"}) as hosts:
        installation = Installation(hosts["single"], request.param)
        assert "systemctl enable --now" in installation.install(dist)
        yield installation


@pytest.fixture
def host(package):
    yield package.host
    print(package.host.journal("--lines=60"))  # shown if the test fails


def assert_records_are_readable(host):
    consume = (
        "kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic kept --partition 0 --offset 0 "
        "--max-messages 3"
    )
    assert host.sh(consume).split() == ["1", "2", "3"]


def listening(host):
    return {line.split()[3] for line in host.sh("ss --no-header --listening --tcp --numeric").splitlines()}


def test_installation_starts_nothing(host):
    for unit in map(host.unit, UNITS):
        assert (unit["UnitFileState"], unit["ActiveState"], unit["Type"]) == ("disabled", "inactive", "notify")
    assert (
        host.sh("stat -c '%U:%G %a' /etc/kz /var/lib/kz/kafka /var/lib/kz/zookeeper")
        == "root:_kz 750\n_kz:_kz 750\n_kz:_kz 750\n"
    )
    assert host.sh("getent passwd _kz").endswith("/nologin\n")


def test_scripts_have_man_pages_and_completions(package, host):
    names = (kzlib.REPO / "packaging/script-names.txt").read_text().split()
    host.run(
        "ls",
        "--dereference",
        *(
            path
            for name in names
            for path in (
                f"/usr/bin/{name}",
                f"/usr/share/man/man1/{name}.1.gz",
                f"/usr/share/bash-completion/completions/{name}",
            )
        ),
    )
    if package.kind == "deb":  # the rpm uses the directory of Red Hat's zsh
        assert host.sh("zsh -fc 'echo ${^fpath}/_kz(N)'").endswith("/_kz\n")


def test_scripts_write_their_logs_below_var(host):
    host.sh("echo broker.id=many > /tmp/wrong.properties")
    for script in "kafka-server-start.sh", "/bin/kafka-server-start.sh", "kz zookeeper-server-start -daemon":
        host.sh(f"{script} /tmp/wrong.properties || true")
    host.sh("printf 'zookeeper.connect=localhost:1\\nlog.dirs=/tmp/data\\n' > /tmp/alone.properties")
    host.sh("timeout -s KILL 2 kafka-server-start.sh /tmp/alone.properties || true")
    host.sh("test -f /var/log/kz/server.log && test ! -e /usr/logs && rm -r /var/log/kz")


def test_units_are_valid_and_hardened(host):
    verified = host.run("systemd-analyze", "verify", *(f"{unit}.service" for unit in UNITS))
    assert verified.stdout + verified.stderr == ""
    for unit in UNITS:
        # The exposure level is between 0 and 100. A unit without a sandbox has 96.
        host.run(
            "systemd-analyze", "security", "--offline=true", "--threshold=20", f"/usr/lib/systemd/system/{unit}.service"
        )


def test_servers_serve_when_systemctl_returns(host):
    host.run("systemctl", "enable", "--now", *SERVERS)
    assert listening(host) == {"127.0.0.1:2181", "127.0.0.1:9092"}
    host.sh("kafka-topics.sh --bootstrap-server localhost:9092 --create --topic kept; seq 3 | kz produce kept")
    assert_records_are_readable(host)
    assert "Mode: standalone" in host.sh("zkServer.sh status")
    for unit in map(host.unit, SERVERS):
        assert (unit["StatusText"], unit["NRestarts"]) == ("Started", "0")
        assert host.sh(f"ps -o user= {unit['MainPID']}") == "_kz\n"
    assert re.search(r"^\[.*\] INFO .* started \(kafka.server.KafkaServer\)$", host.journal("--unit=kz-kafka"), re.M)
    assert host.journal("--priority=warning", "--identifier=kz-kafka", "--identifier=kz-zookeeper") == ""


def test_console_runs_on_request(host):
    host.run("systemctl", "start", "kz-ui")
    assert "127.0.0.1:8080" in listening(host)
    topics = "curl --silent http://localhost:8080/api/clusters/local/topics"
    assert json.loads(host.sh(topics))["error"]["code"] == "forbidden"
    token = kzlib.wait_for("the link", lambda: re.search(r"\?token=(\w+)", host.journal("--unit=kz-ui")))[1]
    assert "kept" in json.dumps(json.loads(host.sh(f"{topics} --fail --oauth2-bearer {token}")))
    host.run("systemctl", "stop", "kz-ui")
    assert host.unit("kz-ui")["Result"] == "success"


def test_console_writes_an_audit_log_as_its_configuration_describes(host):
    drop_in = "/run/systemd/system/kz-ui.service.d"
    host.sh(f"""
        mkdir {drop_in}
        printf '[Service]\\nLogsDirectory=kz-ui\\n' > {drop_in}/override.conf
        sed --in-place=.saved 's/^#audit-log/audit-log/' /etc/kz/ui.toml
        systemctl daemon-reload
        systemctl start kz-ui
        test -f /var/log/kz-ui/audit.log
        systemctl stop kz-ui
        mv /etc/kz/ui.toml.saved /etc/kz/ui.toml
        rm -r {drop_in} /var/log/kz-ui
        systemctl daemon-reload
    """)


def test_killed_servers_are_restarted(host):
    host.run("kill", "-KILL", *(host.unit(name)["MainPID"] for name in SERVERS))
    kzlib.wait_for(
        "the restarts",
        lambda: all(unit["NRestarts"] != "0" and unit["ActiveState"] == "active" for unit in map(host.unit, SERVERS)),
    )
    assert_records_are_readable(host)


def test_servers_start_after_a_reboot(host):
    host.power_off()
    host.boot()
    assert "shut down completed" in host.journal("--unit=kz-kafka")
    assert [host.unit(name)["ActiveState"] for name in UNITS] == ["active", "active", "inactive"]
    assert_records_are_readable(host)


def test_upgrade_keeps_configuration_data_and_processes(package, host, newer):
    host.sh(f"echo {EDIT} >> /etc/kz/server.properties; sed -i '1a {SCRIPT_EDIT}' {SCRIPT}")
    pids = [host.unit(name)["MainPID"] for name in SERVERS]
    assert "still run the previous version" in package.install(newer)
    assert package.version().endswith("-2")
    assert SCRIPT_EDIT in host.sh(f"cat {SCRIPT}")
    assert [host.unit(name)["MainPID"] for name in SERVERS] == pids
    assert [host.unit(name)["UnitFileState"] for name in UNITS] == ["enabled", "enabled", "disabled"]
    assert host.sh("stat -c '%G %a' /etc/kz") == "_kz 750\n"

    for name in SERVERS:
        host.run("systemctl", "restart", name)
    assert_records_are_readable(host)
    host.sh("kz topics --create --topic edited")
    kzlib.wait_for(
        "the edited default",
        lambda: "PartitionCount: 7" in host.sh("kafka-topics.sh --bootstrap-server localhost:9092 --describe"),
    )


def test_removal_stops_the_servers_and_keeps_data(package, host, newer):
    package.remove()
    assert listening(host) == set() and not host.exists("/usr/bin/kz")
    assert "Failed with result" not in host.journal("--boot")
    assert EDIT in host.sh("cat /etc/kz/server.properties" + (".rpmsave" if package.kind == "rpm" else ""))
    (kept,) = host.sh("find /usr/bin -name 'kafka-*'").split()
    assert kept == SCRIPT + (".rpmsave" if package.kind == "rpm" else ".kz-edited") and SCRIPT_EDIT in host.sh(
        f"cat {kept}"
    )
    if package.kind == "deb":
        assert "/var/lib/kz was kept" in host.sh("dpkg --purge kz")
        assert not host.exists("/etc/kz") and not host.exists(kept)
    assert host.sh("find /etc/systemd -name 'kz-*'") == ""

    package.install(newer)
    host.run("systemctl", "start", *SERVERS)
    assert_records_are_readable(host)
