"""Compares the outcome of an outage script with its outcome on a cluster of Apache Kafka brokers."""

import collections
import contextlib
import dataclasses
import fcntl
import hashlib
import json
import pathlib
import warnings

import kzlib
from kzlib.scenarios import outages

APACHE = "3.9.1"
RUNS = 3
CACHE = kzlib.REPO / "build" / "outages"
FAST_JVM = ["-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-XX:-UsePerfData", "-Xms128M"]


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()[:16]


@contextlib.contextmanager
def cache_entry(path):
    """Yields None if `path` exists, or else a temporary path that the caller must write. Other processes wait for
    it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        temporary = None if path.exists() else path.with_suffix(".new")
        yield temporary
        if temporary:
            temporary.rename(path)


def fast_jvm(kz, directory):
    """Returns JVM flags that shorten the start of Apache's broker. The first call records the classes that it loads."""
    archive = CACHE / f"{digest(kzlib.run('java', '-version').stderr + kzlib.kafka_classpath(APACHE))}.jsa"
    with cache_entry(archive) as new:
        if new:
            jvm = [*FAST_JVM, f"-XX:ArchiveClassesAtExit={new}"]
            with contextlib.closing(outages.OutageRun(kz, directory, (APACHE, "kz", "kz"), jvm=jvm)) as run:
                run.play("stop 1; start 1")
                run.stop(0)
    return [*FAST_JVM, f"-XX:SharedArchiveFile={archive}"]


def apache_outcome(kz, directory, script, number, jvm, min_isr):
    """Returns the outcome of Apache's run `number`. It is recorded, and stays valid until outages.py changes."""
    name = f"{digest(script)}-min-isr-{min_isr}-run-{number}.json"
    path = CACHE / digest(APACHE + pathlib.Path(outages.__file__).read_text()) / name
    with cache_entry(path) as new:
        if new:
            outcome = outages.play(kz, directory, script, implementations=[APACHE] * 3, jvm=jvm, min_isr=min_isr)
            for log in directory.glob("run-*/*.log"):  # an additional failure could excuse kz in all later runs
                assert "Session expired." not in log.read_text(), f"the machine is too busy for Apache's broker: {log}"
            new.write_text(json.dumps(dataclasses.asdict(outcome), default=sorted))
    return outages.OutageOutcome(**{name: set(map(tuple, s)) for name, s in json.loads(path.read_text()).items()})


def disadvantages(ours, apaches):
    """Describes what is worse in the outcome `ours`. The text is empty if nothing is."""

    def describe(what, pairs):
        names = collections.defaultdict(list)
        for number, name in sorted(pairs):
            names[number].append(name)
        return "; ".join(f"{what} {number} of {' '.join(names[number])}" for number in names) or "none"

    offline = ours.offline - ours.excused_offline - apaches.offline
    lost = (ours.lost - ours.excused_lost) & (apaches.acknowledged - apaches.lost)
    return f"offline: {describe('check', offline)}. lost: {describe('write', lost)}" if offline or lost else ""


def assert_not_worse(kz, directory, script, implementations, jvm, min_isr):
    """Fails if the cluster is worse than Apache's in each of three runs of both, since outcomes can depend on timing.
    Warns if it is worse in fewer. Apache's cluster is not needed if ours serves everything and loses nothing."""
    found = []
    for number in range(RUNS):
        ours = outages.play(
            kz, directory / f"ours-{number}", script, implementations=implementations, jvm=jvm, min_isr=min_isr
        )
        if not ours.offline and not ours.lost:
            break
        worse = disadvantages(ours, apache_outcome(kz, directory / f"apache-{number}", script, number, jvm, min_isr))
        if not worse:
            break
        found.append(worse)
    report = "\n".join([f"worse than Apache in {len(found)} of {number + 1} runs of: {script}", *found])
    assert len(found) < RUNS, report
    if found:
        warnings.warn(report, stacklevel=2)
