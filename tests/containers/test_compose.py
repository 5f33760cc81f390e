"""Compose files in the styles of other Kafka and ZooKeeper images. Only the image names are kz's."""

import pathlib
import re
import shutil

import pytest
import yaml

import kzlib
from kzlib.tools import console

# Health checks from public compose files and Helm charts, for a server on {port}.
BROKER_CHECKS = [
    "nc -z localhost {port}",
    "nc -z -v -w 5 localhost {port}",
    "timeout 5 nc -z localhost {port}",
    "sh -c '< /dev/tcp/localhost/{port}'",
    "netstat -an | grep -q ':{port} '",
    "kafka-topics --bootstrap-server localhost:{port} --list",
    "kafka-broker-api-versions --bootstrap-server localhost:{port}",
    "/opt/bitnami/kafka/bin/kafka-cluster.sh cluster-id --bootstrap-server localhost:{port}",
    "cub kafka-ready -b localhost:{port} 1 {seconds}",
    "dub wait localhost {port} {seconds}",
]
ZOOKEEPER_CHECKS = [
    "echo ruok | timeout 30 nc -w 30 localhost {port} | grep imok",
    "echo stat | nc localhost {port} | grep Mode",
    "cub zk-ready localhost:{port} {seconds}",
]


@pytest.mark.parametrize("file", ["apache.yml", "apache-variables.yml", "debezium.yml"])
def test_produce_and_consume(compose, client, file):
    compose(file).up().wait_until_healthy("kafka")
    client("localhost:9092").check_round_trip()


@pytest.mark.parametrize(
    "file, port", [("bitnami.yml", 9092), ("bitnami-kraft.yml", 9092), ("confluent-kraft.yml", 29092)]
)
def test_data_survives_down_and_up(compose, client, file, port):
    project, kcat = compose(file), client(f"localhost:{port}")
    project.up().wait_until_healthy("kafka")
    kcat.check_round_trip("read before")
    kcat.produce("read after")
    project.run("down")
    project.up().wait_until_healthy("kafka")
    assert kcat.consume() == "read after"


def project_of(compose, tmp_path, zookeeper, kafka):
    """Writes a file with the usual two services and these additions, and runs `up`. A service whose text has changed is
    recreated."""
    kafka = {"image": "kz-kafka", "ports": ["9092:9092"], "depends_on": ["zookeeper"], **kafka}
    kafka["environment"] = {
        "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181",
        "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092",
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
        **kafka.get("environment", {}),
    }
    services = {"zookeeper": {"image": "kz-zookeeper", **zookeeper}, "kafka": kafka}
    (tmp_path / "compose.yml").write_text(yaml.safe_dump({"services": services}))
    project = compose(tmp_path / "compose.yml").up()
    project.wait_until_healthy("zookeeper", "kafka")
    return project


UNPRIVILEGED = {"user": "1001:1001", "read_only": True}


@pytest.mark.parametrize(
    "zookeeper, kafka",
    [
        pytest.param({}, {}, id="defaults"),
        pytest.param(UNPRIVILEGED, UNPRIVILEGED, id="unprivileged"),
        pytest.param(
            {"environment": {"ZOO_DATA_DIR": "/data", "ZOO_DATA_LOG_DIR": "/datalog"}},
            {"environment": {"KAFKA_LOG_DIRS": "/kafka/logs"}},
            id="official-and-wurstmeister",
        ),
        pytest.param(
            {"environment": {"ZOOKEEPER_DATA_DIR": "/tmp/zookeeper"}},
            {"environment": {"KAFKA_LOG_DIRS": "/var/lib/kafka/data"}, "read_only": True},
            id="confluent",
        ),
        pytest.param({}, {"image": "kz", "environment": {"KAFKA_ZOOKEEPER_CONNECT": ""}}, id="all-in-one"),
    ],
)
def test_data_survives_an_edit_of_the_file(compose, client, tmp_path, zookeeper, kafka):
    project_of(compose, tmp_path, zookeeper, kafka)
    kcat = client("localhost:9092")
    kcat.check_round_trip("read before")
    kcat.produce("read after")
    edit = {"labels": {"edited": "yes"}}
    project = project_of(compose, tmp_path, zookeeper | edit, kafka | edit)
    assert kcat.consume() == "read after"
    assert all("is on an anonymous volume" in project.logs(service) for service in ("zookeeper", "kafka"))


@pytest.mark.parametrize(
    "zookeeper, kafka",
    [
        pytest.param("/var/lib/zookeeper", "/var/lib/kafka", id="parents"),
        pytest.param("/var/lib/zookeeper/log", "/kafka/data", id="children"),
        pytest.param("/bitnami", "/tmp/kraft-combined-logs", id="elsewhere"),
    ],
)
def test_a_mount_overrides_the_anonymous_volumes(compose, client, tmp_path, zookeeper, kafka):
    mounts = [{"volumes": [f"{tmp_path}/{name}:{path}"]} for name, path in (("z", zookeeper), ("k", kafka))]
    project_of(compose, tmp_path, {}, {})
    project, kcat = project_of(compose, tmp_path, *mounts), client("localhost:9092")
    if project.engine.compose == "docker-compose" and kafka == "/var/lib/kafka":
        # Compose 1 keeps the old volume instead of a new mount at exactly the same path, with any image.
        assert "is on an anonymous volume" in project.logs("kafka")
        project.up("--renew-anon-volumes").wait_until_healthy("zookeeper", "kafka")
    kcat.produce("kept")
    project.run("down", "--volumes")
    project.up().wait_until_healthy("kafka")
    assert kcat.consume() == "kept"


def test_the_anonymous_volumes_of_confluents_images_are_taken_over(engine, compose, client, tmp_path):
    """The stand-ins declare Confluent's volumes. docs/containers.md has the lines that keep them."""
    volumes = {"zookeeper": ["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"], "kafka": ["/var/lib/kafka/data"]}
    for name, paths in volumes.items():
        (tmp_path / "Dockerfile").write_text(f"FROM kz-{name}\nVOLUME {' '.join(paths)}\n")
        engine.run(engine.name, "build", f"--tag=old-{name}", tmp_path, env={"BUILDAH_FORMAT": "docker"}, check=0)
    project_of(compose, tmp_path, *({"image": f"old-{name}"} for name in volumes))
    kcat = client("localhost:9092")
    kcat.produce("kept")
    project_of(compose, tmp_path, *({"volumes": paths} for paths in volumes.values()))
    assert kcat.consume() == "kept"


def test_host_directories_and_a_container_with_tools(engine, compose, client, tmp_path):
    project = compose("host-directories.yml", env={"DATA": str(tmp_path)})
    if engine.name == "docker":
        project.run("up", "--wait")
    else:  # docker-compose 1 has no --wait
        project.up().wait_until_healthy("kafka", "tools")
    client("localhost:9092").check_round_trip()
    assert [(tmp_path / name).stat().st_uid for name in ("data", "datalog", "kafka")] == [1000] * 3


def test_confluent_with_health_checks(engine, compose, client):
    project, kcat = compose("confluent.yml"), client("localhost:29092")
    project.up(healthy_first=["zookeeper"]).wait_until_healthy("kafka")
    kcat.check_round_trip()
    assert engine.docker("wait", project.name("setup")).stdout.strip() == "0"
    assert len(kcat.partitions("prepared")) == 4

    for service, port, checks in (("kafka", 9092, BROKER_CHECKS), ("zookeeper", 32181, ZOOKEEPER_CHECKS)):
        project.exec(service, "set -x\n" + "\n".join(check.format(port=port, seconds=60) for check in checks))
    project.exec("zookeeper", "zkServer.sh status")
    # The Kafka tools are left out, because they retry for a minute like Apache's.
    failing = [
        check.format(port=9, seconds=1)
        for check in BROKER_CHECKS + ZOOKEEPER_CHECKS
        if "--bootstrap-server" not in check
    ]
    assert (
        project.exec(
            "kafka", "\n".join(f"{check} > /dev/null && echo {i} &" for i, check in enumerate(failing)) + "\nwait"
        ).stdout
        == ""
    )


def test_confluent_cluster_and_controlled_shutdown(engine, compose, client):
    project, kcat = compose("confluent-cluster.yml").up(), client("localhost:29092")
    project.wait_until_healthy("zk1", "zk2", "zk3", "kafka1", "kafka2", "kafka3")
    assert kcat.brokers() == {1: "localhost:29092", 2: "localhost:29093", 3: "localhost:29094"}
    project.exec(
        "kafka1", "kafka-topics --bootstrap-server kafka1:9092 --create --topic greetings --replica-assignment 3:2:1"
    )
    kcat.check_round_trip()

    engine.docker("stop", "--time", kzlib.LIMIT, project.name("kafka3"))
    assert engine.state(project.name("kafka3"))["ExitCode"] == 143
    assert "Controlled shutdown succeeded" in engine.docker("logs", project.name("kafka3")).stdout
    kzlib.wait_for("the new leader", lambda: kcat.partitions("greetings")[0]["leader"] == 2)
    kcat.check_round_trip("with two brokers")


def test_the_printed_lines_turn_a_kraft_cluster_into_a_zookeeper_cluster(engine, compose, client, tmp_path):
    file = pathlib.Path(shutil.copy(pathlib.Path(__file__).parent / "compose/kraft-cluster.yml", tmp_path))
    project, kcat = compose(file).up(), client("localhost:29091")
    assert engine.docker("wait", project.name("kafka1")).stdout == "1\n"
    service, variables = map(yaml.safe_load, re.findall(r"(?:^  .*\n)+", project.logs("kafka1"), re.M))
    services = yaml.safe_load(file.read_text())["services"]
    for broker in services.values():
        broker["environment"] |= variables
    file.write_text(yaml.safe_dump({"services": services | service}))

    project.up().wait_until_healthy(*services)
    kcat.check_round_trip("read before")
    assert len(kcat.partitions("greetings")[0]["replicas"]) == 3
    kcat.produce("read after")
    project.run("down", "--timeout", 1)
    project.up().wait_until_healthy(*services)
    assert kcat.consume() == "read after"


def test_wurstmeister(compose, client):
    project, kcat = compose("wurstmeister.yml").up(), client("localhost:29092")
    project.wait_until_healthy("zookeeper", "kafka")
    assert kcat.brokers() == {1001: "192.0.2.10:29092"}
    kcat.check_round_trip()
    kzlib.wait_for("the topics", lambda: (len(kcat.partitions("clicks")), len(kcat.partitions("profiles"))) == (3, 1))
    assert (
        "cleanup.policy=compact"
        in project.exec("kafka", "$KAFKA_HOME/bin/kafka-topics.sh --bootstrap-server :9092 --describe").stdout
    )
    assert project.exec("zookeeper", "echo ruok | nc localhost 2181").stdout == "imok"


def test_official_ensemble_and_mixed_variables(compose, client):
    project, kcat = compose("mixed.yml").up(), client("localhost:9092")
    project.wait_until_healthy("zoo1", "zoo2", "zoo3", "kafka")
    kcat.check_round_trip()
    kzlib.wait_for("the topic", lambda: len(kcat.partitions("clicks")) == 2)
    modes = project.exec("kafka", "for i in 1 2 3; do echo srvr | nc zoo$i 2181 | grep Mode; done").stdout
    assert sorted(re.findall(r"Mode: (\w+)", modes)) == ["follower", "follower", "leader"]
    assert '"error":null' in project.exec("zoo1", "wget -qO- localhost:8080/commands/ruok").stdout.replace(" ", "")
    log = project.logs("kafka")
    assert re.search("KAFKA_NUM_PARTITONS.*KAFKA_NUM_PARTITIONS", log)
    assert set(re.findall(r"\] INFO .*\((.*)\)", log)) <= {"kz.container"}


def test_all_in_one(compose, client):
    project = compose("all-in-one.yml").up()
    project.wait_until_healthy("kafka")
    client("localhost:9092").check_round_trip()
    assert "Mode: standalone" in kzlib.four_letter(2181, "srvr")
    console.Api("http://127.0.0.1:8080").log_in(
        "admin", re.search(r"with the password (\w+)", project.logs("kafka"))[1]
    )
    assert "listeners=" in project.exec("kafka", "kz container print").stdout


def test_helm_chart_commands(compose, client):
    compose("helm.yml").up().wait_until_healthy("zookeeper", "kafka")
    kcat = client("localhost:31097")
    assert kcat.brokers() == {7: "localhost:31097"}
    kcat.check_round_trip()
