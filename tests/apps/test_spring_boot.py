"""examples/spring-boot: a transactional Spring Kafka listener that writes to two topics."""

import shutil

import pytest

import kzlib
from kzlib.kafka.applications import (
    APPLICATION_LIMIT,
    EXAMPLES,
    assert_exactly_once,
    committed_offsets,
    kill_during_transaction,
    kill_each_broker,
    running,
    stop_writer,
    wait_while_alive,
)
from kzlib.kafka.load import Load
from kzlib.kafka.transactions import CommittedReader

PARTITIONS = 3
MAVEN_OPTS = " ".join(kzlib.Jvm.command("384M")[1:])
CONSUMER_PROPERTIES = {
    "classic": ["group.protocol=classic", "session.timeout.ms=10000"],
    "consumer": ["group.protocol=consumer"],
}

# Spring reads the address once for all subclasses of a base class.
SHARED_CLUSTER_TEST = """package example;
abstract class SharedClusterTest {
  @org.junit.jupiter.api.extension.RegisterExtension static final KzCluster kz = new KzCluster();
  static final String address = kz.bootstrapServers();
  @org.junit.jupiter.api.Test void keepsItsAddress() {
    org.junit.jupiter.api.Assertions.assertEquals(address, kz.bootstrapServers());
  }
}
class FirstTest extends SharedClusterTest {}
class SecondTest extends SharedClusterTest {}
"""


@pytest.fixture(scope="module")
def jar(tmp_path_factory):
    project = shutil.copytree(
        EXAMPLES / "spring-boot", tmp_path_factory.mktemp("build") / "project", ignore=shutil.ignore_patterns("target")
    )
    kzlib.run(
        "mvn", "-q", "-B", "package", "-DskipTests", cwd=project,
        env={"MAVEN_OPTS": MAVEN_OPTS, **kzlib.default_jdk_env()}, timeout=3 * APPLICATION_LIMIT, check=0,
    )  # fmt: skip
    return project / "target/orders.jar"


def test_the_spring_boot_test_passes_with_the_junit_helper(kz, tmp_path):
    helper = "src/test/java/example/KzCluster.java"
    assert (EXAMPLES / "spring-boot" / helper).read_text() == (EXAMPLES / "junit" / helper).read_text()

    project = shutil.copytree(EXAMPLES / "spring-boot", tmp_path / "project", ignore=shutil.ignore_patterns("target"))
    (project / "src/test/java/example/SharedClusterTest.java").write_text(SHARED_CLUSTER_TEST)
    env = {"KZ": str(kz), "TMPDIR": str(tmp_path), "MAVEN_OPTS": MAVEN_OPTS, **kzlib.default_jdk_env()}
    result = kzlib.run("mvn", "-B", "test", cwd=project, env=env, timeout=3 * APPLICATION_LIMIT, check=0)
    assert "Tests run: 3, Failures: 0, Errors: 0, Skipped: 0" in result.stdout
    kzlib.wait_for("the clusters to end with the JVM", lambda: not list(tmp_path.glob("kz-dev-*")))


@pytest.mark.parametrize("protocol", CONSUMER_PROPERTIES)
def test_each_order_is_processed_exactly_once(jar, cluster, spawn, protocol):
    """Each broker is killed, and then the application. Its next run resumes when the open transaction has been
    aborted."""
    command = [
        *kzlib.Jvm.command("256M"),
        "-jar",
        jar,
        f"--spring.kafka.bootstrap-servers={cluster.bootstrap}",
        *(f"--spring.kafka.consumer.properties.{setting}" for setting in CONSUMER_PROPERTIES[protocol]),
    ]
    service = spawn("service-1", command, env=kzlib.default_jdk_env())

    def wait_for_new_orders():
        count = writer.count() + 10
        wait_while_alive("new invoices and shipments", lambda: min(invoices.done, shipments.done) >= count, service)

    wait_while_alive("the application to start", lambda: "Started OrderService" in service.output(), service)
    for topic in "orders", "invoices", "shipments":
        cluster.wait_in_sync(topic)
    with (
        running(CommittedReader(cluster.bootstrap, "invoices", PARTITIONS)) as invoices,
        running(CommittedReader(cluster.bootstrap, "shipments", PARTITIONS)) as shipments,
    ):
        writer = Load(cluster.bootstrap, "orders", PARTITIONS, pause=0.05)
        try:
            wait_for_new_orders()
            kill_each_broker(cluster, wait_for_new_orders)
            kill_during_transaction(service, cluster, "invoices")
            service = spawn("service-2", command, env=kzlib.default_jdk_env())
            wait_for_new_orders()
        finally:
            writer.stop()
        orders = stop_writer(writer, cluster)
        assert_exactly_once(invoices, [[b"invoice " + order for order in values] for values in orders])
        assert_exactly_once(shipments, [[b"shipment " + order for order in values] for values in orders])
    wait_while_alive(
        "the group's offsets to reach the end",
        lambda: committed_offsets(cluster, "order-service", "orders", PARTITIONS) == [len(values) for values in orders],
        service,
    )
