"""The CSV file of `consumer-groups --reset-offsets --from-file`."""

import pytest


@pytest.mark.parametrize("line", ["{},0,0,", "g,{},0,0,", "{},0,0, "])
def test_one_trailing_comma_is_ignored(dev, topic, tmp_path, line):
    dev.create_topic(topic)
    plan = tmp_path / "plan.csv"
    reset = ["consumer-groups", "--reset-offsets", "--group", "g", "--from-file", plan, "--dry-run", "--export"]

    plan.write_text(line.format(topic) + "\n")
    assert dev.tool(*reset, check=0).stdout.strip().replace('"', "") == f"{topic},0,0"

    plan.write_text(line.format(topic) + ",\n")
    assert "line 1 of the reset plan" in dev.tool(*reset, check=1).stderr
