"""`migrate --finish`, and a new host after it, on a pseudo cluster whose ZooKeeper server counts as migrated."""

import contextlib
import getpass
import re

import pytest

from kzlib.deploy.pseudo_cluster import PseudoCluster

SUPER_DIGEST = "DigestAuthenticationProvider.superDigest"


@contextlib.contextmanager
def migrated(kz, directory, count):
    """Only the ZooKeeper server of node1 is an adopted one."""
    with contextlib.closing(PseudoCluster(kz, directory, count)) as cluster:
        cluster.deploy("apply")
        server, config = cluster.dir / "hosts/node1/kz/zookeeper", cluster.dir / "apache/zoo.cfg"
        config.parent.mkdir()
        config.write_text((server / "current/zoo.cfg").read_text() + f"{SUPER_DIGEST}=super:x\n")
        # The release and the options of a stopped server are read from its home.
        (config.parent / "zookeeper-3.8.4.jar").touch()
        (config.parent / "bin").mkdir()
        (config.parent / "bin/zkServer.sh").touch(0o755)
        with cluster.file.open("a") as file:
            file.write(f'[hosts.node1.apache-zookeeper]\nconfig = "{config}"\nhome = "{config.parent}"\n')
            file.write(f'user = "{getpass.getuser()}"\ndirectory = "/"\n')
        yield cluster


@pytest.fixture(scope="module")
def finished(kz, tmp_path_factory):
    with migrated(kz, tmp_path_factory.mktemp("finished"), 1) as cluster:
        (cluster.dir / "cluster.toml.before-finish").write_text("# of the brokers' run")
        cluster.deploy("migrate", "--finish", "--yes", "--accept-outage")
        yield cluster


def test_finish_keeps_the_copy_of_an_earlier_run(finished):
    assert (finished.dir / "cluster.toml.before-finish").read_text() == "# of the brokers' run"
    assert "apache-zookeeper" in (finished.dir / "cluster.toml.before-finish-2").read_text()


def test_finish_covers_the_servers_that_were_added_before_it(kz, tmp_path):
    with migrated(kz, tmp_path, 3) as cluster:
        config = tmp_path / "hosts/node2/kz/zookeeper/current/zoo.cfg"
        before = config.read_text()
        assert "run `kz deploy migrate --finish`" in cluster.deploy("plan", check=1).stderr
        cluster.deploy("migrate", "--finish", "--yes", "--accept-outage")
        assert config.read_text() == before
        assert "No changes." in cluster.deploy("plan").stdout


CONSENT = "--yes", "--accept-outage"
FINISH = "migrate", "--finish"


def apply_snapshot_count(cluster, count, step=("migrate",)):
    """Returns the text of the file, as it was before the step."""
    cluster.set("zookeeper", "autopurge.snapRetainCount", count)
    text = cluster.file.read_text()
    cluster.deploy(*step, *CONSENT)
    return text


def snapshot_count(cluster):
    config = (cluster.dir / "hosts/node1/kz/zookeeper/current/zoo.cfg").read_text()
    return int(re.search(r"snapRetainCount=(\d+)", config)[1])


def assert_outdated(cluster, *step):
    assert "this file is outdated" in cluster.deploy(*step, check=1).stdout


@pytest.mark.parametrize("step", [("migrate",), FINISH], ids=" ".join)
def test_an_outdated_file_needs_consent(kz, tmp_path, step):
    with migrated(kz, tmp_path, 1) as cluster:
        old = apply_snapshot_count(cluster, 3)
        apply_snapshot_count(cluster, 30)

        cluster.file.write_text(old)
        assert_outdated(cluster, "migrate", "--check")
        # This has nothing to change, but would record the file as the latest.
        assert_outdated(cluster, "migrate", "--role", "broker", *CONSENT)
        assert_outdated(cluster, *step, *CONSENT)
        assert snapshot_count(cluster) == 30
        cluster.deploy(*step, *CONSENT, "--accept-older-file")
        assert snapshot_count(cluster) == 3


def test_the_hosts_remember_the_files_of_finish(kz, tmp_path):
    with migrated(kz, tmp_path, 1) as cluster:
        before = apply_snapshot_count(cluster, 3)
        applied = apply_snapshot_count(cluster, 4, FINISH)
        written = cluster.file.read_text()
        cluster.file.write_text(before)
        assert_outdated(cluster, *FINISH, *CONSENT)

        cluster.file.write_text(re.sub(r'(snapRetainCount"? = "?)4', r"\g<1>30", written))
        cluster.deploy("apply", *CONSENT)
        for text, step in (applied, FINISH), (written, FINISH), (written, ("apply",)):
            cluster.file.write_text(text)
            assert_outdated(cluster, *step, *CONSENT)
        assert snapshot_count(cluster) == 30


def test_finish_with_nothing_to_do_records_no_file(kz, tmp_path):
    with migrated(kz, tmp_path, 1) as cluster:
        cluster.deploy(*FINISH, *CONSENT)
        without_node2 = cluster.file.read_text()
        cluster.add_host(2, zookeeper=False)
        start, table, keys = cluster.file.read_text().partition("[hosts.node2]")
        latest = start + table + re.sub(r"(?m)^zookeeper\..*\n", "", keys)
        cluster.file.write_text(latest)
        cluster.deploy("apply", *CONSENT)

        cluster.file.write_text(without_node2)
        cluster.deploy(*FINISH, *CONSENT)

        # A file counts as outdated only if it has something to change.
        cluster.file.write_text(latest)
        cluster.deploy("stop", "--host", "node2", *CONSENT)
        cluster.deploy("apply", *CONSENT)


def test_finish_accepts_the_file_that_a_rollback_has_returned_to(kz, tmp_path):
    with migrated(kz, tmp_path, 1) as cluster:
        # A store in Apache's directory gives --finish a change of its own.
        (tmp_path / "apache/trust.jks").touch()
        with (tmp_path / "apache/zoo.cfg").open("a") as config:
            config.write(f"ssl.trustStore.location={tmp_path}/apache/trust.jks\n")
        old = apply_snapshot_count(cluster, 3)
        apply_snapshot_count(cluster, 30)
        cluster.deploy("rollback", *CONSENT)

        cluster.file.write_text(old)
        assert "restart" in cluster.deploy(*FINISH, *CONSENT).stdout
        assert snapshot_count(cluster) == 3


def test_backup_needs_the_file_that_may_name_the_directory_of_the_logs(kz, tmp_path):
    with migrated(kz, tmp_path, 1) as cluster:
        (tmp_path / "apache/zoo.cfg").unlink()
        assert "cannot read" in cluster.deploy("backup", tmp_path / "backup", check=1).stderr


def test_replace_checks_the_new_zookeeper_server_before_any_change(finished):
    finished.add_host(2)
    refusal = finished.deploy("replace", "node1", "node2", "--yes", check=1)
    assert SUPER_DIGEST in refusal.stdout + refusal.stderr
    assert not (finished.dir / "hosts/node2/kz/broker/current").exists()

    with finished.file.open("a") as file:
        file.write(f'zookeeper."{SUPER_DIGEST}" = "super:x"\n')
    finished.deploy("replace", "node1", "node2", "--yes", "--accept-outage")
    assert {host for host, _ in finished.pids()} == {"node2"}
