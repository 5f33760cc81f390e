"""Compares kz's tools with Apache Kafka's by running the same command lines, against both an Apache broker and a kz
broker.

Each file in tools/ is a table of command lines. To cover a new tool, add a file. The first word of a line selects the
action:

  $ TOOL ARGS        run both tools; exit status, stdout and stderr must be equal
  ~ TOOL ARGS        like $, but ignore the order of lines
  | TEXT <- TOOL ..  like $, but send SIGTERM when the output contains TEXT; repeated lines are ignored
  - TOOL ARGS < A B  setup: run kz's tool, with one line of input for each word after <
  ? TEXT <- TOOL ..  wait until the output of kz's tool contains TEXT
  & TOOL ARGS        run kz's tool in the background until the end of the table
  + FILE LINE...     write a file with one line for each word
  = REGEX -> TEXT    until the end of the table, replace REGEX in both outputs; for a difference that
                     docs/reference/differences.md lists
  release 2.7.1      use the Apache tools of this release; `release` alone returns to 3.9.1, which kz reports

$B is the broker, $Z is ZooKeeper and $T is a temporary directory. $X is different for the two tools, so that each has
its own topics and groups (`--topic t-$X`). Before the comparison, $X, ids, local addresses and times are masked. Stack
frames, option lists in usage texts and kz's hints are removed."""

import pathlib
import re
import signal
import subprocess
import time

import pytest

import kzlib
from kzlib.tools import printed

HERE = pathlib.Path(__file__).parent / "tools"
WITHOUT_OPTIONS = ["e2e-latency", "kafka-server-start"]


class ToolTarget:
    def __init__(self, bootstrap, zookeeper):
        self.bootstrap, self.zookeeper = bootstrap, zookeeper


@pytest.fixture(scope="module", params=["apache", "kz"])
def broker(request, tmp_path_factory):
    if request.param == "kz":
        dev = request.getfixturevalue("dev")
        yield ToolTarget(dev.bootstrap, dev.zookeeper)
        return
    directory = tmp_path_factory.mktemp("apache")
    zk = kzlib.ApacheZooKeeper(directory).wait_ready()
    server = kzlib.ApacheBroker(kzlib.KAFKA_RELEASE, directory, zk.address).wait_ready()
    yield ToolTarget(server.bootstrap, zk.address)
    server.kill()
    zk.kill()


class Side:
    """The state for one of the two tools: its value of $X and its directory."""

    def __init__(self, word, directory, broker):
        self.word, self.directory = word, directory
        self.replacements = []
        directory.mkdir()
        self.values = {"$B": broker.bootstrap, "$Z": broker.zookeeper, "$T": str(directory), "$X": word}

    def words(self, line):
        return printed.words(line, self.values)

    def lines(self, text):
        lines = printed.lines(text.replace(str(self.directory), "$T").replace(self.word, "X" * len(self.word)))
        text = "".join(line + "\n" for line in lines)
        for pattern, replacement in self.replacements:
            text = re.sub(pattern, replacement, text, flags=re.M)
        return text.splitlines()


def run_until(text, argv, directory):
    """Like kzlib.run(), but sends SIGTERM when the output contains `text`."""
    out, err = directory / "stdout", directory / "stderr"
    with (
        open(out, "wb") as stdout,
        open(err, "wb") as stderr,
        subprocess.Popen(list(map(str, argv)), stdout=stdout, stderr=stderr) as p,
    ):
        try:
            kzlib.wait_for(f"{text} in the output of {argv}", lambda: text in out.read_text() or p.poll() is not None)
            p.terminate()
            p.wait(kzlib.LIMIT)
        finally:
            p.kill()
    once = [
        "".join(dict.fromkeys(re.sub(r"^[-\d]+ [:,\d]+(?=: )", "[time]", f.read_text(), flags=re.M).splitlines(True)))
        for f in (out, err)
    ]
    # exit status as a shell reports it
    return subprocess.CompletedProcess(argv, 143 if p.returncode == -signal.SIGTERM else p.returncode, *once)


def wait_for_leaders(kz, create):
    """Waits for a new topic's leaders. Apache's controller responds before the metadata has propagated."""
    describe = [
        "topics",
        "--bootstrap-server",
        create[create.index("--bootstrap-server") + 1],
        "--describe",
        "--topic",
        create[create.index("--topic") + 1],
    ]

    def led():
        text = kzlib.run(kz, *describe, check=0).stdout
        return text.count("\tLeader: 0\t") == text.count("\tPartition: ") > 0

    kzlib.wait_for(f"leaders: {describe}", led)


def apache_options(java, main, *sub_command):
    """Yields (subcommand, option) for each option in the --help of an Apache tool and of its subcommands."""
    p = java.run(main, *sub_command, "--help")
    text = p.stdout + p.stderr
    if "\noptional arguments:" not in text:  # joptsimple: the options are in the first column
        yield from (((), option) for option in re.findall(r"^(?:\* )?(--\w[\w.-]*)", text, re.M))
        return

    for line in re.findall(r"^  -\S.*?(?=  |$)", text, re.M):
        yield from ((sub_command, option) for option in re.findall(r"(?:^  |, )(--?\w[\w.-]*)", line))
    if not sub_command:
        for name in re.findall(r"^    (\w[\w-]*)(?:  |$)", text, re.M):
            yield from apache_options(java, main, name)


def knows_option(kz, main, sub_command, option):
    """Passes the option before one that does not exist, so that nothing runs. The error must not be about the first."""
    p = kzlib.run(kz, main, *sub_command, option, "--no-such-option", "--no-such-option")  # one may become its value
    error = "".join(p.stderr.split())  # argparse4j wraps lines
    rejections = f"{option.lstrip('-')}isnotarecognized", f"unrecognizedarguments:'{option}'", "invalidchoice"
    return not any(text in error for text in rejections)


def test_options_of_apache_are_known(kz, java, classes):
    names = kzlib.run(kz, "help", "--names", check=0).stdout.splitlines()
    scripts = [line.split()[0] for line in names if re.search(r" (kafka|zookeeper-security)-\S+\.sh\b", line)]
    tools = [tool for tool in scripts if tool not in WITHOUT_OPTIONS and classes(kzlib.KAFKA_RELEASE, tool)]
    assert len(tools) >= 27, tools

    unknown = []
    for tool in tools:
        main = classes(kzlib.KAFKA_RELEASE, tool)
        options = set(apache_options(java(kzlib.KAFKA_RELEASE), main))
        assert len(options) > 2 and not knows_option(kz, main, (), "--of-no-release"), tool
        for sub_command, option in sorted(options):
            if option not in ("-h", "--help", "--version") and not knows_option(kz, main, sub_command, option):
                unknown.append(" ".join([tool, *sub_command, option]))
    assert not unknown


@pytest.mark.parametrize("path", sorted(HERE.glob("*.txt")), ids=lambda p: p.stem)
def test_same_as_apache(kz, broker, java, classes, path, tmp_path):
    stamp = f"{time.time_ns() // 1000 % 10**9:09}"
    sides = [Side("a" + stamp, tmp_path / "a", broker), Side("k" + stamp, tmp_path / "k", broker)]
    release = kzlib.KAFKA_RELEASE
    running = []
    wrong = []
    try:
        for number, line in enumerate(path.read_text().splitlines(), 1):
            kind, _, rest = line.partition(" ")
            if kind in ("$", "~", "|"):
                text, _, command = rest.rpartition(" <- ")
                results = []
                for side in sides:
                    tool, *args = side.words(command)
                    main = classes(release, tool)
                    if kind == "|":
                        p = run_until(
                            text,
                            kzlib.java_command(release, main, *args) if side is sides[0] else [kz, main, *args],
                            side.directory,
                        )
                    else:
                        p = java(release).run(main, *args) if side is sides[0] else kzlib.run(kz, main, *args)
                    output = [side.lines(p.stdout), side.lines(p.stderr)]
                    others = sides[1 - sides.index(side)].word
                    output = [[l.replace(others, "X" * len(others)) for l in lines] for lines in output]
                    results.append(
                        [
                            p.returncode,
                            *(sorted(l.strip() for l in lines) if kind == "~" else lines for lines in output),
                        ]
                    )
                if results[0] != results[1]:
                    wrong.append(
                        f"{path.name}:{number}: {rest}"
                        + "".join(
                            f"\n  {what}\n    Apache {a}\n    kz     {k}"
                            for what, a, k in zip(("status", "stdout", "stderr"), *results)
                            if a != k
                        )
                    )
            elif kind == "-":
                command, _, given = rest.partition(" < ")
                for side in sides:
                    kzlib.run(kz, *side.words(command), input="".join(w + "\n" for w in side.words(given)), check=0)
                    if command.startswith("topics ") and "--create" in command:
                        wait_for_leaders(kz, side.words(command))
            elif kind == "?":
                text, _, command = rest.partition(" <- ")
                for side in sides:
                    kzlib.wait_for(
                        f"{text} in the output of {command}",
                        lambda side=side: " ".join(side.words(text)) in kzlib.run(kz, *side.words(command)).stdout,
                    )
            elif kind == "&":
                running += [kzlib.Process([kz, *side.words(rest)], side.directory / f"{number}.log") for side in sides]
            elif kind == "+":
                for side in sides:
                    name, *lines = side.words(rest)
                    pathlib.Path(name).write_text("".join(l + "\n" for l in lines))
            elif kind == "=":
                for side in sides:
                    side.replacements.append(re.fullmatch("(.*) -> ?(.*)", rest).groups())
            elif kind == "release":
                release = rest or kzlib.KAFKA_RELEASE
            else:
                assert kind in ("#", ""), f"{path.name}:{number}: {line}"
    finally:
        for process in running:
            process.kill()
            process.p.wait()
            process.file.close()
    assert not wrong, "\n".join(wrong)
