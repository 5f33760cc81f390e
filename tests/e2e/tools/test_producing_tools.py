"""What goes into a producing tool is stored, or the tool says what is missing and exits with a nonzero status."""

import kzlib


def stored(dev, topic):
    """Returns the sum of the end offsets."""
    return sum(int(line.split(":")[2]) for line in dev.tool("get-offsets", "--topic", topic, check=0).stdout.split())


@pytest.mark.slow
def test_acks_0_sends_the_end_of_the_input(dev, topic):
    dev.create_topic(topic, 1)
    lines = ("x" * 100 + "\n") * 300_000
    dev.tool("console-producer", "--topic", topic, "--request-required-acks", 0, input=lines, check=0)
    kzlib.wait_for("all records", lambda: stored(dev, topic) == 300_000)
