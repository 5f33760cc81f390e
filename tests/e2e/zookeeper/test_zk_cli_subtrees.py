"""zk-cli's export, import and du."""

import contextlib
import json

import pytest

import kzlib
from kzlib.zookeeper import zkwire

OPEN = "world:anyone:cdrwa"
READ_ONLY = "world:anyone:r"
OWNER = f"digest:{zkwire.digest('alice:secret')}:cdrwa"
LOGIN = "addauth digest alice:secret\n"


def line(path, data=None, *acl):
    entries = [(text.partition(":")[0], *text.partition(":")[2].rsplit(":", 1)) for text in acl or [OPEN]]
    fields = {"path": path, "data": data, "acl": [dict(zip(("scheme", "id", "permissions"), e)) for e in entries]}
    return json.dumps(fields, separators=(",", ":"), ensure_ascii=False) + "\n"


@pytest.fixture
def cli(dev, topic):
    """Runs zk-cli. `root` does not exist yet, and replaces {} in the command."""

    def run(command="", input="", check=0, tool="zk-cli", chroot=""):
        words = command.format(run.root).split()
        return kzlib.run(dev.kz, tool, "-server", dev.zookeeper + chroot, *words, input=input, check=check)

    run.root = f"/{topic}"
    return run


def test_export_prints_only_sorted_lines_without_ephemerals(cli, dev):
    with contextlib.closing(zkwire.ZkConnection(dev.zk_port)) as zk:
        nodes = ("", None, 0), ("/a-b", b"\xff\0", 0), ("/a", b"", 0), ("/a/é", "x\ny", 0), ("/session", b"", 1)
        for path, data, flags in nodes:
            body = zkwire.buf(cli.root + path) + zkwire.buf(data) + zkwire.OPEN + zkwire.i32(flags)
            assert zk.call("create", body)[2] == 0
        cli("create -c {}/container")
        text = line(".") + line("a", "") + line("a/é", "x\ny") + line("a-b", {"base64": "/wA="}) + line("container")
        assert cli("export {}").stdout == text
        assert cli("export /", chroot=cli.root).stdout == text
        assert "is ephemeral" in cli("export {}/session", check=1).stderr
        assert "it is ephemeral" in cli("import --overwrite {}", line("session", "x"), check=1).stderr
    assert cli("import {}-copy", text).stdout == ""
    assert cli("export {}-copy").stdout == text
    assert "0 created, 0 overwritten, 5 unchanged" in cli("import {}-copy", text).stderr


def test_import_overwrites_only_when_told_to(cli):
    cli("import {}", line(".", "") + line("a", "old") + line("b") + line("kept"))
    text = line(".") + line("a", "new", READ_ONLY) + line("b", None, READ_ONLY) + line("b/child") + line("c")
    errors = cli(input=f"{LOGIN}import {cli.root}\n{text}", check=1).stderr
    assert f"{cli.root}: its data differs" in errors and "/b: its ACL differs" in errors
    unchanged = line(".", "") + line("a", "old") + line("b") + line("b/child") + line("c") + line("kept")
    assert cli("export {}").stdout == unchanged
    assert "3 overwritten" in cli(input=f"{LOGIN}import {cli.root} --overwrite\n{text}").stderr
    assert cli("export {}").stdout == text + line("kept")


def test_an_import_below_read_only_parents_continues_after_a_failure(cli):
    paths = [".", *(f"d{i}{leaf}" for i in range(4) for leaf in ["", *(f"/n{j:03}" for j in range(600))])]
    lines = [line(path, path, READ_ONLY) for path in paths]
    command = f"{LOGIN}import {cli.root}\n"
    errors = cli(input=command + "".join(lines[:1500]) + lines[1500][:20], check=1).stderr
    assert "line 1501 " in errors and "temporary ACL" in errors
    assert "'world,'anyone\n: r\n" in (acl := cli("getAcl {}/d1").stdout) and acl.count("world") == 1
    assert "1405 created, 0 overwritten, 1000 unchanged" in cli(input=command + "".join(lines)).stderr
    assert cli("export {}").stdout == "".join(lines)


def test_overwritten_data_gets_its_acl_although_another_write_fails(cli):
    cli("import {}", line(".") + line("a", "old", READ_ONLY) + line("b", "old"))
    changed = line(".") + line("a", "new", READ_ONLY) + line("b", "secret", OWNER)
    assert "change the existing ACL" in cli("import --overwrite {}", changed, check=1).stderr
    assert "secret" not in cli("get {}/b", check=1).stdout


def test_an_import_continues_after_a_rejected_write(cli):
    parent = line(".", None, READ_ONLY)
    start = f"{LOGIN}import {cli.root}\n{parent}"
    assert "Acl is not valid" in cli(input=start + line("a", None, "no:such:r") + line("b"), check=1).stderr
    assert "temporary ACL" in cli(input=f"{LOGIN}export {cli.root}\n", check=1).stderr
    cli(input=start + line("a") + line("b"))
    assert cli("export {}").stdout == parent + line("a") + line("b")


@pytest.mark.parametrize(
    "acl, error", [([OWNER], "Insufficient permission"), ([OWNER, READ_ONLY], "hides its digests")]
)
def test_protected_znodes_need_a_login(cli, acl, error):
    text = line(".") + line("a", "secret", *acl) + line("a/b", "secret", *acl)
    assert "authenticate to import it" in cli("import {}", text, check=1).stderr
    cli(input=f"{LOGIN}import {cli.root}\n{text}")
    assert error in cli("export {}", check=1).stderr
    assert "authenticate to" in cli("import {}", text, check=1).stderr
    assert text in cli(input=f"{LOGIN}export {cli.root}\n").stdout


def test_zookeepers_own_znodes_are_left_alone(cli, own_dev):
    shell = own_dev.kz, "zk-cli", "-server", own_dev.zookeeper
    text = kzlib.run(*shell, "export", "/", check=0).stdout
    assert '"path":"brokers/ids"' in text and '"path":"zookeeper' not in text
    cli("import {}", text)
    assert '"path":"quota"' in cli("export /zookeeper").stdout
    assert "belongs to ZooKeeper" in cli("import /", line("zookeeper/x"), check=1).stderr


@pytest.mark.parametrize(
    "text, error",
    [
        ("{\n", "invalid JSON"),
        ('{"path":"a","acl":[]}\n', "exactly the fields"),
        ('{"path":"a","data":null,"acl":[]}\n', '"acl" must be'),
        (line("../x"), "not a relative path"),
        (line("/x"), "not a relative path"),
        (line(""), "not a relative path"),
        (line("."), "must not follow"),
        (line("a", 1), '"data" must be'),
        (line("a", {"base64": "!"}), "not valid base64"),
        (line("a", None, "world:anyone:rx"), "letters of cdrwa"),
        (line("a", None, "digest:alice:x:r"), "no login matches"),
    ],
)
def test_a_bad_line_is_named(cli, text, error):
    errors = cli("import {}", line(".") + text, check=1).stderr
    assert "line 2 " in errors and error in errors
    cli("stat {}", check=1)


def test_mistakes_fail(cli):
    assert "no znodes" in cli("import {}", check=1).stderr
    assert "The parent of" in cli("import {}/a", line("."), check=1).stderr
    assert "Unexpected argument file" in cli("import {} file", check=1).stderr
    for command in "export {}", "du {}":
        assert "Node does not exist" in cli(command, check=1).stderr


def test_du_puts_the_largest_subtree_first(cli):
    cli("import {}", line(".", "1") + line("a", "12") + line("ab") + line("ab/c", "12345"))
    sizes = [[cli.root, 4, 8], [f"{cli.root}/ab", 2, 5], [f"{cli.root}/a", 1, 2]]
    assert [list(row.values()) for row in json.loads(cli("du {} -o json").stdout)] == sizes
    table = ["PATH", "ZNODES", "BYTES", *(str(cell) for row in sizes for cell in row)]
    assert cli("du {}").stdout.split() == table
    cli("import {}", line("z", "hidden", OWNER))
    partial = cli("du {}", check=1)
    assert partial.stdout.split() == table and "omit unreadable subtrees: 1" in partial.stderr


def test_apaches_script_lacks_the_commands(cli):
    assert "\texport path" in cli("help", check=127).stderr
    errors = cli("export /", tool="zkCli.sh", check=127).stderr
    assert "only `kz zk-cli`" in errors and not any(f"\t{name} " in errors for name in ("du", "export", "import"))
