"""The scripts of a home are shell scripts that users edit, copy, link to and run with `sh`."""

import os
import pathlib
import shutil
import signal

import pytest

import kzlib
from kzlib.system.homes import copy_homes, install

MARK = "# ---- Add your own lines below. ----\n"


def add_lines(script, *lines, after=MARK):
    text = script.read_text()
    assert after in text
    script.write_text(text.replace(after, after + "".join(line + "\n" for line in lines), 1))


@pytest.fixture(scope="module")
def pristine(kz, tmp_path_factory):
    prefix = tmp_path_factory.mktemp("pristine")
    install(kz, prefix)
    return prefix


@pytest.fixture
def homes(pristine, tmp_path):
    return copy_homes(pristine, tmp_path)


def test_a_home_has_one_binary_and_no_links(pristine):
    """`scp -r` follows links."""
    for home in "kafka", "zookeeper":
        assert [p.name for p in (pristine / home).rglob("*") if p.is_symlink() or p.stat().st_size > 8192] == ["kz"]


@pytest.mark.parametrize("shell", [[], ["dash"], ["bash"]], ids=str)
def test_scripts_find_their_home(pristine, tmp_path, shell):
    homes = copy_homes(pristine, tmp_path / "my homes")
    script = homes / "zookeeper/bin/zkServer.sh"
    (tmp_path / "relative").symlink_to(script.relative_to(tmp_path))
    (tmp_path / "chained").symlink_to("relative")
    shutil.copy(script, script.with_name("second.sh"))
    calls = [
        (script, "/"),
        ("./zkServer.sh", script.parent),
        ("./chained", tmp_path),
        ("bin/second.sh", homes / "zookeeper"),
    ]
    calls.append(("zkServer.sh", script.parent if shell == ["dash"] else "/"))  # bash searches PATH
    for path, directory in calls:
        env = {"PATH": f"{script.parent}:{os.environ['PATH']}"}
        used = kzlib.run(*shell, path, "print-cmd", cwd=directory, env=env, check=0).stderr.split("Using config: ")[1]
        assert pathlib.Path(used.splitlines()[0]).resolve() == homes / "zookeeper/conf/zoo.cfg"
    start = homes / "kafka/bin/kafka-server-start.sh"
    assert kzlib.run(*shell, start, check=1).stdout.startswith(f"USAGE: {start} [-daemon]")
    assert "a  *.properties: not found" in kzlib.run(*shell, start, "a  *.properties", check=1).stderr
    assert "script is not a recognized option" in kzlib.run(*shell, start, "x", "--script", "zkCli.sh", check=1).stderr


def test_source_works_as_in_apaches_bash_scripts(homes):
    (homes / "profile").write_text("export ZOOCFG=sourced.cfg\n")
    (homes / "bashrc").write_text("array=(a b)\n")  # dash cannot parse this, but the script continues
    add_lines(homes / "zookeeper/bin/zkServer.sh", f"source {homes}/bashrc", f"source {homes}/profile")
    assert "/sourced.cfg" in kzlib.run("dash", homes / "zookeeper/bin/zkServer.sh", "print-cmd").stderr


def test_a_script_without_its_binary_names_the_remedy(homes):
    shutil.copy(homes / "zookeeper/bin/zkCli.sh", homes)
    assert (
        "Run chmod +x on it, copy it there, or link to this script" in kzlib.run(homes / "zkCli.sh", check=127).stderr
    )


def test_a_script_leaves_the_same_process_as_a_link(kz, homes, dev):
    script = homes / "kafka/bin/kafka-console-consumer.sh"
    dev.create_topic("same")
    dev.tool("console-producer", "--topic", "same", input="record\n", check=0)

    def observe(log):
        command = [script, "--bootstrap-server", dev.bootstrap, "--topic", "same", "--partition", 0, "--offset", 0]
        tool = kzlib.Process(["nohup", *command], homes / log)
        try:
            kzlib.wait_for("the record", lambda: "record" in tool.output())
            proc = pathlib.Path(f"/proc/{tool.pid}")
            names = {entry.split("=")[0] for entry in (proc / "environ").read_text().split("\0")}
            signals = [line for line in (proc / "status").read_text().splitlines() if line.startswith("SigIgn")]
            names = set(filter(str.isidentifier, names))  # dash drops the others, such as Bash's exported functions
            names -= {"PWD", "OLDPWD", "SHLVL", "_"}  # any shell maintains these
            names -= {"KAFKA_HEAP_OPTS", "KAFKA_OPTS"}  # the scripts have these lines for guides to change
            return (proc / "cmdline").read_text(), (proc / "comm").read_text(), names, signals, tool.stop()
        finally:
            tool.stop()

    through_script = observe("script.log")
    script.unlink()
    script.symlink_to("kz")
    assert through_script == observe("link.log")


def test_lines_from_tutorials_take_effect(homes, jaas):
    """The broker can log in to ZooKeeper only if both scripts pass their JAAS files on."""
    zookeeper, kafka, zk_port = homes / "zookeeper", homes / "kafka", kzlib.free_port()
    (zookeeper / "conf/zoo.cfg").write_text(
        f"dataDir={homes}/zk\nclientPort={zk_port}\nadmin.enableServer=false\nsessionRequireClientSASLAuth=true\n"
        "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
    )
    add_lines(zookeeper / "bin/zkServer.sh", f"JVMFLAGS={jaas['server']}")
    env = zookeeper / "bin/zkEnv.sh"
    env.write_text(env.read_text().replace("INFO,CONSOLE", "INFO,ROLLINGFILE") + "ZK_SERVER_HEAP=512\n")
    (zookeeper / "conf/logback.xml").touch()
    shutil.copy(jaas["client"].split("=")[1], kafka / "config/jaas.conf")
    start = kafka / "bin/kafka-server-start.sh"
    add_lines(start, 'export KAFKA_HEAP_OPTS="-Xmx2G -Xms2G"', 'export JMX_PORT="9999"', after="#!/bin/sh\n")
    # Apache's kafka-run-class.sh reads its variables itself, so guides do not export them.
    add_lines(
        kafka / "bin/kafka-run-class.sh",
        "KAFKA_OPTS=-Djava.security.auth.login.config=$base_dir/config/jaas.conf",
        f"LOG_DIR={homes}/elsewhere",
    )
    log4j = kafka / "config/log4j.properties"
    log4j.write_text(log4j.read_text().replace("/server.log", "/broker.log"))
    listener = f"PLAINTEXT://127.0.0.1:{kzlib.free_port()}"
    overrides = f"zookeeper.connect=127.0.0.1:{zk_port}", f"listeners={listener}", f"log.dirs={homes}/data"
    server = kzlib.Process(["sh", zookeeper / "bin/zkServer.sh", "start-foreground"], homes / "zookeeper.out")
    broker = kzlib.Process(
        ["sh", start, kafka / "config/server.properties", *(f"--override={o}" for o in overrides)], homes / "kafka.out"
    )
    try:
        kzlib.wait_for("the broker", lambda: broker.assert_alive() or "started (kafka.server" in broker.output())
        shell = kzlib.run(kafka / "bin/zookeeper-shell.sh", f"127.0.0.1:{zk_port}", "ls", "/brokers/ids", check=0)
        assert "[0]" in shell.stdout
    finally:
        statuses = broker.stop(), server.stop()
    assert statuses == (128 + signal.SIGTERM,) * 2
    log = (homes / "elsewhere/broker.log").read_text()
    assert "Ignoring -Xmx2G -Xms2G, because" in log and "The JMX port 9999 is not opened" in log
    assert "kafka.controller" not in log and "kafka.controller" in (homes / "elsewhere/controller.log").read_text()
    (zk_log,) = (path.read_text() for path in zookeeper.glob("logs/zookeeper-*-server-*.log"))
    assert "/logback.xml: kz reads only" in zk_log and "Ignoring ZK_SERVER_HEAP" in zk_log
    assert "Ignoring log4j settings" not in log + zk_log


def test_tools_read_their_log4j_file(homes, dev):
    file = homes / "kafka/config/tools-log4j.properties"
    shipped = file.read_text()
    dev.create_topic("levels")

    def warnings():
        arguments = ["--bootstrap-server", dev.bootstrap, "--topic", "levels", "--producer-property", "unknown.key=1"]
        return kzlib.run(homes / "kafka/bin/kafka-console-producer.sh", *arguments, check=0).stderr

    assert "unknown.key" in (output := warnings()) and "log4j" not in output
    file.write_text(shipped.replace("=WARN", "=ERROR"))
    assert warnings() == ""
    file.write_text(shipped.replace("ConsoleAppender", "FileAppender") + "log4j.appender.stderr.File=/tools.log\n")
    assert "tools-log4j.properties that kz cannot apply: log4j.appender.stderr=org" in warnings()


@pytest.mark.slow
def test_upgrade_replaces_old_scripts_but_keeps_edited_ones(kz, homes):
    directory = homes / "kafka/bin"
    topics, old, edited = (directory / f"kafka-{name}.sh" for name in ("topics", "acls", "server-start"))
    add_lines(edited, "export JMX_PORT=9999")
    expected = {path: path.read_text() for path in (topics, old, edited)}
    older = homes / "older"
    older.mkdir()
    shutil.copy(kzlib.REPO / "packaging/install-scripts.sh", older)
    shutil.copy(kzlib.REPO / "packaging/script-classes.txt", older)
    (older / "script.sh.in").write_text("#!/bin/sh\necho an older @NAME@\n")
    kzlib.run(older / "install-scripts.sh", directory, old.name, check=0)
    assert "older" in old.read_text()

    output = install(kz, homes)
    assert f"kept: {edited}" in output and "moved aside" not in output
    assert {path: path.read_text() for path in expected} == expected
    kzlib.run(topics, "--version", check=0)

    # Apache's script gets its name back, and the edited one stays next to it.
    add_lines(topics, "export KAFKA_OPTS=-Dmine")
    (directory / "kafka-topics.sh.before-kz").write_text("Apache's")
    install("--remove", homes)
    assert {path.name for path in directory.iterdir()} == {edited.name, topics.name, f"{topics.name}.kz-edited"}
    assert edited.read_text() == expected[edited] and topics.read_text() == "Apache's"


@pytest.mark.parametrize("edit", [None, "1a export JMX_PORT=9999", "$a export JMX_PORT=9999", "$d", "/^#/d"])
def test_upgrade_recognizes_every_edit(pristine, tmp_path, edit):
    name = "kafka-server-start.sh"
    script, current = tmp_path / name, pristine / "kafka/bin" / name
    shutil.copy(current, script)
    if edit:
        kzlib.run("sed", "-i", edit, script, check=0)
    expected = (script if edit else current).read_text()
    kzlib.run(kzlib.REPO / "packaging/install-scripts.sh", tmp_path, name, check=0)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {name: expected}
