"""Adopts running Apache clusters, replaces their servers with kz under load, and brings Apache's back.

The tests of each class run in order on one cluster."""

import contextlib
import json
import os
import pty
import re
import subprocess

import pytest

import kzlib
from kzlib.deploy import apache_install as apache
from kzlib.deploy import ssh_hosts, verified_load
from kzlib.kafka import kafkawire, transactional_load
from kzlib.scenarios import consumer_protocol
from kzlib.security import kerberos

SECRET = "hunter2"
EXPORTER_RULES = """includeObjectNames: ['kafka.server:type=KafkaServer,*']
rules:
- {pattern: 'name=BrokerState><>Value', name: broker_state}
- {pattern: 'java.lang<type=Memory>', name: heap}
"""
CHANGES = r"^\S+ (begin-step|back-up-zookeeper)|^kafka1 (stage kBroker|canary)"


class ApacheInstallation:
    """Three hosts with Apache's servers, an operator and a load. `start` launches the servers."""

    def __init__(self, stack, binary, login, start, client_config=None):
        self.hosts = stack.enter_context(ssh_hosts.SshHosts(binary, 3))
        stack.callback(self.print_logs)
        self.operator = self.hosts.operator(login)
        self.deploy = self.operator.deploy
        start(self.hosts)
        for host in self.hosts:
            kzlib.wait_for(
                f"Apache's broker on {host.name}",
                lambda: (
                    "started (kafka.server.KafkaServer)" in host.sh(f"cat {apache.KAFKA_HOME}/logs/server.log || true")
                ),
                4 * kzlib.LIMIT,
            )
        self.files = apache.file_listing(self.hosts)
        self.load = stack.enter_context(
            verified_load.DeploymentLoad(
                self.hosts, config=client_config, records_per_second=5, zookeeper_dir=apache.ZOOKEEPER_DATA
            )
        )

    def print_logs(self):
        """pytest shows them if a test has failed."""
        for host in self.hosts:
            print(host.name, host.sh(f"tail -n 40 {apache.KAFKA_HOME}/logs/server.log | cut -c -300", check=None))

    def jvms(self, main_class="."):
        """Returns the command lines of the JVMs by process id, for each host."""

        def of(host):
            lines = host.run("pgrep", "-af", f"^java .*{main_class}", check=None).stdout.splitlines()
            return dict(line.split(" ", 1) for line in lines)

        return {host.name: of(host) for host in self.hosts}

    def count_jvms(self, main_class="."):
        return sum(map(len, self.jvms(main_class).values()))

    def command_lines(self):
        """Ignores how paths are spelled, and the options that the scripts repeat."""
        return {
            name: sorted(sorted({word for word in line.split() if "/" not in word}) for line in jvms.values())
            for name, jvms in self.jvms().items()
        }

    def kz_config(self, host):
        return self.hosts[host].sh("cat /opt/kz/*/broker/current/server.properties").splitlines()

    def verify(self):
        self.load.verify()
        assert apache.file_listing(self.hosts) == self.files


@pytest.fixture
def checked(running):
    yield running
    running.verify()


def start_with_scripts(hosts):
    """Kafka 2.7.1 runs as root from a relative path, with keys that Kafka 3.0 removed and with secrets on its command
    line."""
    apache.install(
        hosts,
        "2.7.1",
        "3.5.7",
        lambda number: f"host.name=kafka{number}\nport=9092\nmetric.reporters=\n",
        ("root", "root"),
    )
    for host in hosts:
        host.sh(
            f"USER=root ZK_SERVER_HEAP=128 SERVER_JVMFLAGS='{apache.CHEAP_JVM}' {apache.ZOOKEEPER_HOME}/bin/"
            "zkServer.sh start"
        )
    jar = kzlib.peers() / "jmx-exporter-0.20.0/libs/jmx_prometheus_javaagent-0.20.0.jar"
    hosts["kafka2"].run("sh", "-c", f"cat > {apache.KAFKA_HOME}/exporter.jar", input=jar.read_bytes())
    hosts["kafka2"].write(f"{apache.KAFKA_HOME}/config/rules.yml", EXPORTER_RULES)
    for number, host in enumerate(hosts, 1):
        exporter = " -javaagent:exporter.jar=7071:config/rules.yml" * (number == 2)
        host.sh(f"""cd {apache.KAFKA_HOME}
                    export KAFKA_HEAP_OPTS=-Xmx256M {"JMX_PORT=9999" * (number == 1)}
                    export KAFKA_JVM_PERFORMANCE_OPTS='{apache.CHEAP_JVM}'
                    export KAFKA_OPTS='-Djavax.net.ssl.keyStorePassword={SECRET}{exporter}'
                    bin/kafka-server-start.sh -daemon config/server.properties --override broker.id={number} \\
                      --override password.encoder.secret={SECRET}""")


class TestKafka27StartedByScripts:
    @pytest.fixture(scope="class")
    def running(self, binary):
        with contextlib.ExitStack() as stack:
            cluster = ApacheInstallation(stack, binary, "root", start_with_scripts)
            cluster.original_command_lines = cluster.command_lines()
            yield cluster

    def test_adopt_discovers_the_hosts_and_changes_nothing(self, checked):
        jvms = checked.jvms()
        incomplete = checked.deploy("adopt", "kafka1", "kafka2", check=1)
        assert "ZooKeeper 3 at kafka3, broker 3 at kafka3" in incomplete.stderr
        assert not checked.operator.file.exists()

        checked.deploy("adopt", "--bootstrap-server", "kafka2:9092")
        text = checked.operator.file.read_text()
        assert all(
            f"[hosts.{host.name}.apache-{role}]" in text for host in checked.hosts for role in ("broker", "zookeeper")
        )
        assert 'zookeeper-chroot = "/kafka"' in text
        assert SECRET not in text
        checked.deploy("plan")
        status = checked.deploy("status").stdout
        assert "2.7.1" in status and "3.5.7" in status
        log = checked.deploy("logs", "--host", "kafka1", "--role", "broker", "--lines", "5000").stdout
        assert "started (kafka.server.KafkaServer)" in log
        assert checked.jvms() == jvms
        assert not any(host.exists("/opt/kz") for host in checked.hosts)

    def test_apaches_servers_restart_with_their_options(self, checked):
        before = checked.jvms()
        checked.deploy("restart", "--host", "kafka1", "--yes")
        after = checked.jvms()
        assert not before["kafka1"].keys() & after["kafka1"].keys() and before["kafka2"] == after["kafka2"]
        assert checked.command_lines() == checked.original_command_lines

    def test_check_names_what_kz_cannot_honor_and_what_is_lost(self, checked):
        jvms = checked.jvms()
        output = " ".join(checked.deploy("migrate", "--check").output.split())
        assert "JMX on port 9999" in output and "exporter.jar" not in output
        assert "1 of 2 rules match no MBean that kz has, so their metrics are missing: line 4 (heap)" in output
        checked.operator.set("kafka", "authorizer.class.name", "com.example.Authorizer")
        assert (
            "cannot apply authorizer.class.name while Apache's broker runs"
            in checked.deploy("apply", "--yes", check=1).stderr
        )
        findings = json.loads(checked.deploy("migrate", "--check", "-o", "json", check=1).stdout)
        assert findings[0]["level"] == "problem" and "com.example.Authorizer" in findings[0]["what"]
        checked.deploy("migrate", "--yes", check=1)
        checked.operator.set("kafka", "authorizer.class.name", None)
        assert checked.jvms() == jvms

    def test_migration_continues_after_each_kill(self, checked):
        killed = checked.operator.deploy_killed_at_each_step("migrate", "--yes", at=CHANGES)
        assert [request.split()[2] for request in killed if "begin-step" in request] == ["kBroker"] * 3 + [
            "kZooKeeper"
        ] * 3
        assert checked.count_jvms() == 0
        assert {
            "inter.broker.protocol.version=2.7",
            "log.message.format.version=2.7",
            "broker.id=3",
            "listeners=PLAINTEXT://kafka3:9092",
        } <= set(checked.kz_config("kafka3"))
        for host in checked.hosts:
            host.sh("ls /opt/kz/*/zookeeper-backup/{myid,version-2/snapshot.*,version-2/log.*}")
            assert SECRET not in host.sh("systemctl cat 'kz-*'; systemctl show 'kz-*'")
        checked.deploy("plan")

    def test_apache_comes_back_after_a_later_change(self, checked):
        checked.operator.set("kafka", "log.retention.ms", 86400000)
        checked.deploy("apply", "--yes")
        checked.operator.set("kafka", "log.retention.ms", None)
        assert checked.operator.deploy_with_fault(
            "rollback", "--apache", "--yes", fault="kill", at="begin-step kBroker"
        ).request
        checked.deploy("rollback", "--apache", "--yes")
        assert checked.command_lines() == checked.original_command_lines
        dynamic = checked.operator.run(
            "kz", "configs", "-b", "kafka1:9092", "--describe", "--entity-type", "brokers"
        ).stdout
        assert "broker 3" in dynamic and "log.retention.ms" not in dynamic
        assert not checked.hosts["kafka1"].sh("ls /etc/systemd/system/multi-user.target.wants | grep kz- || true")
        checked.deploy("plan")

    def test_there_is_no_way_back_after_finish(self, checked):
        assert "still runs Apache's broker" in checked.deploy("migrate", "--finish", "--yes", check=1).stderr
        # The previous test has applied a setting and then removed it from the file, which is now an earlier version.
        checked.deploy("migrate", "--role", "broker", "--yes", "--accept-older-file")
        assert (checked.count_jvms("kafka.Kafka"), checked.count_jvms()) == (0, 3)
        checked.operator.set("kafka", "allow.everyone.if.no.acl.found", True)
        assert "weakens the cluster's security" in checked.deploy("migrate", "--finish", "--yes", check=1).output
        checked.operator.set("kafka", "allow.everyone.if.no.acl.found", None)
        checked.deploy("migrate", "--finish", "--yes")
        assert not [line for line in checked.kz_config("kafka1") if line.endswith("version=2.7")]
        for arguments in ["--apache"], []:
            assert (
                "cannot go back to inter.broker.protocol.version 2.7"
                in checked.deploy("rollback", "--yes", *arguments, check=1).output
            )
        checked.deploy("plan")
        # log4j's relative path does not tie the broker to the directory in which Apache's was started.
        assert apache.KAFKA_HOME not in checked.hosts["kafka1"].sh("systemctl cat 'kz-*'")
        assert "\nbroker_state 3\n" in checked.hosts["kafka2"].sh("curl -s 127.0.0.1:7071/metrics")
        checked.hosts["kafka2"].sh(f"ls /opt/kz/*/broker/from-apache{apache.KAFKA_HOME}/config/rules.yml")


def start_with_units(hosts):
    """Kafka 3.4.0 requires SASL. Each server has its own user, and the broker's unit requires ZooKeeper's."""
    apache.install(
        hosts,
        "3.4.0",
        "3.6.3",
        lambda number: (
            f"broker.id={number}\nlisteners=SASL_PLAINTEXT://:9092\n"
            f"advertised.listeners=SASL_PLAINTEXT://kafka{number}:9092\n"
            "security.inter.broker.protocol=SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\n"
            "sasl.mechanism.inter.broker.protocol=PLAIN\n"
        ),
        ("kafka", "zookeeper"),
    )
    for host in hosts:
        host.run(
            "tee",
            f"{apache.KAFKA_HOME}/config/jaas.conf",
            input=(
                "KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required "
                f'username="admin" password="{SECRET}" user_admin="{SECRET}"; }};'
            ),
        )
    start_units(hosts)


def start_units(hosts):
    for host in hosts:
        host.write("/etc/systemd/system/zookeeper.service", apache.ZOOKEEPER_UNIT)
        host.write("/etc/systemd/system/kafka.service", apache.KAFKA_UNIT)
        host.sh("systemctl enable kafka zookeeper; systemctl start zookeeper")
    for host in hosts:
        host.sh("systemctl start kafka")


class TestKafka34WithSystemdUnits:
    CLIENT = {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.username": "admin",
        "sasl.password": SECRET,
    }

    @pytest.fixture(scope="class")
    def running(self, binary):
        with contextlib.ExitStack() as stack:
            yield ApacheInstallation(stack, binary, "ops", start_with_units, self.CLIENT)

    def test_adopt_finds_the_units_and_logs_in_like_a_broker(self, checked):
        checked.deploy("adopt", "kafka1", "kafka2", "kafka3")
        text = checked.operator.file.read_text()
        assert text.count('unit = "kafka.service"') == text.count('unit = "zookeeper.service"') == 3
        assert SECRET not in text
        checked.deploy("plan")

    def test_zookeeper_stops_without_the_broker_that_requires_it(self, checked):
        brokers = checked.jvms("kafka.Kafka")
        checked.deploy("stop", "--host", "kafka1", "--role", "zookeeper", "--yes")
        assert not checked.jvms("QuorumPeerMain")["kafka1"]
        checked.deploy("start")
        assert checked.hosts["kafka1"].unit("zookeeper")["ActiveState"] == "active"
        assert checked.jvms("kafka.Kafka") == brokers

    def test_what_kz_would_drop_or_could_not_restore_is_a_problem(self, checked):
        host = checked.hosts["kafka1"]

        def problems():
            return " ".join(checked.deploy("migrate", "--check", "--host", "kafka1", check=1).output.split())

        host.write("/etc/systemd/system/kafka.service.d/limit.conf", "[Service]\nMemoryMax=4G\n")
        host.sh("systemctl daemon-reload")
        path = re.search(r"would not have MemoryMax=.* directives in (\S+),", problems())[1]
        host.write(path, "[Service]\nMemoryMax=4G\n")
        host.sh(f"touch {apache.KAFKA_HOME}/bin/kafka-run-class.sh.before-kz")
        assert "make uninstall" in problems()
        host.sh(f"rm {apache.KAFKA_HOME}/bin/*.before-kz")
        checked.deploy("migrate", "--check", "--host", "kafka1")
        host.sh("rm -r /etc/systemd/system/kafka.service.d; systemctl daemon-reload")

    def test_a_broker_that_fails_the_canary_is_put_back(self, checked):
        """The limit rejects the canary's record, and is overridden for the load's topic."""
        client = checked.operator.dir / "client.properties"
        client.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
            f'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="{SECRET}";\n'
        )
        for topic in checked.load.topic, "__consumer_offsets":
            checked.operator.run(
                "kz", "configs", "-b", "kafka1:9092", "--command-config", client, "--alter", "--topic", topic,
                "--add-config", "max.message.bytes=1000000",
            )  # fmt: skip
        checked.operator.set("kafka", "message.max.bytes", 20)
        failed = checked.deploy("migrate", "--host", "kafka2", "--role", "broker", "--yes", check=1)
        checked.operator.set("kafka", "message.max.bytes", None)
        assert "cannot produce a record to broker 2" in failed.stderr and "was put back" in failed.stderr
        assert checked.count_jvms() == 6
        assert not checked.hosts["kafka2"].exists("/etc/systemd/system/kafka.service.d")
        checked.deploy("plan")

    def test_migrate_asks_after_the_first_broker(self, checked):
        terminal, replies = pty.openpty()
        os.write(terminal, b"yes\nno\n")
        result = subprocess.run(
            checked.operator.argv("kz", "deploy", "migrate"),
            stdin=replies,
            stdout=replies,
            stderr=replies,
            timeout=ssh_hosts.TIMEOUT,
        )
        os.close(replies)
        output = ""
        with contextlib.suppress(OSError), open(terminal, "rb", buffering=0) as screen:
            while chunk := screen.read(4096):
                output += chunk.decode(errors="replace")
        assert result.returncode == 0 and "Replace the other servers now?" in output, output
        assert (checked.count_jvms("kafka.Kafka"), checked.count_jvms()) == (2, 5)

    def test_a_reboot_after_the_migration_starts_only_kz(self, checked):
        checked.deploy("migrate", "--yes")
        # An earlier test has moved this limit of Apache's unit to a drop-in, as advised.
        assert f"MemoryMax={4 << 30}" in checked.hosts["kafka1"].sh("systemctl show -p MemoryMax 'kz-*-broker.service'")
        host = checked.hosts["kafka3"]
        checked.load.await_progress()
        host.power_off()
        host.boot()
        assert [host.unit(unit)["ActiveState"] for unit in ("kafka", "zookeeper")] == ["inactive"] * 2
        assert checked.count_jvms() == 0
        kzlib.wait_for("the cluster to be healthy", lambda: checked.deploy("status", check=None).returncode == 0)
        assert sorted(set(host.sh("ps -C kz -o user:20=").split())) == ["kafka", "zookeeper"]
        checked.deploy("plan")

    def test_rollback_restores_apaches_units(self, checked):
        assert checked.operator.deploy_with_fault("rollback", "--yes", fault="kill", at="begin-step kZooKeeper").request
        checked.deploy("rollback", "--yes")
        for host in checked.hosts:
            for unit in map(host.unit, ("kafka", "zookeeper")):
                assert (unit["ActiveState"], unit["UnitFileState"], unit.get("DropInPaths")) == (
                    "active",
                    "enabled",
                    None,
                )
            assert not host.sh("ls /etc/systemd/system/multi-user.target.wants | grep kz- || true")
        assert checked.count_jvms() == 6
        checked.deploy("plan")


def test_a_stopped_cluster_is_migrated_and_then_needs_nothing_of_apache(binary):
    with contextlib.ExitStack() as stack:
        cluster = ApacheInstallation(stack, binary, "ops", start_with_units, TestKafka34WithSystemdUnits.CLIENT)
        cluster.deploy("adopt", "kafka1", "kafka2", "kafka3")
        for unit in "kafka", "zookeeper":
            for host in cluster.hosts:
                host.sh(f"systemctl stop {unit}")
        # A system property in an edited script is certain only in a running process.
        edited = cluster.hosts["kafka2"]
        edited.sh(f"echo 'SERVER_JVMFLAGS=-Dzookeeper.skipACL=yes' > {apache.ZOOKEEPER_HOME}/conf/java.env")
        assert "only a running process" in cluster.deploy("migrate", "--yes", check=1).output
        edited.sh(f"rm {apache.ZOOKEEPER_HOME}/conf/java.env")
        # What `stop` has saved is valid only as long as the unit stays the same.
        cluster.deploy("start", "--role", "zookeeper")
        cluster.deploy("stop", "--yes")
        drop_in = "/etc/systemd/system/zookeeper.service.d/later.conf"
        edited.write(drop_in, "[Service]\nEnvironment=JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true\n")
        edited.sh("systemctl daemon-reload")
        assert "only a running process" in cluster.deploy("migrate", "--yes", check=1).output
        edited.sh(f"rm {drop_in}; systemctl daemon-reload")
        cluster.deploy("migrate", "--yes")
        cluster.load.verify_records()

        edited.sh(f"mv /srv/zookeeper {apache.ZOOKEEPER_HOME}/data")
        edited.sh(f"ln -s {apache.ZOOKEEPER_HOME}/data /srv/zookeeper")
        assert "still uses /srv/zookeeper" in cluster.deploy("migrate", "--finish", check=1).output
        edited.sh(f"rm /srv/zookeeper; mv {apache.ZOOKEEPER_HOME}/data /srv/zookeeper")
        cluster.deploy("stop", "--host", "kafka3", "--role", "broker", "--yes")
        assert "dynamic settings are unknown" in cluster.deploy("migrate", "--finish", "--yes", check=1).output
        cluster.deploy("start")
        assert "You can now remove Apache's" in cluster.deploy("migrate", "--finish", "--yes").output
        assert '"min.insync.replicas" = 2' in cluster.operator.file.read_text()
        assert not edited.sh("find /opt/kz/*/*/{from-apache,releases} -type f -perm /077")
        for host in cluster.hosts:
            host.sh(
                f"rm -r {apache.KAFKA_HOME} {apache.ZOOKEEPER_HOME} /etc/systemd/system/{{kafka,zookeeper}}.service*"
            )
        cluster.deploy("plan")
        cluster.deploy("restart", "--yes")
        cluster.deploy("backup", "backup")
        cluster.load.verify_records()
        assert cluster.count_jvms() == 0


def start_with_kerberos(stack, hosts):
    """Every port requires Kerberos. The broker's keytab has a relative path, and ZooKeeper's is in /home. A system
    property names the broker's second keytab. The broker reaches the KDC by TCP, and ZooKeeper by UDP."""
    with hosts.lab.network():
        realm = stack.enter_context(kerberos.Realm(hosts.lab.dir / "realm", host=f"{ssh_hosts.NETWORK}.254"))
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        for name, value in realm.kinit("alice").items():
            patch.setenv(name, value)  # for the load
    apache.install(
        hosts,
        "3.4.0",
        "3.6.3",
        lambda number: f"broker.id={number}\n" + kerberos.broker_settings(9092).replace("localhost", f"kafka{number}"),
        ("kafka", "zookeeper"),
    )
    kafka, zookeeper = f"{apache.KAFKA_HOME}/config", f"{apache.ZOOKEEPER_HOME}/conf"
    for host in hosts:
        for user, directory, keytab, sections in (
            ("kafka", kafka, "config/kafka.keytab", ["KafkaServer", "Client"]),
            ("zookeeper", zookeeper, "/home/zookeeper/keytab", ["Server", "QuorumServer", "QuorumLearner"]),
        ):
            principal, path = f"{user}/{host.name}", os.path.join(apache.KAFKA_HOME, keytab)
            login = realm.login(principal).replace(str(realm.keytab(principal)), keytab)
            host.run("tee", f"{directory}/jaas.conf", input="".join(f"{name} {{ {login} }};\n" for name in sections))
            host.run(
                "install", "-D", "-o", user, "-m", "600", "/dev/stdin", path, input=realm.keytab(principal).read_bytes()
            )
        host.sh(f"cp -p {kafka}/kafka.keytab {kafka}/client.keytab")
        host.run("sed", "-i", "/^Client/s|config/kafka.keytab|${keytab}|", f"{kafka}/jaas.conf")
        host.run("tee", f"{kafka}/krb5.conf", input=realm.conf.read_text())
        host.run("tee", f"{zookeeper}/krb5.conf", input=realm.conf.read_text().replace("udp_preference_limit = 1", ""))
        host.run(
            "tee",
            "-a",
            apache.ZOOKEEPER_CONFIG,
            input=kerberos.ZOOKEEPER_PROVIDER + kerberos.QUORUM + "sessionRequireClientSASLAuth=true\n"
            "kerberos.removeHostFromPrincipal=true\nkerberos.removeRealmFromPrincipal=true\n",
        )
        flags = "-Djava.security.auth.login.config={0}/jaas.conf -Djava.security.krb5.conf={0}/krb5.conf".format
        host.write(
            "/etc/systemd/system/kafka.service.d/kerberos.conf",
            f"[Service]\nWorkingDirectory={apache.KAFKA_HOME}\n"
            f'Environment="KAFKA_OPTS={flags(kafka)} -Dkeytab={kafka}/./client.keytab"\n',
        )
        host.write(
            "/etc/systemd/system/zookeeper.service.d/kerberos.conf",
            f'[Service]\nEnvironment="JVMFLAGS={flags(zookeeper)}"\n',
        )
    start_units(hosts)


def test_a_cluster_with_kerberos_on_every_port_is_migrated(binary):
    client = {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.min.time.before.relogin": 0}
    with contextlib.ExitStack() as stack:
        cluster = ApacheInstallation(stack, binary, "ops", lambda hosts: start_with_kerberos(stack, hosts), client)
        cluster.deploy("adopt", "kafka1", "kafka2", "kafka3")
        cluster.hosts["kafka2"].sh("chown root /home/zookeeper/keytab")
        assert "keytab FILE:/home/zookeeper/keytab: Permission denied" in " ".join(
            cluster.deploy("migrate", "--check", check=1).output.split()
        )
        cluster.hosts["kafka2"].sh("chown zookeeper /home/zookeeper/keytab")
        cluster.deploy("migrate", "--check")
        cluster.deploy("migrate", "--yes")
        assert cluster.count_jvms() == 0
        cluster.verify()
        cluster.deploy("plan")
        finish = cluster.deploy("migrate", "--finish", "--yes").output
        for keytab in "kafka.keytab", "client.keytab":
            assert f"still uses {apache.KAFKA_HOME}/config/{keytab}" in finish
        assert not re.search(r"copy of\s+\S*keytab", finish)
        cluster.verify()


def start_newest(hosts):
    apache.install(
        hosts,
        "3.9.1",
        "3.6.3",
        lambda number: (
            f"broker.id={number}\nlisteners=PLAINTEXT://kafka{number}:9092\ncompression.zstd.level=5\n"
            "remote.log.reader.threads=4\n"
            "transaction.state.log.num.partitions=3\ngroup.consumer.session.timeout.ms=600000\n"
            "group.consumer.max.session.timeout.ms=600000\n"
        ),
        ("kafka", "zookeeper"),
    )
    for host in hosts:
        host.write(f"{apache.KAFKA_HOME}/config/jaas.conf", "// The unit names this file.\n")
    start_units(hosts)


def ask_coordinator(cluster, group, request):
    """Returns request(connection), for a connection to the group's coordinator."""

    def connect(name):
        return contextlib.closing(kafkawire.Connection(9092, cluster.hosts[name].address))

    with cluster.hosts.lab.network(), connect("kafka1") as bootstrap:
        name = kzlib.wait_for("the coordinator", lambda: bootstrap.ask("FindCoordinator", 3, Key=group)["Host"])
        with connect(name) as coordinator:
            return request(coordinator)


def roll_back_after_a_consumer_protocol_group_has_emptied(cluster):
    """The rollback is rejected while the group has a member. Afterwards, Apache's brokers have the group's offset."""
    group, topic = "modern", cluster.load.topic

    def join_and_commit(connection):
        epoch = consumer_protocol.join(connection, group, "a", topic)["MemberEpoch"]
        return connection.ask(
            "OffsetCommit",
            9,
            GroupId=group,
            MemberId="a",
            GenerationIdOrMemberEpoch=epoch,
            Topics=[dict(Name=topic, Partitions=[dict(PartitionIndex=0, CommittedOffset=7)])],
        )["Topics"][0]["Partitions"][0]["ErrorCode"]

    def committed_offset(connection):
        response = connection.ask("OffsetFetch", 5, GroupId=group, Topics=[dict(Name=topic, PartitionIndexes=[0])])
        return response["Topics"][0]["Partitions"][0]["CommittedOffset"]

    def pids():
        return [server["pid"] for server in json.loads(cluster.deploy("status", "-o", "json").stdout)["servers"]]

    assert ask_coordinator(cluster, group, join_and_commit) == 0
    before = pids()
    for arguments in [], ["--apache"]:
        output = cluster.deploy("rollback", "--yes", *arguments, check=1).output
        assert f"the members of 1 group ({group}) would fail" in output and "--accept-outage" in output
    assert pids() == before

    ask_coordinator(cluster, group, lambda connection: consumer_protocol.heartbeat(connection, group, "a", -1))
    assert f"the last members of 1 group ({group})" in cluster.deploy("rollback", "--yes").output
    kzlib.wait_for(
        "Apache's coordinator to return the offset", lambda: ask_coordinator(cluster, group, committed_offset) == 7
    )


def test_kafka_39_at_its_default_protocol_is_replaced_and_brought_back_under_transactions(binary):
    with contextlib.ExitStack() as stack:
        cluster = ApacheInstallation(stack, binary, "ops", start_newest)
        cluster.operator.run(
            "kz", "topics", "-b", "kafka1:9092", "--create", "--topic", "paid",
            "--partitions", transactional_load.PARTITIONS, "--replication-factor", 3,
            "--config", "min.insync.replicas=2",
        )  # fmt: skip
        argv = cluster.hosts.lab.argv(
            *kzlib.module_command(transactional_load.__name__), "kafka1:9092,kafka2:9092,kafka3:9092", "paid"
        )
        transactions = stack.enter_context(subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert transactions.stdout.readline()
        cluster.deploy("adopt", "kafka1", "kafka2", "kafka3")
        cluster.deploy("migrate", "--role", "broker", "--yes")
        assert cluster.count_jvms("kafka.Kafka") == 0
        assert "inter.broker.protocol.version=3.9" in cluster.kz_config("kafka1")
        cluster.verify()
        roll_back_after_a_consumer_protocol_group_has_emptied(cluster)
        assert cluster.count_jvms("kafka.Kafka") == 3
        cluster.verify()
        transactions.stdin.close()
        assert transactions.wait(4 * kzlib.LIMIT) == 0
