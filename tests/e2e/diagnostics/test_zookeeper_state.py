"""Every command and the console draw the same conclusion from a ZooKeeper server's state."""

import json
import socket

import pytest

import kzlib
from kzlib.tools import console
from kzlib.zookeeper.ensemble import Ensemble


@pytest.fixture(scope="module")
def read_only(kz, tmp_path_factory):
    """The only running server of an ensemble of three."""
    directory = tmp_path_factory.mktemp("ensemble")
    with Ensemble(kz, directory, {1: "kz", 2: "kz", 3: "kz"}, extra="readonlymode.enabled=true\n") as ensemble:
        ensemble.start().wait_serving()
        ensemble[2].kill()
        ensemble[3].kill()
        kzlib.wait_for("read-only mode", lambda: ensemble[1].mode() == "read-only")
        yield ensemble[1]


def test_doctor_reports_that_a_read_only_server_has_no_quorum(kz, read_only):
    result = kzlib.run(kz, "doctor", read_only.address, "-o", "json", check=1)
    assert ["has no quorum" in finding["finding"] for finding in json.loads(result.stdout)] == [True]


def test_a_read_only_server_is_live_but_not_ready(kz, read_only, tmp_path):
    generated = tmp_path / f"kz-zookeeper-{socket.gethostname()}"
    generated.mkdir()
    (generated / "kz-health.properties").write_text(f"zookeeper={read_only.address}\n")
    env = {"TMPDIR": str(tmp_path), "KZ_ROLE": "zookeeper"}
    assert kzlib.run(kz, "container", "live", env=env, check=0).stdout == "zookeeper: live\n"
    assert "not part of a quorum" in kzlib.run(kz, "container", "health", env=env, check=1).stdout


def test_apaches_script_prints_the_mode_of_a_read_only_server(kz, read_only, tmp_path):
    config = tmp_path / "zoo.cfg"
    config.write_text(f"dataDir={tmp_path}\nclientPortAddress=127.0.0.1\nclientPort={read_only.port}\n")
    assert kzlib.run(kz, "zk-server", "status", config, check=0).stdout.endswith("Mode: read-only\n")


def test_the_console_lists_a_server_with_two_names_once(kz, read_only, tmp_path):
    toml = f'[contexts.zk]\nzookeeper = "{read_only.address},localhost:{read_only.port}"\n'
    with console.Console(kz, tmp_path, toml=toml) as ui:
        servers = ui.api("zk").get("zookeeper")["servers"]
    assert [(server["address"], server["mode"]) for server in servers] == [(read_only.address, "read-only")]
