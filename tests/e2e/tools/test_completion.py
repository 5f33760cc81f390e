"""Tab completion in bash, fish and zsh, including names from a running cluster."""

import shlex

import pytest

import kzlib
from kzlib.tools.terminal import Terminal

# Tab inserts all matches into the command line, and Ctrl-T prints the line.
ZSHRC = """cd ~/empty; PS1='ready> '; fpath=(~/functions $fpath); bindkey -e
autoload -U compinit; compinit -u -D
_all() { _main_complete; compstate[insert]=all; compstate[list]= }; zle -C all complete-word _all; bindkey '^I' all
show() { print -r -- "<<$BUFFER>>" }; zle -N show; bindkey '^T' show
"""


@pytest.fixture(scope="module")
def shells(kz, dev, tmp_path_factory):
    """One function per shell that maps a command line to its completions. The server addresses come from kz.toml."""
    home = tmp_path_factory.mktemp("home")
    (home / "kz").symlink_to(kz)
    (home / "kafka-topics.sh").symlink_to(kz)
    (home / "kz.toml").write_text(
        f'context = "dev"\n[contexts.dev]\nbootstrap-server = "{dev.bootstrap}"\nzookeeper = "{dev.zookeeper}"\n'
    )
    env = {"PATH": f"{home}:/usr/bin:/bin", "KZ_CONFIG": str(home / "kz.toml"), "HOME": str(home)}
    (home / "empty").mkdir()  # the shells also complete file names
    for shell in ("bash", "fish", "zsh"):
        (home / shell).write_text(kzlib.run(kz, "help", f"--{shell}", check=0).stdout)

    def bash(line):
        words = line.split(" ")
        quoted = " ".join(f"'{w}'" for w in words)
        return kzlib.run(
            "bash",
            "-c",
            f"source {home}/bash; COMP_WORDS=({quoted}); COMP_CWORD={len(words) - 1}; "
            f"COMP_LINE='{line}'; COMP_POINT={len(line)}; _kz; "
            f"printf '%s\\n' \"${{COMPREPLY[@]}}\"",
            env=env,
            check=0,
            cwd=home / "empty",
        ).stdout.split()

    def fish(line):
        out = kzlib.run(
            "fish", "-c", f"source {home}/fish; complete -C '{line}'", env=env, check=0, cwd=home / "empty"
        ).stdout
        return [l.split("\t")[0] for l in out.splitlines()]

    (home / "functions").mkdir()
    (home / "zsh").rename(home / "functions/_kz")
    (home / ".zshrc").write_text(ZSHRC)
    t = Terminal(
        [kzlib.require("zsh"), "-d", "-i"], home, PATH=env["PATH"], KZ_CONFIG=env["KZ_CONFIG"], ZDOTDIR=str(home)
    )
    t.expect("ready> ")

    def zsh(line):
        t.type("\x15" + line + "\t\x14")
        return t.expect(r"<<(.*?)>>")[1].split()[len(line.split(" ")) - 1 :]

    yield [bash, fish, zsh]
    t.type("\x15exit\r")
    t.end()


def test_values_of_a_running_cluster(dev, shells):
    dev.create_topic("orders-in")
    dev.create_topic("orders-out")
    dev.tool(
        "consumer-groups", "--reset-offsets", "--group", "billing", "--topic", "orders-in", "--to-latest", "--execute",
        check=0,
    )  # fmt: skip
    for shell in shells:
        for line, offered in (
            ("kz topics --describe --topic orders-", ["orders-in", "orders-out"]),
            (f"kafka-topics.sh --bootstrap-server {dev.bootstrap} --describe --topic orders-i", ["orders-in"]),
            ("kz consumer-groups --describe --group b", ["billing"]),
            ("kz lag b", ["billing"]),
            ("kz consume orders-i", ["orders-in"]),
            ("kz produce orders-i", ["orders-in"]),
            ("kz lag --watch b", ["billing"]),
            ("kz streams-application-reset --input-topics orders-i", ["orders-in"]),
            ("kz configs --describe --broker ", ["0"]),
            ("kz log-dirs --describe --broker-list ", ["0"]),
            ("kz can-stop 0", ["0"]),
            ("kz decommission 0", ["0"]),
            ("kz zk-cli ls /brokers/t", ["/brokers/topics"]),
        ):
            # Completion has a short timeout, so the first attempts on a busy cluster may return nothing.
            kzlib.wait_for(f"{line} to offer {offered}", lambda: shell(line) == offered)


def test_commands_options_and_configuration_keys(shells):
    for shell in shells:
        for line, offered in (
            ("kz console-", ["console-consumer", "console-producer"]),
            ("kafka-topics.sh --desc", ["--describe"]),
            ("kz console-producer --reader-p", ["--reader-property"]),
            ("kz configs --alter --topic t --add-config retention.", ["retention.bytes", "retention.ms"]),
            ("kz configs --alter --broker 0 --add-config log.cleaner.th", ["log.cleaner.threads"]),
            ("kz configs --alter --user ann --add-config prod", ["producer_byte_rate"]),
            ("kz configs --alter --topic t --delete-config flush.ms,cleanup", ["flush.ms,cleanup.policy"]),
            ("kz config explain tickT", ["tickTime"]),
        ):
            assert sorted(shell(line)) == offered, f"{shell.__name__}: {line}"


def test_options_are_not_offered_where_a_file_is_expected(shells):
    bash = shells[0]
    assert bash("kz delete-records --offset-json-file ") == []
    assert "--offset-json-file" in bash("kz delete-records ")


def test_nothing_is_offered_if_the_cluster_is_unreachable(kz):
    p = kzlib.run(kz, "help", "--candidates", "topics", "--bootstrap-server", "127.0.0.1:1", "--topic", "a", timeout=30)
    assert p.stdout == p.stderr == "" and p.returncode in (0, 3)


def test_servers_from_kz_toml_are_completed_without_escaping(kz, tmp_path):
    """Uses a terminal, because bash splits words at colons and would escape each colon with a backslash."""
    (tmp_path / "kz").symlink_to(kz)
    (tmp_path / "kz.toml").write_text('[contexts.a]\nbootstrap-server = "localhost:19092"\n')
    (tmp_path / "rc").write_text(f"PS1='> '; source <({shlex.quote(kz)} help --bash)\n")
    t = Terminal(
        ["/bin/bash", "--rcfile", tmp_path / "rc", "-i"],
        tmp_path,
        KZ_CONFIG=str(tmp_path / "kz.toml"),
        PATH=f"{tmp_path}:/usr/bin:/bin",
    )
    t.expect("> ")
    t.type("kz topics --bootstrap-server lo\t")
    t.expect("localhost:19092 ")
    t.type("\x15exit\r")  # clears the line first
    t.end()
