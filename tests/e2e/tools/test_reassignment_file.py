"""The two JSON files of `reassign-partitions`, which are easy to confuse."""


def test_a_list_of_topics_is_no_plan(dev, tmp_path):
    topics = tmp_path / "topics.json"
    topics.write_text('{"version": 1, "topics": [{"topic": "orders"}]}')
    error = dev.tool("reassign-partitions", "--execute", "--reassignment-json-file", topics, check=1).stderr
    assert "give it to --generate as --topics-to-move-json-file" in error
