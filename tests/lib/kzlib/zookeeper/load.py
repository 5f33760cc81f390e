"""A continuous write load for ZooKeeper ensembles, and checks to run afterward."""

import threading
import time

from kazoo.exceptions import BadVersionError, ConnectionLoss, KazooException

import kzlib
from kzlib.zookeeper import zklib


class ZkLoad:
    """Concurrent writers. Each creates numbered znodes, updates a counter with a version check, and deletes every fifth
    znode."""

    def __init__(self, addresses, writers=3, pause=0.002):
        self.pause = pause
        self.stopping = threading.Event()
        self.created, self.deleted, self.counter, self.errors = [], [], [], []
        # The setup does not survive a connection loss, so it must be complete before the test injects a fault.
        self.threads = [
            threading.Thread(target=self.write, args=self.connect(addresses, n), daemon=True) for n in range(writers)
        ]
        for t in self.threads:
            t.start()

    @staticmethod
    def connect(addresses, n):
        """Returns the arguments of write() for writer `n`."""
        c = zklib.client(addresses, connection_retry={"max_tries": -1, "max_delay": 0.2})
        c.ensure_path(f"/load{n}")
        return c, n, c.get(f"/load{n}")[1].version

    def write(self, c, n, version):
        i = 0
        while not self.stopping.is_set():
            i += 1
            path = f"/load{n}/{i:06d}"
            try:
                c.create(path, b"x" * (i % 200))
                self.created.append(path)
                version = c.set(f"/load{n}", str(i).encode(), version=version).version
                self.counter.append((n, version))
                if i % 5 == 0:
                    self.deleted.append(path)  # first, because a delete without a response may have succeeded
                    c.delete(path)
            except ConnectionLoss, BadVersionError:
                # The outcome of this or the previous request is unknown, so read the current version.
                try:
                    version = c.retry(lambda: c.sync(f"/load{n}") and c.get(f"/load{n}"))[1].version
                except KazooException:
                    pass
            except KazooException as e:
                self.errors.append(f"{path}: {e!r}")
                return
            time.sleep(self.pause)
        c.stop()
        c.close()

    def stop(self):
        self.stopping.set()
        for t in self.threads:
            t.join(kzlib.LIMIT)
        assert not self.errors, self.errors
        return self

    def wait_for_progress(self, count=20):
        """Waits until more than `count` further znodes have been created."""
        before = len(self.created)
        kzlib.wait_for("more acknowledged writes", lambda: self.errors or len(self.created) > before + count)
        assert not self.errors, self.errors

    def assert_kept(self, tree):
        """Asserts that no acknowledged write is missing from `tree`, a result of zklib.tree()."""
        self._assert_kept(tree, lambda path: tree[path][2][4])  # stat.version

    def assert_kept_by(self, client):
        """Asserts that no acknowledged write is missing on the server of a kazoo client. Faster than reading the
        tree."""
        parents = [f"/load{n}" for n in range(len(self.threads))]
        paths = {f"{parent}/{name}" for parent in parents for name in client.get_children(parent)}
        self._assert_kept(paths, lambda path: client.exists(path).version)

    def _assert_kept(self, paths, version_of):
        deleted = set(self.deleted)
        lost = [p for p in self.created if p not in paths and p not in deleted]
        assert not lost, f"{len(lost)} of {len(self.created)} acknowledged znodes are lost, starting with {lost[:3]}"
        for n in {n for n, _ in self.counter}:
            assert version_of(f"/load{n}") >= max(v for k, v in self.counter if k == n)


def equal_trees(ensemble):
    ensemble.wait_equal()
    trees = {}
    for sid, m in ensemble.members.items():
        c = zklib.client(m.address)
        c.sync("/")
        trees[sid] = {p: v for p, v in zklib.tree(c).items() if not p.startswith("/zookeeper")}
        c.stop()
        c.close()
    first = next(iter(trees.values()))
    for sid, t in trees.items():
        assert t == first, f"server {sid} differs"
    return first
