"""The tools give the same results when they send many requests at once, and need few requests for much data."""

import json
import random

import kzlib


def test_a_large_input_fills_the_topics_batches_and_a_set_batch_size_stays(start_dev, tmp_path):
    cluster = start_dev(topics={"large": 1, "set": 1})
    cluster.run("topics", "create", "small", "--config", "max.message.bytes=30000")
    lines = "".join(f"{i:0999}\n" for i in range(3000))
    (tmp_path / "input").write_text(lines)
    (tmp_path / "client").write_text("batch.size=16384\n")
    for topic, options in ("large", []), ("small", []), ("set", ["--command-config", tmp_path / "client"]):
        cluster.run("produce", topic, tmp_path / "input", *options)
        assert cluster.run("consume", topic) == lines
    requests = {topic: cluster.requests("produce", topic=topic) for topic in ("large", "small", "set")}
    assert len(requests["large"]) < 50 and len(requests["set"]) > 180
    assert not any(request["error"] for request in requests["small"])


def test_many_topics_keep_their_order_and_their_tails(start_dev):
    names = [f"t{i}" for i in range(40)]
    cluster = start_dev(topics=dict.fromkeys(names, 1))
    counts = {name: 3000 if name == "t3" else 0 if name == "t5" else 3 for name in names}
    values = {name: [f"{name}-{i}" for i in range(count)] for name, count in counts.items()}
    for name in names:
        cluster.run("produce", name, input="".join(value + "\n" for value in values[name]))
    assert cluster.run("consume", *names).split() == [value for name in names for value in values[name]]
    assert cluster.run("consume", *names, "--tail", 2).split() == [v for name in names for v in values[name][-2:]]


def test_a_tail_that_is_too_large_to_keep_is_read_again(dev, topic):
    dev.create_topic(topic)
    lines = [f"{i:0500000}\n" for i in range(40)]
    dev.tool("produce", topic, input="".join(lines), check=0)
    assert dev.tool("consume", topic, "--tail", 38, "--grep", "^0", check=0).stdout == "".join(lines[2:])


def test_a_tree_of_znodes_is_listed_in_order_and_deleted(dev, topic):
    rng, root = random.Random(1), f"/{topic}"
    children = {root: []}
    for i in range(2500):
        parent = rng.choice(list(children)[: rng.choice([1, 20, i + 1])])
        children[parent].append(path := f"{parent}/{rng.randrange(10**9)}")
        children[path] = []

    def below(path):
        return sorted(children[path]) + [deeper for child in sorted(children[path]) for deeper in below(child)]

    shell = dev.kz, "zk-cli", "-server", dev.zookeeper
    kzlib.run(*shell, input="".join(f"create {path}\n" for path in children), check=0)
    listed = kzlib.run(*shell, "ls", "-R", root, check=0).stdout.splitlines()
    assert [line for line in listed if line.startswith(root)] == [root, *below(root)]
    rows = json.loads(kzlib.run(*shell, "-o", "json", "ls", "-R", root, check=0).stdout)
    assert [row["path"] for row in rows] == [root, *below(root)]
    kzlib.run(*shell, "deleteall", root, check=0)
    kzlib.run(*shell, "stat", root, check=1)


def test_the_offsets_of_many_groups_are_planned_together(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="x\n" * 300, check=0)
    groups = [f"{topic}-{i:03}" for i in range(130)]
    (tmp_path / "plan").write_text("".join(f"{group},{topic},0,{i}\n" for i, group in enumerate(groups)))
    reset = ["consumer-groups", "--reset-offsets", *(word for group in groups for word in ("--group", group))]
    dev.tool(*reset, "--from-file", tmp_path / "plan", "--execute", "--yes", check=0)
    plan = json.loads(dev.tool(*reset, "--all-topics", "--shift-by", 7, "--dry-run", "-o", "json", check=0).stdout)
    assert [(row["group"], row["new_offset"]) for row in plan] == [(group, i + 7) for i, group in enumerate(groups)]
