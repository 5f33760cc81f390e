"""Single sign-on, HTTPS, and sessions that expire."""

from playwright.sync_api import expect

import kzlib
from kzlib.security import certs
from kzlib.tools import console
from proxy import reverse_proxy

ADMIN = console.user_table("admin", "secret", "admin")


def test_single_sign_on(kz, cluster, new_topic, open_tab, tmp_path):
    port = kzlib.free_port()
    url = f"http://localhost:{port}/"
    toml = '[ui]\nsign-on-proxy = ["127.0.0.1"]\n[ui.groups]\nreaders = ["read"]\nwriters = ["produce"]\n'
    identity = {"X-Forwarded-User": "ann", "X-Forwarded-Groups": "readers,writers"}
    with (
        console.Console(kz, tmp_path, "-b", cluster.bootstrap, "--public-url", url, toml=toml) as started,
        reverse_proxy(port, "/", started.url, identity),
    ):
        ui = open_tab(url).open(f"topics/{new_topic}")
        expect(ui.page.get_by_text("ann", exact=True)).to_be_visible()
        ui.change("Produce record", {"Value": "signed on"})
        expect(ui.rows("Records")).to_contain_text(["signed on"])
        assert {entry["user"] for entry in started.audit()} == {"ann"}

        identity.update({"X-Forwarded-User": "bob", "X-Forwarded-Groups": "readers"})
        ui.page.reload()
        expect(ui.rows("Records")).to_contain_text(["signed on"])
        expect(ui.page.get_by_text("bob", exact=True)).to_be_visible()
        expect(ui.button("Produce record")).to_have_count(0)
        ui.page.close()


def test_https(cluster, new_topic, start_console, open_tab, tmp_path):
    authority = certs.Authority(tmp_path / "ca")
    authority.issue("ui", names=certs.HERE)
    files = "--tls-certificate", authority.dir / "ui.crt", "--tls-key", authority.dir / "ui.key"
    # Chromium cannot be given an authority. test_ui_security.py verifies the certificate.
    ui = open_tab(start_console("-b", cluster.bootstrap, *files, toml=ADMIN), ignore_https_errors=True)
    assert ui.url.startswith("https://")
    ui.page.goto(f"{ui.url}#/default/topics/{new_topic}?live=1")
    ui.log_in("admin", "secret")
    expect(ui.main).to_contain_text("Waiting for new records")
    ui.change("Produce record", {"Value": "encrypted"})
    expect(ui.rows("Records")).to_contain_text(["encrypted"])
    assert [(cookie["secure"], cookie["httpOnly"]) for cookie in ui.context.cookies()] == [(True, True)]


def test_an_expired_session_applies_nothing(cluster, new_topic, start_console, open_tab, tmp_path):
    """Only the console's clock advances, so the browser still sends its cookie."""
    clock = tmp_path / "clock"
    clock.write_text("+0")
    library = kzlib.run("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD", check=0).stdout.strip()
    env = {"LD_PRELOAD": library, "FAKETIME_TIMESTAMP_FILE": str(clock), "FAKETIME_NO_CACHE": "1"}
    ui = open_tab(start_console("-b", cluster.bootstrap, toml=ADMIN, env=env))
    ui.requests_may_fail = True
    ui.page.goto(f"{ui.url}#/default/topics/{new_topic}")
    ui.log_in("admin", "secret")
    ui.click("Delete topic")
    ui.preview()
    ui.set_hidden(True)

    (tmp_path / "later").write_text("+13h")
    (tmp_path / "later").replace(clock)
    # A refresh that was already on its way can close the dialog first.
    ui.button("Apply", ui.page).evaluate_all("buttons => buttons.forEach(button => button.click())")
    expect(ui.button("Log in", ui.page)).to_be_visible()
    ui.set_hidden(False)
    ui.log_in("admin", "secret")
    expect(ui.main.get_by_role("heading", level=1)).to_contain_text(new_topic)
    expect(ui.dialog).to_have_count(0)
    assert new_topic in cluster.tool("topics", "--list", check=0).stdout.split()
