"""The main paths of the console against Apache Kafka, with ZooKeeper and with KRaft."""

import contextlib
import re

import pytest
from confluent_kafka.admin import NewTopic
from playwright.sync_api import expect

import kzlib
import shop
from kzlib.kafka import transactions


@pytest.fixture(params=["3.4.0", "4.4.0"])
def apache(request, tmp_path):
    with contextlib.ExitStack() as servers:
        if request.param == "4.4.0":
            broker = kzlib.KraftBroker(request.param, tmp_path)
        else:
            zk = kzlib.ApacheZooKeeper(tmp_path)
            servers.callback(zk.kill)
            broker = kzlib.ApacheBroker(
                request.param, tmp_path, zk.wait_ready().address, extra="offsets.topic.num.partitions=1\n"
            )
        servers.callback(broker.kill)
        yield broker.wait_ready()


def test_main_paths(kz, apache, start_console, open_tab):
    ui = open_tab(start_console("-b", apache.bootstrap))
    expect(ui.open().rows("Brokers")).to_contain_text([apache.bootstrap])
    ui.open("topics").change("Create topic", {"Topic name": "orders"})
    ui.follow("orders")
    ui.click("Live tail")
    expect(ui.main).to_contain_text("Waiting for new records")
    ui.change("Produce record", {"Key": "k", "Value": "first"})
    expect(ui.rows("Records")).to_contain_text(["first"])
    assert [m.value() for m in transactions.committed_records(apache.bootstrap, "orders", 0)] == [b"first"]
    shop.produce(apache.bootstrap, "orders", [{"value": f"n{i}"} for i in range(60)])
    expect(ui.open("topics/orders").rows("Records").first).to_contain_text("n59")
    expect(ui.open("topics/orders?search=FIRST").rows("Records")).to_contain_text(["first"])

    ui.follow("Configuration")
    ui.change("Edit retention.ms", {"Value": 7200000})
    expect(ui.rows("Configuration").first).to_contain_text("7200000")

    shop.commit(apache.bootstrap, "billing", "orders", [11])
    ui.open("groups").follow("billing")
    expect(ui.cells("Offsets", 5)).to_have_text(["50"])
    ui.change("Reset offsets", {"Reset to": "Latest offset"})
    expect(ui.cells("Offsets", 5)).to_have_text(["0"])

    ui.requests_may_fail = True
    kraft = isinstance(apache, kzlib.KraftBroker)
    expect(ui.open("zookeeper").main).to_contain_text(
        "Not available in this cluster" if kraft else re.compile("Standalone.*brokers")
    )
    ui.open("topics/orders").change("Delete topic")
    kzlib.wait_for(
        "the deletion",
        lambda: (
            "orders" not in kzlib.run(kz, "topics", "--bootstrap-server", apache.bootstrap, "--list", check=0).stdout
        ),
    )


@pytest.mark.parametrize("apache", ["4.4.0"], indirect=True)
def test_share_and_streams_groups(kz, apache, start_console, open_tab, tmp_path):
    shop.create_topics(apache.bootstrap, [NewTopic("orders", 1, 1)])
    shop.produce(apache.bootstrap, "orders", [{"value": "x"}] * 3)
    java = [*kzlib.Jvm.command("128M"), "-cp", f"{kzlib.peers()}/kafka-4.4.0/libs/*"]
    program = kzlib.REPO / "tests/ui/JoinOtherGroups.java"
    kzlib.run(*java, program, apache.bootstrap, "orders", tmp_path / "state", check=0)
    shop.produce(apache.bootstrap, "orders", [{"value": "x"}] * 1500)
    ui = open_tab(start_console("-b", apache.bootstrap))
    for group, kind in ("shared", "Share"), ("streamed", "Streams"):
        ui.open("groups").follow(group)
        expect(ui.main).to_contain_text(re.compile(f"Type{kind}.*This is not a consumer group"))
        expect(ui.main.get_by_role("button", name=re.compile("Delete|Reset"))).to_have_count(0)
        ui.review(group)
        for command in ["lag"], ["group", "describe"]:
            error = kzlib.run(kz, *command, group, "-b", apache.bootstrap, check=1).stderr
            assert f"is a {kind.lower()} group, not a consumer group" in error
    expect(ui.cells("Offsets", 5)).to_have_text(["1,500"])
    assert "does not exist" in kzlib.run(kz, "lag", "missing", "-b", apache.bootstrap, check=1).stderr
