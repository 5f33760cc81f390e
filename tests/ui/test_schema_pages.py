"""Decoded records and the pages of subjects."""

import json

import pytest
from playwright.sync_api import expect

from kzlib.kafka.schema_registry import COUNTER, load_example, register_in_topic

VALUE = 6  # the column of the table


@pytest.fixture(scope="module", autouse=True)
def example(cluster):
    load_example(cluster, ["orders"], prefix="avro-")


def test_search_columns_and_an_edited_copy(ui):
    ui.open("topics/avro-orders?order=oldest")
    expect(ui.cells("Records", VALUE).first).to_contain_text('Avro{"id":1,"customer":{"id":7')
    ui.fill({"Search in": "Field", "Search records": "customer.id = 7"})
    ui.click("Search")
    expect(ui.rows("Records")).to_have_count(2)
    ui.fill({"Fields as columns": "id, total"})
    ui.field("Fields as columns").press("Enter")
    expect(ui.cells("Records", VALUE)).to_have_text(["1", "9007199254740993"])

    ui.rows("Records").last.click()
    expect(ui.main.get_by_role("group", name="Value", exact=True)).to_contain_text('"id": 9007199254740993')
    assert "decoded" not in json.loads(ui.copy("Copy as JSON"))
    ui.review("decoded-record")
    ui.click("Resend")
    ui.fill({"Encode the value with a schema": True})
    text = ui.field("Value").input_value()
    ui.fill({"Value": text.replace('"Ann"', "5")})
    ui.requests_may_fail = True
    ui.click("Preview")
    expect(ui.dialog.get_by_role("alert")).to_contain_text("field customer.name")
    ui.review("encode-form")
    assert "--value-schema id:2" in ui.preview({"Value": text.replace("Ann", "Eve")})
    ui.apply()
    ui.open("topics/avro-orders")
    expect(ui.cells("Records", VALUE).first).to_contain_text('{"id":9007199254740993,"customer":{"id":7,"name":"Eve"}')


def test_subjects_references_and_differences(ui, cluster):
    register_in_topic(cluster, "shop/counter", 1, 20, COUNTER)
    register_in_topic(cluster, "shop/counter", 2, 21, COUNTER.replace("long", "double"))
    ui.open("schemas").follow("orders-value")
    ui.follow("customer")
    expect(ui.main.locator("pre")).to_contain_text('"name": "shop.Customer"')

    ui.open("schemas").follow("shop/counter")
    expect(ui.main.locator("pre")).to_contain_text("double")
    ui.fill({"Compare with": "Changes since version 1"})
    expect(ui.main.locator("del")).to_have_text('- "type": "long"')
    expect(ui.main.locator("ins")).to_have_text('+ "type": "double"')
    ui.review("schema-differences")
