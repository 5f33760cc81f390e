"""Properties files are ISO-8859-1, as in Java. A path is the typed one, unless only Apache's spelling exists."""

import contextlib
import json

import pytest

import kzlib
from kzlib.security import certs

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
PROVIDER = (
    "config.providers=file\nconfig.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
)


def as_java_reads(text):
    return text.encode().decode("latin-1")


@contextlib.contextmanager
def running(kz, command, file, ready, *args):
    (log := file.with_suffix(".out")).unlink(missing_ok=True)
    process = kzlib.Process([kz, command, file, *args], log)
    try:
        kzlib.wait_for("the server", lambda: process.assert_alive() or ready(process))
        yield process
    finally:
        process.stop()


class OneBroker:
    def __init__(self, dev, directory, chroot):
        self.dev, self.dir, self.port = dev, directory, kzlib.free_port()
        self.file, self.chroot = directory / "server.properties", chroot

    def write(self, lines, encoding="utf-8"):
        self.file.write_text(
            f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{self.port}\nlog.dirs={self.dir}/data\n"
            f"zookeeper.connect={self.dev.zookeeper}/{self.chroot}\n{lines}\n",
            encoding,
        )

    def start(self, lines, *args, encoding="utf-8"):
        self.write(lines, encoding)
        return running(self.dev.kz, "kafka-server-start", self.file, lambda p: "started (kafka" in p.output(), *args)

    def tool(self, name, *args, **kw):
        return self.dev.tool(name, "--bootstrap-server", f"127.0.0.1:{self.port}", *args, **kw)


@pytest.fixture
def broker(dev, tmp_path, topic):
    return OneBroker(dev, tmp_path, topic)


@pytest.mark.parametrize(
    "existing, encoding, used",
    [
        ([], "utf-8", "données"),
        (["données"], "utf-8", "données"),
        (["donnÃ©es"], "utf-8", "donnÃ©es"),
        ([], "latin-1", "données"),
    ],
)
def test_log_directory(broker, tmp_path, existing, encoding, used):
    for name in existing:
        (tmp_path / name).mkdir()
    with broker.start(f"log.dirs={tmp_path}/é , {tmp_path}/données", encoding=encoding) as process:
        assert "8859" not in process.output()
    assert {p.parent.name for p in tmp_path.glob("*/meta.properties")} == {"é", used}


def test_both_spellings_stop_a_forced_initialization(kz, tmp_path):
    for name in "数据", as_java_reads("数据"):
        (tmp_path / name / "version-2").mkdir(parents=True)
        (tmp_path / name / "version-2" / "log.1").touch()
    (tmp_path / "zoo.cfg").write_text(f"dataDir={tmp_path}/数据\n", "utf-8")
    command = "zk-server-initialize", f"--configfile={tmp_path}/zoo.cfg", "--force"
    assert "ISO-8859-1" in kzlib.run(kz, *command, check=1).stderr
    assert len(list(tmp_path.glob("*/version-2/log.1"))) == 2


def test_both_spellings_stop_the_broker_until_one_is_chosen(broker, tmp_path):
    for name in "数据", as_java_reads("数据"):
        (tmp_path / name).mkdir()
    broker.write(f"log.dirs={tmp_path}/数据")
    error = kzlib.run(broker.dev.kz, "kafka-server-start", broker.file, check=1).stderr
    assert "server.properties:5: log.dirs: both" in error and "ISO-8859-1" in error
    assert list(tmp_path.glob("*/*")) == []

    second = error.split(" for the first or ")[1].split(" for the second")[0]
    with broker.start(f"log.dirs={second}"):
        assert (tmp_path / as_java_reads("数据") / "meta.properties").exists()


def test_a_link_between_the_spellings_is_one_directory(broker, tmp_path):
    (tmp_path / "donnÃ©es").mkdir()
    (tmp_path / "données").symlink_to("donnÃ©es")
    with broker.start(f"log.dirs={tmp_path}/données"):
        assert (tmp_path / "donnÃ©es/meta.properties").exists()


@pytest.mark.parametrize("existing", [[], ["donnÃ©es"], ["donnÃ©es", "données"]], ids=["none", "apache", "both"])
def test_zookeeper_directory(kz, tmp_path, existing):
    for name in existing:
        (tmp_path / name).mkdir()
    file, port = tmp_path / "zoo.cfg", kzlib.free_port()
    file.write_text(f"# é\n\ndataDir={tmp_path}/\\\n  données\nclientPort={port}\nadmin.enableServer=false\nx=1\n")
    if len(existing) == 2:
        assert "zoo.cfg:3: dataDir: both" in kzlib.run(kz, "zookeeper-server-start", file, check=2).stderr
        return
    with running(kz, "zookeeper-server-start", file, lambda _: kzlib.can_connect(port)) as process:
        assert "zoo.cfg:7: x: unknown key" in process.output()
    assert [p.parent.name for p in tmp_path.glob("*/version-2")] == (existing or ["données"])


def test_passwords_from_each_source(broker, tmp_path):
    """The file is ISO-8859-1. A provider's file and the command line are UTF-8."""
    (tmp_path / "clés").write_text("bob=grün\n")
    port, prefix = kzlib.free_port(), "listener.name.sasl_plaintext"
    lines = (
        f"{PROVIDER}listeners=PLAINTEXT://127.0.0.1:{broker.port},SASL_PLAINTEXT://127.0.0.1:{port}\n"
        f"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256\n{prefix}.scram-sha-256.sasl.jaas.config={SCRAM};\n"
        f'{prefix}.plain.sasl.jaas.config={PLAIN} user_ann="grün" user_bob="${{file:{tmp_path}/clés:bob}}";'
    )

    def accepts(user, password, mechanism="PLAIN"):
        (tmp_path / "client").write_text(
            f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
            f'sasl.jaas.config={PLAIN if mechanism == "PLAIN" else SCRAM} username="{user}" password="{password}";\n'
        )
        options = "--bootstrap-server", f"127.0.0.1:{port}", "--command-config", tmp_path / "client"
        return kzlib.run(broker.dev.kz, "topics", "--list", *options).returncode == 0

    user = "--zookeeper", f"{broker.dev.zookeeper}/{broker.chroot}", "--user", "eve"
    with broker.start(""):
        broker.dev.tool("configs", *user, "--alter", "--add-config", "SCRAM-SHA-256=[password=grün]", check=0)
    with broker.start(lines) as process:
        assert f"server.properties:10: {prefix}.plain.sasl.jaas.config is read as ISO-8859-1" in process.output()
        assert "grün" not in process.output()
        spellings = "grün", r"gr\u00c3\u00bcn", r"gr\u00fcn"
        assert [accepts("ann", password) for password in spellings] == [True, True, False]
        assert [accepts("bob", password) for password in spellings] == [False, False, True]
        assert accepts("eve", r"gr\u00fcn", "SCRAM-SHA-256")


@pytest.mark.parametrize("directory", ["clés", "clÃ©s"])
def test_key_store(broker, tmp_path, directory):
    authority, port = certs.Authority(tmp_path / directory), kzlib.free_port()
    pem, store = authority.issue("broker", names="IP:127.0.0.1"), authority.dir / "store.p12"
    kzlib.run("openssl", "pkcs12", "-export", "-in", pem, "-out", store, "-passout", "pass:grün", check=0)
    lines = (
        f"listeners=PLAINTEXT://127.0.0.1:{broker.port},SSL://127.0.0.1:{port}\nssl.keystore.type=PKCS12\n"
        f"ssl.keystore.location={tmp_path}/clés/store.p12\nssl.keystore.password="
    )
    broker.write(lines + "grün")
    errors = kzlib.run(broker.dev.kz, "kafka-server-start", broker.file, check=1).stderr
    assert "server.properties:8: ssl.keystore.password is read as ISO-8859-1" in errors

    client = tmp_path / "client"
    client.write_text(f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={tmp_path}/clés/ca.pem")
    with broker.start(lines + r"gr\u00fcn"):
        kzlib.run(broker.dev.kz, "topics", "--list", "-b", f"127.0.0.1:{port}", "--command-config", client, check=0)


def test_escapes_and_the_command_line_give_the_typed_text(broker):
    connect = f"zookeeper.connect={broker.dev.zookeeper}/{broker.chroot}"
    with broker.start("", "--override", connect + "é", "--override", "broker.rack=Zürich"):
        registered = "-server", broker.dev.zookeeper, "get", f"/{broker.chroot}é/brokers/ids/0"
        assert "Zürich" in kzlib.run(broker.dev.kz, "zk-cli", *registered, check=0).stdout
    with broker.start(connect + "\\u00e9\nbroker.rack=Z\\u00fcrich") as process:
        assert "Zürich" in kzlib.run(broker.dev.kz, "zk-cli", *registered, check=0).stdout
        assert "8859" not in process.output()


def test_deploy_writes_escapes(kz, tmp_path):
    kzlib.run(kz, "deploy", "init", "--local", 1, "--data-dir", tmp_path / "é😀", cwd=tmp_path, check=0)
    kzlib.run(kz, "deploy", "render", "out", cwd=tmp_path, check=0)
    for name in "server.properties", "zoo.cfg":
        (file,) = tmp_path.glob(f"out/**/{name}")
        assert json.dumps(f"{tmp_path}/é😀/")[1:-1] in file.read_text("ascii")
