"""zkServer.sh and Kafka's zookeeper-server-start.sh and zookeeper-server-stop.sh: output, files and exit statuses."""

import os
import pathlib
import shutil
import signal
import socket
import subprocess
import time

import pytest

import kzlib
from kzlib import four_letter, free_port, run, wait_for
from kzlib.zookeeper.ensemble import long_timeouts

JMX = "ZooKeeper JMX enabled by default\n"


class Home:
    """A ZooKeeper home; bin/zkServer.sh is a link to kz."""

    def __init__(self, kz, directory):
        self.dir = pathlib.Path(directory)
        (self.dir / "bin").mkdir()
        (self.dir / "conf").mkdir()
        self.script = self.dir / "bin/zkServer.sh"
        self.script.symlink_to(os.path.abspath(kz))
        self.port = free_port()
        self.data = self.dir / "data"
        self.config = self.dir / "conf/zoo.cfg"
        self.config.write_text(
            f"tickTime=2000\ndataDir={self.data}\nclientPort={self.port}\nadmin.enableServer=false\n"
        )
        self.pid_file = self.data / "zookeeper_server.pid"
        host = socket.gethostname()
        self.out_file = self.dir / f"logs/zookeeper-tester-server-{host}.out"
        self.env = {"USER": "tester"}

    def __call__(self, *args, env=None, script=None, cwd=None):
        return run(script or self.script, *args, env={**self.env, **(env or {})}, cwd=cwd)

    @property
    def using(self):
        return f"Using config: {self.dir}/bin/../conf/zoo.cfg\n"


@pytest.fixture
def home(kz, tmp_path):
    h = Home(kz, tmp_path)
    yield h
    h("stop")


def alive(pid):
    try:
        return open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()[0] != "Z"
    except FileNotFoundError:
        return False


def test_start_status_stop(kz, home):
    p = home("start")
    assert (p.returncode, p.stdout, p.stderr) == (0, "Starting zookeeper ... STARTED\n", JMX + home.using)
    pid = int(home.pid_file.read_text())
    assert "\n" not in home.pid_file.read_text()
    assert alive(pid) and os.getsid(pid) != os.getsid(0)
    assert os.readlink(f"/proc/{pid}/fd/1") == str(home.out_file.resolve())
    lines = home.out_file.read_text().splitlines()
    unoptimized = "built without optimization" in lines[0]
    tree = os.path.basename(os.path.dirname(os.path.realpath(kz)))
    assert unoptimized == {"dev": True, "release": False, "dist": False}.get(tree, unoptimized)
    line = lines[unoptimized]
    assert " [myid:] - INFO  [main:" in line and line.endswith(
        f"Reading configuration from: {home.dir}/bin/../conf/zoo.cfg"
    )

    p = home("status")
    assert (p.returncode, p.stderr) == (0, JMX + home.using)
    assert (
        p.stdout == f"Client port found: {home.port}. Client address: localhost. Client SSL: false.\nMode: standalone\n"
    )

    p = home("start")
    assert (p.returncode, p.stdout) == (1, f"Starting zookeeper ... already running as process {pid}.\n")

    p = home("stop")
    assert (p.returncode, p.stdout) == (0, "Stopping zookeeper ... STOPPED\n")
    assert not alive(pid) and not home.pid_file.exists()
    assert "shutdown of server complete" in home.out_file.read_text()
    p = home("stop")
    assert (p.returncode, p.stdout) == (
        0,
        f"Stopping zookeeper ... no zookeeper to stop (could not find file {home.pid_file})\n",
    )
    p = home("status")
    assert p.returncode == 1
    assert p.stdout.endswith("Error contacting service. It is probably not running.\n")


def test_the_log_is_written_when_start_returns(home):
    """strace delays each write to the log."""
    kzlib.require("strace")
    slow = (
        "strace",
        "-f",
        "-o/dev/null",
        "-P",
        home.out_file.resolve(),
        "-etrace=write",
        "-einject=write:delay_enter=50ms",
        "-EASAN_OPTIONS=detect_leaks=0",  # LeakSanitizer fails under ptrace
    )
    home.out_file.parent.mkdir()
    home.out_file.touch()
    script = '"$1" start; cat "$2"; "$1" stop'
    p = run(*slow, "sh", "-c", script, "sh", home.script, home.out_file, env=home.env, check=0)
    assert "Serving clients on port" in p.stdout


def test_status_does_not_take_the_start_of_an_invalid_port_for_the_port(home):
    home.config.write_text(f"dataDir={home.data}\nsecureClientPort={home.port}x1\n")
    p = home("status")
    assert p.returncode == 1 and f"the client port {home.port}x1 is not a number from 1 to 65535" in p.stderr


def test_restart_waits_for_the_old_process(home):
    """It does not sleep for three seconds as Apache's script does."""
    home("start")
    took = []
    for _ in range(5):
        first = int(home.pid_file.read_text())
        begin = time.monotonic()
        p = home("restart")
        took.append(time.monotonic() - begin)
        assert p.stdout == "Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n"
        second = int(home.pid_file.read_text())
        assert first != second and not alive(first) and alive(second)
        assert "Mode: standalone" in four_letter(home.port, "srvr")
    assert min(took) < 3


@pytest.mark.root
def test_stop_by_another_user_reports_that_the_server_is_still_running(home):
    home("start")
    pid = int(home.pid_file.read_text())
    # This user can read and write every file, but cannot signal other users' processes.
    p = run(
        "setpriv",
        "--reuid=65534",
        "--clear-groups",
        "--inh-caps=+dac_override",
        "--ambient-caps=+dac_override",
        home.script,
        "stop",
        env=home.env,
    )
    assert (p.returncode, p.stdout) == (1, "Stopping zookeeper ... FAILED TO STOP\n"), p
    assert (
        f"kill: ({pid}) - Operation not permitted\nhint: the server is still running and belongs to another user"
        in p.stderr
    )
    assert alive(pid) and home.pid_file.exists()
    assert home("stop").stdout.endswith("STOPPED\n") and not alive(pid)


def test_status_of_a_member_without_a_quorum(home):
    home.data.mkdir()
    (home.data / "myid").write_text("1\n")
    home.config.write_text(
        home.config.read_text()
        + "initLimit=5\nsyncLimit=2\n"
        + "".join(f"server.{n}=127.0.0.1:{free_port()}:{free_port()}\n" for n in (1, 2, 3))
    )
    home("start")
    wait_for("the server to listen", lambda: four_letter(home.port, "srvr"))
    p = home("status")
    assert p.returncode == 1
    assert p.stdout.endswith(
        "Error contacting service. It is running, but serves no requests: it has no quorum of servers yet.\n"
    )


def test_missing_zoo_cfg_hints_at_the_sample(home):
    sample = home.dir / "conf/zoo_sample.cfg"
    home.config.rename(sample)
    p = home("start")
    assert p.returncode == 1
    assert (
        f"\nhint: to start with the sample configuration, run: cp {home.dir}/bin/../conf/zoo_sample.cfg "
        f"{home.dir}/bin/../conf/zoo.cfg\n" in p.stderr
    )
    p = home("start", "other.cfg")
    assert "a plain file name is looked up in the configuration directory" in p.stderr and "sample" not in p.stderr


def test_default_configuration_directory_of_kz_zk_server(kz, tmp_path):
    """It is ../conf, as the help says, or in the ZooKeeper home that `make install` creates next to bin."""
    (tmp_path / "bin").mkdir()
    link = tmp_path / "bin/kz"
    shutil.copy(kz, link)
    assert f"Using config: {tmp_path}/bin/../conf/zoo.cfg\n" in run(link, "zk-server", "status").stderr
    (tmp_path / "zookeeper/conf").mkdir(parents=True)
    assert f"Using config: {tmp_path}/zookeeper/bin/../conf/zoo.cfg\n" in run(link, "zk-server", "status").stderr
    (tmp_path / "etc/zookeeper").mkdir(parents=True)
    assert f"Using config: {tmp_path}/bin/../etc/zookeeper/zoo.cfg\n" in run(link, "zk-server", "status").stderr


def test_exit_status_after_a_signal(home):
    """The status is 128 plus the signal number, as with the JVM."""
    for sig, status in ((signal.SIGTERM, 143), (signal.SIGINT, 130)):
        server = kzlib.Process([home.script, "start-foreground"], home.dir / f"{status}.log", env=home.env)
        wait_for("the server to serve", lambda: four_letter(home.port, "srvr"))
        assert server.stop(sig) == status


def test_configuration_with_other_separators(home):
    """Properties files allow a colon or a space as separator. start, status and stop must parse them as the server
    does."""
    home.config.write_text(f"dataDir : {home.data}\nclientPort {home.port}\nadmin.enableServer=false\n")
    assert home("start").returncode == 0 and home.pid_file.exists()
    assert "Mode: standalone\n" in home("status").stdout
    assert "STOPPED" in home("stop").stdout and not home.pid_file.exists()


def test_stale_pid_file_does_not_kill_another_process(home):
    home.data.mkdir()
    unrelated = subprocess.Popen(["sleep", "10000"])
    try:
        home.pid_file.write_text(str(unrelated.pid))
        p = home("start")
        assert (p.returncode, p.stdout) == (0, "Starting zookeeper ... STARTED\n")
        assert home("stop").stdout == "Stopping zookeeper ... STOPPED\n"
        home.pid_file.write_text(str(unrelated.pid))
        p = home("stop")
        assert p.returncode == 0 and "is not a ZooKeeper server and was not signaled" in p.stderr
        assert unrelated.poll() is None
    finally:
        unrelated.kill()
        unrelated.wait()


def test_usage_version_print_cmd(home):
    p = home()
    assert (p.returncode, p.stdout) == (0, "")
    assert p.stderr.endswith(
        f"Usage: {home.script} [--config <conf-dir>] {{start|start-foreground|stop|version|restart|status|print-cmd}}\n"
        f"hint: the subcommand comes first, and the file after it: `{home.script} start [FILE]`\n"
    )
    assert home("version").stdout.startswith("Apache ZooKeeper, version 3.9.4")
    assert f'> "{home.dir}/bin/../logs/zookeeper-tester-server-' in home("print-cmd").stdout
    assert home("--help").returncode == 0 and "start-foreground" in home("--help").stdout


def test_configuration_file_lookup(home, tmp_path):
    other = tmp_path / "other"
    other.mkdir()
    (other / "zoo.cfg").write_text(home.config.read_text())
    (home.dir / "conf/zoo7.cfg").write_text(home.config.read_text())
    assert f"Using config: {other}/zoo.cfg\n" in home("--config", other, "status").stderr
    assert f"Using config: {other}/zoo.cfg\n" in home("status", env={"ZOOCFGDIR": str(other)}).stderr
    assert f"Using config: {home.dir}/bin/../conf/zoo7.cfg\n" in home("status", "zoo7.cfg").stderr
    assert f"Using config: {home.dir}/bin/../conf/zoo7.cfg\n" in home("status", env={"ZOOCFG": "zoo7.cfg"}).stderr
    assert "Using config: ./zoo.cfg\n" in home("status", "./zoo.cfg", cwd=other).stderr
    assert f"Using config: {other}/zoo.cfg\n" in home("status", other / "zoo.cfg").stderr
    # When the script is called through a symlink, the home directory is that of the link's target.
    link = tmp_path / "zkServer.sh"
    link.symlink_to(home.script)
    assert "/bin/../conf/zoo.cfg\n" in home("status", script=link).stderr


@pytest.mark.parametrize("client,address", [("{port}", ""), ("127.0.0.2:{port}", "127.0.0.2")])
def test_the_zoo_cfg_of_container_images(home, client, address):
    """A single server whose client port is only in its server.1 line, as the official image writes it."""
    home.config.write_text(
        f"dataDir={home.data}\ntickTime=2000\ninitLimit=5\nsyncLimit=2\nmaxClientCnxns=60\nstandaloneEnabled=true\n"
        f"admin.enableServer=false\nserver.1=localhost:2888:3888;{client.format(port=home.port)}\n"
    )
    home.data.mkdir()
    (home.data / "myid").write_text("1\n")
    assert home("start").stdout == "Starting zookeeper ... STARTED\n"
    p = home("status")
    assert (p.returncode, p.stdout.splitlines()[-1]) == (0, "Mode: standalone"), p
    if address:
        with pytest.raises(ConnectionRefusedError):
            four_letter(home.port, "srvr")


def test_a_member_without_a_client_port(home):
    """An ensemble member can vote without serving clients. A standalone server needs a client port."""
    ports = free_port(), free_port()
    home.config.write_text(
        f"dataDir={home.data}\ninitLimit=5\nsyncLimit=2\nstandaloneEnabled=false\nadmin.enableServer=false\n"
        f"server.1=127.0.0.1:{ports[0]}:{ports[1]}\n"
    )
    home.data.mkdir()
    (home.data / "myid").write_text("1\n")
    assert home("start").returncode == 0
    wait_for("the server to become leader", lambda: "Serving clients as leader" in home.out_file.read_text())
    output = home.out_file.read_text()
    assert (
        "clientPort is not set: this server accepts no client connections" in output and "binding to port" not in output
    )


def test_environment_files_and_variables(home, tmp_path):
    logs = tmp_path / "l o g"
    (home.dir / "conf/zookeeper-env.sh").write_text(f'ZOO_LOG_DIR="{logs}"\n')
    (home.dir / "conf/java.env").write_text(
        'export SERVER_JVMFLAGS="-Dzookeeper.4lw.commands.whitelist=ruok $SERVER_JVMFLAGS"\n'
    )
    pid_file = tmp_path / "run/my.pid"
    p = home("start", env={"ZOOPIDFILE": str(pid_file), "JMXDISABLE": "true"})
    assert p.returncode == 0 and p.stderr.startswith("JMX disabled by user request\n")
    assert pid_file.exists() and not home.pid_file.exists()
    assert [f.name for f in logs.iterdir()] == [home.out_file.name]
    assert four_letter(home.port, "ruok") == "imok"
    assert "not in the whitelist" in four_letter(home.port, "stat")
    assert "Mode: standalone" in home("status").stdout  # srvr is always allowed: status needs it
    assert home("stop", env={"ZOOPIDFILE": str(pid_file)}).returncode == 0


def test_environment_files_may_print_and_use_bash_syntax(home):
    (home.dir / "conf/java.env").write_text(
        'echo hello\nflags=(-Dzookeeper.4lw.commands.whitelist=ruok)\nSERVER_JVMFLAGS+=" ${flags[*]}"\n'
    )
    assert home("start").returncode == 0
    assert four_letter(home.port, "ruok") == "imok"


def test_log_level_and_rolling_file(home):
    """Apache's scripts up to 3.7 pass ZOO_LOG4J_PROP to log4j."""
    log = home.out_file.with_suffix(".log")
    home("start", env={"ZOO_LOG4J_PROP": "DEBUG, ROLLINGFILE"})
    home("stop")
    assert "Serving clients" in log.read_text() and home.out_file.read_text() == ""
    log.unlink()
    home("start", env={"ZOO_LOG4J_PROP": "WARN,CONSOLE,ROLLINGFILE", "ZOO_LOG_FILE": "mine.log"})
    home("stop")
    assert "INFO" not in home.out_file.read_text() and (log.parent / "mine.log").exists() and not log.exists()
    p = home("start", env={"ZOO_LOG4J_PROP": "INFO,SYSLOG"})
    assert (
        "ZOO_LOG4J_PROP: unknown appender 'SYSLOG' (allowed: CONSOLE, ROLLINGFILE)\n" in p.stderr
        and p.stdout.endswith("STARTED\n")
    )


def test_log4j_properties_sets_the_file_and_its_size(home):
    (home.dir / "conf/log4j.properties").write_text(
        "log4j.rootLogger=INFO, file, mail\nlog4j.appender.mail=org.apache.log4j.net.SMTPAppender\n"
        "log4j.appender.file=org.apache.log4j.RollingFileAppender\n"
        "log4j.appender.file.File=${zookeeper.log.dir}/own/zk.log\n"
        "log4j.appender.file.MaxFileSize=1\nlog4j.appender.file.MaxBackupIndex=2\n"
    )
    home("start")
    home("stop")
    assert {f.name: f.read_text().count("\n") for f in (home.dir / "logs/own").iterdir()} == {
        "zk.log": 1,
        "zk.log.1": 1,
        "zk.log.2": 1,
    }
    assert home.out_file.read_text() == ""


def test_the_threshold_of_an_appender_does_not_apply_to_another(home):
    (home.dir / "conf/log4j.properties").write_text(
        "log4j.rootLogger=INFO, errors, all\nlog4j.appender.all=org.apache.log4j.ConsoleAppender\n"
        "log4j.appender.errors=org.apache.log4j.ConsoleAppender\nlog4j.appender.errors.Threshold=ERROR\n"
    )
    home("start")
    home("stop")
    assert home.out_file.read_text().count("Serving clients") == 1


def test_the_output_file_of_a_daemon_rolls(home):
    home("start")
    os.truncate(home.out_file, 50 << 20)
    with socket.create_connection(("127.0.0.1", home.port)) as connection:
        connection.sendall(b"\xff" * 8)  # the server logs an invalid frame
        wait_for("the file to roll", lambda: pathlib.Path(f"{home.out_file}.1").exists() and home.out_file.exists())
    wait_for(
        "standard error to follow", lambda: os.path.samefile(f"/proc/{home.pid_file.read_text()}/fd/2", home.out_file)
    )


def test_several_servers_of_one_home(home, tmp_path):
    """As in scenarios/b-pseudo-cluster, the servers share one .out file, with myid in each line. Only the first start
    truncates it."""
    ports = [free_port() for _ in range(6)]
    lines = "".join(f"server.{n}=127.0.0.1:{ports[2 * n]}:{ports[2 * n + 1]}\n" for n in range(3))
    for n in range(3):
        (tmp_path / f"d{n}").mkdir()
        (tmp_path / f"d{n}/myid").write_text(f"{n}\n")
        (tmp_path / f"zoo{n}.cfg").write_text(
            f"{long_timeouts(500)}dataDir={tmp_path}/d{n}\nclientPort={free_port()}\nadmin.enableServer=false\n{lines}"
        )
    home("start")
    home("stop")
    try:
        for n in range(3):
            assert home("start", tmp_path / f"zoo{n}.cfg").stdout.endswith("STARTED\n")
        wait_for("all servers to serve", lambda: home.out_file.read_text().count("Serving clients as") == 3)
    finally:
        for n in range(3):
            home("stop", tmp_path / f"zoo{n}.cfg")
    text = home.out_file.read_text()
    assert "[myid:]" not in text and {line[line.index("[myid:") :][:8] for line in text.splitlines()} == {
        "[myid:0]",
        "[myid:1]",
        "[myid:2]",
    }
    assert [text.count(f"[myid:{n}] - INFO  [main:ZooKeeperServerMain] - Reading configuration") for n in range(3)] == [
        1,
        1,
        1,
    ]


def test_failures_to_start(home, tmp_path):
    with socket.socket() as s:
        s.bind(("0.0.0.0", home.port))
        s.listen()
        p = home("start")
        assert (p.returncode, p.stdout) == (1, "Starting zookeeper ... FAILED TO START\n")
        assert (
            f"\nCannot listen on 0.0.0.0:{home.port}: address already in use (check clientPort in zoo.cfg)\n"
            "hint: for details, see " in p.stderr
        )
        assert f"Cannot listen on 0.0.0.0:{home.port}: address already in use" in home.out_file.read_text()
    p = home("start", "missing.cfg")
    assert p.returncode == 1 and "missing.cfg: No such file or directory" in p.stderr
    p = home("start", env={"ZOO_DATADIR_AUTOCREATE_DISABLE": "1", "ZOOCFG": "none.cfg"})
    assert p.returncode == 1
    empty = tmp_path / "empty.cfg"
    empty.write_text(home.config.read_text().replace(str(home.data), str(tmp_path / "nothing")))
    p = home("start", empty, env={"ZOO_DATADIR_AUTOCREATE_DISABLE": "1"})
    assert p.returncode == 1
    assert p.stdout == f"ZooKeeper data directory is missing at {tmp_path}/nothing fix the path or run initialize\n"
    bad = tmp_path / "bad.cfg"
    bad.write_text(home.config.read_text().replace("tickTime=2000", "tickTime=soon"))
    p = home("start-foreground", bad)
    assert p.returncode == 2 and "bad.cfg:1" in p.stderr and "tickTime" in p.stderr and "soon" in p.stderr
    p = home("start", bad)
    assert p.returncode == 1 and "tickTime" in p.stderr
    bad.write_text(f"dataDir={tmp_path}/d\n")
    p = home("start", bad)
    assert p.returncode == 1 and p.stderr.endswith(f"\n{bad}: clientPort is not set; add clientPort=2181\n")
    # The server's own address is not local, as behind NAT.
    (tmp_path / "d").mkdir(exist_ok=True)
    (tmp_path / "d/myid").write_text("1\n")
    bad.write_text(
        f"dataDir={tmp_path}/d\nclientPort={home.port}\ninitLimit=5\nsyncLimit=5\n"
        f"server.1=192.0.2.1:{free_port()}:{free_port()}\n"
        "server.2=127.0.0.1:1:2\nadmin.enableServer=false\n"
    )
    p = home("start", bad)
    assert p.returncode == 1 and "of server.1 (192.0.2.1): not an address of this machine" in p.stderr
    assert "quorumListenOnAllIPs=true" in p.stderr


def test_configuration_as_the_only_argument(home):
    process = kzlib.Process([home.script, home.config], home.dir / "fg.log")
    wait_for("the server", lambda: "Mode" in four_letter(home.port, "srvr"))
    assert process.stop() == 143


def test_status_finds_ports_as_the_script_does(home, tmp_path):
    config = tmp_path / "q.cfg"
    static_port, dynamic_port = free_port(), free_port()
    config.write_text(f"dataDir={tmp_path}/q\nserver.3=h:1:2;[::1]:{static_port}\n")
    p = home("status", config)
    assert p.stdout == (
        "myid could not be determined, will not able to locate clientPort in the server configs.\n"
        "Client port not found. Looking for secureClientPort in the static config.\n"
        "Unable to find either secure or unsecure client port in any configs. Terminating.\n"
    )
    (tmp_path / "q").mkdir()
    (tmp_path / "q/myid").write_text("3\n")
    p = home("status", config)
    assert p.stdout.startswith(f"Client port found: {static_port}. Client address: ::1. Client SSL: false.\n")
    dynamic = tmp_path / "q.dynamic"
    dynamic.write_text(f"server.3=h:1:2:participant;0.0.0.0:{dynamic_port}\n")
    config.write_text(f"dataDir={tmp_path}/q\ndynamicConfigFile={dynamic}\n")
    p = home("status", config)
    assert p.stdout.startswith(
        "Client port not found in static config file. Looking in dynamic config file.\n"
        f"Client port found: {dynamic_port}. Client address: 0.0.0.0. Client SSL: false.\n"
    )
    assert p.returncode == 1


def test_kafkas_start_and_stop(kz, tmp_path):
    bin_dir = tmp_path / "kafka/bin"
    bin_dir.mkdir(parents=True)
    for name in ("zookeeper-server-start.sh", "zookeeper-server-stop.sh"):
        (bin_dir / name).symlink_to(os.path.abspath(kz))
    port = free_port()
    config = tmp_path / "zookeeper.properties"
    config.write_text(f"dataDir={tmp_path}/data\nclientPort={port}\nmaxClientCnxns=0\nadmin.enableServer=false\n")
    p = run(bin_dir / "zookeeper-server-start.sh")
    assert (p.returncode, p.stdout) == (
        1,
        f"USAGE: {bin_dir}/zookeeper-server-start.sh [-daemon] zookeeper.properties\n",
    )
    # Started through PATH, the server still logs relative to the script and not to the working directory.
    p = run("env", f"PATH={bin_dir}", "zookeeper-server-start.sh", "-daemon", config)
    assert (p.returncode, p.stdout) == (0, "")
    assert "Mode: standalone" in four_letter(port, "srvr")
    out = tmp_path / "kafka/logs/zookeeper.out"
    assert out.read_text().splitlines()[0].startswith("[") and "INFO Reading configuration from:" in out.read_text()
    (server,) = kzlib.processes(str(config))
    os.kill(server, signal.SIGTERM)  # the -stop command would stop every server of this machine
    wait_for("the server to exit", lambda: not alive(server))
    p = run(bin_dir / "zookeeper-server-start.sh", "-daemon", tmp_path / "none.properties")
    assert p.returncode == 2 and "No such file or directory" in p.stderr


@pytest.mark.parametrize(
    "command, settings",
    [("zookeeper-server-start", "clientPort=1\ndataDir="), ("kafka-server-start", "zookeeper.connect=a:1\nlog.dirs=")],
)
def test_a_daemon_that_cannot_write_its_output_names_the_variable(kz, tmp_path, command, settings):
    config = tmp_path / "properties"
    config.write_text(f"{settings}{tmp_path}/data\n")
    p = kzlib.run(kz, command, "-daemon", config, env={"LOG_DIR": f"{config}/logs"}, check=1)
    assert f"{config}/logs" in p.stderr and "set LOG_DIR to a directory that you can write to" in p.stderr


def test_the_path_of_the_jaas_file_cannot_expand_without_bound(kz, tmp_path):
    options = f"-Dp={'x' * 10000} -Djava.security.auth.login.config={'${p}' * 4000}"
    p = kzlib.run(kz, "zookeeper-server-start", tmp_path / "unread", env={"KAFKA_OPTS": options}, check=2)
    assert "-Djava.security.auth.login.config: the path has more than 4096 bytes" in p.stderr
