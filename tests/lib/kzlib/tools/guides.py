"""Extracts the commands of the guides, and compares their output with the one that is shown.

A fenced `sh` block is one script, and its output is not checked. In a `console` block, each `$ ` line is a command,
followed by its output. The output must match, apart from the amount of whitespace. `...` matches any text, including
several lines. Exported variables and the working directory carry over to the next command.

Options follow the language on the opening fence, where Markdown renderers ignore them:
  skip="REASON"   do not run the block
  status=N        expect this exit status instead of 0
  retry           repeat each command until it passes, because the cluster needs a moment to reach that state
  terminal        run the commands on a terminal, where some of them print more
  background      leave the command running, and wait for the start of its output"""

import dataclasses
import re
import shlex

import kzlib

FENCE = re.compile(r"^```(\w*)([^\n]*)\n(.*?)^```$", re.M | re.S)

# These guides need hosts with systemd and sshd, so tests/deploy runs them. They run in this order, on the same hosts.
DEPLOY_PAGES = ["docs/three-hosts.md", "docs/deploy.md"]
CHINESE_DEPLOY_PAGE = "docs/zh/three-hosts.md"  # on hosts of its own
MIGRATION_PAGE = "docs/migration.md"  # needs Apache's servers, so tests/interop runs it

# Removes what only the tests set. The variables of earlier steps are restored afterwards, from /opt/state.
UNSET = 'unset TMPDIR KRB5RCACHEDIR JDK_JAVA_OPTIONS "${!KZ_@}"'


@dataclasses.dataclass
class Step:
    where: str
    script: str
    output: str
    options: dict
    section: str  # the last heading of the second level


def steps(page):
    """Yields the commands of a page that are not marked with `skip`."""
    text = (kzlib.REPO / page).read_text()
    for block in FENCE.finditer(text):
        language, body = block[1], block[3]
        where = f"{page}:{len(text[: block.start()].splitlines()) + 1}"
        assert language not in ("", "bash", "shell"), (
            f"{where}: mark the block as sh or console, or as text if it has no commands"
        )
        section = ["", *re.findall(r"^## (.*)", FENCE.sub("", text[: block.start()]), re.M)][-1]
        options = dict(option.partition("=")[::2] for option in shlex.split(block[2]))
        assert options.keys() <= {"skip", "status", "retry", "terminal", "background"}, f"{where}: unknown option"
        if "skip" in options:
            assert options["skip"], f"{where}: skip needs a reason"
        elif language == "sh":
            yield Step(where, body, "...", options, section)
        elif language == "console":
            assert body.startswith("$ "), f"{where}: a console block must start with a command"
            for command, output in re.findall(r"^\$ ((?:.*\\\n)*.*\n)((?:(?!\$ ).*\n)*)", body, re.M):
                if "terminal" in options:
                    command = f"NO_COLOR=1 script --quiet --return --command {shlex.quote(command)} /dev/null\n"
                yield Step(where, command, output, options, section)


def matches(shown, actual):
    pattern = ".*".join(re.escape(" ".join(part.split())) for part in shown.split("..."))
    return re.fullmatch(pattern, " ".join(actual.split())) is not None


def check_result(step, status, output):
    """Asserts that a command did what the guide shows. Returns True, for kzlib.wait_for()."""
    wanted = int(step.options.get("status", 0))
    shown = step.output + ("..." if "background" in step.options else "")
    assert status == wanted and matches(shown, output), (
        f"{step.where}\n{step.script}\nexpected status {wanted} and:\n{shown}\ngot status {status} and:\n{output}"
    )
    return True


def run_step(host, step):
    """Runs a step on a host of kzlib.system.hosts, whose /opt/state has the variables and the working directory."""
    # Output goes to a file, because a daemon would keep a pipe open.
    script = f"{UNSET}\nsource /opt/state\nset -e -o pipefail\n{step.script}\n"
    if "background" in step.options:
        host.write("/opt/background", script)
        host.run("bash", "-c", ": > /opt/background.out; bash /opt/background > /opt/background.out 2>&1 &")
    else:
        host.write("/opt/step", script + '{ export -p; echo "cd $PWD"; } > /opt/state\n')

    def check():
        if "background" in step.options:
            result = host.run("cat", "/opt/background.out")
        else:
            # Each step has a new file, because a job that an earlier step started with & still writes to the old one.
            command = "rm -f /opt/out; bash /opt/step > /opt/out 2>&1; status=$?; cat /opt/out; exit $status"
            result = host.run("bash", "-c", command, check=None)
        return check_result(step, result.returncode, result.stdout)

    if step.options.keys() & {"retry", "background"}:
        kzlib.wait_for(step.where, check)
    else:
        check()
