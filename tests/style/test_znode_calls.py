"""Commands access znodes through core/admin/znodes.h, and tools keep their session in a BlockingZkClient."""

import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): path.read_text()
    for path in sorted((REPO / "cmd").rglob("*"))
    if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
}

# A callback for one of ZkClient's operations that core/admin/znodes.h wraps, or a request that one of them encodes.
OWN_CALL = re.compile(
    r"\]\s*\((zk::)?KeeperCode\b[^)]*\bzk::Stat\b"
    r"|\bzk::(Delete|SetData|GetAcl|SetAcl|Sync|Exists|GetData|GetChildren2)Request\s*\{"
)
OWN_SESSION = re.compile(r"unique_ptr<(client::)?ZkClient>|make_unique<(client::)?ZkClient>")


@pytest.mark.parametrize(
    "rule, sample",
    [
        (OWN_CALL, "zk_->set(path, data, -1, [done](KeeperCode c, const zk::Stat&) { done(c); });"),
        (
            OWN_CALL,
            "zk.get(path, {}, [done](zk::KeeperCode c, std::optional<std::string> data,\n const zk::Stat& s) {});",
        ),
        (OWN_CALL, "session.call(OpCode::kGetAcl, zk::GetAclRequest{session.with_chroot(path)}, r)"),
        (OWN_SESSION, "std::unique_ptr<client::ZkClient> zk_;"),
    ],
)
def test_the_rules_reject_the_hand_made_forms(rule, sample):
    assert rule.search(sample)


def test_no_command_wraps_a_znode_call_itself():
    assert [path for path, text in SOURCES.items() if OWN_CALL.search(text)] == []


def test_no_tool_manages_a_session_itself():
    assert [
        path
        for path, text in SOURCES.items()
        if OWN_SESSION.search(text) and not path.startswith("cmd/zk_client/blocking_zk_client.")
    ] == []
