"""The Records tab when a response is lost or a transaction is open, and its links."""

import json
import pathlib
import re

from playwright.sync_api import expect

import kzlib
import shop
from kzlib.kafka import transactions
from test_records import START_MS, VALUE, numbered, shows, stored


def downloaded(ui):
    with ui.page.expect_download() as download:
        ui.follow("Download")
    return [json.loads(line)["value"] for line in pathlib.Path(download.value.path()).read_text().splitlines()]


def test_apply_after_a_lost_response_stores_one_record(ui, cluster, new_topic):
    def lose_response(route):
        route.fetch()
        route.abort()

    ui.requests_may_fail = True
    ui.open(f"topics/{new_topic}").click("Produce record")
    ui.preview({"Value": "n1"})
    ui.page.route("**/records?dry_run=false", lose_response, times=1)
    ui.click("Apply")
    expect(ui.dialog.get_by_role("alert")).to_be_visible()
    ui.apply()
    assert cluster.tool("consume", new_topic, check=0).stdout == "n1\n"


def test_an_edited_header_keeps_its_line_break(ui, cluster, new_topic):
    shop.produce(cluster.bootstrap, new_topic, [{"value": "v", "headers": [("h", b"one\ntwo")], "partition": 0}])
    ui.open(f"topics/{new_topic}").click("Details")
    ui.click("Resend")
    ui.field("Value").last.press("Control+End")
    ui.page.keyboard.type("!")
    ui.review("resend-headers")
    ui.preview({})
    ui.apply()
    assert stored(cluster, new_topic)[1][2] == [("h", b"one\ntwo!")]


def test_every_reader_names_an_open_transaction(ui, cluster, new_topic):
    numbered(cluster, new_topic, [0])
    ui.open(f"topics/{new_topic}?live=1")
    expect(ui.main).to_contain_text("Waiting for new records")
    producer = transactions.producer(cluster.bootstrap, new_topic, **{"transaction.timeout.ms": 600000})
    producer.begin_transaction()
    producer.produce(new_topic, "n2", partition=0)
    assert producer.flush(kzlib.LIMIT) == 0
    numbered(cluster, new_topic, range(4, 14, 2))
    notice = "An open transaction hides the last 6 offsets."
    expect(ui.main).to_contain_text(notice)
    ui.review("tail-open-transaction")

    ui.open(f"topics/{new_topic}?search=n4")
    expect(ui.main).to_contain_text("Complete")
    expect(ui.main).to_contain_text(notice)
    ui.click("Clear")
    shows(ui, [0])
    assert downloaded(ui) == ["n0"]
    expect(ui.page.locator(".toast")).to_have_text(notice)

    ui.click("Live tail")
    expect(ui.main).to_contain_text(notice)
    producer.commit_transaction()
    shows(ui, range(12, 0, -2))
    expect(ui.main).not_to_contain_text("open transaction")


def test_a_tail_shows_its_backlog(ui, cluster, new_topic):
    ui.open(f"topics/{new_topic}?live=1")
    expect(ui.main).to_contain_text("Waiting for new records")
    ui.click("Pause")
    cluster.tool("produce", new_topic, input="n\n" * 200000, check=0)
    ui.click("Resume")
    expect(ui.main).to_contain_text(re.compile(r"At least [\d,]+ offsets behind"))


def test_a_download_that_cannot_start_shows_the_cause(ui, cluster, new_topic):
    ui.requests_may_fail = True
    ui.open(f"topics/{new_topic}?search=(&match=regex").follow("Download")
    expect(ui.page.locator(".toast")).to_contain_text("invalid pattern '('")


def test_a_time_includes_its_whole_second_in_both_orders(ui, cluster, new_topic):
    times = {0: -1, 1: 0, 2: 637, 3: 999, 4: 1000}
    records = [{"value": f"n{i}", "partition": 0, "timestamp": START_MS + ms} for i, ms in times.items()]
    shop.produce(cluster.bootstrap, new_topic, records)
    ui.open(f"topics/{new_topic}").fill({"Start position": "Up to a time", "Time": "2023-11-15T06:13:20"})
    ui.click("Go")
    shows(ui, [3, 2, 1, 0])
    assert downloaded(ui) == ["n0", "n1", "n2", "n3"]
    ui.click("Oldest first")
    expect(ui.field("Start position").locator(":checked")).to_have_text("From a time")
    shows(ui, [1, 2, 3, 4])
    assert downloaded(ui) == ["n1", "n2", "n3", "n4"]


def test_the_url_of_a_search_leads_to_the_same_matches(ui, open_tab, cluster, new_topic):
    def is_shared(numbers):
        shows(ui, numbers)
        other = open_tab(cluster.url)
        other.page.goto(ui.page.url)
        shows(other, numbers)

    numbered(cluster, new_topic, range(600))
    expect(ui.open(f"topics/{new_topic}?search=n").main).to_contain_text("500 matches")
    numbered(cluster, new_topic, [600])
    ui.click("Next")
    is_shared(range(549, 499, -1))
    ui.click("Next matches")
    is_shared(range(99, 49, -1))
    ui.page.go_back()
    shows(ui, range(549, 499, -1))
    ui.click("Search")
    shows(ui, range(600, 550, -1))


def test_the_link_of_an_aborted_record_shows_it(ui, open_tab, cluster, new_topic):
    producer = transactions.producer(cluster.bootstrap, new_topic)
    producer.begin_transaction()
    producer.produce(new_topic, "aborted", partition=0)
    assert producer.flush(kzlib.LIMIT) == 0
    producer.abort_transaction()
    ui.open(f"topics/{new_topic}?uncommitted=1").click("Details")
    other = open_tab(cluster.url)
    other.page.goto(ui.copy("Copy link"))
    expect(other.cells("Records", VALUE)).to_have_text(["aborted"])
