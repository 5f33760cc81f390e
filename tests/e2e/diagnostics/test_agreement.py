"""`kz status`, `kz doctor`, `kz lag`, the metrics and the console report the same about a cluster, and the remedies for
what maintenance leaves behind work."""

import contextlib
import json
import subprocess
import urllib.request

import confluent_kafka
import pytest
from prometheus_client.parser import text_string_to_metric_families

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.reassignments import reassignments_in_progress
from kzlib.tools import console
from kzlib.tools.terminal import Terminal

PROPERTIES = (
    "auto.leader.rebalance.enable=false\noffsets.topic.num.partitions=1\n"
    "transaction.state.log.replication.factor=2\n"  # only doctor compares settings with the number of brokers
    "replication.quota.window.num=600\nreplica.fetch.max.bytes=10000\n"  # a throttled move lasts for minutes
)
RECORDS, COMMITTED = 3000, 2958


class Observed:
    """Three brokers and a console. Broker 0 keeps running. The group g lags behind on the topic orders."""

    def __init__(self, kz, directory, stack):
        self.kz, self.directory, self.metrics_ports = kz, directory, kzlib.free_port(3)
        cluster = Cluster(
            kz, directory, extra=PROPERTIES, extra_of=lambda b: f"kz.metrics.port={self.metrics_ports + b.id}\n"
        )
        self.cluster = stack.enter_context(contextlib.closing(cluster))
        self.address = f"127.0.0.1:{cluster.brokers[0].port}"
        self.api = stack.enter_context(console.Console(kz, directory / "ui", "-b", self.address)).api()
        self.create("__consumer_offsets", "0:1")
        self.create("orders", "0:1")
        self.run("produce", "orders", input=("x" * 1000 + "\n") * RECORDS, check=0)
        self.api.post("reset-offsets", {"group": "g", "topic": "orders", "to": "offset", "value": COMMITTED})

    def run(self, *words, **options):
        return kzlib.run(self.kz, *words, "-b", self.address, **options)

    def printed(self, *words):
        return json.loads(self.run(*words, "-o", "json").stdout)

    def create(self, topic, replicas, *options):
        self.run("topics", "create", topic, "--replica-assignment", replicas, *options, check=0)
        self.cluster.wait_in_sync(topic)

    def metric(self, name):
        """The sum over the running brokers."""
        total = 0
        for broker in self.cluster.running():
            url = f"http://127.0.0.1:{self.metrics_ports + broker.id}/metrics"
            with urllib.request.urlopen(url, timeout=kzlib.LIMIT) as response:
                families = text_string_to_metric_families(response.read().decode())
                total += sum(sample.value for family in families for sample in family.samples if sample.name == name)
        return total

    def reports(self):
        """Returns what each source says, in the terms of expect()."""

        def of_findings(findings):
            findings = [f for f in findings if f["level"] != "note" and f["code"] != "disk_full"]

            def count(prefix):
                return sum(f["arguments"]["count"] for f in findings if f["code"].startswith(prefix))

            return {
                "codes": sorted(f["code"] for f in findings),
                "under_replicated": count("under_"),
                "offline": count("offline_"),
                "group_warnings": sum(f["code"].startswith("group_") for f in findings),
            }

        def lag_of(groups):
            return {"lag": next(group["lag"] for group in groups if group["group"] == "g")}

        def of_status(status):
            findings = of_findings(status["problems"] + status["warnings"])
            return {**findings, **lag_of(status["groups"]), "healthy": status["healthy"]}

        def of_rows(rows):
            return {key: sum(row[key] for row in rows) for key in ("under_replicated", "offline")}

        doctor, lag = self.run("doctor", "-o", "json"), self.run("lag", "-o", "json")
        return {
            "kz status": of_status(self.printed("status")),
            "kz doctor": {**of_findings(json.loads(doctor.stdout)), "healthy": doctor.returncode == 0},
            "kz lag": {**lag_of(json.loads(lag.stdout)), "group_warnings": lag.stderr.count("warning: ")},
            "metrics": {
                "under_replicated": self.metric("kafka_server_replicamanager_underreplicatedpartitions"),
                "offline": self.metric("kafka_controller_kafkacontroller_offlinepartitionscount"),
                "lag": self.metric("kafka_consumergroup_lag"),
            },
            "the console's health": of_status(self.api.get("status")),
            "the console's doctor": of_findings(self.api.get("doctor")),
            "the console's overview": of_rows([self.api.get("")]),
            "the console's topics": of_rows(self.api.get("topics", internal=True)["items"]),
            "the console's groups": lag_of(self.api.get("groups", details=True)["items"]),
        }

    def expect(self, *codes, healthy=True, under_replicated=0, offline=0):
        """Waits until every source reports this state. They learn of a change at different times."""
        state = {"codes": sorted(codes), "healthy": healthy, "under_replicated": under_replicated, "offline": offline}
        state["lag"] = RECORDS - COMMITTED
        state["group_warnings"] = sum(code.startswith("group_") for code in codes)

        def agree():
            others = {source: said for source, said in self.reports().items() if not said.items() <= state.items()}
            assert not others, str(others)
            return True

        kzlib.wait_for(f"every source to report {state}", agree, pause=0.2)

    def warning(self, code):
        return next(warning for warning in self.printed("status")["warnings"] if warning["code"] == code)

    def run_remedy(self, code):
        (command,) = self.warning(code)["commands"]
        return kzlib.run(self.kz, *command[1:], check=0).stdout

    def throttle_settings(self):
        described = [self.run("configs", "--describe", "--entity-type", kind).stdout for kind in ("brokers", "topics")]
        return "".join(described).count("throttled")


@pytest.fixture
def observed(kz, tmp_path):
    with contextlib.ExitStack() as stack:
        yield Observed(kz, tmp_path, stack)


def member(observed, name):
    settings = {"bootstrap.servers": observed.address, "group.id": "h", "client.id": name, "heartbeat.interval.ms": 100}
    consumer = confluent_kafka.Consumer(settings)
    consumer.subscribe(["shared"])
    return contextlib.closing(consumer)


def wait_for_assignments(*members):
    def are_balanced():
        for each in members:
            each.poll(0.05)
        return all(len(each.assignment()) == 2 // len(members) for each in members)

    kzlib.wait_for(f"the assignments of {len(members)} members", are_balanced)


@pytest.mark.slow
def test_all_sources_agree_in_each_state(observed):
    brokers = observed.cluster.brokers
    observed.create("pair", "2:0")
    observed.create("strict", "2:1", "-c", "min.insync.replicas=2")
    observed.create("single", "2")
    observed.expect()

    plan = observed.directory / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [0, 2]}]}))
    reassign = "reassign-partitions", "--reassignment-json-file", plan
    observed.run(*reassign, "--execute", "--throttle", 1024, check=0)
    kzlib.wait_for("the move", lambda: observed.api.get("topics/orders")["partitions"][0]["adding"] == [2])
    kzlib.wait_for("the console to see the move", lambda: observed.api.get("status")["reassigning_partitions"] == 1)
    observed.expect()
    assert f"`kz reassign-partitions --list -b {observed.address}`" in observed.run("status", check=0).stdout
    assert "orders-0 needs the throttles" in observed.run("reassign-partitions", "--clear-throttles", check=1).stderr

    observed.run(*reassign, "--cancel", "--preserve-throttles", check=0)
    observed.expect("throttle_left")
    assert "Would remove" in observed.run("reassign-partitions", "--clear-throttles", "--dry-run", check=0).stdout
    assert observed.run_remedy("throttle_left") == "Removed the throttles of brokers 0, 1, 2 and of orders.\n"
    observed.expect()
    assert observed.throttle_settings() == 0

    brokers[2].stop()
    down = "brokers_down", "offline_no_replica", "under_min_isr", "under_replicated"
    observed.expect(*down, healthy=False, under_replicated=2, offline=1)
    watched = Terminal([observed.kz, "status", "--watch", "-b", observed.address], observed.directory)
    assert "broker 2 is down" in watched.expect("(.*?)BROKER")[1]  # above the tables, which may fill the screen
    watched.type("\x03")
    watched.end()

    brokers[2].start()
    observed.expect("leaders_not_preferred")
    assert observed.warning("leaders_not_preferred")["arguments"]["partitions"] == ["pair-0", "strict-0"]
    assert observed.metric("kafka_controller_kafkacontroller_preferredreplicaimbalancecount") == 2
    observed.run_remedy("leaders_not_preferred")
    observed.expect()

    observed.create("shared", "0,1")
    with member(observed, "steady") as steady:
        wait_for_assignments(steady)
        for _ in range(3):
            with member(observed, "flapping") as flapping:
                wait_for_assignments(steady, flapping)
            wait_for_assignments(steady)
        observed.expect("group_rebalancing")


@pytest.mark.slow
def test_the_throttle_of_a_broker_that_died_during_a_decommission(observed):
    target = observed.cluster.brokers[2]
    words = "decommission", "1", "--throttle", "1024", "--stall-timeout", "3s", "-b", observed.address
    words += "--max-disk-usage", "100"  # the test machine's disk may be nearly full
    with contextlib.ExitStack() as stack:
        decommission = stack.enter_context(subprocess.Popen([observed.kz, *words], stdout=subprocess.DEVNULL))
        stack.callback(decommission.kill)
        kzlib.wait_for("the move", lambda: reassignments_in_progress(observed.cluster, "orders"))
        target.kill()
        assert decommission.wait(kzlib.LIMIT) == 1
    target.start()

    def found():
        return [f["arguments"]["brokers"] for f in observed.printed("doctor") if f["code"] == "throttle_left"]

    assert kzlib.wait_for("the finding", found) == [[2]]
    observed.run_remedy("throttle_left")
    kzlib.wait_for("the end of the throttle", lambda: not found() and observed.throttle_settings() == 0)
    quotas = "configs", "--describe", "--entity-type", "clients"
    kzlib.wait_for("the end of the backup", lambda: "kz-rebalance" not in observed.run(*quotas, check=0).stdout)


@pytest.mark.slow
def test_a_running_rebalance_has_left_no_throttle(observed):
    observed.create("many", ",".join("0" * 90))
    words = "rebalance", "--topic", "many", "--throttle", "1000000", "--max-disk-usage", "100", "-b", observed.address
    with subprocess.Popen([observed.kz, *words], stdout=subprocess.DEVNULL) as rebalance:
        codes = set()
        while rebalance.poll() is None:
            codes |= {finding["code"] for finding in observed.printed("status")["warnings"]}
    assert rebalance.returncode == 0 and "throttle_left" not in codes


@pytest.mark.slow
def test_a_throttle_of_all_replicas_is_intended(observed):
    observed.run("configs", "--alter", "--broker", 0, "--add-config", "leader.replication.throttled.rate=9999", check=0)
    observed.expect("throttle_left")
    observed.run("configs", "set", "orders", "leader.replication.throttled.replicas=*", check=0)
    observed.expect()
    assert (
        observed.run("reassign-partitions", "--clear-throttles", check=0).stdout == "No throttles were left behind.\n"
    )
