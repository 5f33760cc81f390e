"""What the images contain, and how they treat volumes."""

import json
import os
import shutil

import pytest
import yaml

import kzlib

ROLES = {"kz-kafka": "kafka", "kz-zookeeper": "zookeeper", "kz-ui": "ui", "kz": "all"}
# Where the original images keep data in a VOLUME.
BROKER_VOLUMES = ["/var/lib/kafka/data", "/kafka", "/kafka/data"]
ZOOKEEPER_VOLUMES = ["/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "/data", "/datalog", "/zookeeper/data",
                     "/zookeeper/txns", "/opt/zookeeper-3.4.13/data"]  # fmt: skip


def test_images_share_their_files_and_have_a_health_check(kz, engine):
    images = {name: json.loads(engine.run(engine.name, "image", "inspect", name).stdout)[0] for name in ROLES}
    assert len({tuple(image["RootFS"]["Layers"]) for image in images.values()}) == 1
    for name, image in images.items():
        assert f"KZ_ROLE={ROLES[name]}" in image["Config"]["Env"]
        check = image["Config"]["Healthcheck"] if engine.name == "docker" else image["Healthcheck"]
        assert check["Test"] == ["CMD", "kz", "container", "health"]
        assert (
            image["Config"]["Labels"]["org.opencontainers.image.version"]
            == kzlib.run(kz, "--version").stdout.split()[1]
        )


def test_volumes_cover_those_of_the_original_images(engine):
    for name, paths in (
        ("kz-kafka", BROKER_VOLUMES),
        ("kz-kafka:7.6.0", BROKER_VOLUMES),
        ("kz-zookeeper", ZOOKEEPER_VOLUMES),
        ("kz", BROKER_VOLUMES + ZOOKEEPER_VOLUMES),
    ):
        declared = json.loads(engine.run(engine.name, "image", "inspect", name).stdout)[0]["Config"]["Volumes"]
        assert [path for path in paths if not any(f"{path}/".startswith(f"{top}/") for top in declared)] == []
        # Kubernetes would put an empty directory over the data in the Helm chart's volumes.
        assert not [path for path in declared if path.startswith(("/var/lib/kafka/", "/var/lib/zookeeper/"))]


def test_a_finished_binary_is_packed_from_a_clean_tree(kz, tmp_path):
    """The tree has neither build/ nor .git. The engine is left out, because the lab cannot download npm packages."""
    script = 'git ls-files -z | xargs -0 cp -P --parents -t "$0" && "$0/scripts/image.sh" "$1" "$0/context"'
    kzlib.run("sh", "-c", script, tmp_path, kz, cwd=kzlib.REPO, env={"ENGINE": "true"}, check=0)
    (archive,) = tmp_path.glob("context/*.tar")
    assert "(npm)" in kzlib.run("tar", "-xOf", archive, "usr/share/doc/kz/THIRD-PARTY-NOTICES", check=0).stdout


def test_tools_and_files(engine):
    script = """
        [ -z "$(find -L /usr/bin -type l)" ]
        for name in $(kz help --names | tr ' ' '\\n' | grep '\\.sh$'); do
          command -v $name
          command -v ${name%.sh}
          ls {/opt/kafka,/opt/bitnami/kafka,/kafka,/opt/zookeeper-3.4.13}/bin/$name
        done > /dev/null
        ls /opt/{,bitnami/}kafka/libs /opt/{bitnami/zookeeper,zookeeper-3.4.13}/lib > /dev/null
        sed -i '1a echo edited' /usr/bin/kafka-run-class{,.sh}
        for name in /usr/bin/kafka-topics /opt/kafka/bin/kafka-topics.sh; do
          [[ $(busybox sh $name --version) = edited*kz* ]]
        done
        for name in $(find /usr/bin -type l); do
          [ "$(readlink $name)" != busybox ] || busybox --list | grep -Fx "${name##*/}"
        done > /dev/null
        [ "$(TZ=Asia/Tokyo date +%z)" = +0900 ]
        grep -q 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt
        ls /usr/share/doc/{kz/LICENSE,kz/THIRD-PARTY-NOTICES,{bash,busybox*,libc6,netcat-openbsd}/copyright}
        """
    engine.docker("run", "--rm", "--network=none", "kz-kafka", "bash", "-exc", script)


def test_broker_without_zookeeper_is_not_healthy(engine):
    engine.docker(
        "run",
        "--detach",
        "--name=broker",
        "-eKAFKA_ZOOKEEPER_CONNECT=localhost:2181",
        "-eKAFKA_ADVERTISED_HOST_NAME=localhost",
        "kz-kafka",
    )
    kzlib.wait_for("the broker's log", lambda: "localhost:2181" in engine.logs("broker"))
    assert not engine.is_healthy("broker")


@pytest.mark.parametrize("image, path", [("kz-kafka", "/var/lib/kafka/data"), ("kz-zookeeper", "/data")])
def test_unwritable_volume_names_the_chown(engine, tmp_path, image, path):
    tmp_path.chmod(0o755)
    engine.docker("run", "--detach", "--name=server", "--user=1000", f"--volume={tmp_path}:{path}", image)
    assert engine.docker("wait", "server").stdout == "1\n"
    assert f"chown -R 1000:0 {path}" in engine.logs("server")


def test_a_server_cannot_change_what_root_runs(engine):
    script = """
        programs=$(find / -xdev '(' -type f -perm /111 -o -name '*.sh' ')' -not -path '/dev/*')
        for path in $programs ~/.bashrc /opt/*/bin; do
          while [ -n "$path" ]; do
            [ -L $path ] || [ -k $path ] || [ ! -w $path ] || echo $path
            path=${path%/*}
          done
        done
        for path in /kafka/bin /etc/kafka/docker; do ! mv $path $path.old 2> /dev/null || echo $path; done"""
    assert engine.docker("run", "--rm", "--network=none", "--user=1000:1000", "kz", "bash", "-c", script).stdout == ""
    engine.docker("run", "--detach", "--name=server", "--network=none", "-eZOO_DATA_DIR=/home/appuser", "kz-zookeeper")
    kzlib.wait_for("the error", lambda: "does not take it over" in engine.logs("server"))


@pytest.mark.parametrize("options", [[], ["--volume=named:/var/lib/kafka", "--volume=other:/bitnami"]])
def test_a_server_cannot_move_a_mount(engine, tmp_path, options):
    """At a restart, the engine would follow a link in place of the mount's parent."""
    mounts = "/var/lib/kafka/data/1", "/kafka/data/1", "/bitnami/kafka/config/certs", "/home/appuser/a/b"
    options = options + [f"--volume={tmp_path}/{n}:{path}" for n, path in enumerate(mounts)]
    engine.docker("run", "--detach", "--name=kz", f"-eKAFKA_LOG_DIRS={mounts[0]}", *options, "kz")
    script = 'for d; do while d=${d%/*}; [ -n "$d" ]; do ! mv $d $d.old 2> /dev/null || echo $d; done; done'
    for restart in True, False:
        engine.wait_until_healthy("kz")
        assert engine.docker("exec", "--user=1000:1000", "kz", "bash", "-c", script, "-", *mounts).stdout == ""
        if restart:
            engine.docker("restart", "kz")
    assert "could move the mount" not in engine.logs("kz")


def test_user_1000_can_write_to_a_directory_that_root_has_protected(engine, tmp_path):
    """Only its owner can write to the volume of another image."""
    data = "/var/lib/kafka/data"
    run = "run", "--rm", "--network=none", "--volume=old:/var/lib/kafka", f"--volume={tmp_path}:{data}/1"
    protect = f"chmod 755 {data} && kz container print > /dev/null && stat -c '%u %a' {data}"
    assert engine.docker(*run, "kz", "sh", "-c", protect).stdout == "0 1775\n"
    engine.docker(*run, "--user=1000", "kz", "mkdir", f"{data}/2")


def test_zookeeper_does_not_ignore_a_mounted_java_env(engine, tmp_path):
    (file := tmp_path / "java.env").write_text("SERVER_JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true\n")
    engine.docker(
        "run", "--detach", "--name=server", "--network=none", f"--volume={file}:/conf/java.env", "kz-zookeeper"
    )
    assert engine.docker("wait", "server").stdout == "1\n"
    assert "kz does not apply /conf/java.env" in engine.logs("server")


def test_commands_of_root_run_as_the_servers_user(engine):
    engine.docker("run", "--detach", "--name=server", "--network=none", "kz-zookeeper")
    engine.wait_until_healthy("server")
    engine.docker("exec", "--user=1000:1000", "server", "sh", "-c", "echo 'id -u > /tmp/user' > /conf/zookeeper-env.sh")
    script = """
        env -i /usr/bin/zkServer.sh --config /conf status || true
        [ "$(cat /tmp/user)" = 1000 ]
        zkCli.sh ls / | grep zookeeper
        kz context add other --bootstrap-server other:9092
        kz dev --zookeeper-port 2182 > /dev/null &
        cub kafka-ready -b localhost:9092 1 60"""
    engine.docker("exec", "server", "bash", "-exc", script)


# The servers' user, and the options of `docker run`. Docker creates the host directories, as root.
@pytest.mark.parametrize(
    "user, options",
    [
        (1000, "--volume={host}/zookeeper:/data --volume={host}/kafka:/kafka"),
        (1000, "--read-only --volume=zookeeper:/data --volume=kafka:/bitnami"),
        (1001, "--user=1001:1001"),
        (1001, "--user=1001:1001 --read-only --cap-drop=ALL --volume=zookeeper:/data --volume=kafka:/kafka"),
        (0, "--cap-drop=ALL"),
    ],
)
def test_users_and_mounts(engine, client, tmp_path, user, options):
    engine.docker("run", "--detach", "--name=kz", "--publish=9092:9092", *options.format(host=tmp_path).split(), "kz")
    engine.wait_until_healthy("kz")
    client("localhost:9092").check_round_trip()
    assert "Mode: standalone" in engine.docker("exec", "kz", "zkServer.sh", "status").stdout
    script = "kz container health; kafka-topics --bootstrap-server :9092 --list; grep Uid /proc/1/status"
    for caller in "0", "1234:1234":
        output = engine.docker("exec", f"--user={caller}", "kz", "bash", "-ec", script).stdout
        assert output.count(": ready") == 3 and "greetings" in output and output.split()[-4:] == [str(user)] * 4


@pytest.fixture(scope="module")
def old_data(kz, tmp_path_factory):
    """The data directories of a ZooKeeper server and of broker 0, with one record. tests/interop checks that Apache's
    are the same."""
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("old")).start()
    try:
        dev.create_topic("greetings")
        kzlib.run(kz, "produce", "-b", dev.bootstrap, "greetings", input="old\n", check=0)
    finally:
        dev.stop()
    return dev.data


# For ZooKeeper and then the broker: the mount point and the data's place below it. Then the owner of the files, and
# `user:`.
@pytest.mark.parametrize(
    "zookeeper, broker, owner, user",
    [
        pytest.param(
            ("/opt/zookeeper-3.4.13/data", "."), ("/kafka", "kafka-logs-3f2a9c1d7e55"), 0, "", id="wurstmeister"
        ),
        pytest.param(("/var/lib/zookeeper", "data"), ("/var/lib/kafka/data", "."), 1000, "1000", id="confluent"),
        pytest.param(("/bitnami/zookeeper", "data"), ("/bitnami/kafka", "data"), 1001, "1001", id="bitnami"),
        pytest.param(("/bitnami/zookeeper", "data"), ("/bitnami/kafka", "data"), 1001, "", id="bitnami-without-user"),
        pytest.param(("/data", "."), ("/kafka/data", "0"), 1000, "1000", id="official-and-debezium"),
    ],
)
def test_data_of_other_images_is_used(compose, client, old_data, tmp_path, zookeeper, broker, owner, user):
    services = {}
    for name, (mount_point, place) in (("zookeeper", zookeeper), ("kafka", broker)):
        volume = tmp_path / name
        shutil.copytree(old_data / name, volume / place, dirs_exist_ok=True)
        for path in (volume, *volume.rglob("*")):
            os.chown(path, owner, owner)
        services[name] = {"image": f"kz-{name}", "user": user, "volumes": [f"{volume}:{mount_point}"]}
    services["kafka"] |= {
        "ports": ["9092:9092"],
        "environment": {
            "KAFKA_BROKER_ID": 0,
            "KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181",
            "KAFKA_ADVERTISED_HOST_NAME": "localhost",
        },
    }
    (tmp_path / "compose.yml").write_text(yaml.safe_dump({"services": services}))
    compose(tmp_path / "compose.yml").up().wait_until_healthy("kafka")
    assert client("localhost:9092").consume() == "old"
