"""A group's page when the group is stuck or blocked, and the form that resets its offsets."""

import contextlib

import confluent_kafka
from playwright.sync_api import expect

import kzlib
import shop

START_MS = 1700000000000  # 2023-11-15T06:13:20 in the browser's time zone


def produce_jobs(cluster, topic):
    jobs = [{"value": f"job {i}", "partition": 0, "timestamp": START_MS + 1000 * i} for i in range(10)]
    shop.produce(cluster.bootstrap, topic, jobs)


def test_a_group_without_commits_has_lag_and_can_be_reset(ui, cluster, new_topic):
    produce_jobs(cluster, new_topic)
    settings = {"group.id": new_topic, "enable.auto.commit": False, "auto.offset.reset": "earliest"}
    with contextlib.closing(confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, **settings})) as consumer:
        consumer.subscribe([new_topic])
        kzlib.wait_for("a record", lambda: consumer.poll(0.1))
        expect(ui.open(f"groups/{new_topic}").cells("Offsets", 5).first).to_have_text("10")
        ui.follow("Next record")
        expect(ui.main.get_by_role("group", name="Value").locator("pre")).to_have_text("job 0")
    expect(ui.open(f"groups/{new_topic}").main).to_contain_text("No committed offsets")
    for button, form, offset in [
        ("Reset offsets", {"Topic": new_topic, "Reset to": "A point in time", "Time": "2023-11-15T06:13:25"}, "5"),
        ("Reset offsets", {"Reset to": "Shift by a number", "Shift": "+1"}, "6"),
        ("Skip", {}, "7"),
    ]:
        ui.change(button, form)
        expect(ui.cells("Offsets", 3).first).to_have_text(offset)


def test_the_page_of_a_blocked_group_names_the_open_transaction(ui, cluster, new_topic):
    produce_jobs(cluster, new_topic)
    shop.commit(cluster.bootstrap, new_topic, new_topic, [10])
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": new_topic})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(new_topic, b"open", partition=0)
    producer.flush()
    notice = f"An open transaction blocks 1 partition, such as {new_topic}-0 at offset 10."
    expect(ui.open(f"groups/{new_topic}").main).to_contain_text(notice)
    producer.abort_transaction()
    expect(ui.main).not_to_contain_text(notice)
