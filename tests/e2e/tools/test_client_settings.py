"""A tool applies a client property, or says that it does not."""

import pytest

import kzlib

PROVIDER = (
    "config.providers=env",
    "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
)


def list_topics_with(dev, directory, *lines, **more):
    (directory / "client").write_text("\n".join(lines))
    return dev.tool("topics", "--list", "--command-config", directory / "client", **more)


@pytest.mark.parametrize("in_file", [0, 2], ids=["providers as options", "providers in the file"])
def test_config_providers_apply_to_properties_on_the_command_line(dev, topic, tmp_path, in_file):
    dev.create_topic(topic)
    (file := tmp_path / "client").write_text("\n".join(PROVIDER[:in_file]))
    options = [word for line in ("acks=${env:ACKS}", *PROVIDER[in_file:]) for word in ("--producer-property", line)]
    command = "console-producer", "--topic", topic, "--producer.config", file, *options
    assert "ACKS is not set in the environment" in dev.tool(*command, input="lost\n", check=1).stderr
    assert dev.tool(*command, input="one\n", env={"ACKS": "all"}, check=0).stderr == ""
    assert dev.tool("consume", topic, check=0).stdout == "one\n"


@pytest.mark.parametrize(
    "line",
    [
        "schema.registry.ssl.truststore.loaction=hidden",
        "schema.registry.max.retries=5",
        "retries=0",
        "sasl.jaas.config=hidden",
        "ssl.truststore.password=hidden",
    ],
)
def test_a_property_without_an_effect_is_named(dev, tmp_path, line):
    warning = list_topics_with(dev, tmp_path, line, check=0).stderr
    assert line.partition("=")[0] in warning and "hidden" not in warning


def test_produce_and_consume_name_only_the_properties_that_they_do_not_apply(dev, topic, tmp_path):
    dev.create_topic(topic)
    (file := tmp_path / "client").write_text("linger.ms=1\nacks=1\nlinger.sm=1\ntransactional.id=a\n")
    warnings = dev.tool("produce", topic, "--command-config", file, input="one\n", check=0).stderr
    assert [warnings.count(text) for text in ("linger.ms", "acks=1", "linger.sm", "transactional.id")] == [0, 1, 1, 1]
    file.write_text("fetch.max.wait.ms=100\nfetch.max.wiat.ms=100\n")
    for options in (), ("--group", topic):
        warning, *hints = dev.tool("consume", topic, "--command-config", file, *options, check=0).stderr.splitlines()
        assert "[fetch.max.wiat.ms]" in warning and len(hints) == (0 if options else 1)


@pytest.mark.parametrize("mechanism, module", [("PLAIN", "PlainLoginModule"), ("SCRAM-SHA-512", "ScramLoginModule")])
def test_the_advice_for_a_kcat_file_has_its_mechanism(dev, tmp_path, mechanism, module):
    lines = "security.protocol=SASL_SSL", f"sasl.mechanisms={mechanism}", "sasl.username=$ConnectionString"
    advice = list_topics_with(dev, tmp_path, *lines, "sasl.password=hidden", check=1).stderr
    assert f"sasl.mechanism={mechanism} " in advice and module in advice
    assert "shell variables" not in advice and "hidden" not in advice


def test_a_clients_dsa_key_is_named(dev, tmp_path):
    kzlib.run("openssl", "dsaparam", "-out", tmp_path / "parameters", 1024, check=0)
    new = "openssl", "req", "-x509", "-nodes", "-newkey", f"dsa:{tmp_path}/parameters", "-subj", "/CN=client"
    (key := tmp_path / "dsa.pem").write_text(kzlib.run(*new, "-keyout", "/dev/stdout", check=0).stdout)
    lines = "security.protocol=SSL", "ssl.keystore.type=PEM", f"ssl.keystore.location={key}"
    (tmp_path / "client").write_text("\n".join(lines))
    command = "topics", "list", "-b", dev.bootstrap, "--command-config", tmp_path / "client", "--timeout", "100ms"
    assert f"{key}: kz cannot use a DSA key" in kzlib.run(dev.kz, *command, check=1).stderr
