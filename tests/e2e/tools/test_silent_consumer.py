"""On a terminal, the console consumer says why it shows no record."""

import contextlib
import os
import signal

import confluent_kafka
import pytest

import kzlib
from kzlib.tools.terminal import Terminal


@pytest.mark.slow
def test_the_consumer_explains_its_silence(dev, tmp_path):
    """All consumers run at the same time, because each waits for three seconds."""
    for name in ("full", "purged", "blocked"):
        dev.create_topic(name)
        dev.tool("console-producer", "--topic", name, input="first\n", check=0)
    purge = tmp_path / "purge.json"
    purge.write_text('{"partitions": [{"topic": "purged", "partition": 0, "offset": 1}]}')
    dev.tool("delete-records", "--offset-json-file", purge, check=0)
    dev.tool("console-consumer", "--topic", "full", "--group", "done", "--from-beginning", "--max-messages", 1, check=0)
    command = [dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap]

    with contextlib.ExitStack() as stack:

        def start(options):
            terminal = Terminal([*command, *options.split()], tmp_path)
            stack.callback(terminal.end)
            stack.callback(os.kill, terminal.pid, signal.SIGKILL)
            return terminal

        producer = confluent_kafka.Producer({"bootstrap.servers": dev.bootstrap, "transactional.id": "blocker"})
        producer.init_transactions(kzlib.LIMIT)
        producer.begin_transaction()
        stack.callback(producer.abort_transaction, kzlib.LIMIT)
        producer.produce("blocked", "open", partition=0)
        assert producer.flush(kzlib.LIMIT) == 0
        blocked = start("--topic blocked --partition 0 --offset 1 --isolation-level read_committed")

        piped = kzlib.Process([*command, "--topic", "full"], tmp_path / "piped.log")
        stack.callback(piped.stop)
        # The range assignor gives the only partition to the member whose id sorts first.
        owner = start("--topic full --group pair --from-beginning --consumer-property client.id=a")
        owner.expect("first")
        quiet = [owner, blocked, start("--topic purged"), start("--topic full --from-beginning")]
        explained = {
            "started at the end .* --from-beginning": start("--topic full"),
            "started at the end .* --offset earliest": start("--topic full --partition 0"),
            "group done has no unread records": start("--topic full --group done --from-beginning"),
            "group pair has assigned no partition": start("--topic full --group pair --consumer-property client.id=b"),
            "no topic matches other": start("--include other"),
        }

        for reason, terminal in explained.items():
            terminal.expect(reason)
        for terminal in quiet:
            terminal.read()
            assert "earlier ones" not in terminal.text
        assert "earlier ones" not in piped.output()
