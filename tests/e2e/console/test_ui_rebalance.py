"""Stop checks and moves of replicas through the web console's API and the matching commands, against three brokers."""

import json
import os
import signal

import pytest

import kzlib
from kzlib.tools import console
from kzlib.tools.terminal import Terminal

RATE = "leader.replication.throttled.rate"
ANY_DISK = {"max_disk_usage": 100}  # the test machine's disk may be nearly full
EARLIER_THROTTLES = {(1, RATE): "777777777"}


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    # The window keeps a throttled reassignment in progress for minutes.
    settings = "replication.quota.window.num=600\nauto.leader.rebalance.enable=false\n"
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"), ["--brokers", "3"], settings)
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
    stop_broker_2(api)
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


def previewed(api, path, body):
    """Returns the body that Apply sends after a preview."""
    return {**body, **api.post(path, body, dry_run=True)["apply"]}


def moves(topic, *targets, **more):
    return {"partitions": [{"topic": topic, "partition": i, "replicas": r} for i, r in enumerate(targets)], **more}


def reassign(api, topic, *targets):
    api.post("reassignments", moves(topic, *targets))
    kzlib.wait_for("the new replicas", lambda: replicas(api, topic)[: len(targets)] == list(targets))


def move_file(tmp_path, topic, *targets):
    (tmp_path / "moves.json").write_text(json.dumps(moves(topic, *targets)))
    return "--reassignment-json-file", tmp_path / "moves.json"


def apache_tool(cluster, tmp_path, *args):
    script = tmp_path / "kafka-reassign-partitions.sh"
    if not script.exists():
        script.symlink_to(cluster.kz)
    return kzlib.run(script, "--bootstrap-server", cluster.bootstrap, *args, check=None).stdout


def stop_broker_2(api):
    api.post("/api/dev/servers", {"server": "2", "action": "stop"})
    kzlib.wait_for("the broker to be down", lambda: sorted(api.get("")["brokers"]) == [0, 1])


def test_a_moving_partition_keeps_its_replication_factor(api, cluster, tmp_path, topic):
    create(api, cluster, topic, "0", megabytes=4)
    start = previewed(api, "reassignments", moves(topic, [2], throttle=1024))
    api.post("reassignments", start)
    kzlib.wait_for("the move", lambda: replicas(api, topic) == [[2, 0]])
    assert api.post("reassignments", start)["changes"][0]["before"] == "0 (moving to 2)"

    assert [len(row["proposed"]) for row in api.get("reassignment-plan", topics=topic, brokers="0,1,2")] == [1]
    (tmp_path / "topics.json").write_text(json.dumps({"topics": [{"topic": topic}]}))
    generate = "--generate", "--topics-to-move-json-file", tmp_path / "topics.json", "--broker-list", "0,1,2"
    for target in ("-b", cluster.bootstrap), ("--zookeeper", cluster.zookeeper):
        proposal = cluster.tool("reassign-partitions", *generate, *target, check=0).stdout.splitlines()[-1]
        assert len(json.loads(proposal)["partitions"][0]["replicas"]) == 1
    assert '"replicas":[2,0]' in apache_tool(cluster, tmp_path, *generate)

    cancel = previewed(api, "cancel-reassignments", {"partitions": [{"topic": topic, "partition": 0}]})
    api.post("cancel-reassignments", cancel)
    kzlib.wait_for("the old replicas", lambda: replicas(api, topic) == [[0]])
    assert api.post("cancel-reassignments", cancel)["changes"] == []
    wait_for_earlier_throttles(api, topic)


@pytest.mark.parametrize("through", ["api", "shell"])
def test_a_cancellation_leaves_the_throttle_of_another_reassignment(api, cluster, shell, topic, through):
    other = topic + "-other"
    for name in topic, other:
        create(api, cluster, name, "0", megabytes=4)
        api.post("reassignments", moves(name, [2], throttle=1024))
    kzlib.wait_for("the throttles", lambda: len(throttles(api, topic)) == len(throttles(api, other)) == 7)
    before = throttles(api, other)
    body = {"partitions": [{"topic": topic, "partition": 0}]}
    preview = api.post("cancel-reassignments", body, dry_run=through == "shell")
    if through == "shell":
        shell(preview["command"])
    kzlib.wait_for("the lists to be removed", lambda: all(name != topic for name, _ in throttles(api, topic)))
    assert throttles(api, other) == before
    api.post("cancel-reassignments", {"partitions": [{"topic": other, "partition": 0}]})
    wait_for_earlier_throttles(api, other)


def test_a_reassignment_names_what_prevents_it(api, cluster, tmp_path, topic):
    create(api, cluster, topic, "0:1", min_isr=2)
    stop_broker_2(api)
    for target, cause in ([0], "has min.insync.replicas=2"), ([0, 2], "on broker 2, which is down"):
        assert cause in api.error("reassignments", moves(topic, target), dry_run=True)["message"]
        execute = "--execute", *move_file(tmp_path, topic, target)
        assert cause in cluster.tool("reassign-partitions", *execute, check=1).stderr
    assert "Unknown broker id 2" in apache_tool(cluster, tmp_path, *execute)
    assert "Successfully started" in apache_tool(cluster, tmp_path, "--execute", *move_file(tmp_path, topic, [0]))


def test_apply_reports_a_conflict_when_the_replicas_have_changed(api, cluster, tmp_path, topic):
    create(api, cluster, topic, "0")
    factor = {"topics": [topic], "replication_factor": 2, **ANY_DISK}
    plans = [
        (path, previewed(api, path, body))
        for path, body in [("reassignments", moves(topic, [1])), ("rebalance", factor)]
    ]
    questions = []
    for words, question in [
        (("reassign-partitions", "--execute", *move_file(tmp_path, topic, [1])), f"{topic}-0 from 0 to 1"),
        (("rebalance", "--topic", topic, "--replication-factor", 2, "--max-disk-usage", 100), "Reassign 1 partition"),
    ]:
        questions.append(Terminal([cluster.kz, *words, "-b", cluster.bootstrap], tmp_path))
        questions[-1].expect(question + r".*\[y/N\] ")
    reassign(api, topic, [2])
    for path, body in plans:
        assert api.error(path, body)["code"] == "conflict"
    for terminal in questions:
        terminal.type("y\r")
        terminal.expect("were 0 when the plan was made, and are now 2")
        assert terminal.end() == 1
    assert replicas(api, topic) == [[2]]


def test_apply_runs_the_previewed_moves_and_can_be_repeated(api, cluster, topic):
    create(api, cluster, topic, "0,0,0")
    body = previewed(api, "rebalance", ANY_DISK)
    expected = [{m["partition"]: m["proposed"] for m in body["moves"]}.get(i, [0]) for i in range(3)]
    create(api, cluster, topic + "-new", "1,1,1,1")  # a new plan would move these too
    assert len(api.post("rebalance", body)["changes"]) == 2
    api.post("rebalance", body)
    run = ended_run(api)
    kzlib.wait_for("the previewed replicas", lambda: replicas(api, topic) == expected)
    assert api.post("rebalance", body)["changes"] == []
    assert api.get("rebalance")["run"] == run and replicas(api, topic + "-new") == [[1]] * 4
    for proposed in [], [1, 1]:
        invalid = {"moves": [{**body["moves"][0], "proposed": proposed}]}
        assert api.error("rebalance", invalid)["code"] == "invalid_request"


def test_cancel_applies_only_to_the_previewed_run(api, cluster, topic):
    create(api, cluster, topic, "1", megabytes=4)
    start_slow_run(api, topic)
    cancel = previewed(api, "cancel-rebalance", {})
    api.post("cancel-rebalance", cancel)
    assert ended_run(api)["state"] == "canceled"
    api.post("cancel-rebalance", cancel)
    kzlib.wait_for("the old replicas", lambda: replicas(api, topic) == [[1]])
    wait_for_earlier_throttles(api, topic)
    start_slow_run(api, topic)
    assert api.error("cancel-rebalance", cancel)["code"] == "conflict"
    assert api.get("rebalance")["run"]["state"] == "running"
    api.post("cancel-rebalance", {})
    ended_run(api)
    wait_for_earlier_throttles(api, topic)


def test_a_run_that_loses_a_target_says_so_and_what_it_did(api, cluster, topic):
    create(api, cluster, topic, "1,1,1,1,1")
    for partition in [0, 1, 2, 3, 4] * 6:
        api.post(f"topics/{topic}/records", {"records": [{"partition": partition, "value": "x" * 500_000}]})
    last = topic + "-last"  # waits, because a broker takes part in five copies at a time
    create(api, cluster, last, "1")
    planned = [{"topic": topic, "partition": i, "replicas": [1], "proposed": [0]} for i in range(5)]
    planned.append({"topic": last, "partition": 0, "replicas": [1], "proposed": [2]})
    api.post("rebalance", {"moves": planned, "throttle": 1024})
    kzlib.wait_for("five moves", lambda: len(api.get("reassignments")) == 5)
    stop_broker_2(api)
    api.post("delete-topics", {"topics": [topic]})
    assert ended_run(api)["error"]["message"].startswith(f"cannot reassign partition {last}-0: broker 2 went down (")
    api.post("/api/dev/servers", {"server": "2", "action": "start"})
    kzlib.wait_for("the broker", lambda: len(api.get("")["brokers"]) == 3)
    wait_for_earlier_throttles(api, last)


def test_a_plan_shows_the_real_leaders_and_an_election_elects_those_previewed(api, cluster, topic):
    def leaders():
        return [p["leader"] for p in api.get(f"topics/{topic}")["partitions"]]

    create(api, cluster, topic, "0:1,0:2,0:1")
    reassign(api, topic, [1, 0], [2, 0])
    plan = api.post("rebalance", {"topics": [topic], **ANY_DISK}, dry_run=True)["plan"]
    assert [b["before"]["leaders"] for b in plan["brokers"]] == [3, 0, 0] and plan["leaders_to_elect"] > 0
    assert "kz leader-election" in cluster.tool("rebalance", "--dry-run", "--max-disk-usage", 100, check=0).stdout
    election = "leader-election", "--election-type", "preferred", "--all-topic-partitions", "--dry-run"
    assert f"The leader of {topic}-1 would change from 0 to 2." in cluster.tool(*election, check=0).stdout

    body = previewed(api, "elect-leaders", {})
    reassign(api, topic, [1, 0], [2, 0], [1, 0])
    api.post("elect-leaders", body)
    kzlib.wait_for("the previewed leaders", lambda: leaders() == [1, 2, 0])
    assert api.post("elect-leaders", body)["changes"] == []


def test_an_election_conflicts_if_its_replica_has_gone_down(api, cluster, topic):
    create(api, cluster, topic, "0:2")
    reassign(api, topic, [2, 0])
    body = previewed(api, "elect-leaders", {"partitions": [{"topic": topic, "partition": 0}]})
    stop_broker_2(api)
    kzlib.wait_for("the smaller ISR", lambda: api.get(f"topics/{topic}")["partitions"][0]["isr"] == [0])
    assert "no longer in sync" in api.error("elect-leaders", body)["message"]


def test_adding_partitions_checks_the_previewed_count(api, cluster, topic):
    create(api, cluster, topic, "0")
    path = f"topics/{topic}/partitions"
    to_two, to_three = (previewed(api, path, {"total": total}) for total in (2, 3))
    api.post(path, to_two)
    api.post(path, to_two)
    assert api.error(path, to_three)["code"] == "conflict"
    assert len(replicas(api, topic)) == 2
