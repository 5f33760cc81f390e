"""ZooKeeper's tools write only where the user has told them to, and their status says whether they did."""

import pytest

import kzlib


@pytest.fixture
def cli(dev, topic, tmp_path):
    """Runs zk-cli with the server as its default. The znode `path` exists, and replaces {path} in the arguments."""
    (tmp_path / "kz.toml").write_text(f'[contexts.default]\nzookeeper = "{dev.zookeeper}"\n')

    def run(line="", tool="zk-cli", check=0, **kw):
        words = line.format(path=run.path, zk=dev.zookeeper, other=run.other).split()
        return kzlib.run(dev.kz, tool, *words, env={"KZ_CONFIG": str(tmp_path / "kz.toml")}, check=check, **kw)

    run.path, run.other = f"/{topic}", f"127.0.0.1:{kzlib.free_port()}"
    run("create {path} before")
    return run


@pytest.mark.parametrize("option", ["--server=", "-server=", "-b="])
def test_an_attached_address_is_used(cli, option):
    assert f"Connecting to {cli.other}\n" in cli(option + "{other} -timeout 200 deleteall {path}", check=1).stdout
    cli("stat {path}")


@pytest.mark.parametrize(
    "options", ["--zookeeper={other}", "-server{other}", "-b{other}", "-server {other} -server {zk}"]
)
def test_an_address_that_is_not_used_stops_the_shell(cli, options):
    assert "Connecting" not in cli(options + " deleteall {path}", check=1).stdout
    cli("stat {path}")


@pytest.mark.parametrize("word", ["--", "-cmd", "--cmd"])
def test_a_word_that_introduces_the_command_is_ignored(cli, word):
    assert "before" in cli(word + " get {path}").stdout


def test_a_failed_connect_leaves_the_previous_server(cli):
    assert "Not connected" in cli(input=f"connect other:port\ndeleteall {cli.path}\n", check=None).stdout
    cli("stat {path}")


def test_cleanup_rejects_an_empty_directory(kz, tmp_path):
    p = kzlib.run(kz, "zk-cleanup", "--config", "", "-n", 3, env={"ZOOCFGDIR": str(tmp_path)}, check=1)
    assert "--config requires a directory" in p.stderr


@pytest.mark.parametrize(
    "line, error",
    [
        ("deleteall {path} /second", "Unexpected argument /second"),
        ("delete {path} {other}", "Unexpected argument 127.0.0.1"),
        ("set {path} abcd -b {other}", "Unexpected argument 127.0.0.1"),
        ("setAcl {path} world:anyone:r /second", "Unexpected argument /second"),
        ("setquota -n 5 {path} /second", "Unexpected argument /second"),
        ("delquota {path} /second", "Unexpected argument /second"),
        ("reconfig -remove 1 -remove 2", "-remove was given more than once"),
    ],
)
def test_a_write_rejects_what_it_would_ignore(cli, line, error):
    assert error in cli(line, check=1).stderr
    assert "before" in cli("get {path}").stdout


@pytest.mark.parametrize("tool", ["zk-cli", "zkCli.sh"])
def test_a_partial_failure_is_in_the_status(cli, tool):
    cli(input=f"create {cli.path}/a x world:anyone:rc\ncreate {cli.path}/a/b\ncreate {cli.path}/z\n")
    assert "NoAuth" in cli("-server {zk} setAcl -R {path} world:anyone:crda", tool, check=1).stdout
    assert ": cdra\n" in cli("getAcl {path}/z").stdout
    assert "Failed to delete some node(s)" in cli("-server {zk} deleteall {path}", tool, check=1).stderr


@pytest.mark.parametrize("script", ["setquota -n x /", "setquota -n 1 /zookeeper/quota/a", "close\ncreate /a"])
def test_only_the_script_has_status_0_after_an_error(cli, script):
    cli(input=script + "\n", check=1)
    cli("-server {zk}", "zkCli.sh", input=script + "\n")
