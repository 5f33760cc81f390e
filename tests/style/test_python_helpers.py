"""The Python tests have one helper for each job, and import it in the ordinary way."""

import ast
import collections
import pathlib
import re

import pytest

TESTS = pathlib.Path(__file__).resolve().parents[1]


@pytest.fixture(scope="module")
def modules():
    """The syntax tree of each Python file, by path. rglob() does not follow the symbolic links to kzlib."""
    return {str(path.relative_to(TESTS)): ast.parse(path.read_text()) for path in TESTS.rglob("*.py")}


def duplicate_classes(modules):
    """Returns {name: paths} for the top-level classes that share a name. Classes of tests are not helpers."""
    paths = collections.defaultdict(list)
    for path, tree in modules.items():
        for node in tree.body:
            if isinstance(node, ast.ClassDef) and not node.name.startswith("Test"):
                paths[node.name].append(path)
    return {name: found for name, found in paths.items() if len(found) > 1}


def uses_sys_path(tree):
    return any(
        isinstance(node, ast.Attribute) and node.attr == "path" and getattr(node.value, "id", None) == "sys"
        for node in ast.walk(tree)
    )


def sends_sigstop_without_waiting(tree):
    return any(
        re.fullmatch(r"(os\.kill\(.*, |.*\.send_signal\()signal\.SIGSTOP\)|.*'kill', '-STOP'.*", ast.unparse(node))
        for node in ast.walk(tree)
        if isinstance(node, ast.Call) and getattr(node.func, "attr", None) in ("kill", "send_signal", "run")
    )


def test_class_names_are_unique(modules):
    assert not duplicate_classes(modules), "use the existing class, or choose a name that says what is different"


def test_no_file_changes_the_import_path(modules):
    assert not [path for path, tree in modules.items() if uses_sys_path(tree)], "move shared code to tests/lib/kzlib"


def test_frozen_processes_are_waited_for(modules):
    # The soak test freezes several brokers at once, and allows for any timing.
    found = {path for path, tree in modules.items() if sends_sigstop_without_waiting(tree)}
    assert found <= {"lib/kzlib/process.py", "soak/kafka.py"}, "use Process.kill(signal.SIGSTOP) or kzlib.freeze(pid)"


def test_helpers_are_in_the_package():
    # ssh_hosts.py is a re-export for scripts outside the repository.
    assert [path.name for path in (TESTS / "lib").glob("*.py")] == ["ssh_hosts.py"]


@pytest.mark.parametrize(
    "first, second, rejected", [("Load", "Load", True), ("Load", "ZkLoad", False), ("TestLoad", "TestLoad", False)]
)
def test_rule_for_class_names(first, second, rejected):
    sample = {"a.py": ast.parse(f"class {first}: pass"), "b.py": ast.parse(f"class {second}: pass")}
    assert bool(duplicate_classes(sample)) == rejected


@pytest.mark.parametrize(
    "source, rejected", [("sys.path.insert(0, 'lib')", True), ("sys.path += ['lib']", True), ("os.path.join(a)", False)]
)
def test_rule_for_the_import_path(source, rejected):
    assert uses_sys_path(ast.parse(source)) == rejected


@pytest.mark.parametrize(
    "source, rejected",
    [
        ("os.kill(server.pid, signal.SIGSTOP)", True),
        ("server.p.send_signal(signal.SIGSTOP)", True),
        ("kzlib.run('kill', '-STOP', pid)", True),
        ("server.kill(signal.SIGSTOP)", False),
        ("os.kill(server.pid, signal.SIGCONT)", False),
    ],
)
def test_rule_for_sigstop(source, rejected):
    assert sends_sigstop_without_waiting(ast.parse(source)) == rejected
