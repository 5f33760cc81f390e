"""Configuration and plan files as users save them, and their limits."""

import json
import os
import shlex

import pytest

import kzlib

SAVED_AS = {
    "byte order mark": lambda text: "\ufeff" + text,
    "CRLF": lambda text: text.replace("\n", "\r\n"),
    "blank lines": lambda text: text + "\n \n",
    "no final newline": lambda text: text.rstrip("\n"),
}


@pytest.fixture
def bash(kz, tmp_path):
    """Runs a command line in tmp_path."""
    (tmp_path / "bin").mkdir()
    for name in "kz", "kafka-delete-records.sh", "zkServer.sh":
        (tmp_path / "bin" / name).symlink_to(kz)
    env = {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "ZOO_LOG_DIR": str(tmp_path)}
    return lambda line, check=None: kzlib.run("bash", "-c", line, cwd=tmp_path, env=env, check=check)


@pytest.fixture
def outputs(bash, tmp_path):
    """Yields the standard output of a command for each form of a file, whose place in the command is FILE."""

    def run(command, text, check=0):
        for save in SAVED_AS.values():
            (tmp_path / "input").write_bytes(save(text).encode())
            yield bash(command.replace("FILE", "input"), check).stdout
        yield bash(command.replace("FILE", f"<(printf %s {shlex.quote(text)})"), check).stdout

    return run


@pytest.fixture
def filled(dev, topic):
    """A topic with two partitions, of which the first has five records."""
    dev.create_topic(topic, 2)
    dev.tool("produce", topic, "-p", 0, input="a\nb\nc\nd\ne\n", check=0)
    return topic


def test_client_properties_and_contexts(dev, filled, outputs):
    assert all(
        filled in o for o in outputs("kz topics list --command-config FILE", f"bootstrap.servers={dev.bootstrap}\n")
    )
    context = f'[contexts.a]\nbootstrap-server = "{dev.bootstrap}"\n'
    assert all(filled in o for o in outputs("env KZ_CONFIG=FILE kz topics list", context))


def test_add_config_file(dev, filled, outputs):
    configs = f"kz configs -b {dev.bootstrap} --topic {filled}"
    for _ in outputs(f"{configs} --alter --add-config-file FILE", "retention.ms=86400123\n"):
        describe = "configs", "--describe", "--topic", filled
        kzlib.wait_for("the setting", lambda: "retention.ms=86400123 " in dev.tool(*describe).stdout)
        dev.tool("configs", "--alter", "--topic", filled, "--delete-config", "retention.ms", check=0)


@pytest.mark.parametrize(
    "text",
    [
        "zookeeper.connect=localhost:1\nlog.dirs=data\nnum.partitions=many\n",
        "dataDir=data\nclientPort=1\ntickTime=many\n",
    ],
    ids=["broker", "zookeeper"],
)
def test_doctor_reads_a_servers_file(outputs, text):
    for output in outputs("kz doctor --offline FILE", text, check=1):
        assert output.count("problem ") == 1 and ":3: " in output and "many" in output


def test_zookeeper_starts_with_files_from_windows(bash, tmp_path):
    port = kzlib.free_port()
    (tmp_path / "data").mkdir()
    files = {
        "data/myid": "7\n",
        "jaas": 'Server {\n org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b";\n};\n',
        "zoo.cfg": f"dataDir={tmp_path}/data\nstandaloneEnabled=false\ninitLimit=5\nsyncLimit=2\n"
        f"admin.enableServer=false\nserver.7=127.0.0.1:{kzlib.free_port()}:{kzlib.free_port()};{port}\n",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text + "\n", "utf-8-sig", newline="\r\n")
    try:
        bash("SERVER_JVMFLAGS=-Djava.security.auth.login.config=jaas zkServer.sh start ./zoo.cfg", check=0)
        kzlib.wait_for("the leader", lambda: "Mode: leader" in bash("zkServer.sh status ./zoo.cfg").stdout)
    finally:
        bash("zkServer.sh stop ./zoo.cfg", check=0)


def test_cluster_file(bash, outputs, tmp_path):
    bash("kz deploy init --name saved a b c", check=0)
    text = (tmp_path / "cluster.toml").read_text()
    rendered = set(outputs("rm -rf out; kz deploy render out -f FILE > /dev/null && grep -r . out | sort", text))
    assert len(rendered) == 1 and "server.3=c:" in rendered.pop()


def test_json_plans(dev, filled, outputs):
    partition = {"topic": filled, "partition": 0}
    broker = json.loads(dev.tool("topics", "--describe", "--topic", filled, "-o", "json", check=0).stdout)[0]["leader"]
    for command, fields, expected in (
        ("delete-records --offset-json-file", {"offset": 2}, "low_watermark: 2"),
        ("reassign-partitions --verify --reassignment-json-file", {"replicas": [broker]}, f"{filled}-0 is completed"),
        ("leader-election --election-type preferred --path-to-json-file", {}, f"{filled}-0"),
    ):
        plan = json.dumps({"version": 1, "partitions": [partition | fields]}, indent=1) + "\n"
        for output in outputs(f"kz {command} FILE --bootstrap-server {dev.bootstrap}", plan):
            assert expected in output


def test_second_json_value_is_named(dev, filled, bash, tmp_path):
    plans = [{"partitions": [{"topic": filled, "partition": 0, "offset": offset}]} for offset in (1, 3)]
    (tmp_path / "plan").write_text("\n".join(map(json.dumps, plans)))
    options = f"--bootstrap-server {dev.bootstrap} --offset-json-file plan"
    assert "plan:2:1: there is text after" in bash(f"kz delete-records {options}", check=1).stderr
    p = bash(f"kafka-delete-records.sh {options}", check=0)
    assert "plan:2:1: there is text after" in p.stderr and "low_watermark: 1" in p.stdout


@pytest.fixture
def reset(dev):
    return f"kz consumer-groups -b {dev.bootstrap} --reset-offsets --group g --dry-run --export --from-file"


@pytest.mark.parametrize("form", ["g,{0},0,3\ng,{0},1,0\n", '"{0}",0,3\r,,\r\r{0},1,0\r'], ids=["plain", "spreadsheet"])
def test_reset_plan(filled, outputs, reset, form):
    for output in outputs(f"{reset} FILE", form.format(filled)):
        assert output.replace('"', "").split() == [f"{filled},0,3", f"{filled},1,0"]


@pytest.mark.parametrize(
    "text, status, messages",
    [
        ("g;{0};0;3\n", 1, ["line 1 ", "separated by commas"]),
        ("{0}\t0\t3\n", 1, ["line 1 ", "separated by commas"]),
        ("topic,partition,offset\n{0},0,3\n", 1, ["line 1 ", "header"]),
        ("\n{0},0,3\n{0},1,1.23E+11\n", 1, ["line 3 ", "the offset '1.23E+11' is not an integer"]),
        ("{0},0,3\n{0},7,0\n", 1, ["no partition {0}-7"]),
        ("g,{0},0,3\nG,{0},1,0\n", 0, ["not selected: 'G'"]),
        ("{0},0,3\n{0},0,4\n", 0, ["line 1 of the reset plan is ignored, because line 2"]),
    ],
    ids=["semicolons", "tabs", "header", "exponent", "partition", "group", "twice"],
)
def test_unused_line_of_a_reset_plan_is_named(filled, bash, reset, tmp_path, text, status, messages):
    (tmp_path / "plan").write_text(text.format(filled))
    errors = bash(f"{reset} plan", check=status).stderr
    assert [message for message in messages if message.format(filled) not in errors] == []


READERS = {
    "kz topics list --command-config FILE": 16,
    "kz kafka-server-start FILE": 16,
    "kz zookeeper-server-start FILE": 16,
    "kz dev --config FILE": 16,
    "KAFKA_OPTS=-Djava.security.auth.login.config=FILE kz topics --list --zookeeper localhost:1": 16,
    "JDK_JAVA_OPTIONS=@FILE kz topics --list --zookeeper localhost:1": 16,
    "KZ_CONFIG=FILE kz context list": 4,
    "kz deploy render out -f FILE": 4,
    "kz delete-records -b BROKER --offset-json-file FILE": 64,
    "kz consumer-groups -b BROKER --reset-offsets --group g --dry-run --from-file FILE": 64,
}
MEMORY_CAP = "" if os.environ.get("KZ_SANITIZER") else "ulimit -v 1000000; "


@pytest.mark.parametrize("command", READERS)
def test_file_that_is_too_large_or_utf16(dev, bash, tmp_path, command):
    (tmp_path / "large").touch()
    os.truncate(tmp_path / "large", 2 << 30)
    (tmp_path / "wide").write_text("a=1\n", "utf-16")
    too_large = f"larger than the limit of {READERS[command]} MiB"
    for file, cause in ("large", too_large), ("/dev/zero", too_large), ("wide", "UTF-16"):
        p = bash(MEMORY_CAP + command.replace("FILE", file).replace("BROKER", dev.bootstrap))
        assert p.returncode in (1, 2) and file in p.stderr and cause in p.stderr


@pytest.mark.parametrize(
    "text, commands, message",
    [
        ("a\n" * 8_000_000, slice(0, 3), "input:10001: the file has more than 10000 settings"),
        ("a=" + "é" * 400_000, slice(0, 3), "input:1: the line is longer than the limit of 1 MiB"),
        (";" * 16_000_000, slice(4, 5), "input: line 1: the limit is 1000000 words"),
        ("\n" + "a." * 200_000 + "a = 1\n", slice(6, 8), "input:2: a key has more than 32 parts"),
        ("[" + '\'#\'."=\\"".' * 100_000 + "a]\n", slice(6, 8), "input:1: a key has more than 32 parts"),
        ('a = ["""x"""", {' + "a." * 200_000 + "a = 1}]\n", slice(6, 8), "input:1: a key has more than 32 parts"),
        ("a = " + "[" * 200_000, slice(6, 8), "depth of 256"),
        ("[" * 200_000, slice(8, 9), "the limit is 32 levels"),
        ("," * 1_000_000 + "a", slice(9, 10), "longer than the limit of 64 KiB"),
    ],
    ids=["settings", "line", "JAAS", "dotted key", "table name", "after a string", "TOML arrays", "JSON", "CSV line"],
)
def test_limits_within_a_file(dev, bash, tmp_path, text, commands, message):
    (tmp_path / "input").write_text(text)
    for command in list(READERS)[commands]:
        p = bash(MEMORY_CAP + command.replace("FILE", "input").replace("BROKER", dev.bootstrap))
        assert p.returncode in (1, 2) and message in p.stderr and len(p.stderr) < 1000


def test_toml_within_the_limits(bash, tmp_path):
    dots, key = "." * 100, "a." * 31 + "a"
    (tmp_path / "input").write_text(
        f"# {dots}\nb = '''\n{dots}'''\nc = [{'1.5, ' * 100}]\n[contexts.x]\nclient.id = \"\\\"{dots}\"\n"
        f"[other]\nd = {f'{{{key} = ' * 250}1{'}' * 250}\n"
    )
    assert bash("KZ_CONFIG=input kz context list -o json", check=0).stdout.count('"x"') == 1
    assert "input:" in bash("kz deploy render out -f input", check=1).stderr


def test_providers_cannot_multiply_a_file(bash, tmp_path):
    (tmp_path / "input").write_text(
        "config.providers=d\nconfig.providers.d.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n"
        "client.id=" + "${d:.:input}" * 50_000
    )
    errors = bash(MEMORY_CAP + "kz topics list --command-config input", check=1).stderr
    assert "client.id: ${d:.:input}: the providers exceed the limit" in errors


def test_stored_data_has_no_size_limit(bash, tmp_path):
    entry = bytes(2) + (7).to_bytes(8) * 4
    (tmp_path / "00000000000000000000.txnindex").write_bytes(entry * 500_000)
    assert bash("kz dump-log --files *.txnindex | grep -c 'producerId: 7'", check=0).stdout == "500000\n"
