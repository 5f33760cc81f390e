"""The Prometheus JMX exporter, and kz in its place."""

import os
import urllib.request

from prometheus_client.parser import _parse_sample

from kzlib.process import LIMIT


def agent(port, rules, jar="jmx_prometheus_javaagent-0.20.0.jar"):
    """Returns the JVM option. kz does not need the jar."""
    return f"-javaagent:{jar}=127.0.0.1:{port}:{rules}"


def replace_rules(file, text):
    """Writes the file so that an exporter reloads it, even within the same millisecond."""
    before = file.stat().st_mtime
    file.write_text(text)
    os.utime(file, (before + 2, before + 2))


def series(port, path="/metrics"):
    """Returns {(name, ((label, value), ...)): value}. The library's parser of whole pages would rename counters."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=LIMIT) as response:
        lines = response.read().decode().split("\n")
    samples = [_parse_sample(line) for line in lines if line and not line.startswith("#")]
    found = {(s.name, tuple(sorted(s.labels.items()))): s.value for s in samples}
    assert len(found) == len(samples), "duplicate series"
    return found


def total(found, name, /, **labels):
    """Adds up the series with that name and at least those labels. Returns None if there is none."""
    values = [value for (n, have), value in found.items() if n == name and labels.items() <= dict(have).items()]
    return sum(values) if values else None
