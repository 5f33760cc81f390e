"""`kz dev` under a low limit of file descriptors either serves clients, or says what it needs."""

import re

import pytest

import kzlib


def dev_command(kz, directory, limit, brokers):
    return [
        "sh", "-c", f'ulimit -n {limit}; exec "$@"', "sh", kz, "dev", "--data-dir", directory / "data", "--port", 0,
        "--zookeeper-port", 0, "--ui-port", 0, "--brokers", brokers, "--topic", "t:200",
        "--override", "zookeeper.session.timeout.ms=40000",
    ]  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("brokers", [1, 9])
def test_the_limit_that_the_refusal_names_is_enough(kz, tmp_path, brokers):
    refused = kzlib.run(*dev_command(kz, tmp_path, 100, brokers), check=1)
    needed = re.fullmatch(
        rf"kz dev: --brokers {brokers} and --zookeepers 1 need (\d+) file descriptors, but the limit is 100; "
        "raise it with `ulimit -n`, or start fewer servers\n",
        refused.stderr,
    )[1]
    assert refused.stdout == "" and not (tmp_path / "data").exists()

    process = kzlib.Process(dev_command(kz, tmp_path, needed, brokers), tmp_path / "dev.log")
    try:
        kzlib.wait_for("kz dev to start", lambda: process.assert_alive() or "Ctrl-C" in process.output())
        address = re.search(r"brokers?[\d to]* on ([\d.:]+)", process.output())[1]
        records = "".join(f"{n}:v\n" for n in range(1000))
        kzlib.run(kz, "produce", "t", "-K", ":", "-b", address, input=records, check=0)
        kzlib.run(kz, "dev", "restart", 0, "--data-dir", tmp_path / "data", check=0)
        assert kzlib.run(kz, "consume", "t", "--group", "g", "-b", address, check=0).stdout == "v\n" * 1000
    finally:
        process.stop()
