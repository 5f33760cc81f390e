"""An ssh_config that is meant for interactive logins or tunnels does not affect `kz deploy`."""

import shlex

import kzlib

SSH_CONFIG = """IgnoreUnknown UseKeychain
Host *
  UseKeychain yes
  RemoteCommand tmux new-session -A
  RequestTTY force
  SessionType none
  StdinNull yes
  ForkAfterAuthentication yes
  PermitLocalCommand yes
  User deployer
"""


def test_the_effective_configuration_runs_a_plain_command(kz, tmp_path):
    config, effective, ssh = tmp_path / "ssh_config", tmp_path / "effective", tmp_path / "ssh"
    config.write_text(SSH_CONFIG)
    # With -G, ssh prints its configuration instead of connecting. The shell keeps kz's pipe open until then, because
    # kz kills a connection that has closed.
    ssh.write_text(f'#!/bin/sh\n({kzlib.require("ssh")} -G "$@" > {shlex.quote(str(effective))})\nexit\n')
    ssh.chmod(0o755)
    (tmp_path / "cluster.toml").write_text(
        f'name = "test"\n[ssh]\noptions = ["-F", "{config}"]\n[kafka]\n"offsets.topic.replication.factor" = 1\n'
        '[hosts."127.0.0.1"]\nbroker-id = 1\nzookeeper-id = 1\n'
    )
    kzlib.run(kz, "deploy", "plan", cwd=tmp_path, env={"PATH": f"{tmp_path}:/usr/bin:/bin"}, check=1)
    settings = dict(line.split(" ", 1) for line in effective.read_text().splitlines())
    expected = {
        "user": "deployer", "remotecommand": None, "requesttty": "false", "sessiontype": "default", "stdinnull": "no",
        "forkafterauthentication": "no", "permitlocalcommand": "no",
    }  # fmt: skip
    assert {key: settings.get(key) for key in expected} == expected
