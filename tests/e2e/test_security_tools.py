"""The toolbox on a broker that lets nobody in without a login: users, rights and delegation tokens made and used by kz's own
tools; tokens of an identity provider; and what the broker's log says of all that, which is no secret."""
import json
import re
import subprocess
import time

import pytest

import kzlib
import secured
from kafka_cluster import Cluster
from oauth import Provider

LOGIN = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={}\nsasl.jaas.config=org.apache.kafka.common.security.{}LoginModule required {};\n"


class Guarded(Cluster):
    """One broker whose only listener wants a login. Its readiness shows in its log: nobody can just ask."""

    def __init__(self, kz, directory):
        self.provider = Provider(directory)
        super().__init__(kz, directory, makes=("kz",), extra_of=lambda broker: (
            f"listeners=CLIENT://localhost:{broker.port}\nlistener.security.protocol.map=CLIENT:SASL_PLAINTEXT\ninter.broker.listener.name=CLIENT\n"
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
            "listener.name.client.scram-sha-256.connections.max.reauth.ms=16000\n"
            f"listener.name.client.plain.sasl.jaas.config={secured.PLAIN}\noffsets.topic.replication.factor=1\n"
            f"listener.name.client.sasl.oauthbearer.jwks.endpoint.url=file://{self.provider.file}\nsasl.oauthbearer.expected.audience=kafka\n"
            "sasl.oauthbearer.clock.skew.seconds=600\nconnection.failed.authentication.delay.ms=400\n"
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:admin\ndelegation.token.secret.key=master-secret\n"))
        self.admin = self.login("admin", "PLAIN", "plain.Plain", 'username="admin" password="admin-secret"')

    def login(self, name, mechanism, module, options, more=""):
        file = self.dir / f"{name}.properties"
        file.write_text(LOGIN.format(mechanism, module, options) + more)
        return file

    def scram(self, user, password, *more):
        return self.login(user, "SCRAM-SHA-512", "scram.Scram", " ".join([f'username="{user}"', f'password="{password}"', *more]))

    def as_(self, file, name, *args, option="--command-config", **kw):
        return self.tool(name, option, file, *args, **kw)


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    c = Guarded(kz, tmp_path_factory.mktemp("guarded"))
    yield c
    c.close()


def test_users_and_rights(cluster, topic):
    c = cluster
    c.as_(c.admin, "configs", "--alter", "--entity-type", "users", "--entity-name", "alice", "--add-config", "SCRAM-SHA-512=[iterations=8192,password=wonder]",
          check=0)
    told = c.as_(c.admin, "configs", "--describe", "--entity-type", "users", "--entity-name", "alice", check=0).stdout
    assert told == "SCRAM credential configs for user-principal 'alice' are SCRAM-SHA-512=iterations=8192\n"
    alice = c.scram("alice", "wonder")
    c.as_(c.admin, "topics", "--create", "--topic", topic, "--partitions", 1, "--replication-factor", 1, check=0)
    assert c.as_(alice, "topics", "--list", check=0).stdout == "\n"
    refused = c.as_(alice, "console-producer", "--topic", topic, option="--producer.config", input="x\n", check=1)
    assert "TopicAuthorizationException: Not authorized to access topics: [" in refused.stderr, refused.stderr
    assert refused.stderr.count(f"kz acls --add --allow-principal User:NAME --producer --topic {topic}`") == 1, refused.stderr
    refused = c.as_(alice, "console-consumer", "--topic", topic, "--group", "g1", option="--consumer.config", check=1)
    assert f"kz acls --add --allow-principal User:NAME --consumer --topic {topic} --group g1`" in refused.stderr, refused.stderr
    assert "kz acls --add" in c.as_(alice, "log-dirs", "--describe", check=1).stderr
    # What she may not see is no empty cluster.
    assert "lacks the right Describe on the cluster, topics, groups" in c.as_(alice, "status", check=1).stdout
    assert "lacks the right Describe on topics, groups" in c.as_(alice, "lag", check=1).stderr

    c.as_(c.admin, "acls", "--add", "--allow-principal", "User:alice", "--producer", "--consumer", "--topic", topic[:6], "--group", "g",
          "--resource-pattern-type", "prefixed", check=0)
    listed = c.as_(c.admin, "acls", "--list", "--principal", "User:alice", "--output", "jsonl", check=0).stdout
    assert {(e["name"], e["operation"]) for e in map(json.loads, listed.splitlines())} == {
        *((topic[:6], operation) for operation in ("WRITE", "READ", "CREATE", "DESCRIBE")), ("g", "READ")}
    c.as_(alice, "console-producer", "--topic", topic, option="--producer.config", input="x\ny\n", check=0)
    read = c.as_(alice, "console-consumer", "--topic", topic, "--group", "g1", "--from-beginning", "--max-messages", 2, option="--consumer.config", check=0)
    assert read.stdout == "x\ny\n"
    assert f"{topic}" in c.as_(alice, "topics", "--list", check=0).stdout
    assert "g1" in c.as_(alice, "consumer-groups", "--describe", "--group", "g1", check=0).stdout
    remove = "--remove", "--topic", topic[:6], "--resource-pattern-type", "prefixed"
    told = c.as_(c.admin, "acls", *remove, "--dry-run", check=0).stdout
    assert "Would remove ACLs from resource `" in told and told.count("principal=User:alice") == 4, told
    assert topic in c.as_(alice, "topics", "--list", check=0).stdout  # and nothing was
    c.as_(c.admin, "acls", "--remove", "--force", "--topic", topic[:6], "--resource-pattern-type", "prefixed", check=0)
    assert c.as_(alice, "topics", "--list", check=0).stdout == "\n"

    c.as_(c.admin, "configs", "--alter", "--entity-type", "users", "--entity-name", "alice", "--delete-config", "SCRAM-SHA-512", check=0)
    gone = c.as_(alice, "topics", "--list", check=1)
    assert "kz topics: Authentication failed during authentication due to invalid credentials" in gone.stderr


def test_delegation_tokens(cluster, topic):
    c = cluster
    c.as_(c.admin, "topics", "--create", "--topic", topic, "--replication-factor", 1, check=0)
    made = json.loads(c.as_(c.admin, "delegation-tokens", "--create", "--max-life-time-period", -1, "--renewer-principal", "User:bob", "--output", "jsonl",
                            check=0).stdout)
    assert (made["owner"], made["renewers"]) == ("User:admin", ["User:bob"]), made
    token = c.scram(made["token_id"], made["hmac"], 'tokenauth="true"')
    assert topic in c.as_(token, "topics", "--list", check=0).stdout  # as its owner
    refused = c.as_(token, "delegation-tokens", "--create", "--max-life-time-period", -1, check=1)
    assert "Delegation Token requests are not allowed" in refused.stdout + refused.stderr  # tokens make no tokens
    described = c.as_(c.admin, "delegation-tokens", "--describe", "--output", "jsonl", check=0).stdout
    assert made["token_id"] in described
    c.as_(c.admin, "delegation-tokens", "--renew", "--renew-time-period", -1, "--hmac", made["hmac"], check=0)
    c.as_(c.admin, "delegation-tokens", "--expire", "--expiry-time-period", -1, "--hmac", made["hmac"], check=0)
    assert "kz topics: Authentication failed" in c.as_(token, "topics", "--list", check=1).stderr
    log = c.brokers[0].process.output()
    assert made["token_id"] in log and made["hmac"] not in log


TOOLS = [
    ("broker-api-versions",), ("consumer-groups", "--list"), ("consumer-groups", "--describe", "--all-groups"), ("log-dirs", "--describe"),
    ("get-offsets",), ("features", "describe"), ("transactions", "list"), ("configs", "--describe", "--entity-type", "brokers", "--entity-name", 0),
    ("configs", "--describe", "--entity-type", "users"), ("acls", "--list"), ("reassign-partitions", "--list"), ("delegation-tokens", "--describe"),
    ("topics", "--describe"), ("leader-election", "--election-type", "preferred", "--all-topic-partitions")]


@pytest.mark.parametrize("tool", TOOLS, ids=lambda t: " ".join(map(str, t)))
def test_every_tool_logs_in(cluster, tool):
    option = "--admin.config" if tool[0] == "leader-election" else "--command-config"
    done = cluster.as_(cluster.admin, *tool, option=option)
    assert done.returncode == 0, (done.stdout, done.stderr)
    assert "Exception" not in done.stdout + done.stderr


def test_a_context_logs_in(cluster, tmp_path):
    """What a --command-config file would have stands in kz.toml; and who names the servers does not send them another's password."""
    properties = (line.split("=", 1) for line in cluster.admin.read_text().splitlines())
    (tmp_path / "kz.toml").write_text(f'context = "guarded"\n[contexts.guarded]\nbootstrap-server = "{cluster.bootstrap}"\n' +
                                      "".join(f"{key} = '{value}'\n" for key, value in properties))
    env = {"KZ_CONFIG": str(tmp_path / "kz.toml")}
    assert json.loads(kzlib.run(cluster.kz, "status", "-o", "json", env=env, check=0).stdout)["healthy"] is True
    # To whom the context logs in, the listener is no riddle.
    assert "answers neither" not in kzlib.run(cluster.kz, "doctor", env=env).stdout
    kzlib.run(cluster.kz, "console-consumer", "--topic", "nothing", "--timeout-ms", 500, env=env, check=0)
    assert kzlib.run(cluster.kz, "get-offsets", env=env, check=0).stdout  # the context's servers are enough
    elsewhere = kzlib.run(cluster.kz, "lag", "--bootstrap-server", cluster.bootstrap, env=env, check=1)
    assert "may want a login" in elsewhere.stderr


def test_logins_are_renewed_while_records_flow(cluster, topic):
    c = cluster
    c.as_(c.admin, "configs", "--alter", "--entity-type", "users", "--entity-name", "admin", "--add-config", "SCRAM-SHA-256=[password=other-secret]", check=0)
    file = c.login("renewing", "SCRAM-SHA-256", "scram.Scram", 'username="admin" password="other-secret"')
    c.as_(c.admin, "topics", "--create", "--topic", topic, "--replication-factor", 1, check=0)
    server = ["--bootstrap-server", c.bootstrap, "--topic", topic]
    producer = subprocess.Popen([c.kz, "console-producer", *server, "--producer.config", file], stdin=subprocess.PIPE)
    consumer = subprocess.Popen([c.kz, "console-consumer", *server, "--consumer.config", file, "--from-beginning", "--max-messages", "40"],
                                stdout=subprocess.PIPE)
    for i in range(40):  # longer than a login holds
        producer.stdin.write(b"%d\n" % i)
        producer.stdin.flush()
        time.sleep(0.45)
    producer.stdin.close()
    assert producer.wait(kzlib.LIMIT) == 0
    assert consumer.communicate(timeout=kzlib.LIMIT)[0].split() == [b"%d" % i for i in range(40)]
    assert "session has expired and the client" not in c.brokers[0].process.output()


def test_tokens_of_an_identity_provider(cluster, topic):
    c = cluster
    c.as_(c.admin, "topics", "--create", "--topic", topic, "--replication-factor", 1, check=0)
    c.as_(c.admin, "acls", "--add", "--allow-principal", "User:carol", "--operation", "Describe", "--topic", topic, check=0)
    file = c.dir / "carol.token"
    carol = c.login("carol", "OAUTHBEARER", "oauthbearer.OAuthBearer", "", f"sasl.oauthbearer.token.endpoint.url=file://{file}\n")
    file.write_text(c.provider.token("carol"))
    assert topic in c.as_(carol, "topics", "--list", check=0).stdout
    file.write_text(c.provider.token("carol", -100))  # within the skew that clocks may have here
    assert topic in c.as_(carol, "topics", "--list", check=0).stdout
    fetched = c.login("fetched", "OAUTHBEARER", "oauthbearer.OAuthBearer", 'clientId="kz" clientSecret="client-secret"',
                      f"sasl.oauthbearer.token.endpoint.url={c.provider.url}\n")
    assert topic in c.as_(fetched, "topics", "--list", check=0).stdout
    for token, reason in ((c.provider.token("carol", -700), "the token of carol expired"), (c.provider.token("carol", aud="x"), "has an audience that does not match"),
                          (c.provider.token("carol")[:-9] + "AAAAAAAAA", "not signed by a known key")):
        file.write_text(token)
        refused = c.as_(carol, "topics", "--list", check=1)
        assert "kz topics: " in refused.stderr and "Exception" not in refused.stderr, refused.stderr
        secured.wait_for_log(c.brokers[0], reason)


def test_who_guesses_a_password_has_to_wait(cluster):
    guess = cluster.login("guess", "PLAIN", "plain.Plain", 'username="admin" password="guess"')
    began = time.monotonic()
    cluster.as_(guess, "topics", "--list", check=1)
    assert time.monotonic() - began >= 0.4  # no machine is too slow for this


def test_brokers_log_in_to_each_other_by_tokens(kz, tmp_path):
    """One has its token from a file, the other asks the provider, whose tokens last some seconds."""
    provider = Provider(tmp_path, seconds=4)
    file = tmp_path / "broker.token"
    file.write_text(provider.token("broker", 3000))
    urls = f"file://{file}", provider.url
    module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
    c = Cluster(kz, tmp_path, makes=("kz", "kz"), extra_of=lambda broker: (
        f"listeners=CLIENT://localhost:{broker.port}\nlistener.security.protocol.map=CLIENT:SASL_PLAINTEXT\ninter.broker.listener.name=CLIENT\n"
        "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\n"
        f"listener.name.client.plain.sasl.jaas.config={secured.PLAIN}\noffsets.topic.replication.factor=2\n"
        f'listener.name.client.oauthbearer.sasl.jaas.config={module} required clientId="kz" clientSecret="client-secret";\n'
        f"sasl.oauthbearer.token.endpoint.url={urls[broker.id]}\nsasl.oauthbearer.jwks.endpoint.url=file://{provider.file}\n"
        "sasl.oauthbearer.expected.audience=kafka\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
        "super.users=User:admin;User:broker;User:carol\n"))
    try:
        admin = tmp_path / "admin.properties"
        admin.write_text(LOGIN.format("PLAIN", "plain.Plain", 'username="admin" password="admin-secret"'))
        kzlib.wait_for("the topic to be made, which needs both to be known", lambda: c.tool(
            "topics", "--command-config", admin, "--create", "--if-not-exists", "--topic", "t", "--partitions", 2, "--replication-factor", 2, check=0))

        def write(lines):
            c.tool("console-producer", "--producer.config", admin, "--topic", "t", "--request-required-acks", "all", input=lines, check=0)
            for p in range(2):
                kzlib.wait_for(f"equal replicas of t-{p}", lambda: len(set(c.logs("t", p).values())) == 1)

        write("".join(f"{i}\n" for i in range(100)))
        asked = provider.asked
        kzlib.wait_for("the token to be renewed twice", lambda: provider.asked >= asked + 2)
        c.brokers[0].stop()  # to whom the other then logs in anew
        c.brokers[0].start()
        write("".join(f"{i}\n" for i in range(100, 200)))
        read = c.tool("console-consumer", "--consumer.config", admin, "--topic", "t", "--from-beginning", "--max-messages", 200, check=0)
        assert sorted(map(int, read.stdout.split())) == list(range(200))
        assert not any("client-secret" in b.process.output() for b in c.brokers)
    finally:
        c.close()


def test_secrets_are_in_no_log_and_no_answer(cluster):
    """The last test of the file: by then the broker has seen all of them."""
    c = cluster
    described = c.as_(c.admin, "configs", "--describe", "--all", "--entity-type", "brokers", "--entity-name", 0, check=0).stdout
    assert re.search(r"delegation.token.secret.key=null sensitive=true", described), described
    for secret in ("admin-secret", "alice-secret", "master-secret", "wonder", "client-secret", "eyJ"):
        assert secret not in c.brokers[0].process.output(), secret
        assert secret not in described, secret
