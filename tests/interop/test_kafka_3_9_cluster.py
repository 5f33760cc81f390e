"""kz in a cluster with Apache Kafka 3.9 in ZooKeeper mode, whose followers send a Fetch version that kz does not serve."""
import re

import kzlib
from kafka_cluster import Cluster

SETTING = "inter.broker.protocol.version=3.4"


def test_logged_protocol_version_setting_fixes_replication(kz, tmp_path):
    cluster = Cluster(kz, tmp_path, ("kz", "3.9.1"))
    ours, apache = cluster.brokers

    def errors(about):
        return re.findall(rf" ERROR .*{about}.*{SETTING}", ours.process.output())

    try:
        kzlib.wait_for("the error on joining, before any topic exists", lambda: errors("Broker 1 runs Apache Kafka with inter.broker.protocol.version=3.9"))
        cluster.tool("topics", "--create", "--topic", "t", "--replica-assignment", "0:1", "--config", "min.insync.replicas=2", check=0)
        kzlib.wait_for("the error about the follower", lambda: errors("The follower broker-1-fetcher-0 .* version 17"))

        apache.stop()
        apache.extra = SETTING + "\n"
        apache.start()
        cluster.wait_in_sync("t")
        cluster.tool("console-producer", "--topic", "t", "--request-required-acks", "-1", input="replicated\n", check=0)
        assert b"replicated" in cluster.logs("t", 0)[apache.id]
        assert len(errors("Broker 1 runs")) == 1

        # The tool lets the broker validate configs that depend on the Kafka version.
        at = ["--bootstrap-server", f"127.0.0.1:{apache.port}"]
        newer = ["--config", "message.timestamp.after.max.ms=1000", "--config", "remote.log.copy.disable=false", "--config", "compression.zstd.level=9"]
        kzlib.run(kz, "topics", *at, "--create", "--topic", "newer", "--replica-assignment", "1:0", *newer, check=0)
        kzlib.wait_for("the topic configs", lambda: "compression.zstd.level=9" in kzlib.run(kz, "topics", *at, "--describe", "--topic", "newer").stdout)
    finally:
        cluster.close()
