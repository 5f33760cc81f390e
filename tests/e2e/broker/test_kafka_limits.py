"""Metadata that is too large for ZooKeeper causes one clear error."""


def test_too_many_partitions(dev, topic):
    rejected = dev.tool(
        "topics", "--create", "--topic", topic, "--partitions", 2147483647, "--replication-factor", 1, check=1
    )
    assert "Number of partitions must not be larger than 100000" in rejected.stdout + rejected.stderr
    # The count is within the limit, but the topic's znode exceeds jute.maxbuffer.
    rejected = dev.tool(
        "topics", "--create", "--topic", topic, "--partitions", 100000, "--replication-factor", 1, check=1
    )
    assert "jute.maxbuffer" in rejected.stdout + rejected.stderr
    assert (dev.data / "kz-dev.log").read_text().count("closes the connection whenever a request of") == 1
    dev.create_topic(topic)
    for words in ("--create", "--topic", "other", "--replication-factor", 1), ("--alter", "--topic", topic):
        rejected = dev.tool("topics", "--zookeeper", dev.zookeeper, *words, "--partitions", 2147483647, check=1)
        assert "Number of partitions must not be larger than 100000" in rejected.stdout + rejected.stderr
    assert dev.process.alive()
