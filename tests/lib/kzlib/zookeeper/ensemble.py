"""Test ensembles of kz servers, Apache ZooKeeper servers, or a mix of both."""

import contextlib
import pathlib
import signal

import kzlib
from kzlib.apache import ANY_SESSION_TIMEOUT
from kzlib.zookeeper.zkwire import ZkConnection

# For a test that waits until a paused or disconnected server is dropped.
SHORT_SYNC_LIMIT = "syncLimit=10\n"


def long_timeouts(tick_ms):
    """Returns the lines of a zoo.cfg with which a slow server stays in the ensemble, and a slow client keeps its
    session."""
    ticks = kzlib.LONG_TIMEOUT_MS // tick_ms
    # initLimit is shorter, because a leader that loses its voters during an election waits that long before the next.
    return f"tickTime={tick_ms}\ninitLimit={ticks // 2}\nsyncLimit={ticks}\n{ANY_SESSION_TIMEOUT}"


def free_ports(n):
    return [kzlib.free_port() for _ in range(n)]


class Member:
    def __init__(self, ensemble, sid, kind, directory, client_port):
        self.ensemble, self.sid, self.kind = ensemble, sid, kind
        self.dir = pathlib.Path(directory)
        self.dir.mkdir(parents=True)
        self.data = self.dir / "zkdata"
        self.log_dir = self.dir / "zkdatalog"
        self.port = client_port
        self.config = self.dir / f"zoo{sid}.cfg"
        self.process = None
        self.starts = 0

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def start(self):
        self.starts += 1
        if self.kind == "kz":
            argv = [self.ensemble.kz, "zk-server", "start-foreground", self.config]
        else:
            argv = [
                *kzlib.Jvm.command("256M"),
                *self.ensemble.jvm,
                "-Dzookeeper.admin.enableServer=false",
                "-Dzookeeper.4lw.commands.whitelist=*",
                "-cp",
                kzlib.zookeeper_classpath(self.kind),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                self.config,
            ]
        self.process = kzlib.Process(argv, self.dir / f"{self.kind}-{self.starts}.log")
        return self

    def kill(self, sig=signal.SIGKILL):
        self.process.kill(sig)
        if sig == signal.SIGKILL:
            self.process.p.wait()
            self.process.file.close()

    def stop(self):
        if self.process and self.process.alive():
            self.process.stop()

    def running(self):
        return self.process is not None and self.process.alive()

    def srvr(self, key):
        for line in kzlib.four_letter(self.port, "srvr").splitlines():
            if line.startswith(key + ":"):
                return line.split(":", 1)[1].strip()
        return None

    def mode(self):
        self.process.assert_alive()
        return self.srvr("Mode")


class Ensemble:
    """A ZooKeeper ensemble on this machine.

    kinds: {server id: "kz", "apache", or an older release such as "apache-3.5.7"}.
    observers: the ids of the servers that are observers.
    jvm: additional JVM flags for Apache servers.
    hosts: {server id: address}, for servers that do not use 127.0.0.1."""

    def __init__(self, kz, directory, kinds, observers=(), extra="", tick_ms=500, jvm=(), hosts=None):
        self.kz = kz
        self.jvm = jvm
        self.tick_ms = tick_ms
        self.dir = pathlib.Path(directory)
        ports = free_ports(3 * len(kinds))
        lines = []
        self.members = {}
        for n, (sid, kind) in enumerate(kinds.items()):
            client, quorum, election = ports[3 * n : 3 * n + 3]
            host = (hosts or {}).get(sid, "127.0.0.1")
            lines.append(f"server.{sid}={host}:{quorum}:{election}" + (":observer" if sid in observers else ""))
            self.members[sid] = Member(self, sid, kind, self.dir / f"zookeeper{sid}", client)
        for sid, m in self.members.items():
            m.data.mkdir()
            m.log_dir.mkdir()
            (m.data / "myid").write_text(f"{sid}\n")
            m.config.write_text(
                f"{long_timeouts(tick_ms)}dataDir={m.data}\ndataLogDir={m.log_dir}\n"
                f"clientPort={m.port}\n4lw.commands.whitelist=*\nadmin.enableServer=false\n"
                + ("peerType=observer\n" if sid in observers else "")
                + "\n".join(lines)
                + f"\n{extra}"
            )

    def __getitem__(self, sid):
        return self.members[sid]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for m in self.members.values():
            if m.running():
                m.process.kill(signal.SIGKILL)
        for m in self.members.values():
            if m.process:
                m.process.p.wait()

    @property
    def addresses(self):
        return ",".join(m.address for m in self.members.values())

    def start(self, *sids):
        for sid in sids or self.members:
            self.members[sid].start()
        return self

    def modes(self):
        return {sid: m.mode() for sid, m in self.members.items() if m.running()}

    def wait_serving(self):
        """Waits until all running servers are serving and exactly one is the leader. Returns the leader's id."""

        def ready():
            modes = self.modes()
            leaders = [sid for sid, mode in modes.items() if mode == "leader"]
            return modes if len(leaders) == 1 and None not in modes.values() else None

        modes = kzlib.wait_for("an ensemble with a leader", ready)
        return next(sid for sid, mode in modes.items() if mode == "leader")

    def wait_equal(self):
        """Waits until all running servers have the same last zxid."""

        def equal():
            zxids = {m.srvr("Zxid") for m in self.members.values() if m.running()}
            if None in zxids:
                return False
            # A new leader reports its epoch with the counter 0. The others report the epoch only after a transaction.
            if len(zxids) > 1 and max(int(zxid, 16) for zxid in zxids) & 0xFFFFFFFF == 0:
                port = next(m.port for m in self.members.values() if m.running())
                with contextlib.closing(ZkConnection(port)) as session:
                    session.call("closeSession")
            return len(zxids) == 1

        kzlib.wait_for("equal zxids on all servers", equal)
