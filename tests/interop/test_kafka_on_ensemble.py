"""Apache Kafka brokers on a kz ensemble. Broker registrations, the controller and partition leaders survive the loss of
the ZooKeeper leader. When a broker is killed afterward, the other broker takes over."""

import json

import confluent_kafka
import confluent_kafka.admin
import pytest

import kzlib
from kzlib.kafka.load import Load, poll_records
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble

CONFIG = "zookeeper.session.timeout.ms=12000\nauto.leader.rebalance.enable=false\n"
# Not idempotent: Apache's leader of a new topic may reject the first batch and accept the second, which would lose the
# first.
PRODUCER = {"enable.idempotence": False, "delivery.timeout.ms": 60000}


def consume(bootstrap, topic, count):
    c = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": "all", "auto.offset.reset": "earliest"})
    c.subscribe([topic])
    got = set()

    def all_there():
        got.update(m.value() for m in poll_records(c, 0.5))
        return len(got) >= count

    kzlib.wait_for("all records to be consumed", all_there)
    c.close()
    return got


@pytest.mark.parametrize("release", ["2.7.1", "3.4.0"])
def test_brokers_survive_zookeeper_leader_failure(kz, tmp_path, release):
    with Ensemble(kz, tmp_path / "zk", {1: "kz", 2: "kz", 3: "kz"}, tick_ms=1000) as e:
        leader = e.start().wait_serving()
        zookeeper = e.addresses + "/kafka"
        brokers = [
            kzlib.ApacheBroker(release, tmp_path / f"broker{i}", zookeeper, broker_id=i, extra=CONFIG) for i in (0, 1)
        ]
        try:
            for b in brokers:
                b.wait_ready()
            bootstrap = ",".join(b.bootstrap for b in brokers)
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": bootstrap})
            admin.create_topics([confluent_kafka.admin.NewTopic("t", 4, 2)])["t"].result()
            # A broker handles one request of a connection at a time. On a busy machine, an unbounded backlog would time
            # out.
            load = Load(bootstrap, "t", partitions=None, pause=0.01, in_flight_max=200, **PRODUCER)
            load.wait_for_progress()
            zk = zklib.client(e.addresses, timeout=20)

            def controller_id():
                return json.loads(zk.get("/kafka/controller")[0])["brokerid"]

            def state():
                owners = [zk.get(f"/kafka/brokers/ids/{i}")[1].ephemeralOwner for i in (0, 1)]
                return owners, controller_id(), zk.get("/kafka/controller_epoch")[0]

            before = state()
            e[leader].kill()
            e.wait_serving()
            load.wait_for_progress()
            zk.retry(zk.sync, "/kafka")
            assert state() == before
            # Creating a topic and adding partitions both require a working controller and ensemble.
            admin.create_topics([confluent_kafka.admin.NewTopic("later", 2, 2)])["later"].result()
            admin.create_partitions([confluent_kafka.admin.NewPartitions("t", 6)])["t"].result()
            e[leader].start()
            kzlib.wait_for("the old leader follows", lambda: e[leader].mode() == "follower")
            # Kill the controller. After its session expires, the other broker becomes controller and leader of all
            # partitions.
            controller = before[1]
            brokers[controller].kill()
            kzlib.wait_for(
                "the other broker to become controller",
                lambda: zk.exists("/kafka/controller") and controller_id() == 1 - controller,
            )
            kzlib.wait_for(
                "the other broker to lead all partitions",
                lambda: all(
                    p.leader == 1 - controller
                    for t in admin.list_topics(timeout=kzlib.LIMIT).topics.values()
                    for p in t.partitions.values()
                ),
            )
            load.wait_for_progress()
            back = kzlib.ApacheBroker(
                release,
                tmp_path / f"broker{controller}",
                zookeeper,
                broker_id=controller,
                extra=CONFIG,
                port=brokers[controller].port,
            ).wait_ready()
            brokers.append(back)
            kzlib.wait_for(
                "all replicas are in sync",
                lambda: all(
                    len(p.isrs) == 2
                    for p in admin.list_topics("t", timeout=kzlib.LIMIT).topics["t"].partitions.values()
                ),
            )
            load.stop()
            assert not load.failures, load.failures[:3]
            assert load.values() <= consume(bootstrap, "t", len(load.values()))
            zk.stop()
            zk.close()
        finally:
            for b in brokers:
                b.kill()
