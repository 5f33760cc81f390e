"""SASL DIGEST-MD5: kazoo and Apache's zkCli against kz's server, kz zk-cli against both servers, a broker as client,
and quorum authentication."""

import pathlib

import pytest

import kzlib
from kzlib import run, wait_for
from kzlib.apache import ALLOW_DIGEST_MD5
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble

PROVIDER = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
REQUIRED = PROVIDER + "sessionRequireClientSASLAuth=true\n"


@pytest.fixture(scope="module")
def ours(kz, jaas, tmp_path_factory):
    server = zklib.ZkServer(
        kz, tmp_path_factory.mktemp("zk"), REQUIRED, env={"SERVER_JVMFLAGS": jaas["server"]}
    ).start()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def apache(jaas, tmp_path_factory):
    server = kzlib.ApacheZooKeeper(tmp_path_factory.mktemp("apache"), extra=REQUIRED, jvm=[jaas["server"]]).wait_ready()
    yield server
    server.stop()


def cli(kz, address, *command, flags="", check=0):
    return run(kz, "zk-cli", "-server", address, *command, env={"CLIENT_JVMFLAGS": flags}, check=check)


@pytest.mark.parametrize("which", ["ours", pytest.param("apache", marks=pytest.mark.jvm)])
def test_zk_cli_authenticates(kz, jaas, which, request, tmp_path):
    address = request.getfixturevalue(which).address
    cli(kz, address, "create", "/shell", "data", "sasl:bob:cdrwa", flags=jaas["client"])
    assert cli(kz, address, "get", "/shell", flags=jaas["client"]).stdout.splitlines()[-1] == "data"
    who = cli(kz, address, "whoami", flags=jaas["client"]).stdout
    assert "sasl: bob" in who, who
    rejected = cli(kz, address, "-timeout", "3000", "get", "/shell", flags=jaas["wrong"], check=1)
    assert "data" not in rejected.stdout
    rejected = cli(kz, address, "-timeout", "3000", "get", "/shell", check=1)
    assert "data" not in rejected.stdout
    off = cli(
        kz,
        address,
        "-timeout",
        "3000",
        "get",
        "/shell",
        flags=jaas["client"] + " -Dzookeeper.sasl.client=false",
        check=1,
    )
    assert "data" not in off.stdout
    settings = tmp_path / "client.properties"
    settings.write_text("zookeeper.sasl.client=false\n")
    off = cli(
        kz, address, "-timeout", "3000", "-client-configuration", settings, "get", "/shell", flags=jaas["client"],
        check=1,
    )  # fmt: skip
    assert "data" not in off.stdout
    hinted = cli(
        kz, address, "-timeout", "3000", "get", "/shell", flags="-Djava.security.auth.login.config=/none", check=1
    )
    assert "connecting to ZooKeeper without SASL: /none: No such file or directory" in hinted.stderr


def test_kazoo_logs_in(ours):
    from kazoo import exceptions as e
    from kazoo.security import make_acl

    def client(user, password):
        return zklib.client(
            ours.address, sasl_options={"mechanism": "DIGEST-MD5", "username": user, "password": password}
        )

    bob, super_user = client("bob", "bobsecret"), client("super", "adminsecret")
    try:
        bob.create("/kazoo", b"x", acl=[make_acl("sasl", "bob", all=True)])
        assert bob.get("/kazoo")[0] == b"x"
        assert (
            super_user.get("/kazoo")[0] == b"x"
        )  # SASLAuthenticationProvider: the user "super" matches every sasl entry
        super_user.create("/for-boss", b"x", acl=[make_acl("sasl", "super", all=True)])
        with pytest.raises(e.NoAuthError):
            bob.get("/for-boss")
    finally:
        for c in (bob, super_user):
            c.stop()
            c.close()


@pytest.mark.jvm
def test_apaches_shell_logs_in(ours, jaas):
    def shell(flags, *command):
        return run(*kzlib.zookeeper_tool("ZooKeeperMain", ALLOW_DIGEST_MD5, *flags), "-server", ours.address, *command)

    created = shell([jaas["client"]], "create", "/apache", "data", "sasl:bob:cdrwa")
    assert "Created /apache" in created.stderr + created.stdout, created.stderr
    read = shell([jaas["client"]], "get", "/apache")
    assert "data" in read.stdout.splitlines(), read.stderr
    rejected = shell([jaas["wrong"]], "get", "/apache")
    assert "data" not in rejected.stdout.splitlines()


def test_a_broker_logs_in(kz, jaas, ours, tmp_path):
    """With zookeeper.set.acl, only the broker's user may change its znodes."""
    port = kzlib.free_port()
    (tmp_path / "server.properties").write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect={ours.address}/kafka\n"
        "zookeeper.set.acl=true\noffsets.topic.replication.factor=1\n"
    )
    broker = kzlib.Process(
        [kz, "kafka-server-start", tmp_path / "server.properties"],
        tmp_path / "broker.log",
        env={"KAFKA_OPTS": jaas["client"]},
    )
    try:
        wait_for("the broker", lambda: "started" in broker.output() and kzlib.can_connect(port))
        run(
            kz, "topics", "--bootstrap-server", f"127.0.0.1:{port}", "--create", "--topic", "t", "--partitions", 1,
            check=0,
        )  # fmt: skip
        for path in "/kafka", "/kafka/brokers/topics/t":
            acl = cli(kz, ours.address, "getAcl", path, flags=jaas["client"]).stdout
            assert "'sasl,'bob\n: cdrwa" in acl and "'world,'anyone\n: r" in acl, acl
    finally:
        broker.stop()


@pytest.mark.parametrize("chroot", ["/{}/ours", "/{}/ours/new/kafka"])
def test_a_chroot_needs_no_permission_above_the_znodes_that_exist(kz, jaas, ours, tmp_path, chroot):
    shared = tmp_path.name
    for command in ["create", f"/{shared}"], ["create", f"/{shared}/ours"], ["setAcl", f"/{shared}", "world:anyone:r"]:
        cli(kz, ours.address, *command, flags=jaas["client"])
    (tmp_path / "server.properties").write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect={ours.address}{chroot.format(shared)}\n"
    )
    broker = kzlib.Process(
        [kz, "kafka-server-start", tmp_path / "server.properties"],
        tmp_path / "broker.log",
        env={"KAFKA_OPTS": jaas["client"]},
    )
    try:
        wait_for("the broker", lambda: "Registered broker 1" in broker.output() or broker.assert_alive())
    finally:
        broker.stop()


@pytest.mark.parametrize(
    "tool",
    [
        [
            "zookeeper-security-migration",
            "--zookeeper.acl",
            "secure",
            "--zookeeper.connection.timeout",
            10**9,
            "--zookeeper.connect",
        ],
        ["topics", "--list", "--zookeeper"],
    ],
    ids=lambda tool: tool[0],
)
def test_kafka_tools_fail_immediately_on_a_wrong_password(kz, jaas, ours, tool):
    p = run(kz, *tool, ours.address, env={"KAFKA_OPTS": jaas["wrong"]}, check=1)
    assert p.stderr.startswith(f"kz {tool[0]}: Auth failed") and "rejected the username or password" in p.stderr, (
        p.stderr
    )


def test_security_migration_covers_the_feature_znode_and_fails_without_the_chroot(kz, jaas, ours):
    def migrate(status):
        words = "--zookeeper.acl", "secure", "--zookeeper.connect", ours.address + "/migrated"
        return run(kz, "zookeeper-security-migration.sh", *words, env={"KAFKA_OPTS": jaas["client"]}, check=status)

    assert "NoNode" in migrate(1).stderr
    cli(kz, ours.address, "create", "/migrated", flags=jaas["client"])
    migrate(0)
    for name in "controller_epoch", "feature":  # the tool has left these to the controller
        cli(kz, ours.address, "create", "/migrated/" + name, flags=jaas["client"])
    migrate(0)
    assert "'sasl,'bob" in cli(kz, ours.address, "getAcl", "/migrated/feature", flags=jaas["client"]).stdout


def test_invalid_jaas_files_are_reported(kz, tmp_path):
    config = tmp_path / "zoo.cfg"
    jaas = tmp_path / "jaas.conf"
    base = f"dataDir={tmp_path}/data\nclientPort={kzlib.free_port()}\nadmin.enableServer=false\n"

    def startup_error(extra, content=None):
        if content is not None:
            jaas.write_text(content)
        config.write_text(base + extra)
        out = run(kz, "zk-server", "start-foreground", config, check=2)
        return out.stdout + out.stderr

    assert f"java.security.auth.login.config={jaas}: No such file or directory" in startup_error(
        f"java.security.auth.login.config={jaas}\n"
    )
    named = f"java.security.auth.login.config={jaas}\n"
    assert f"{jaas}: line 1: expected '{{' after the section name but found 'x'" in startup_error(named, "Server x;")
    assert "com.example.Login is not supported" in startup_error(named, "Server { com.example.Login required; };")
    assert "No JAAS configuration section named 'Other' was found" in startup_error(
        named + "sasl.serverconfig=Other\n", ""
    )
    assert "Authentication scheme sasl is not available" in startup_error("sessionRequireClientSASLAuth=true\n")


@pytest.mark.parametrize(
    "kinds",
    [
        {1: "kz", 2: "kz", 3: "kz"},
        pytest.param({1: "kz", 2: "apache", 3: "apache"}, marks=pytest.mark.jvm),
        pytest.param({1: "apache", 2: "kz", 3: "kz"}, marks=pytest.mark.jvm),
    ],
    ids=["kz", "kz follows Apache", "Apache follows kz"],
)
def test_sasl_users_on_an_ensemble(kz, jaas, tmp_path, kinds):
    """The leader checks the ACLs for a follower's client, so the follower must forward the client's identity."""
    from kazoo import exceptions as e
    from kazoo.security import make_acl

    settings = PROVIDER + f"java.security.auth.login.config={jaas['server'].split('=')[1]}\n"
    with Ensemble(kz, tmp_path / "e", kinds, extra=settings, jvm=[jaas["server"]]) as ensemble:
        assert ensemble.start(2, 3).wait_serving() == 3
        ensemble.start(1).wait_serving()
        leader, follower = 3, 1
        bob = zklib.client(
            ensemble[follower].address,
            sasl_options={"mechanism": "DIGEST-MD5", "username": "bob", "password": "bobsecret"},
        )
        anonymous = zklib.client(ensemble[leader].address)
        try:
            bob.create("/b", b"1", acl=[make_acl("sasl", "bob", all=True)])
            bob.set("/b", b"2")
            with pytest.raises(e.NoAuthError):
                anonymous.set("/b", b"3")
        finally:
            for c in (bob, anonymous):
                c.stop()
                c.close()


QUORUM = "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n"


@pytest.mark.parametrize(
    "kinds",
    [
        {1: "kz", 2: "kz", 3: "kz"},
        pytest.param({1: "kz", 2: "apache", 3: "kz"}, marks=pytest.mark.jvm),
        pytest.param({1: "apache", 2: "kz", 3: "apache"}, marks=pytest.mark.jvm),
    ],
    ids=["kz", "mostly kz", "mostly Apache"],
)
def test_servers_authenticate_to_each_other(kz, jaas, tmp_path, kinds):
    settings = QUORUM + f"java.security.auth.login.config={jaas['server'].split('=')[1]}\n"
    with Ensemble(kz, tmp_path / "e", kinds, extra=settings, jvm=[jaas["server"], ALLOW_DIGEST_MD5]) as ensemble:
        leader = ensemble.start().wait_serving()
        c = zklib.client(ensemble.addresses)
        try:
            c.create("/a", b"1")
            ensemble.wait_equal()
            ensemble[leader].kill()
            ensemble.wait_serving()
            wait_for("a write after the leader failover", lambda: c.retry(c.set, "/a", b"2"))
        finally:
            c.stop()
            c.close()


def test_server_with_a_wrong_quorum_password_cannot_join(kz, jaas, tmp_path):
    """It neither votes nor follows. The other two servers form a quorum without it."""
    wrong = tmp_path / "wrong.conf"
    wrong.write_text(
        pathlib.Path(jaas["server"].split("=")[1]).read_text().replace('password="peersecret"', 'password="guess"')
    )
    good = f"java.security.auth.login.config={jaas['server'].split('=')[1]}\n"
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "kz", 3: "kz"}, extra=QUORUM + good) as ensemble:
        config = ensemble[3].config
        config.write_text(config.read_text().replace(good, f"java.security.auth.login.config={wrong}\n"))
        ensemble.start(1, 2).wait_serving()
        ensemble.start(3)
        wait_for(
            "the peers to log the rejection",
            lambda: "unknown user or wrong password" in ensemble[1].process.output() + ensemble[2].process.output(),
        )
        wait_for("server 3 to log the failure", lambda: "rejected the DIGEST-MD5 login" in ensemble[3].process.output())
        assert ensemble[3].srvr("Mode") is None
        # A server that does not attempt to authenticate is rejected too.
        ensemble[3].stop()
        config.write_text(config.read_text().replace(QUORUM, ""))
        ensemble.start(3)
        wait_for(
            "the peers to log the rejection",
            lambda: (
                "the peer did not attempt authentication" in ensemble[1].process.output() + ensemble[2].process.output()
            ),
        )
        assert ensemble[3].srvr("Mode") is None
