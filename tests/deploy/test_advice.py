"""The advice of a refusal, followed to its end. The clusters are pseudo clusters."""

import contextlib
import re
import shutil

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
