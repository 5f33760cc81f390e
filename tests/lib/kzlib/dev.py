"""Runs `kz dev`."""

import pathlib

from kzlib.process import Process, can_connect, free_port, long_timeout_options, run, wait_for


class Dev:
    """`kz dev`: a ZooKeeper server and a broker in one process. Both keep their ports across restarts."""

    def __init__(self, kz, directory, options=(), properties=None, fast_failover=False):
        """fast_failover: for a test that waits until the session of a paused or isolated broker expires."""
        self.kz = kz
        self.dir = pathlib.Path(directory)
        self.data = self.dir / "data"
        self.zk_port = free_port()
        self.port = free_port()
        self.options = list(options)
        if "--brokers" in self.options and not fast_failover:
            # The longest session that its ZooKeeper grants. Its own default is 6 s, which a slow machine can exceed.
            properties = "zookeeper.session.timeout.ms=40000\n" + (properties or "")
        if properties is not None:
            path = self.dir / "server.properties"
            path.write_text(properties)
            self.options += ["--config", str(path)]
        self.process = None
        self.starts = 0

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    @property
    def zookeeper(self):
        return f"127.0.0.1:{self.zk_port}"

    def start(self):
        self.starts += 1
        console = [] if "--ui-port" in self.options else ["--ui-port", 0]  # leaves port 8080 to other tests
        self.process = Process(
            [
                self.kz, "dev", *console, "--data-dir", self.data, "--zookeeper-port", self.zk_port,
                "--port", self.port, *self.options,
            ],
            self.dir / f"dev-{self.starts}.log",
        )  # fmt: skip

        def ready():
            self.process.assert_alive()
            return can_connect(self.port) and "Ctrl-C" in self.process.output()  # the last line of the startup banner

        wait_for(f"kz dev to start (its log: {self.process.log})", ready)
        return self

    def kill(self):
        self.process.kill()
        self.process.p.wait()
        self.process.file.close()

    def stop(self):
        if self.process and self.process.alive():
            self.process.stop()

    def log(self):
        return self.process.output()

    def tool(self, name, *args, **kw):
        server = (
            []
            if any(a in ("--bootstrap-server", "--zookeeper", "--broker-list") for a in args)
            else ["--bootstrap-server", self.bootstrap]
        )
        return run(self.kz, name, *server, *long_timeout_options(name), *args, **kw)

    def create_topic(self, name, partitions=1, *more):
        return self.tool(
            "topics", "--create", "--topic", name, "--partitions", partitions, "--replication-factor", 1, *more, check=0
        )
