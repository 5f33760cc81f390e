"""`kz deploy` with a wrong file, a missing disk, a host that lies and a dead host, on pseudo clusters."""

import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

import kzlib
from kzlib.deploy.pseudo_cluster import PATIENT_PRODUCER, RECORDS, PseudoCluster

pytestmark = pytest.mark.slow

OWNER_FILES = "hosts/*/*/kz-deploy-kafka.id"


@contextlib.contextmanager
def running(kz, directory, count, *options):
    directory.mkdir(exist_ok=True)
    with contextlib.closing(PseudoCluster(kz, directory, count, *options)) as cluster:
        cluster.set("kafka", "offsets.topic.num.partitions", 1)
        cluster.set("kafka", "group.initial.rebalance.delay.ms", 0)
        cluster.deploy("apply")
        yield cluster
    shutil.rmtree(directory / "hosts")  # each host has a copy of the binary


@pytest.fixture(scope="module")
def single(kz, tmp_path_factory):
    with running(kz, tmp_path_factory.mktemp("single"), 1) as cluster:
        cluster.create_topic("t")
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        yield cluster


@pytest.fixture(scope="module")
def secure(kz, tmp_path_factory):
    with running(kz, tmp_path_factory.mktemp("secure"), 2, "--secure") as cluster:
        cluster.tls = cluster.dir / "hosts/node2/kz/tls"
        yield cluster


@contextlib.contextmanager
def edited(path, change):
    original = path.read_text()
    path.write_text(change(original))
    try:
        yield
    finally:
        path.write_text(original)


def output(result):
    return result.stdout + result.stderr


@pytest.mark.parametrize("other_id", ['deploy-id = "other"', ""])
def test_no_command_touches_the_host_of_another_cluster(single, other_id):
    pids, files = single.pids(), single.installed_files()
    commands = ["apply -y", "start", "stop -y", "restart -y", "rollback -y", "destroy -y", "destroy --data -y"]
    with edited(
        single.file, lambda text: re.sub(r"(?m)^cluster-id.*", "", re.sub(r"(?m)^deploy-id.*", other_id, text))
    ):
        for command in [*commands, "exec -- true", "plan", "check"]:
            assert "belongs to the cluster kafka" in output(single.deploy(*command.split(), check=1)), command
        assert {server["state"] for server in single.status(check=1)["servers"]} == {"foreign"}
    assert (single.pids(), single.installed_files()) == (pids, files)


def test_client_file_behind_a_link_gets_the_current_ca(secure, tmp_path):
    link, target = secure.dir / "client.properties", tmp_path / "client"
    text = link.read_text()
    link.rename(target)
    link.symlink_to(target)
    try:
        target.write_text(re.sub(r"(?m)^(ssl.truststore.certificates=).*", r"\1old", text))
        secure.deploy("apply")
        assert link.is_symlink() and target.read_text() == text
    finally:
        target.write_text(text)
        target.replace(link)


def test_apply_accepts_a_link_to_the_current_ca(secure, tmp_path):
    link, target = secure.dir / "cluster-ca.pem", tmp_path / "ca"
    link.rename(target)
    link.symlink_to(target)
    try:
        secure.deploy("apply")
        assert link.is_symlink()
    finally:
        target.replace(link)


def test_a_cluster_without_records_gets_its_id_from_the_next_apply(single):
    record = single.dir / "hosts/node1/kz/host.json"
    owner_files = list(single.dir.glob(OWNER_FILES))
    for path in record, *owner_files:
        path.unlink()
    single.file.write_text(re.sub(r"(?m)^deploy-id.*\n", "", single.file.read_text()))
    pids = single.pids()
    single.deploy("apply")
    deploy_id = json.loads(record.read_text())["deploy_id"]
    assert f'deploy-id = "{deploy_id}"' in single.file.read_text()
    assert [path.read_text() for path in owner_files] == [deploy_id + "\n"] * 2
    assert single.pids() == pids


def test_another_file_does_not_take_over_a_stopped_cluster(single):
    def other_install_dir(text):
        return text.replace('node1/kz"', 'node1/stage"')

    def copied(text):
        return other_install_dir(text).replace('name = "kafka"', 'name = "stage"')

    def new(text):
        return re.sub(r"(?m)^(cluster|deploy)-id.*", "", other_install_dir(text))

    def rejects(change, command, message):
        with edited(single.file, change):
            assert message in output(single.deploy(*command.split(), check=1))

    single.deploy("stop", "--yes")
    for change in copied, new:
        for command in "apply -y", "destroy --data -y":
            rejects(change, command, "belongs to the cluster kafka")
    for path in single.dir.glob(OWNER_FILES):  # as 0.1.0 left it
        path.unlink()
    rejects(new, "apply -y", "the file has no cluster-id")
    rejects(copied, "apply", "--yes")
    for change in copied, new, str:
        rejects(change, "destroy --data -y", "kz has no record")
    single.deploy("start")
    assert len(list(single.dir.glob(OWNER_FILES))) == 2
    single.assert_records()


def test_the_broker_of_a_unit_does_not_use_a_directory_without_the_owner_file(single, tmp_path):
    single.deploy("stop", "--role", "broker", "--yes")
    host = single.dir / "hosts/node1"
    argv = [single.kz, "kafka-server-start", host / "kz/broker/current/server.properties", "--override"]
    env = {**os.environ, "KZ_LOG_DIR_OWNER_FILE": "kz-deploy-kafka.id"}
    assert f"{tmp_path} lacks kz-deploy-kafka.id" in output(kzlib.run(*argv, f"log.dirs={tmp_path}", env=env, check=1))
    with subprocess.Popen([*argv, f"log.dirs={host}/kafka,{tmp_path}"], env=env, stdout=subprocess.DEVNULL) as broker:
        try:
            single.assert_records()
        finally:
            broker.terminate()
    assert not list(tmp_path.iterdir())
    single.deploy("start")


@pytest.mark.parametrize("uninstalled", [False, True])
def test_a_server_does_not_start_on_a_missing_disk(single, uninstalled):
    data, disk = single.dir / "hosts/node1/kafka", single.dir / "disk"
    single.deploy(*(["destroy"] if uninstalled else ["stop", "--role", "broker"]), "--yes")
    data.rename(disk)
    data.mkdir()
    for command in ["check", "status", "apply --yes", *([] if uninstalled else ["start", "restart --yes"])]:
        assert f"its data in {data} is missing" in output(single.deploy(*command.split(), check=1)), command
    data.rmdir()  # it is still empty
    disk.rename(data)
    single.deploy("apply")
    single.assert_records()


def test_a_new_disk_is_used_when_the_operator_says_so(single):
    single.deploy("stop", "--role", "broker", "--yes")
    shutil.rmtree(single.dir / "hosts/node1/kafka")
    single.deploy("apply", "--new-disk", "node1")
    assert single.status()["healthy"]


def test_a_restore_brings_back_no_dynamic_setting_that_the_file_had(single, tmp_path):
    with edited(single.file, str):
        single.set("kafka", "log.retention.ms", 3600000)
        single.tool("configs", "--alter", "--broker", 1, "--add-config", "log.retention.ms=3600000")
        single.deploy("backup", tmp_path / "backup")
    single.deploy("stop", "--yes")
    shutil.rmtree(single.dir / "hosts/node1/zookeeper/version-2")
    single.deploy("restore", tmp_path / "backup", "--yes")
    assert "log.retention.ms" not in single.tool("configs", "--describe", "--broker", 1)


def test_destroy_deletes_only_what_kz_has_written(single):
    install = single.dir / "hosts/node1/kz"
    names = ["notes", "bin/kz-old", "tls/own.key", "broker/releases/README", "broker/logs/server.out.saved"]
    own = [install / name for name in names] + [(install / "broker/current").resolve() / "extra.conf"]
    for path in own:
        path.parent.mkdir(exist_ok=True)
        path.write_text("the operator's")
    shutil.copytree(single.dir / "hosts/node1/zookeeper", install / "zookeeper-copy.tmp")
    single.deploy("destroy", "--data", "--yes")
    assert {path for path in install.rglob("*") if not path.is_dir()} == set(own)


def test_a_host_cannot_write_into_the_client_file(secure):
    with edited(secure.tls / "admin.password", lambda text: text.strip() + '";\nconfig.providers=d\nx="'):
        error = secure.deploy("client-config", secure.dir / "second.properties", check=1).stderr
    assert "node2: the host returned an invalid tls/admin.password" in error
    assert not (secure.dir / "second.properties").exists()


def test_a_running_host_gets_no_certificate_for_another_address(secure):
    certificate = (secure.tls / "host.pem").read_text()
    with edited(secure.file, lambda text: text.replace("[hosts.node2]\n", '[hosts.node2]\naddress = "127.0.0.2"\n')):
        assert "address cannot change" in secure.deploy("certs", "renew", check=1).stdout
    assert (secure.tls / "host.pem").read_text() == certificate


def test_a_host_cannot_plant_a_ca(secure, tmp_path):
    kzlib.run(
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-set_serial", 2,
        "-subj", "/O=kafka/CN=planted", "-keyout", "key", "-out", "ca", cwd=tmp_path, check=0,
    )  # fmt: skip
    planted, trusted = (tmp_path / "ca").read_text(), (secure.tls / "trust.pem").read_text()
    (secure.tls / "trust.pem").write_text(trusted + planted)
    (secure.tls / "ca-2.key").write_text((tmp_path / "key").read_text() + planted)
    assert 'node2 trusts the CA "planted"' in secure.deploy("apply", "--yes", check=1).stdout
    secure.deploy("status", check=1)
    assert planted.splitlines()[2] not in secure.deploy("client-config", "-").stdout
    assert "--yes" in secure.deploy("certs", "renew", check=1).stderr
    secure.deploy("certs", "renew", "--yes")
    assert {path.read_text() for path in secure.dir.rglob("trust.pem")} == {trusted}
    assert not (secure.tls / "ca-2.key").exists()


def test_destroy_keeps_the_keys_and_the_cluster_comes_back_secure(secure):
    client = shutil.copy(secure.dir / "client.properties", secure.dir / "application.properties")
    for command in ("stop", "destroy"):
        secure.deploy(command, "--yes")
        with edited(secure.file, lambda text: text.replace("secure = true", "secure = false")):
            assert "--accept-insecure" in secure.deploy("apply", "--yes", check=1).stdout
    secure.deploy("apply")
    secure.tool("topics", "--list", "--command-config", client)


def test_a_reinstalled_broker_does_not_inherit_a_dynamic_setting(secure):
    client = "--command-config", secure.dir / "client.properties"
    for broker in 1, 2:
        secure.tool("configs", *client, "--alter", "--broker", broker, "--add-config", "log.retention.ms=3600000")
    secure.deploy("destroy", "--yes")
    secure.set("kafka", "log.retention.ms", -1)
    rejected = output(secure.deploy("apply", "--yes", check=1))
    commands = re.findall(r"delete it with `kz deploy (.*)`", rejected)
    assert len(commands) == 2 and "log.retention.ms=3600000" in rejected
    for command in commands:
        secure.deploy(*shlex.split(command))
    assert "dynamic setting" not in output(secure.deploy("apply", "--yes")) + output(secure.deploy("plan"))


def test_a_new_broker_does_not_inherit_a_dynamic_setting_of_all_brokers(kz, tmp_path):
    with contextlib.closing(PseudoCluster(kz, tmp_path, 1)) as cluster:
        cluster.set("kafka", "log.retention.ms", -1)
        cluster.deploy("apply")
        cluster.tool("configs", "--alter", "--broker-defaults", "--add-config", "log.retention.ms=3600000")
        cluster.deploy("destroy", "--yes")
        rejected = output(cluster.deploy("apply", "--yes", check=1))
        assert "log.retention.ms=3600000 of all brokers" in rejected and "put its value into cluster.toml" in rejected
        cluster.set("kafka", "log.retention.ms", 3600000)
        cluster.deploy("apply", "--yes")


def test_the_directories_of_a_stopped_cluster_are_a_complete_backup(secure):
    """The procedure in docs/backup-restore.md."""
    client = ("--command-config", shutil.copy(secure.dir / "client.properties", secure.dir / "restored.properties"))
    secure.tool("topics", "create", "kept", *client)
    secure.tool("produce", "kept", *client, input="\n".join(RECORDS))
    secure.deploy("stop", "--yes")
    archive = secure.dir / "backup.tar"
    kzlib.run("tar", "-cSf", archive, "hosts", secure.file.name, cwd=secure.dir, check=0)
    secure.deploy("destroy", "--data", "--yes")
    shutil.rmtree(secure.dir / "hosts")
    kzlib.run("tar", "-xf", archive, cwd=secure.dir, check=0)
    archive.unlink()
    secure.deploy("apply", "--yes")
    assert sorted(secure.tool("consume", "kept", *client).splitlines()) == sorted(RECORDS)
    secure.deploy("certs", "renew")  # needs the key of the CA


def test_a_host_that_has_lost_its_record_with_its_data_is_not_installed_again(secure):
    secure.deploy("stop", "--host", "node2", "--yes", "--accept-outage")
    host = secure.dir / "hosts/node2"
    host.rename(secure.dir / "disk")
    assert "--new-disk node2" in secure.deploy("apply", "--yes", check=1).stdout


@pytest.mark.parametrize("count", [1, 3])
def test_restart_kills_a_broker_that_hangs(kz, tmp_path, count):
    with running(kz, tmp_path, count) as cluster:
        cluster.create_topic("t")
        hung = cluster.status()["servers"][-1]
        kzlib.freeze(hung["pid"])
        unchecked = ["--accept-outage"] if count == 1 else []  # no other broker can say that the stop is safe
        cluster.deploy("restart", "--host", hung["host"], "--role", "broker", "--kill", "--yes", *unchecked)
        assert cluster.pids()[hung["host"], "broker"] != hung["pid"]


def test_a_dynamic_setting_that_the_broker_does_not_reveal_blocks_a_change(kz, tmp_path):
    with contextlib.closing(PseudoCluster(kz, tmp_path, 1)) as cluster:
        cluster.set("kafka", "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer")
        cluster.set("kafka", "allow.everyone.if.no.acl.found", True)
        cluster.deploy("apply")
        cluster.tool("configs", "--alter", "--broker-defaults", "--add-config", "log.retention.ms=3600000")
        cluster.tool(
            "acls",
            "--add",
            "--allow-principal",
            "User:*",
            "--cluster",
            "--operation=ClusterAction",
            "--operation=Alter",
        )
        cluster.set("kafka", "log.retention.ms", -1)
        assert "so the change would have no effect" in output(cluster.deploy("plan", check=1))


def test_a_zookeeper_follower_is_removed_from_three(kz, tmp_path):
    with contextlib.closing(PseudoCluster(kz, tmp_path, 3)) as cluster:
        cluster.deploy("apply")
        cluster.create_topic("t")
        follower = re.search(r"^(\S+) +zookeeper .*follower", cluster.deploy("status").stdout, re.M)[1]
        cluster.deploy("remove", follower, "--role", "zookeeper", "--yes", "--accept-outage")
        modes = re.findall(r"^\S+ +zookeeper .*(follower|leader)", cluster.deploy("status").stdout, re.M)
        assert sorted(modes) == ["follower", "leader"]
        cluster.create_topic("u")


def test_a_host_that_cannot_be_locked_is_removed_and_an_earlier_backup_is_restored(kz, tmp_path):
    with contextlib.closing(PseudoCluster(kz, tmp_path, 1)) as cluster:
        cluster.add_host(2, zookeeper=False)
        cluster.deploy("apply")
        cluster.create_topic("t", "--replica-assignment", "2:1")
        cluster.deploy("backup", tmp_path / "backup")
        cluster.deploy("stop", "--host", "node2", "--yes")
        lock = tmp_path / "hosts/node2/kz/lock"
        lock.unlink()
        lock.mkdir()  # fails like a read-only file system, also for root
        cluster.add_host(3, zookeeper=False)
        assert "node2: cannot create" in cluster.deploy("apply", "--yes", check=1).stderr
        cluster.deploy("remove", "node2", "--yes")

        cluster.deploy("stop", "--yes")
        assert "broker 2, which the file lacks" in cluster.deploy("restore", tmp_path / "backup", "--yes").stdout
        assert sorted(cluster.replicas("t")) == [1, 3]
    shutil.rmtree(tmp_path / "hosts")


def test_the_only_zookeeper_moves_only_in_ways_that_keep_the_brokers_connected(kz, tmp_path):
    def follow(rejected):
        assert "no address that the running broker" in output(rejected)
        [remedy] = [line for line in output(rejected).splitlines() if "`kz deploy" in line]
        for command in re.findall(r"`kz deploy ([^`]*)`", remedy):
            cluster.deploy(*command.split(), "--yes")

    with running(kz, tmp_path, 1) as cluster:
        cluster.create_topic("t")
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        cluster.deploy("stop", "--role", "zookeeper", "--accept-outage", "--yes")
        cluster.file.write_text(
            re.sub(r"(?m)^(zookeeper-port = ).*", rf"\g<1>{kzlib.free_port()}", cluster.file.read_text())
        )
        follow(cluster.deploy("apply", "--yes", "--accept-outage", check=1))

        cluster.add_host(2)
        pids = cluster.pids(check=1)
        rejected = cluster.deploy("replace", "node1", "node2", "--yes", "--accept-outage", check=1)
        assert not cluster.restarted_since(pids, check=1)
        follow(rejected)
        assert {host for host, _ in cluster.pids()} == {"node2"}
        cluster.assert_records()


def test_a_live_host_is_replaced(kz, tmp_path):
    with running(kz, tmp_path, 3) as cluster:
        cluster.create_topic("t", "--partitions", 3)
        cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        assert "add [hosts.node4]" in cluster.deploy("replace", "node3", "node4", "--yes", check=1).stderr
        older = cluster.file.read_text()
        cluster.add_host(4)
        cluster.set("kafka", "message.max.bytes", 2000000)
        with subprocess.Popen(
            cluster.argv("replace", "node3", "node4", "-y"), stdout=subprocess.PIPE, text=True
        ) as run:
            assert any("message.max.bytes" in line for line in run.stdout)
            assert any(line.startswith("Restarted broker") for line in run.stdout)
            run.kill()
        assert "Restarted ZooKeeper" not in cluster.deploy("replace", "node3", "node4", "--yes").stdout
        assert {host for host, _ in cluster.pids()} == {"node1", "node2", "node4"}
        assert sorted(cluster.replicas("t")) == [1, 2, 4]
        cluster.assert_records()
        with edited(cluster.file, lambda _: older):
            cluster.deploy("apply", "--yes", check=1)


def test_status_and_remove_give_the_remedy_for_an_offline_partition(kz, tmp_path):
    with running(kz, tmp_path, 4) as cluster:
        cluster.create_topic("t", "--replica-assignment", 4)
        cluster.deploy("stop", "--host", "node4", "--role", "broker", "--yes", "--accept-outage")
        remedy = "start broker 4; no replica is available"
        kzlib.wait_for("the remedy", lambda: remedy in output(cluster.deploy("status", check=1)))
        assert remedy in output(cluster.deploy("remove", "node4", "--yes", check=1))
