"""Browsing, searching, following and producing records in the console."""

import json
import pathlib

from playwright.sync_api import expect

import shop
from kzlib.kafka import transactions

INT64_MAX = "9223372036854775807"
OFFSET, KEY, VALUE = 4, 5, 6  # columns of the table
START_MS = 1700000000000  # 2023-11-15 06:13:20 in the browser's time zone


def numbered(cluster, topic, numbers):
    shop.produce(
        cluster.bootstrap,
        topic,
        [{"value": f"n{i}", "partition": i % 2, "timestamp": START_MS + i * 1000} for i in numbers],
    )


def shows(ui, numbers):
    expect(ui.cells("Records", VALUE)).to_have_text([f"n{i}" for i in numbers])


def stored(cluster, topic, last=None):
    return [
        (m.key(), m.value(), m.headers()) for m in transactions.committed_records(cluster.bootstrap, topic, 0, last)
    ]


def test_paging_and_seeking(ui, cluster, new_topic):
    numbered(cluster, new_topic, range(120))
    shows(ui.open(f"topics/{new_topic}"), range(119, 69, -1))
    ui.click("Older")
    shows(ui, range(69, 19, -1))
    numbered(cluster, new_topic, [120])
    ui.page.reload()
    shows(ui, range(69, 19, -1))
    ui.click("Older")
    shows(ui, range(19, -1, -1))
    expect(ui.button("Older")).to_be_disabled()
    ui.click("Newer")
    shows(ui, range(69, 19, -1))

    ui.click("Oldest first")
    shows(ui, range(50))
    ui.fill({"Start position": "From a time", "Time": "2023-11-15T06:15:15"})
    ui.click("Go")
    shows(ui, range(115, 121))
    ui.fill({"Partition": "Partition 1", "Start position": "From an offset", "Offset": 57})
    ui.click("Go")
    shows(ui, [115, 117, 119])


def test_a_topic_restored_from_a_download_ends_with_the_same_values(ui, cluster, new_topic):
    changes = [("ann", "old"), ("bob", "old"), ("ann", "new"), ("bob", None)]
    shop.produce(cluster.bootstrap, new_topic, [{"key": key, "value": value, "partition": 0} for key, value in changes])
    expect(ui.open(f"topics/{new_topic}").cells("Records", OFFSET)).to_have_text(["3", "2", "1", "0"])
    with ui.page.expect_download() as download:
        ui.follow("Download")
    cluster.create_topic(copy := f"{new_topic}-copy")
    cluster.tool("produce", copy, "--input", "jsonl", download.value.path(), check=0)
    assert stored(cluster, copy) == stored(cluster, new_topic) != []


def test_search_and_download(ui, cluster, new_topic):
    numbered(cluster, new_topic, range(700))
    ui.open(f"topics/{new_topic}").fill({"Search records": r"^n\d77$", "Match": "Regex"})
    ui.click("Search")
    shows(ui, range(677, 77, -100))
    expect(ui.main).to_contain_text("Complete")
    with ui.page.expect_download() as download:
        ui.follow("Download")
    assert [json.loads(line)["value"] for line in pathlib.Path(download.value.path()).read_text().splitlines()] == [
        f"n{i}" for i in range(177, 700, 100)
    ]

    # The request is held back, because the search would end before anyone could cancel it.
    ui.page.route("**/search?*", lambda route: None)
    ui.fill({"Search records": "N", "Match": "Contains"})
    with ui.page.expect_request("**/search?*"):
        ui.click("Search")
    with ui.page.expect_event("requestfailed", lambda request: "/search?" in request.url):
        ui.click("Cancel")
    ui.page.unroute_all(behavior="ignoreErrors")
    ui.click("Resume")
    expect(ui.main).to_contain_text("500 matches")
    ui.click("Next matches")
    expect(ui.main).to_contain_text("200 matches")
    shows(ui, range(199, 149, -1))

    ui.requests_may_fail = True
    ui.fill({"Search records": "(", "Match": "Regex"})
    ui.click("Search")
    expect(ui.main.get_by_role("alert")).to_be_visible()


def test_a_search_can_be_repeated_and_its_form_follows_the_back_button(ui, cluster, new_topic):
    numbered(cluster, new_topic, [0])
    shows(ui.open(f"topics/{new_topic}?search=n"), [0])
    expect(ui.main).to_contain_text("Complete")
    numbered(cluster, new_topic, [2])
    ui.click("Search")
    shows(ui, [2, 0])
    ui.fill({"Search in": "Key"})
    ui.click("Search")
    expect(ui.main).to_contain_text("No matches")
    ui.page.go_back()
    shows(ui, [2, 0])
    expect(ui.field("Search in")).to_have_value("q")


def test_changing_the_format_of_a_resent_record_keeps_its_bytes(ui, cluster, new_topic):
    shop.produce(cluster.bootstrap, new_topic, [{"key": b"\xff", "value": "1234", "partition": 0}])
    ui.open(f"topics/{new_topic}").click("Details")
    ui.click("Resend")
    key, value = (ui.dialog.get_by_role("group", name="Format").nth(i) for i in range(2))
    expect(ui.button("Text", key)).to_be_disabled()
    for name, text in ("Hex", "31 32 33 34"), ("Text", "1234"), ("Hex", "31 32 33 34"):
        ui.click(name, value)
        expect(ui.field("Value")).to_have_value(text)
    ui.preview({})
    ui.apply()
    assert stored(cluster, new_topic) == [(b"\xff", b"1234", None)] * 2


def test_dead_letters_are_sent_back_to_the_partitions_of_their_keys(ui, cluster, new_topic):
    origin = new_topic + "-origin"
    cluster.create_topic(origin, 6)
    cluster.tool("produce", origin, "-k", "order-44", input="first\n", check=0)
    headers = [("kafka_dlt-original-topic", origin.encode()), ("trace", b"at some.Method\n" * 40 + b"THE-REASON")]
    letters = [{"key": "order-44", "value": value, "headers": headers, "partition": 1} for value in ("a", "b")]
    shop.produce(cluster.bootstrap, new_topic, letters)
    ui.open(f"topics/{new_topic}?open=1-0")
    ui.main.locator("summary").last.click()
    expect(ui.main.get_by_role("group", name="Header", exact=True).locator("pre")).to_contain_text("THE-REASON")
    ui.change("Resend", {"Topic": origin})
    ui.click("Select records")
    ui.main.get_by_label("Select all on this page").check()
    ui.change("Resend 2 records", {})
    records = json.loads(cluster.tool("consume", origin, "-o", "json", check=0).stdout)
    assert [r["value"] for r in records] == ["first", "a", "a", "b"] and len({r["partition"] for r in records}) == 1


def test_search_by_key_and_value(ui, cluster, new_topic):
    shop.produce(
        cluster.bootstrap,
        new_topic,
        [{"key": key, "value": value, "partition": 0} for key, value in (("a", "n1"), ("b", "n2"), ("a", "x"))],
    )
    ui.open(f"topics/{new_topic}").fill({"Search records": "n", "Search in": "Value", "And key": "a"})
    ui.click("Search")
    expect(ui.main).to_contain_text("Complete")
    shows(ui, [1])


def test_an_edited_binary_header_is_read_as_hex(ui, cluster, new_topic):
    shop.produce(cluster.bootstrap, new_topic, [{"value": "v", "headers": [("h", b"\xff\0")], "partition": 0}])
    ui.open(f"topics/{new_topic}").click("Details")
    ui.click("Resend")
    ui.field("Value").last.fill("ff 01")
    ui.preview({})
    ui.apply()
    assert [headers for _, _, headers in stored(cluster, new_topic)] == [[("h", b"\xff\0")], [("h", b"\xff\1")]]


def test_live_tail(ui, cluster, new_topic):
    def tail_is_closed():
        return ui.page.expect_event("requestfailed", lambda request: "/tail" in request.url)

    numbered(cluster, new_topic, [0])
    ui.open(f"topics/{new_topic}").click("Live tail")
    expect(ui.main).to_contain_text("Waiting for new records")
    numbered(cluster, new_topic, [2, 4])
    shows(ui, [4, 2])

    with tail_is_closed():
        ui.set_hidden(True)
    numbered(cluster, new_topic, [6])
    ui.set_hidden(False)
    shows(ui, [6, 4, 2])

    numbered(cluster, new_topic, range(8, 1408, 2))
    expect(ui.main).to_contain_text("703 received")
    expect(ui.main).to_contain_text("1–50 of 500")
    expect(ui.cells("Records", VALUE).first).to_have_text("n1406")
    with tail_is_closed():
        ui.follow("Configuration")


def test_64_bit_numbers_survive_viewing_search_copy_and_resend(ui, cluster, new_topic):
    value = f'{{"id":{INT64_MAX},"price":1.10,"e":1E400,"id":"\\u00e9"}}'
    headers = [("binary", b"\xff\0"), ("null", None), ("null", b"")]
    shop.produce(
        cluster.bootstrap,
        new_topic,
        [
            {"key": int(INT64_MAX).to_bytes(8), "value": value, "headers": headers, "partition": 0},
            {"value": '{"id":9223372036854775808}', "partition": 1},
        ],
    )
    ui.open(f"topics/{new_topic}").fill({"Search records": INT64_MAX})
    ui.click("Search")
    expect(ui.cells("Records", VALUE)).to_have_text([value])
    expect(ui.cells("Records", KEY)).to_have_text(["Integer" + INT64_MAX])
    ui.click("Details")
    viewer = ui.main.get_by_role("group", name="Value")
    expect(viewer).to_contain_text("Detected: JSON")
    assert (
        ui.copy("Copy", viewer) == f'{{\n  "id": {INT64_MAX},\n  "price": 1.10,\n  "e": 1E400,\n  "id": "\\u00e9"\n}}'
    )
    ui.click("Hex", viewer)
    expect(viewer.locator("pre")).to_contain_text("7b 22 69 64")
    ui.change("Resend", {})
    first, second = stored(cluster, new_topic)
    assert first == second and first[1] == value.encode()


def test_64_bit_offsets_survive(ui, cluster, new_topic):
    shop.produce(cluster.bootstrap, new_topic, [{"value": "last", "partition": 0}])
    shop.commit(cluster.bootstrap, "far-ahead", new_topic, [int(INT64_MAX)])
    expect(ui.open("groups/far-ahead").cells("Offsets", 3).first).to_have_text(INT64_MAX)

    # No real log is that long, so the offset in the response is replaced.
    def replace_offset(route):
        assert f"from_offset={INT64_MAX}" in route.request.url
        route.fulfill(body=route.fetch().text().replace('"offset":0', f'"offset":{INT64_MAX}'))

    ui.page.route("**/records?*", replace_offset)
    expect(ui.open(f"topics/{new_topic}?offset={INT64_MAX}").cells("Records", OFFSET)).to_have_text([INT64_MAX])
    ui.click("Details")
    assert json.loads(ui.copy("Copy as JSON"))["offset"] == int(INT64_MAX)


def test_produce_null_empty_and_markup(ui, cluster, new_topic):
    markup = "<img src=x onerror=alert(1)><b>bold</b>"
    expect(ui.open(f"topics/{new_topic}").main).to_contain_text("No records")
    ui.change("Produce record", {"Partition": 0})
    ui.click("Produce record")
    ui.click("null", ui.dialog.get_by_role("group", name="Format").last)
    ui.preview({"Partition": 0, "Key": "gone"})
    ui.apply()
    ui.click("Produce record")
    ui.fill({"Partition": 0, "Key": markup, "Value": markup})
    ui.click("Add header")
    ui.field("Value").last.fill(markup)
    ui.preview({"Name": markup})
    ui.apply()
    assert stored(cluster, new_topic, markup.encode()) == [
        (None, b"", None),
        (b"gone", None, None),
        (markup.encode(), markup.encode(), [(markup, markup.encode())]),
    ]

    expect(ui.cells("Records", KEY)).to_have_text([markup, "gone", "null"])
    expect(ui.cells("Records", VALUE)).to_have_text([markup, "null", "empty"])
    ui.rows("Records").first.click()
    expect(ui.main.get_by_role("group", name="Headers")).to_contain_text(markup * 2)
    expect(ui.page.locator("img, b")).to_have_count(0)
