"""The problems and remedies of the console, in Chinese."""

import re

from playwright.sync_api import expect

import kzlib

# Findings that are hard to provoke: their code, arguments and commands, and their Chinese message and remedy.
EXAMPLES = [
    (
        "retention_stalled",
        {"reported_by": 0, "partition": "a-0", "offset": 5, "timestamp": 9, "next_offset": 7},
        [["kz", "delete-records", "-b", "k:1"]],
        "Broker 0：过期清理已停滞：a-0 中起始偏移量为 5 的日志段有消息使用了未来的时间戳 9",
        "用 kz delete-records -b k:1 删除偏移量 7 之前的消息",
    ),
    (
        "describe_denied",
        {"cluster": True, "topics": False, "groups": True},
        [["kz", "acls", "--group", "*"]],
        "当前用户没有集群、消费组的 Describe 权限，显示的内容可能不完整",
        "kz acls --group '*'",
    ),
    # Names stay as they are, even if they look like a placeholder.
    (
        "group_waits_for_transaction",
        {"group": "topics", "topic": "a", "partition": 0, "transactional_id": "$& {group}", "offset": 7},
        [["kz", "it's", "\x1b"]],
        "消费组 topics 在 a-0 上等待事务 $& {group}，该事务从偏移量 7 开始，至今未结束",
        r"kz 'it'\''s' $'\033'",
    ),
    ("of_a_newer_release", {}, [], "English message", "English remedy"),
]


def test_an_outage_is_explained_in_chinese(kz, tmp_path, open_tab):
    port = kzlib.free_port()
    config = "offsets.topic.num.partitions=2\noffsets.topic.replication.factor=1\n"
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", 2, "--ui-port", port], config)
    dev.port = kzlib.free_port(2)
    try:
        dev.start()
        for topic, replicas, min_isr in ("a", "0:1", 1), ("b", "0:1", 2), ("c", "0", 2), ("d", "1", 1):
            dev.tool(
                "topics", "create", topic, "--replica-assignment", replicas,
                "--config", f"min.insync.replicas={min_isr}", check=0,
            )  # fmt: skip
        dev.tool("consumer-groups", "--describe", "--group", "none")  # creates __consumer_offsets
        kzlib.run(kz, "dev", "stop", 1, "--data-dir", dev.data, check=0)
        ui = open_tab(f"http://127.0.0.1:{port}/", locale="zh-CN")
        ui.requests_may_fail = True
        findings = ui.open("overview").main.locator(".findings")
        for text in (
            "Broker 1 已宕机",
            "解决办法： 启动 Broker 1",
            "1 个分区副本不足：a-0",
            "同步副本数小于 min.insync.replicas：b-0",
            "用 kz configs set c min.insync.replicas=1",
            "2 个分区离线（没有 Leader）：d-0",
            "1 个没有组协调器",
            "__consumer_offsets 只有一个副本",
        ):
            expect(findings).to_contain_text(text)
        prose = re.sub(r"<code>.*?</code>|<.*?>", "\n", findings.inner_html())
        assert not re.findall(r"[a-z]+ [a-z]+", prose), prose
        ui.review("unhealthy-chinese")
        expect(ui.open("doctor").main.locator(".findings")).to_contain_text("Broker 1 已宕机")
    finally:
        dev.stop()


def test_findings_are_worded_from_their_codes_and_arguments(open_tab, cluster):
    def with_examples(route):
        english = {"level": "problem", "where": "", "problem": "English message", "remedy": "English remedy"}
        problems = [{**english, "code": e[0], "arguments": e[1], "commands": e[2]} for e in EXAMPLES]
        route.fulfill(json={**route.fetch().json(), "problems": problems, "warnings": []})

    ui = open_tab(cluster.url, locale="zh-CN")
    ui.page.route("**/api/clusters/*/status*", with_examples)
    findings = ui.open("overview").main.locator(".findings")
    expect(findings.locator("strong")).to_have_text([example[3] for example in EXAMPLES])
    expect(findings.locator("li")).to_contain_text([example[4] for example in EXAMPLES])
    ui.page.unroute_all(behavior="wait")
