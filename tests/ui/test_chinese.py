"""The problems and remedies on the overview, in Chinese."""

import re

from playwright.sync_api import expect

import kzlib

# Findings that are assembled from several parts, and are hard to provoke.
EXAMPLES = {
    "broker 1: retention of a-0 is stalled: the segment at offset 5 has a record with the future timestamp 9": (
        "Broker 1：a-0 的过期清理已停滞：起始偏移量为 5 的日志段中有消息使用了未来的时间戳 9"
    ),
    "this user lacks the Describe permission on the cluster, topics, groups, so the output may be incomplete": (
        "当前用户没有集群、主题、消费组的 Describe 权限，显示的内容可能不完整"
    ),
    "brokers 1, 2 are down": "Broker 1, 2 已宕机",
    # Names stay as they are, even if they look like a pattern or a placeholder.
    "group topics waits on a-0 for transaction $& {group}, which has been open since offset 7": (
        "消费组 topics 在 a-0 上等待事务 $& {group}，该事务从偏移量 7 开始，至今未结束"
    ),
    "broker 1: a finding of a newer release": "Broker 1：a finding of a newer release",
}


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
            "用 kz configs set c min.insync.replicas=1 调低该配置",
            "2 个分区离线（没有 Leader）：d-0",
            "1 个没有组协调器",
            "__consumer_offsets 只有一个副本",
        ):
            expect(findings).to_contain_text(text)
        prose = re.sub(r"<code>.*?</code>|<.*?>", "\n", findings.inner_html())
        assert not re.findall(r"[a-z]+ [a-z]+", prose), prose
        ui.review("unhealthy-chinese")
    finally:
        dev.stop()


def test_nested_findings_are_translated_and_unknown_text_is_kept(open_tab, cluster):
    def with_examples(route):
        problems = [{"problem": english, "remedy": ""} for english in EXAMPLES]
        route.fulfill(json={**route.fetch().json(), "problems": problems, "warnings": []})

    ui = open_tab(cluster.url, locale="zh-CN")
    ui.page.route("**/api/clusters/*/status*", with_examples)
    expect(ui.open("overview").main.locator(".findings strong")).to_have_text(list(EXAMPLES.values()))
    ui.page.unroute_all(behavior="wait")
