"""A browser of another user, at a console without users."""

import re

import pytest
from playwright.sync_api import expect

from kzlib.tools import console, other_user


@pytest.mark.root
def test_the_token_opens_the_console(kz, cluster, browser, tmp_path):
    with (
        console.Console(kz, tmp_path, "-b", cluster.bootstrap) as ui,
        other_user.tunnel(ui.api().port) as port,
        browser.new_context() as context,
    ):
        url, page = f"http://127.0.0.1:{port}/", context.new_page()
        page.goto(url)
        expect(page.get_by_role("heading")).to_have_text("This console serves only its owner")
        page.get_by_label("Token").fill("wrong")
        page.keyboard.press("Enter")
        expect(page.get_by_role("alert")).to_contain_text("The token is wrong")

        page.get_by_label("Token").fill(re.search(r"token=(\w+)", ui.output())[1])
        page.keyboard.press("Enter")
        page.get_by_role("link", name="Topics").first.click()
        expect(page.get_by_role("main")).to_contain_text("orders")
        assert "token" not in page.url

        # The same happens when the console restarts with a new token.
        context.clear_cookies()
        expect(page.get_by_role("main")).to_contain_text("open the link with the token")
