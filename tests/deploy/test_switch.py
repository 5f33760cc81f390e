"""Ends the switch between Apache's unit and kz's at each point, and checks what systemd would start at boot. Both
servers are stand-ins."""

import itertools
import pathlib

from kzlib.deploy import deploy_agent
from kzlib.system import systemd_hosts

APACHE, KZ = "kafka.service", "kz-test-node1-broker.service"
UNIT = (
    "[Unit]\nStartLimitIntervalSec=0\n{}\n[Service]\nExecStart=/bin/sleep infinity\n[Install]\n"
    "WantedBy=multi-user.target\n"
)
CURRENT_BINARY = "/opt/install/broker/current/kz"

# Counts down before and after each command that changes something, and kills the step at zero.
SYSTEMCTL = """#!/bin/sh
case $2 in enable | disable | daemon-reload) ;; *) exec /bin/systemctl "$@" ;; esac
count() {
  left=$(($(cat /opt/countdown) - 1))
  echo $left > /opt/countdown
  [ $left != 0 ] || exec kill -KILL $PPID
}
count
/bin/systemctl "$@" && count
"""


def units_started_at_boot(machine):
    return machine.sh(f"""systemctl daemon-reload
                          for unit in {APACHE} {KZ}; do
                            systemctl -q is-enabled $unit || continue
                            systemctl start $unit
                            if systemctl -q is-active $unit; then echo $unit; fi
                            systemctl stop $unit
                          done""").split()


def test_only_the_selected_server_starts_after_an_interrupted_switch(binary):
    with systemd_hosts.SystemdHosts({"node1": "10.9.0.1"}) as machines:
        machine = machines["node1"]
        host = deploy_agent.AgentHost(machine.upload(binary), pathlib.Path("/opt"))
        machine.write(f"/etc/systemd/system/{APACHE}", UNIT.format(""))
        machine.write("/opt/bin/systemctl", SYSTEMCTL)
        machine.sh(f"chmod +x {host.kz} /opt/bin/systemctl; systemctl enable {APACHE}")
        host.adopt_broker("/opt/server.properties", unit=APACHE)
        launcher = machine.lab.argv(
            "nsenter", "--target", machine.init, "--all", "env", f"PATH=/opt/bin:{systemd_hosts.PATH}"
        )
        host.connect(launcher=launcher).call("prepare", members=["node1"], roles=["kZooKeeper", "kBroker"])
        host.upload(deploy_agent.FAKE_SERVER)
        host.agent.call(
            "stage", release={**host.release("kz"), "unit": UNIT.format(f"ConditionPathExists={CURRENT_BINARY}")}
        )

        def select(release, killed_at=0):
            machine.write("/opt/countdown", str(killed_at))
            host.begin("kSelect", release)
            return host.finish()["error"]

        for old, new in ("apache", "kz"), ("kz", "apache"):
            for point in itertools.count(1):
                assert select(old) == ""
                error = select(new, point)
                assert units_started_at_boot(machine) == [KZ if machine.exists(CURRENT_BINARY) else APACHE], (
                    new,
                    point,
                )
                if not error:
                    break
                assert "interrupted" in error
            assert point > 4
        assert not machine.exists(f"/etc/systemd/system/{APACHE}.d")

        assert select("kz") == ""
        host.agent.call("uninstall", **host.uninstall_request("kBroker", False))
        assert units_started_at_boot(machine) == []
        host.agent.close()
