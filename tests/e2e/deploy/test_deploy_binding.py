"""The addresses that the servers of a new cluster bind, on a host with two of them."""

import pytest

import kzlib
from kzlib.system import namespaces


@pytest.mark.slow
def test_a_new_cluster_opens_its_ports_only_on_its_address(kz, tmp_path):
    kzlib.run(kz, "deploy", "init", "--local", 1, cwd=tmp_path, check=0)
    with open(tmp_path / "cluster.toml", "a") as file:
        file.write(
            'address = "192.0.2.1"\nzookeeper.admin.serverPort = 8080\nzookeeper.metricsProvider.className = '
            '"org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"\n'
        )
    script = """ip link set lo up; ip address add 192.0.2.1/32 dev lo; ip address add 198.51.100.1/32 dev lo
        "$0" deploy apply --yes >&2; "$0" deploy status >&2; "$0" deploy plan >&2; ss -Hltn"""
    command = namespaces.unshare("-npf", "--mount-proc", "--kill-child", "sh", "-ec", script, kz)
    listening = {line.split()[3] for line in kzlib.run(*command, cwd=tmp_path, check=0).stdout.splitlines()}
    assert {address.rpartition(":")[0] for address in listening} == {"192.0.2.1"}
    assert {f"192.0.2.1:{port}" for port in (2181, 2888, 7000, 8080, 9092)} <= listening
