"""Mirror maker after a failure of its target or of a commit. test_record_flow.py has the faults of the clusters."""

import pytest

import kzlib


@pytest.fixture
def source(start_dev):
    return start_dev(topics={"t": 1})


@pytest.fixture
def mirror(kz, source, tmp_path):
    """Returns a function that starts mirror maker with the given producer properties."""
    started = []

    def start(target):
        (tmp_path / "from").write_text(
            f"bootstrap.servers={source.bootstrap_servers}\ngroup.id=g\nauto.offset.reset=earliest\n"
        )
        (tmp_path / "to").write_text(target)
        argv = [
            kz, "mirror-maker", "--consumer.config", tmp_path / "from", "--producer.config", tmp_path / "to",
            "--include", "t", "--offset.commit.interval.ms", 100,
        ]  # fmt: skip
        # glibc overwrites freed memory, because mirror maker destroys its producer in a callback of that producer.
        started.append(kzlib.Process(argv, tmp_path / "log", env={"MALLOC_PERTURB_": "165"}))
        return started[-1]

    yield start
    for process in started:
        process.kill()
        process.stop()


@pytest.mark.slow
def test_it_exits_if_it_gives_up_during_a_commit(source, mirror):
    source.run("produce", "t", input="a\n")
    process = mirror(f"bootstrap.servers=127.0.0.1:{kzlib.free_port()}")
    assert process.wait_for_exit() == 255 and "gave up" in process.output()
    assert source.requests("offset-commit") == []


@pytest.mark.parametrize(
    "producer, broker", [("max.request.size=30000", {}), ("", {"message.max.bytes": 30000})], ids=["producer", "broker"]
)
def test_no_record_overtakes_a_rejected_one(source, mirror, start_dev, producer, broker):
    target = start_dev(topics={"t": 1}, config=broker)
    kzlib.run("kcat", "-P", "-b", source.bootstrap_servers, "-t", "t", input="x" * 40000 + "\nlater\n", check=0)
    process = mirror(f"bootstrap.servers={target.bootstrap_servers}\n{producer}")
    assert process.wait_for_exit() == 255 and "RecordTooLargeException" in process.output()
    assert target.run("consume", "t") == ""
    assert source.requests("offset-commit") == []


def test_it_exits_if_a_record_expires(source, mirror, start_dev):
    target = start_dev(topics={"t": 1})
    source.run("produce", "t", input="a\n")
    target.fault("init-producer-id", error="COORDINATOR_LOAD_IN_PROGRESS")
    process = mirror(f"bootstrap.servers={target.bootstrap_servers}\ndelivery.timeout.ms=500\nrequest.timeout.ms=500")
    assert process.wait_for_exit() == 255 and "TimeoutException" in process.output()
    assert source.requests("offset-commit") == []


def test_a_failed_commit_is_repeated_without_new_records(source, mirror, start_dev):
    target = start_dev(topics={"t": 1})
    source.run("produce", "t", input="a\n")
    source.fault("offset-commit", error="NOT_COORDINATOR", times=1)
    mirror(f"bootstrap.servers={target.bootstrap_servers}")
    source.wait_for_group("g", lag=0)
