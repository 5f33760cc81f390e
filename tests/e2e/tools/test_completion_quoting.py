"""A name that Tab completes reaches the command as it is. Any client can choose the name of a group or a znode."""

import contextlib
import json
import shlex
import sys

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.tools.terminal import Terminal
from kzlib.zookeeper import zklib

# Each group's name is a prefix of its own and one of these.
TAILS = [
    "$(mark)", "`mark`", ":$(mark)", ";mark", "&mark|mark", " two  words ", "'$(mark)'", '"$(mark)"', "it's", 'a"',
    "\\", "\\$(mark)", "*", "?[a]", "{a,b}", "!!", "$HOME", "=a=b", "@host", "#x", ">file", "(mark)", "订单 ä", "%s",
]  # fmt: skip
GROUPS = [f"g{i:02}{tail}" for i, tail in enumerate(TAILS)]
SIBLINGS = ["two $(mark)", "two `mark`", "urn:a:b", "ann@example.com", "key=value"]
NOT_OFFERED = ["x\nmark", "x\tmark", "x\x1b[2J", "x\rmark", "--command-config=x"]
ZNODE = "/zn a:$(mark)"

# It answers the shell's queries as kz does, and prints any other arguments.
STAND_IN = """#!/bin/sh
if [ "$1" = help ]; then exec {kz} "$@"; fi
exec {python} -c 'import json, sys; print("<<" + json.dumps(sys.argv[1:]) + ">>")' "$@"
"""


def commit(dev, group):
    with contextlib.closing(kafkawire.Connection(dev.port)) as c:
        c.ask("FindCoordinator", 0, Key=group)
        request = dict(GroupId=group, Topics=[dict(Name="t", Partitions=[dict(CommittedOffset=0)])])
        kzlib.wait_for(
            "the commit", lambda: c.ask("OffsetCommit", 3, **request)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
        )


@pytest.fixture(scope="module")
def home(kz, dev, tmp_path_factory):
    dev.create_topic("t")
    for group in GROUPS + SIBLINGS + NOT_OFFERED:
        commit(dev, group)
    zookeeper = zklib.client(dev.zookeeper)
    zookeeper.create(ZNODE + "/child", makepath=True)
    zookeeper.stop()

    home = tmp_path_factory.mktemp("home")
    for folder in "bin", "functions", "work":
        (home / folder).mkdir()
    (home / "bin/kz").write_text(STAND_IN.format(kz=shlex.quote(kz), python=shlex.quote(sys.executable)))
    (home / "bin/mark").write_text("#!/bin/sh\ntouch ~/executed\n")
    for program in (home / "bin").iterdir():
        program.chmod(0o755)
    addresses = f'bootstrap-server = "{dev.bootstrap}"\nzookeeper = "{dev.zookeeper}"\n'
    (home / "kz.toml").write_text(f'context = "dev"\n[contexts.dev]\n{addresses}[contexts."my $(mark)"]\n{addresses}')
    for shell, file in ("bash", "kz.bash"), ("zsh", "functions/_kz"), ("fish", "kz.fish"):
        (home / file).write_text(kzlib.run(kz, "completion", shell, check=0).stdout)
    (home / ".bashrc").write_text("cd ~/work; PS1='ready> '; source ~/kz.bash\n")
    (home / ".zshrc").write_text(
        "cd ~/work; PS1='ready> '; fpath=(~/functions $fpath); bindkey -e; unsetopt auto_menu\n"
        "autoload -U compinit; compinit -u -D\n"
    )
    return home


FISH_SETUP = "cd ~/work; function fish_prompt; echo 'ready> '; end; set fish_autosuggestion_enabled 0; source ~/kz.fish"


@pytest.fixture(scope="module", params=["bash", "zsh", "fish"])
def shell(request, home):
    """A function that types keys and Enter, and returns the arguments that the command got."""
    options = {"bash": ["--rcfile", home / ".bashrc"], "zsh": ["-d"], "fish": ["-N", "-C", FISH_SETUP]}[request.param]
    terminal = Terminal(
        [kzlib.require(request.param), *options, "-i"], home, PATH=f"{home}/bin:/usr/bin:/bin",
        KZ_CONFIG=str(home / "kz.toml"), ZDOTDIR=str(home),
    )  # fmt: skip
    terminal.expect("ready> ")

    def run(keys):
        terminal.type(keys + "\r")
        found = terminal.expect(r"<<(.*?)>>")
        terminal.expect("ready> ")
        assert not (home / "executed").exists(), keys
        return json.loads(found[1])

    yield run
    terminal.type("\x15exit\r")
    terminal.end()


@pytest.mark.slow
@pytest.mark.parametrize("quote", ["", "'", '"'], ids=["unquoted", "single", "double"])
def test_a_group_reaches_the_command(shell, quote):
    for group in GROUPS:
        assert shell(f"kz lag {quote}{group[:3]}\t") == ["lag", group]


@pytest.mark.slow
@pytest.mark.parametrize(
    "keys, arguments",
    [
        ("lag two\\ \\$\t", ["lag", "two $(mark)"]),
        ("lag 'two `\t", ["lag", "two `mark`"]),
        ('lag "two \\$\t', ["lag", "two $(mark)"]),
        ("lag 'two '\\$\t", ["lag", "two $(mark)"]),
        ("consumer-groups --group=g00\t", ["consumer-groups", "--group=g00$(mark)"]),
        ("lag urn:\t", ["lag", "urn:a:b"]),
        ("lag urn:a\t", ["lag", "urn:a:b"]),
        ("lag ann@e\t", ["lag", "ann@example.com"]),
        ("lag key=\t", ["lag", "key=value"]),
        ("consumer-groups --group g00\t", ["consumer-groups", "--group", "g00$(mark)"]),
        ("zk-cli ls /zn\t", ["zk-cli", "ls", ZNODE]),
        ("zk-cli ls '" + ZNODE + "/c\t", ["zk-cli", "ls", ZNODE + "/child"]),
        ("status --context m\t", ["status", "--context", "my $(mark)"]),
        ("lag --context 'my $(mark)' urn\t", ["lag", "--context", "my $(mark)", "urn:a:b"]),
        ("lag x\t", ["lag", "x"]),
    ],
)
def test_other_words(shell, keys, arguments):
    assert shell("kz " + keys) == arguments


def test_names_with_control_characters_or_a_leading_dash_are_not_offered(kz, dev, home):
    offered = kzlib.wait_for(
        "candidates", lambda: kzlib.run(kz, "help", "--candidates", "lag", "-b", dev.bootstrap, "").stdout
    )
    assert offered.split("\n") == [*sorted(GROUPS + SIBLINGS), ""]
