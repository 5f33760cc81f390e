"""`kz copy` moves records and groups to Apache's brokers and back, and `zk-cli import` znodes to Apache's server."""

import contextlib
import json
import random
import subprocess

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.tools import copies


def copy(kz, source, target, *options):
    return [str(kz), "copy", source[1], target[1], "-b", source[0], "--to-bootstrap-server", target[0], *options]


@pytest.fixture(params=["2.7.1", kzlib.KAFKA_RELEASE, "4.4.0"])
def apache(request, kz, tmp_path):
    if request.param.startswith("4."):
        broker = kzlib.KraftBroker(request.param, tmp_path)
        yield broker.wait_ready().bootstrap
        broker.kill()
    else:
        with contextlib.closing(Cluster(kz, tmp_path, [request.param], copies.ONE_BROKER)) as cluster:
            yield cluster.bootstrap


def test_records_and_groups_go_there_and_back(kz, start_dev, apache):
    own = start_dev(topics={"t": copies.PARTITIONS}).bootstrap_servers
    copies.write(own, "t", range(300))
    copies.commit(own, "t", "g", 40)
    for source, target in ((own, "t"), (apache, "u")), ((apache, "u"), (own, "v")):
        kzlib.run(*copy(kz, source, target, "--with-groups"), check=0)
        copies.wait_for_same((own, "t"), target)
        assert copies.read(*target, "g") == copies.read(own, "t", "g")


def test_each_record_goes_there_and_back_once_whatever_is_killed(kz, start_dev, tmp_path):
    own = start_dev(brokers=3, topics={"t": copies.PARTITIONS}, config={"transaction.state.log.num.partitions": 1})
    rng = random.Random(1)
    copies.write(own.bootstrap_servers, "t", range(50))
    settings = "transaction.state.log.num.partitions=1\n"
    with contextlib.closing(Cluster(kz, tmp_path, [kzlib.KAFKA_RELEASE] * 3, settings)) as apache:
        first, second, third = (own.bootstrap_servers, "t"), (apache.bootstrap, "u"), (own.bootstrap_servers, "v")
        commands = copy(kz, first, second), copy(kz, second, third)
        for command in commands:
            kzlib.run(*command, check=0)
        for turn, broker in enumerate(apache.brokers, 1):
            runs = [subprocess.Popen([*command, "--follow"], stderr=subprocess.DEVNULL) for command in commands]
            try:
                numbers = range(1000 * turn, 1000 * turn + 900)
                copies.write(*first, numbers[: (middle := rng.randrange(200, 700))])
                broker.kill()
                copies.write(*first, numbers[middle:])
                own.kill(victim := rng.choice(list(own.brokers)))
                rng.choice(runs).kill()
                own.start(victim)
                kzlib.wait_for("the session to expire", lambda: not is_registered(kz, apache, broker))
                broker.start()
                for topic in "u", "_kz_copy", "__transaction_state":
                    apache.wait_in_sync(topic, 2 * kzlib.LIMIT)
                own.wait_until_stable()
            finally:
                for run in runs:
                    run.kill()
                    run.wait()
        for command, target in zip(commands, (second, third), strict=True):
            kzlib.run(*command, check=0)
            copies.wait_for_same(first, target)


def is_registered(kz, cluster, broker):
    return kzlib.run(kz, "zk-cli", "-server", cluster.zookeeper, "stat", f"/brokers/ids/{broker.id}").returncode == 0


def test_znodes_go_there_and_back(kz, tmp_path):
    def line(path, data, permissions="cdrwa"):
        acl = [{"scheme": "world", "id": "anyone", "permissions": permissions}]
        return json.dumps({"path": path, "data": data, "acl": acl}, separators=(",", ":")) + "\n"

    text = line(".", None) + line("a", "", "r") + line("a/b", {"base64": "/wA="}) + line("c", "text")
    server = kzlib.ApacheZooKeeper(tmp_path)
    try:
        shell = kz, "zk-cli", "-server", server.wait_ready().address
        assert "authenticate" in kzlib.run(*shell, "import", "/app", input=text, check=1).stderr
        kzlib.run(*shell, input=f"addauth digest alice:secret\nimport /app\n{text}", check=0)
        assert kzlib.run(*shell, "export", "/app", check=0).stdout == text
        assert kzlib.run(*shell, "du", "/app", check=0).stdout.split()[3:6] == ["/app", "4", "6"]
    finally:
        server.kill()
