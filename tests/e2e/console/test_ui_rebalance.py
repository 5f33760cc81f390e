"""Stop checks, rebalances and decommissions through the web console's API, against three brokers."""

import os
import signal

import pytest

import kzlib
from kzlib.tools import console

RATE = "leader.replication.throttled.rate"
ANY_DISK = {"max_disk_usage": 100}  # the test machine's disk may be nearly full
EARLIER_THROTTLES = {(1, RATE): "777777777"}


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    dev = kzlib.Dev(
        kz, tmp_path_factory.mktemp("dev"), ["--brokers", "3"], "replication.quota.window.num=600\n"
    )  # keeps a throttled reassignment in progress for minutes
    dev.port = kzlib.free_port(3)
    dev.start()
    console.Api(console.dev_url(dev)).post("brokers/1/config", {"set": {RATE: EARLIER_THROTTLES[1, RATE]}})
    yield dev
    assert dev.process.stop() == 0


@pytest.fixture
def api(cluster):
    """The console of `kz dev`. Each test starts without topics, because a decommission moves all of them."""
    api = console.Api(console.dev_url(cluster))
    yield api
    for broker in api.get("/api/dev/status")["servers"]:
        if broker["state"] == "stopped":
            api.post("/api/dev/servers", {"server": broker["name"], "action": "start"})
    # The console's list of topics is cached, and a quick test may have ended before it shows that test's topic.
    if topics := cluster.tool("topics", "--list", "--exclude-internal", check=0).stdout.split():
        api.post("delete-topics", {"topics": topics})
    kzlib.wait_for(
        "an empty cluster",
        lambda: [d["replicas"] for d in api.get("log-dirs")] == [0, 0, 0] and api.get("topics")["total"] == 0,
    )


@pytest.fixture
def shell(kz, tmp_path):
    (tmp_path / "kz").symlink_to(kz)
    return lambda command, check=0: kzlib.run(
        "bash", "-ec", command, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, check=check
    )


def create(api, cluster, topic, assignment, megabytes=0, min_isr=1):
    """`assignment` is as for `kz topics`. The data goes to partition 0."""
    cluster.tool(
        "topics", "--create", "--topic", topic, "--replica-assignment", assignment,
        "--config", f"min.insync.replicas={min_isr}", check=0,
    )  # fmt: skip
    kzlib.wait_for(
        "the logs", lambda: all(len(p["sizes"]) == len(p["replicas"]) for p in api.get(f"topics/{topic}")["partitions"])
    )
    for _ in range(megabytes * 2):
        api.post(f"topics/{topic}/records", {"records": [{"partition": 0, "value": "x" * 500_000}]})


def replicas(api, topic):
    return [p["replicas"] for p in api.get(f"topics/{topic}")["partitions"]]


def throttles(api, topic):
    resources = {0: "brokers/0", 1: "brokers/1", 2: "brokers/2", topic: f"topics/{topic}"}
    return {
        (name, row["key"]): row["value"]
        for name, path in resources.items()
        for row in api.get(f"{path}/config")
        if row["overridden"] and "throttled" in row["key"]
    }


def wait_for_earlier_throttles(api, topic):
    kzlib.wait_for("the earlier throttles", lambda: throttles(api, topic) == EARLIER_THROTTLES)


def ended_run(api):
    return kzlib.wait_for("the end of the run", lambda: (run := api.get("rebalance")["run"])["ended_ms"] and run)


def start_slow_run(api, topic):
    """Starts to add a replica to a topic of a few megabytes, and returns once it is being copied."""
    api.post("rebalance", {"topics": [topic], "replication_factor": 2, "throttle": 1024, **ANY_DISK})
    kzlib.wait_for(
        "the move",
        lambda: api.get("reassignments") and api.get("rebalance")["run"]["progress"]["partitions_moving"] == 1,
    )
    kzlib.wait_for("the throttle", lambda: throttles(api, topic).get((1, RATE)) == "1024")


def test_whether_a_broker_can_stop(api, cluster, shell, topic):
    def counts():
        return {row["broker"]: (row["blocking"], row["outages"]) for row in api.get("can-stop")}

    create(api, cluster, topic, "0:1:2", min_isr=2)
    create(api, cluster, topic + "-single", "1")
    assert counts() == {0: (0, 0), 1: (0, 1), 2: (0, 0)}
    safety = api.get("brokers/0/can-stop")
    assert safety["can_stop"]
    shell(safety["command"])
    assert [p["topic"] for p in api.get("brokers/1/can-stop")["outage"]] == [topic + "-single"]

    api.post("/api/dev/servers", {"server": "2", "action": "stop"})
    kzlib.wait_for("the risk", lambda: counts() == {0: (1, 0), 1: (1, 1)})
    safety = api.get("brokers/0/can-stop")
    assert not safety["can_stop"] and [(p["topic"], p["waiting_for"]) for p in safety["under_min_isr"]] == [
        (topic, [2])
    ]
    assert topic in shell(safety["command"], check=None).stdout
    assert not api.get("brokers/2/can-stop")["registered"]


@pytest.mark.parametrize("through", ["api", "shell"])
def test_rebalance_and_decommission(api, cluster, shell, topic, through):
    def change(path, body):
        before, body = replicas(api, topic), {**body, **ANY_DISK}
        preview = api.post(path, body, dry_run=True)
        assert replicas(api, topic) == before and len(preview["changes"]) == len(preview["plan"]["moves"]) > 0
        if through == "api":
            assert api.post(path, body) == {**preview, "dry_run": False}
            run = ended_run(api)
            assert (run["summary"], run["state"]) == (preview["summary"], "completed")
            assert run["progress"]["partitions_done"] == len(preview["changes"])
        else:
            shell(preview["command"])
        moved = {move["partition"]: move["proposed"] for move in preview["plan"]["moves"]}
        kzlib.wait_for(
            "the planned replicas", lambda: replicas(api, topic) == [moved.get(i, ids) for i, ids in enumerate(before)]
        )
        wait_for_earlier_throttles(api, topic)
        return preview["plan"]

    create(api, cluster, topic, "0,0,0")
    api.post(f"topics/{topic}/records", {"records": [{"partition": p, "value": "x" * 1000} for p in range(3)]})
    plan = change("rebalance", {"topics": [topic], "replication_factor": 2, "throttle": 0, "rack_aware": False})
    assert [(b["before"]["replicas"], b["after"]["replicas"]) for b in plan["brokers"]] == [(3, 2), (0, 2), (0, 2)]
    assert plan["bytes_to_copy"] > 4000
    plan = change("brokers/2/decommission", {"throttle": 10**8})
    assert [b["after"]["replicas"] for b in plan["brokers"]] == [3, 3, 0]


def test_a_broker_that_is_down_can_be_decommissioned(api, cluster, topic):
    create(api, cluster, topic, "2:0")
    create(api, cluster, topic + "-single", "2")
    api.post("/api/dev/servers", {"server": "2", "action": "stop"})
    kzlib.wait_for("the broker to be down", lambda: sorted(api.get("")["brokers"]) == [0, 1])
    assert f"{topic}-single-0 has no leader" in api.post("brokers/2/decommission", ANY_DISK)["warnings"][0]
    run = ended_run(api)
    assert (run["state"], run["error"]["kafka_error"]) == ("failed", "REPLICA_NOT_AVAILABLE")
    kzlib.wait_for("the new replicas", lambda: [sorted(ids) for ids in replicas(api, topic)] == [[0, 1]])
    assert f"{topic}-single-0 has no leader" in api.error("brokers/2/decommission", {}, dry_run=True)["message"]


def test_invalid_and_needless_requests_start_nothing(api, cluster, topic):
    create(api, cluster, topic, "0:1:2")
    before = api.get("rebalance")
    for path, body, code in [
        ("rebalance", {"throttle": 5}, "invalid_request"),
        ("rebalance", {"max_disk_usage": 101}, "invalid_request"),
        ("rebalance", {"topics": ["a b"]}, "invalid_request"),
        ("rebalance", {"topics": ["missing"]}, "not_found"),
        ("rebalance", {"topics": [topic], "replication_factor": 4}, "conflict"),
        ("brokers/0/decommission", {}, "conflict"),
        ("brokers/default/decommission", {}, "invalid_request"),
        ("brokers/9999999999/can-stop", None, "invalid_request"),
        ("rebalance", {"replication_factor": 2}, "invalid_request"),
        ("cancel-rebalance", {}, "conflict"),
    ]:
        assert api.error(path, body)["code"] == code, (path, body)
    assert "add a broker" in api.error("brokers/0/decommission", {})["hint"]
    assert api.post("rebalance", {})["plan"]["moves"] == []
    assert api.get("rebalance") == before


def test_a_run_outlives_its_session_and_can_be_canceled(kz, api, cluster, tmp_path, topic):
    create(api, cluster, topic, "1", megabytes=4)
    with console.Console(
        kz,
        tmp_path,
        "-b",
        cluster.bootstrap,
        toml="".join(console.user_table(name, "pw", "admin") for name in ("ann", "bob")),
    ) as ui:
        ann = ui.api().log_in("ann", "pw")
        assert ann.get("rebalance") == {"run": None}
        start_slow_run(ann, topic)
        ann.post("/api/logout", {})
        bob = ui.api().log_in("bob", "pw")
        bob.post("cancel-rebalance", {}, dry_run=True)
        run = bob.get("rebalance")["run"]
        assert (run["state"], run["user"], run["throttle"]) == ("running", "ann", 1024)
        assert run["progress"]["bytes_done"] < 4_000_000 < run["progress"]["bytes_total"]
        assert bob.get("brokers/1/can-stop")["reassigning"]
        one = {"topic": topic, "partition": 0}
        for path, body in [
            ("rebalance", {}),
            ("brokers/2/decommission", {}),
            ("reassignments", {"partitions": [{**one, "replicas": [2]}]}),
            ("cancel-reassignments", {"partitions": [one]}),
            ("clear-throttles", {"topics": [topic]}),
        ]:
            assert bob.error(path, body, dry_run=True)["message"] == "A rebalance is in progress: " + run["summary"]
        bob.post("cancel-rebalance", {})
        run = ended_run(bob)
        assert (run["state"], run["partitions_reverted"]) == ("canceled", 1)
    assert [(e["user"], e["result"]) for e in ui.audit() if run["summary"] in e["action"]] == [
        ("ann", "ok"),
        ("bob", "ok"),
        ("ann", "canceled"),
    ]
    kzlib.wait_for("the old replicas", lambda: replicas(api, topic) == [[1]])
    wait_for_earlier_throttles(api, topic)


def test_stopping_the_console_cancels_its_run(kz, api, cluster, tmp_path, topic):
    create(api, cluster, topic, "1", megabytes=4)
    with console.Console(kz, tmp_path, "-b", cluster.bootstrap) as ui:
        start_slow_run(ui.api(), topic)
    assert [entry["result"] for entry in ui.audit()] == ["ok", "canceled"]
    kzlib.wait_for("the old replicas", lambda: replicas(api, topic) == [[1]])
    wait_for_earlier_throttles(api, topic)


def test_the_run_of_a_killed_console_is_resumed(kz, api, cluster, tmp_path, topic):
    create(api, cluster, topic, "1", megabytes=4)
    ui = console.Console(kz, tmp_path, "-b", cluster.bootstrap)
    try:
        start_slow_run(ui.api(), topic)
    finally:
        ui.stop(signal.SIGKILL)
    started = api.post("rebalance", {"topics": [topic], "replication_factor": 2, "throttle": 0, **ANY_DISK})
    assert started["plan"]["resumes"] and "An earlier run has not finished" in started["warnings"][0]
    assert ended_run(api)["state"] == "completed"
    kzlib.wait_for("two replicas", lambda: len(api.get(f"topics/{topic}")["partitions"][0]["isr"]) == 2)
    wait_for_earlier_throttles(api, topic)
