"""A host boots without one of its disks, which leaves an empty directory that the server can write to."""

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts
from kzlib.deploy.deployed_cluster import unit_name


def test_no_server_starts_on_an_empty_mount_point(binary):
    with ssh_hosts.SshHosts(binary, 1) as hosts:
        host, cluster = hosts["kafka1"], deployed_cluster.Deployment(hosts)
        cluster.tool_options = ["--bootstrap-server", "kafka1:9092"]

        def boot_without(disk):
            host.sh(f"systemctl stop {unit_name('kafka1', 'broker')}; mv {disk} {disk}.away")
            host.sh(f"install -d -o kafka {disk}")
            host.crash()
            host.boot()

        def mount(disk):
            host.sh(f"rmdir {disk}; mv -T {disk}.away {disk}")  # fails unless it is still empty

        def await_record():
            kzlib.wait_for("the record", lambda: cluster.tool("consume", "orders", check=None) == "kept\n")

        cluster.deploy("init", "kafka1")
        cluster.deploy("apply")
        cluster.tool("topics", "create", "orders")
        cluster.tool("produce", "orders", input="kept\n")

        boot_without("/var/lib/kafka")
        kzlib.wait_for("the rejection", lambda: "/var/lib/kafka lacks kz-deploy-kafka.id" in host.journal())
        mount("/var/lib/kafka")
        await_record()  # systemd keeps trying

        boot_without("/var/lib/zookeeper")
        kzlib.wait_for("the rejection", lambda: "Assertion failed" in host.journal())
        mount("/var/lib/zookeeper")
        cluster.deploy("start")

        # As with Apache, the broker serves from its other directories.
        cluster.set("hosts.kafka1", "log-dirs", ["/var/lib/kafka", "/var/lib/disk-2"])
        cluster.deploy("apply", "--yes", "--accept-outage")
        assert "var-lib-disk" in host.unit(unit_name("kafka1", "broker"))["After"]
        boot_without("/var/lib/disk-2")
        await_record()
        assert "disk-2 is missing" in cluster.deploy("apply").output
        cluster.deploy("restart", "--role", "broker", "--yes", "--accept-outage")
        cluster.set("kafka", "socket.request.max.bytes", 50_000_000)
        cluster.deploy("apply", "--yes", "--accept-outage")
        assert not host.sh("ls -A /var/lib/disk-2")
        assert "--new-disk kafka1" in cluster.deploy("status", check=1).output
        cluster.deploy("apply", "--new-disk", "kafka1", "--yes", "--accept-outage")
        cluster.deploy("status")
