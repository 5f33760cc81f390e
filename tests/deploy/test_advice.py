"""The advice of a refusal, followed to its end. The clusters are pseudo clusters."""

import contextlib
import re
import shlex
import shutil

import pytest

import kzlib
from kzlib.deploy.pseudo_cluster import PATIENT_PRODUCER, RECORDS, PseudoCluster


@contextlib.contextmanager
def running(kz, directory, count, *options):
    with contextlib.closing(PseudoCluster(kz, directory, count, *options)) as cluster:
        cluster.set("kafka", "offsets.topic.num.partitions", 1)
        cluster.set("kafka", "group.initial.rebalance.delay.ms", 0)
        cluster.deploy("apply")
        yield cluster
    shutil.rmtree(directory / "hosts")  # each host has a copy of the binary


def advised_command(result):
    """Returns the arguments of the last `kz deploy` command that a refusal names."""
    return re.findall(r"`kz deploy ([^`]*)`", result.stderr)[-1].split()


def test_the_address_of_a_secure_host_changes_after_a_stop(kz, tmp_path):
    with running(kz, tmp_path, 2, "--secure") as cluster:

        def tool(address, *args, **options):
            port = re.findall(r"(?m)^port = (\d+)", cluster.file.read_text())[-1]
            client = ("-b", f"{address}:{port}", "--command-config", tmp_path / "client.properties")
            return kzlib.run(kz, *args, *client, check=0, **options).stdout

        tool("localhost", "topics", "create", "t", "-p", 3)
        tool("localhost", "produce", "t", input="\n".join(RECORDS))
        pids = cluster.pids()
        moved = re.sub(r"\[hosts\.node\d\]\n", r'\g<0>address = "127.0.0.2"\n', cluster.file.read_text())
        cluster.file.write_text(moved)

        # These servers listen only on their old address, so `apply` itself ends at its test of the connections.
        assert "run `kz deploy stop` and then `kz deploy apply`" in cluster.deploy("plan", check=None).stdout
        cluster.deploy("apply", "--yes", check=1)
        assert not cluster.restarted_since(pids, check=None)

        cluster.deploy("stop", "--yes")
        cluster.deploy("apply", "--yes")
        assert sorted(tool("127.0.0.2", "consume", "t").splitlines()) == sorted(RECORDS)
        assert "No changes." in cluster.deploy("apply").stdout


def test_the_only_zookeeper_server_is_killed_when_it_hangs(kz, tmp_path):
    with running(kz, tmp_path, 1) as cluster:
        cluster.create_topic("t")
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        kzlib.freeze(cluster.pids()["node1", "zookeeper"])

        refusal = cluster.deploy("restart", "--role", "zookeeper", "--kill", "--yes", "--timeout", 5, check=1)
        assert "with --kill if it hangs" in refusal.stderr
        cluster.deploy(*advised_command(refusal), "--kill", "--yes")

        cluster.deploy("start")
        cluster.create_topic("later")
        cluster.assert_records()


def test_the_addresses_of_an_ensemble_change_one_at_a_time(kz, tmp_path):
    with running(kz, tmp_path, 3) as cluster:
        cluster.create_topic("t")
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        before, moved = cluster.file.read_text(), r'\g<0>zookeeper.clientPortAddress = "127.0.0.2"\n'
        for count, status in (3, 1), (1, 0), (2, 0), (3, 0):
            cluster.file.write_text(re.sub(r"\[hosts\.node\d\]\n", moved, before, count=count))
            result = cluster.deploy("apply", "--yes", check=status)
            assert ("change one at a time" in result.stdout) == bool(status)

        assert "localhost" not in "".join(cluster.setting("zookeeper.connect"))
        cluster.assert_records()


@pytest.mark.parametrize("edit", ["a setting", "the broker's id"])
def test_a_dead_host_is_removed_after_its_broker_is_decommissioned(kz, tmp_path, edit):
    with running(kz, tmp_path, 3) as cluster:
        cluster.add_host(4, zookeeper=False)
        cluster.deploy("apply", "--yes")
        cluster.create_topic("t", "--replica-assignment", "4:1:2")
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        cluster.deploy("stop", "--host", "node4", "--yes")
        (lock := tmp_path / "hosts/node4/kz/lock").unlink()
        lock.mkdir()  # a host that cannot be locked counts as unreachable

        if edit == "a setting":
            cluster.set("kafka", "message.max.bytes", 2000000)
        else:
            cluster.file.write_text(cluster.file.read_text().replace("broker-id = 4", "broker-id = 9"))
        refusal = cluster.deploy("remove", "node4", "--yes", check=1)
        assert "`kz decommission 4`" in refusal.stdout + refusal.stderr

        cluster.tool("decommission", 4, "--yes", "--max-disk-usage", 100)
        if edit == "a setting":
            cluster.deploy("apply", "--yes", check=None)  # its status reports the unreachable host
            assert cluster.setting("message.max.bytes") == {"2000000"}
        cluster.deploy("remove", "node4", "--yes")
        assert cluster.status()["healthy"]
        cluster.assert_records()


def test_a_broker_gets_another_id_by_a_removal(kz, tmp_path):
    with running(kz, tmp_path, 1) as cluster:
        cluster.add_host(2, zookeeper=False)
        cluster.deploy("apply", "--yes")
        cluster.file.write_text(cluster.file.read_text().replace("broker-id = 2", "broker-id = 9"))
        assert "set broker-id = 2; for another id" in cluster.deploy("plan", check=1).stdout
        assert "set broker-id = 2" in cluster.deploy("apply", "--yes", check=1).stdout

        cluster.file.write_text(cluster.file.read_text().replace("broker-id = 9", "broker-id = 2"))
        cluster.deploy("remove", "node2", "--yes")
        cluster.add_host(2, zookeeper=False)
        cluster.file.write_text(cluster.file.read_text().replace("broker-id = 2", "broker-id = 9"))
        assert "move the old data away" in cluster.deploy("apply", "--yes", check=1).stdout
        (tmp_path / "hosts/node2/kafka").rename(tmp_path / "old")
        assert "add --accept-older-file" in cluster.deploy("apply", "--yes", check=1).stdout
        cluster.deploy("apply", "--yes", "--accept-older-file")
        cluster.create_topic("t", "--replica-assignment", 9)


def test_inherited_dynamic_settings_are_deleted_with_the_printed_commands(kz, tmp_path):
    with running(kz, tmp_path, 1) as cluster:
        cluster.set("kafka", "log.retention.ms", -1)
        cluster.set("kafka", "password.encoder.secret", "secret")
        cluster.deploy("apply", "--yes", "--accept-outage")
        password = "listener.name.plaintext.ssl.key.password"
        cluster.tool("configs", "--alter", "--broker-defaults", "--add-config", "log.retention.ms=3600000")
        cluster.tool("configs", "--alter", "--broker", 1, "--add-config", f"{password}=hidden")
        cluster.deploy("destroy", "--yes")

        refusal = cluster.deploy("apply", "--yes", check=1).stdout
        commands = re.findall(r"delete it with `kz deploy (.*)`", refusal)
        assert len(commands) == 2 and password in refusal
        for command in commands:
            cluster.deploy(*shlex.split(command))
        assert "dynamic setting" not in cluster.deploy("apply", "--yes").stdout
        assert "log.retention.ms=-1" in cluster.tool("configs", "--describe", "--all", "--broker", 1)


def test_a_stopped_broker_does_not_shorten_the_advice_for_a_dynamic_setting_of_all_brokers(kz, tmp_path):
    """Deleting the setting at once would expose the short retention with which the running broker has started."""
    with running(kz, tmp_path, 2) as cluster:
        cluster.set("kafka", "log.retention.ms", 5000)
        cluster.deploy("apply", "--yes", "--accept-outage")
        cluster.tool("configs", "--alter", "--broker-defaults", "--add-config", "log.retention.ms=-1")
        cluster.deploy("stop", "--host", "node2", "--yes", "--accept-outage")
        cluster.set("kafka", "log.retention.ms", 604800000)

        for command in ["plan"], ["status"], ["apply", "--yes"]:
            [remedy] = [line for line in cluster.deploy(*command, check=1).stdout.splitlines() if "delete it" in line]
            assert "the same value in both places" in remedy

        cluster.set("kafka", "log.retention.ms", -1)
        cluster.deploy("apply", "--yes", "--accept-outage")
        [command] = re.findall(r"delete it with `kz (.*)`", cluster.deploy("plan").stdout)
        kzlib.run(kz, *shlex.split(command), check=0)
        kzlib.wait_for("the deletion", lambda: "dynamic setting" not in cluster.deploy("plan").stdout)
        assert "log.retention.ms=-1" in cluster.tool("configs", "--describe", "--all", "--broker", 1)
