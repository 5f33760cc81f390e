"""Checks the dependency rules of docs/internals/architecture.md against the #include lines. Needs no build."""

import collections
import graphlib
import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): path.read_text()
    for top in ("core", "storage", "net", "cmd")
    for path in sorted((REPO / top).rglob("*"))
    if path.suffix in (".h", ".cc") and "node_modules" not in path.parts
}
del SOURCES["core/precompiled.h"]  # a list for the build, which no source includes
INCLUDES = [(path, header) for path, text in SOURCES.items() for header in re.findall(r'^#include "(.+)"', text, re.M)]
SYSTEM_INCLUDES = [
    (path, header) for path, text in SOURCES.items() for header in re.findall(r"^#include <(.+)>", text, re.M)
]

# The layers that each layer may include, directly or through those listed. A file belongs to the longest matching
# layer.
LAYERS = {
    "core/base": [],
    "core/text": ["core/base"],
    "core/findings": ["core/text"],
    "core/bytes": ["core/text"],
    "core/jmx": ["core/text"],
    "core/tls": ["core/bytes"],
    "core/sasl": ["core/bytes"],
    "core/kafka": ["core/bytes"],
    "core/record_schema": ["core/kafka"],
    "core/ports": ["core/kafka", "core/findings"],
    "core/log_state": ["core/ports"],
    "core/config": ["core/ports"],
    "core/zk": ["core/tls", "core/sasl", "core/jmx"],
    "core/zk_election": ["core/zk"],
    "core/zab": ["core/zk_election"],
    "core/client": ["core/ports", "core/zk"],
    "core/admin": ["core/client", "core/config"],
    "core/admin/browse": ["core/admin"],
    "core/admin/partitions": ["core/admin"],
    "core/broker": ["core/client", "core/config", "core/log_state"],
    "storage": ["core/log_state", "core/zk"],
    "net": ["core/ports", "core/zab"],
    "cmd": ["core/admin/browse", "core/admin/partitions", "core/broker", "core/record_schema", "storage", "net"],
}

# The folders of kz deploy that each of them may include. Its command line, in cmd/deploy itself, may include all.
DEPLOY_FOLDERS = {
    "model": [],
    "planning": ["model"],
    "system": ["model"],
    "transport": ["model", "system"],
    "agent": ["model", "planning", "system"],
    "operations": ["model", "planning"],
    "backup": ["model", "operations", "planning", "system"],
}

# Headers that take seconds to compile stay in one place.
HEAVY_HEADERS = {
    "boost/asio": "net/",
    "boost/beast": "net/http/",
    "spdlog/": "cmd/process/logging.cc",
    "CLI/": "cmd/cli/",
    "toml++/": ("cmd/cli/", "cmd/deploy/spec_syntax.h"),
    "google/protobuf/": "core/record_schema/protobuf",
    "re2/": ("core/admin/browse/record_filter.cc", "core/kafka/topic_regex.cc", "core/jmx/pattern.cc"),
    "yaml.h": "core/jmx/yaml.cc",
}
BANNED_IN_CORE = {
    "thread", "filesystem", "fstream", "iostream", "random", "unistd.h", "fcntl.h", "sys/socket.h", "netinet/in.h",
    "sys/epoll.h", "sys/stat.h", "pthread.h",
}  # fmt: skip
# net/ and storage/ share this header, so it must be in core/. Code that does no I/O may not include it.
FILE_DESCRIPTOR = "core/base/file_descriptor.h"


def layer_of(path):
    layers = [layer for layer in LAYERS if path.startswith(layer + "/")]
    assert layers, f"{path} belongs to no layer"
    return max(layers, key=len)


def reachable(layer):
    return {layer}.union(*(reachable(lower) for lower in LAYERS[layer]))


def folder_of(path):
    return path.rpartition("/")[0]


def test_each_layer_includes_only_lower_layers():
    assert [
        f"{path} includes {header}" for path, header in INCLUDES if layer_of(header) not in reachable(layer_of(path))
    ] == []


@pytest.mark.parametrize("parent", sorted({str(p) for path in SOURCES for p in pathlib.PurePath(path).parents} - {"."}))
def test_no_include_cycle_inside_a_folder(parent):
    """The nodes are the subfolders and the modules (a header and its .cc file) of one folder."""

    def node(path):
        return re.sub(r"\.(h|cc)$", "", path.removeprefix(parent + "/").partition("/")[0]) + "/" * (
            folder_of(path) != parent
        )

    def is_private_helper(path, header):
        """A .cc file may use a helper in its folder that needs its header, except where the large parts are wired
        together."""
        return (
            path.endswith(".cc")
            and folder_of(path) == folder_of(header) == parent
            and parent not in ("cmd", "core/broker")
        )

    edges = collections.defaultdict(dict)
    for path, header in INCLUDES:
        if path.startswith(parent + "/") and header.startswith(parent + "/") and node(path) != node(header):
            if not is_private_helper(path, header):
                edges[node(path)][node(header)] = f"{path} includes {header}"
    try:
        graphlib.TopologicalSorter(edges).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1]
        pytest.fail("\n".join(edges[a][b] for b, a in zip(cycle, cycle[1:])), pytrace=False)


def test_no_command_is_another_commands_library():
    """Kafka's tools share code through core/admin and cmd/kafka/common, ZooKeeper's through cmd/zookeeper/common."""

    def command_folder(path):
        return re.match(r"cmd/(kafka|zookeeper)/(?!common/)\w+/", path)

    def forbidden(path, header):
        if command_folder(header):
            return folder_of(path) not in ("cmd", folder_of(header))
        return re.match(r"cmd/kafka/\w+/", path) and header.startswith(("cmd/server/", "cmd/zookeeper/"))

    assert [f"{path} includes {header}" for path, header in INCLUDES if forbidden(path, header)] == []


def test_only_kz_dev_embeds_the_console():
    """The console and kz doctor share code through cmd/checks."""
    users = {"cmd/ui/": ("cmd/ui/", "cmd/dev/dev_console.", "cmd/table.cc"), "cmd/dev/": ("cmd/dev/", "cmd/table.cc")}
    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        for folder, allowed in users.items()
        if header.startswith(folder) and not path.startswith(allowed)
        if not (path.startswith("cmd/dev/") and header.startswith("cmd/ui/api/common/"))  # it implements /api/dev
    ] == []
    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        if path.startswith(("cmd/ui/", "cmd/checks/")) and header.startswith("cmd/doctor/")
    ] == []


@pytest.mark.parametrize("hook", ["BrokerHooks", "ClientHooks", "SocketGate"])
def test_only_kz_dev_implements_the_hooks_for_faults(hook):
    """No server includes cmd/dev (see above), so no setting or request can inject a fault into one."""
    derived = re.compile(rf"\b(?:class|struct)\b[^;{{(]*\s:\s[^;{{]*\b{hook}\b")
    assert {"/".join(path.split("/")[:2]) for path, text in SOURCES.items() if derived.search(text)} == {"cmd/dev"}


def test_each_folder_of_kz_deploy_includes_only_lower_folders():
    def part(path):
        return path.split("/")[2]

    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        if folder_of(path).startswith("cmd/deploy/")
        and header.startswith("cmd/deploy/")
        and part(header) not in (part(path), *DEPLOY_FOLDERS[part(path)])
    ] == []


def test_deployment_planning_does_no_io():
    pure = ("cmd/deploy/model/", "cmd/deploy/planning/")
    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        if path.startswith(pure)
        and (
            header == FILE_DESCRIPTOR
            or not header.startswith((*pure, "core/", "cmd/checks/", "cmd/certificates/descriptions.h"))
        )
    ] == []
    assert [
        f"{path} includes <{header}>"
        for path, header in SYSTEM_INCLUDES
        if path.startswith(pure) and header in BANNED_IN_CORE
    ] == []
    assert [
        path
        for path, text in SOURCES.items()
        if path.startswith(pure) and re.search(r"_clock::now|getenv|\bf?printf\(", text)
    ] == []


def test_servers_know_no_command_line_or_terminal():
    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        if path.startswith("cmd/server/") and header.startswith(("cmd/cli/", "cmd/terminal/"))
    ] == []


def test_no_command_builds_a_wire_request():
    """cmd/dev/clients is on the server's side: it only decodes the requests that the brokers of kz dev receive."""
    assert [
        f"{path} includes {header}"
        for path, header in INCLUDES
        if path.startswith(("cmd/kafka/", "cmd/checks/", "cmd/doctor/", "cmd/dev/", "cmd/ui/"))
        and not path.startswith("cmd/dev/clients/")
        and header.startswith(("core/kafka/message/", "core/kafka/kraft/"))
    ] == []


def test_core_has_no_sockets_files_threads_or_clocks():
    assert [
        f"{path} includes <{header}>"
        for path, header in SYSTEM_INCLUDES
        if path.startswith("core/")
        and (header in BANNED_IN_CORE or (header == "mutex" and path != "core/base/mutex.h"))
        and (path, header) != (FILE_DESCRIPTOR, "unistd.h")
    ] == []
    assert [path for path, header in INCLUDES if path.startswith("core/") and header == FILE_DESCRIPTOR] == []
    # The precompiled header declares these for every source, so a use needs no #include line.
    banned_names = r"_clock::now|random_device|std::(j?thread|this_thread|async|filesystem|[io]?fstream|mutex)\b"
    assert [
        f"{path} uses {match[0]}"
        for path, text in SOURCES.items()
        if path.startswith("core/") and (match := re.search(banned_names, text))
        if not (match[0] == "std::mutex" and path in ("core/base/mutex.h", "core/base/cond_var.h"))
    ] == []


def test_heavy_headers_stay_in_one_place():
    assert [
        f"{path} includes <{header}>"
        for path, header in SYSTEM_INCLUDES
        for prefix, place in HEAVY_HEADERS.items()
        if header.startswith(prefix) and not path.startswith(place)
    ] == []


def test_headers_are_guarded_and_no_markers_are_left():
    assert [
        path for path, text in SOURCES.items() if path.endswith(".h") and "\n#pragma once\n" not in "\n" + text
    ] == []
    assert [path for path, text in SOURCES.items() if re.search(r"\b(TODO|FIXME|XXX|HACK)\b", text)] == []


def test_no_two_files_define_the_same_class():
    """The linker silently keeps one copy of each inline function, such as an implicit destructor."""
    files = collections.defaultdict(set)
    for path, text in SOURCES.items():
        namespaces = []
        for line in text.splitlines():
            if opened := re.fullmatch(r"namespace ?([\w:]*) \{", line):
                namespaces.append(opened[1])
            elif line.startswith("}  // namespace"):
                namespaces.pop()
            elif "" not in namespaces and (defined := re.match(r"(?:class|struct) (\w+)( final)?( : [^;]*)? \{", line)):
                files["::".join([*namespaces, defined[1]])].add(path)
    assert {name: paths for name, paths in files.items() if len(paths) > 1} == {}
