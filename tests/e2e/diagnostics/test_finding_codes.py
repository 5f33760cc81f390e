"""`kz status`, `kz doctor` and the console render the same findings, with commands that reach the cluster."""

import json

import kzlib
from kzlib.tools import console


def test_every_front_end_has_the_same_code_arguments_and_commands(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", "1"])
    try:
        dev.start()
        dev.tool("topics", "create", "t", "--config", "min.insync.replicas=2", check=0)
        api = console.Api(console.dev_url(dev))

        def only(findings):
            [finding] = [f for f in findings if f["code"] == "too_few_replicas"]
            assert finding["level"] == "problem"
            assert finding["arguments"] == {
                "topic": "t", "replicas": 1, "count": 1, "partitions": ["t-0"], "truncated": False,
            }  # fmt: skip
            [command] = finding["commands"]
            assert command[:-1] == ["kz", "configs", "set", "t", "min.insync.replicas=1", "-b"]
            assert command[-1].endswith(f":{dev.port}")
            assert f"`{' '.join(command)}`" in finding["remedy"]
            return command

        only(kzlib.wait_for("the problem", lambda: api.get("status")["problems"]))
        only(api.get("doctor"))
        only(json.loads(dev.tool("doctor", "-o", "json", check=1).stdout))
        command = only(json.loads(dev.tool("status", "-o", "json", check=1).stdout)["problems"])
        kzlib.run(kz, *command[1:], check=0)
        kzlib.wait_for("a healthy cluster", lambda: dev.tool("status").returncode == 0)
    finally:
        dev.stop()
