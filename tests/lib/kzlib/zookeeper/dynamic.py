"""Helpers for testing dynamic reconfiguration of ZooKeeper ensembles."""

import base64
import hashlib
import pathlib

from kazoo.client import KazooClient

import kzlib
from kzlib.zookeeper.ensemble import Ensemble, Member, free_ports, long_timeouts

SUPER = "super:test"
DIGEST = base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode()
EXTRA = f"reconfigEnabled=true\nDigestAuthenticationProvider.superDigest=super:{DIGEST}\n"


def administrator(addresses):
    c = KazooClient(hosts=addresses, timeout=kzlib.LONG_TIMEOUT_MS / 1000, auth_data=[("digest", SUPER)])
    c.start(kzlib.LIMIT)
    return c


def members_of(text):
    """Parses a dynamic configuration into {'server.1': 'host:q:e:role;client', ..., 'version': int}."""
    if isinstance(text, bytes):
        text = text.decode()
    out = dict(line.split("=", 1) for line in text.splitlines() if line)
    if "version" in out:
        out["version"] = int(out["version"], 16)
    return out


class Dynamic(Ensemble):
    """An ensemble whose server.N lines include the client port, as dynamic reconfiguration requires."""

    def __init__(self, kz, directory, kinds, observers=(), extra=EXTRA, tick_ms=500):
        super().__init__(kz, directory, kinds, observers, extra, tick_ms)
        self.lines = {}
        for sid, m in self.members.items():
            line = next(li for li in m.config.read_text().splitlines() if li.startswith(f"server.{sid}="))
            host, quorum, election, *_ = line.split("=", 1)[1].split(":")
            role = "observer" if sid in observers else "participant"
            self.lines[sid] = f"{host}:{quorum}:{election}:{role};127.0.0.1:{m.port}"
        for sid, m in self.members.items():
            self.write_config(sid, list(self.lines), extra, tick_ms)

    def write_config(self, sid, known, extra=EXTRA, tick_ms=500):
        m = self.members[sid]
        m.config.write_text(
            f"# as the administrator wrote it\n{long_timeouts(tick_ms)}"
            f"dataDir={m.data}\ndataLogDir={m.log_dir}\n"
            f"4lw.commands.whitelist=*\nadmin.enableServer=false\n"
            + "".join(f"server.{k}={self.lines[k]}\n" for k in known)
            + extra
        )

    def join(self, sid, kind="kz", role="participant", known=None):
        """Starts a new server that is not yet a member. Its configuration lists itself and the servers in `known`
        (default: all)."""
        client, quorum, election = free_ports(3)
        m = Member(self, sid, kind, self.dir / f"zookeeper{sid}", client)
        m.data.mkdir()
        m.log_dir.mkdir()
        (m.data / "myid").write_text(f"{sid}\n")
        self.members[sid] = m
        self.lines[sid] = f"127.0.0.1:{quorum}:{election}:{role};127.0.0.1:{client}"
        known = known or [k for k in self.members if k != sid]
        tick_ms = next(
            int(li.split("=")[1])
            for li in self.members[known[0]].config.read_text().splitlines()
            if li.startswith("tickTime=")
        )
        self.write_config(sid, known + [sid], tick_ms=tick_ms)
        return m.start()

    def line(self, sid):
        return f"server.{sid}={self.lines[sid]}"

    def files(self, sid):
        """Returns the configuration on disk: (static settings, dynamic file contents, version)."""
        m = self.members[sid]
        static = dict(li.split("=", 1) for li in m.config.read_text().splitlines() if "=" in li and li[0] != "#")
        path = pathlib.Path(static["dynamicConfigFile"])
        return static, path.read_text(), int(path.name.rsplit(".", 1)[1], 16)

    def wait_config(self, version, sids=None):
        def everywhere():
            for sid in sids or [s for s, m in self.members.items() if m.running()]:
                try:
                    if self.files(sid)[2] != version:
                        return False
                except KeyError, FileNotFoundError:
                    return False
            return True

        kzlib.wait_for(f"configuration {version:x} on disk", everywhere)


def close(c):
    c.stop()
    c.close()
