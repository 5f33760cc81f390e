"""Drives the web console in a browser tab, the way a user does: by roles, labels and visible text."""

import re

from playwright.sync_api import expect

import kzlib

AXE = kzlib.REPO / "cmd/ui/web/node_modules/axe-core/axe.min.js"
SCREENSHOTS = kzlib.REPO / "build/ui-tests/screenshots"


class Tab:
    """A tab with its own cookies and storage. It collects script errors, CSP violations and requests to other hosts in
    `errors`."""

    def __init__(self, browser, url, width=1440, **options):
        self.url = url
        self.errors = []
        self.requests_may_fail = False
        self.context = browser.new_context(
            viewport={"width": width, "height": 900},
            permissions=["clipboard-read", "clipboard-write"],
            **{"locale": "en-US", "timezone_id": "Asia/Shanghai", "reduced_motion": "reduce", **options},
        )
        self.context.set_default_timeout(kzlib.LIMIT * 1000)
        self.page = self.context.new_page()
        self.page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.page.on("console", self.on_console)
        self.page.on(
            "request",
            lambda request: (
                request.url.startswith((url, "blob:", "data:")) or self.errors.append(f"requested {request.url}")
            ),
        )
        self.main = self.page.get_by_role("main")
        self.dialog = self.page.get_by_role("dialog")

    def on_console(self, message):
        # Chromium logs CSP violations as errors, and also each response with an error status. On an overloaded machine,
        # the console's requests to the cluster can time out (503 and 504), and the page then repeats them.
        tolerated = "Failed to load resource" + ("" if self.requests_may_fail else ".* status of 50[34]")
        if message.type == "error" and not re.match(tolerated, message.text):
            self.errors.append(f"{message.text} ({message.location['url']})")

    def open(self, route=""):
        """Shows a page of the default cluster."""
        if not self.page.url.startswith(self.url):
            self.page.goto(self.url)
            self.page.wait_for_url(re.compile("#/."))
        cluster = re.search(r"#/[^/?]*", self.page.url)[0]
        # page.goto() could return while the previous page is still shown.
        self.page.evaluate(
            "hash => hash === location.hash || new Promise(done => {"
            "addEventListener('hashchange', () => done(), {once: true}); location.hash = hash })",
            f"{cluster}/{route}",
        )
        return self

    def set_hidden(self, hidden):
        """A hidden tab closes its streams and does not refresh."""
        self.page.evaluate(
            "hidden => { Object.defineProperty(document, 'hidden', {value: hidden, configurable: true});"
            "document.dispatchEvent(new Event('visibilitychange')) }",
            hidden,
        )

    def scope(self):
        return self.dialog if self.dialog.count() else self.page

    def button(self, name, within=None):
        return (within or self.scope()).get_by_role("button", name=name, exact=True)

    def click(self, name, within=None):
        self.button(name, within).click()

    def follow(self, name, within=None):
        (within or self.main).get_by_role("link", name=name, exact=True).click()

    def field(self, label):
        return self.scope().get_by_label(label, exact=True).and_(self.page.locator("input, select, textarea"))

    def fill(self, values):
        for label, value in values.items():
            field = self.field(label)
            if isinstance(value, bool):
                field.set_checked(value)
            elif field.evaluate("element => element.tagName") == "SELECT":
                field.select_option(label=value)
            else:
                field.fill(str(value))

    def panel(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def rows(self, table):
        return self.main.get_by_role("table", name=table, exact=True).locator("tbody > tr:not(.detail)")

    def row(self, table, text):
        return self.rows(table).filter(has_text=text)

    def cells(self, table, column):
        """The cells of a column, which counts from 1."""
        return self.rows(table).locator(f"td:nth-child({column})")

    def preview(self, form=None):
        """Fills in the form of the open dialog, if it has one, and returns the equivalent command that the preview
        shows."""
        expect(self.dialog).to_be_visible()
        if form is not None:
            self.fill(form)
            self.click("Preview")
        expect(self.button("Apply").or_(self.dialog.get_by_role("alert"))).to_be_visible()
        assert self.button("Apply").count(), self.dialog.inner_text()
        return "".join(self.dialog.locator("pre").all_inner_texts())

    def apply(self):
        self.click("Apply")
        expect(self.dialog).to_have_count(0)

    def change(self, button, form=None, within=None):
        """Makes a change from the click on its button to the end, and returns the equivalent command."""
        self.click(button, within)
        command = self.preview(form)
        self.apply()
        return command

    def copy(self, button, within=None):
        """Clicks a button, and returns what it copies to the clipboard."""
        self.page.evaluate("navigator.clipboard.writeText('')")
        self.click(button, within)
        return kzlib.wait_for("the copied text", lambda: self.page.evaluate("navigator.clipboard.readText()"))

    def log_in(self, user, password):
        self.fill({"User": user, "Password": password})
        self.click("Log in")

    def review(self, name, full_page=False):
        """Waits until the page has loaded, saves a screenshot, and checks the accessibility and the width."""
        expect(self.page.locator("[aria-busy=true]")).to_have_count(0)
        self.page.screenshot(path=SCREENSHOTS / f"{name}.png", full_page=full_page)
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(AXE.read_text())
        violations = self.page.evaluate(
            "axe.run({resultTypes: ['violations'], preload: false}).then(results => results.violations)"
        )
        self.errors += [
            f"{name}: {violation['id']}: {node['html'][:200]} {node['failureSummary']}"
            for violation in violations
            if violation["impact"] in ("serious", "critical")
            for node in violation["nodes"][:2]
        ]
        too_wide = self.page.evaluate(
            "[...document.querySelectorAll('html, .table-scroll')].filter(e => e.scrollWidth > e.clientWidth + "
            "1).length"
        )
        if too_wide:
            self.errors.append(f"{name}: the page or a table scrolls horizontally")
