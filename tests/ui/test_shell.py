"""What surrounds every page: the palette, the tab's title and the user's name."""

from playwright.sync_api import expect

from kzlib.tools import console


def test_the_palette_lists_the_exact_name_first(ui, cluster, topic):
    for name in [f"{i}-{topic}" for i in range(1, 7)] + [topic]:
        cluster.create_topic(name)
    expect(ui.open(f"topics?filter={topic}").rows("Topics")).to_have_count(7)
    ui.page.keyboard.press("Control+k")
    ui.page.keyboard.type(topic)
    expect(ui.dialog.get_by_role("option").first).to_have_text(f"{topic}Topic")


def test_the_title_names_the_cluster(ui):
    expect(ui.open("topics/orders").page).to_have_title("orders · dev · kz")


def test_a_second_tab_follows_a_change_of_the_user(cluster, start_console, open_tab):
    users = console.user_table("alice", "secret", "admin") + console.user_table("bob", "secret", "view")
    ui = open_tab(start_console("-b", cluster.bootstrap, toml=users))
    ui.requests_may_fail = True
    ui.page.goto(ui.url)
    ui.log_in("alice", "secret")
    expect(ui.button("Log out")).to_be_visible()
    second = ui.context.new_page()
    second.goto(ui.url)
    expect(second.locator("body")).to_contain_text("alice")
    ui.click("Log out")
    ui.log_in("bob", "secret")
    expect(second.locator("body")).to_contain_text("bob")
    expect(second.locator("body")).not_to_contain_text("alice")
