"""Turns the samples of report.py into docs/benchmarks.md (from page.md), its plots and the README's table.

`samples` maps (metric, system) to a list of values. The end of a metric's name gives its unit. The state of the
machine during these samples is under "METRIC.disturbed", and under "METRIC.KEY" for the keys of SHARES."""

import math
import pathlib
import re
import statistics

import kzlib
import machine

RATES = 1000, 5000, 20000, 50000  # records/s of the plots
ROUND_TRIP_MS = 2  # of network.py
TOOLS_ROUND_TRIP_MS = 20  # of data_tools.py
SYSTEMS = {"kz": "kz", "apache": "Apache", "etcd": "etcd"}
PER_SECOND = "records_s", "txn_s", "writes_s", "reads_s"  # more is better; of all other metrics, less

LOADS = {
    "rate-1000": "1,000 records/s, 12 partitions",
    "wide": "1,000 records/s, 1,000 partitions",
    "steady": "5,000 records/s, 100 partitions",
    "rate-20000": "20,000 records/s, 12 partitions",
    "rate-50000": "50,000 records/s, 12 partitions",
    "crowd": "500 records/s of 200 bytes, 500 producers, 10 groups",
}
PEAKS = {
    "flood": "writing records of 1 KiB",
    "small": "writing records of 100 bytes",
    "zstd": "writing zstd batches",
    "tls": "writing 1 KiB over TLS",
    "catch-up": "reading a backlog",
}
SHARES = {"servers": "Brokers", "clients": "Clients", "idle": "Idle", "iowait": "I/O wait", "steal": "Steal"}
TABLES = {  # name in page.md: {metric: label}
    "peak": {f"load.{name}.records_s": f"Peak throughput, {label}" for name, label in PEAKS.items()},
    "peak_cpu": {f"load.{name}.cpu_us": f"CPU time per record, {label}" for name, label in PEAKS.items()},
    "waiting": {
        "load.sync-1.records_s": "Records of one producer that waits for each acknowledgment",
        "load.sync-shared.records_s": "The same, beside 5,000 records/s of other clients",
        "load.txn.txn_s": "Transactions of 10 records of 200 bytes, from 8 producers",
    },
    "cpu": {f"load.{name}.cpu_us": f"CPU time per record: {label}" for name, label in LOADS.items()},
    "latency": {f"load.{name}.p99_ms": f"p99 latency: {label}" for name, label in LOADS.items()},
    "failover": {
        "leader.stop_s": "Producer pause during a controlled shutdown of the leader",
        "leader.kill_s": "Producer pause after `kill -9` of the leader",
        "leader.freeze_s": "New leader after the leader goes silent, with default timeouts",
        "host.leaders_s": "New leaders after the loss of a host, with the timeouts of `kz deploy`",
        "host.producer_s": "The same, until a producer has caught up",
        "host.worst_leaders_s": "New leaders if that host ran ZooKeeper's leader and the controller",
        "controller.2000.leaders_s": "2,000 partitions: new leaders after `kill -9` of the controller",
        "controller.2000.isrs_s": "2,000 partitions: until that broker has left all ISRs",
        "controller.2000.in_sync_s": "2,000 partitions: from that broker's start until it is in sync",
        "controller.18000.leaders_s": "18,000 partitions: new leaders after `kill -9` of the controller",
        "controller.18000.isrs_s": "18,000 partitions: until that broker has left all ISRs",
        "controller.18000.in_sync_s": "18,000 partitions: from that broker's start until it is in sync",
        "controller.60000.leaders_s": "60,000 partitions: new leaders after `kill -9` of the controller",
        "controller.60000.isrs_s": "60,000 partitions: until that broker has left all ISRs",
        "controller.60000.in_sync_s": "60,000 partitions: from that broker's start until it is in sync",
    },
    "footprint": {
        "controller.2000.memory_mb": "Memory of an idle broker with 2,000 partitions",
        "controller.18000.memory_mb": "Memory of an idle broker with 18,000 partitions",
        "controller.60000.memory_mb": "Memory of an idle broker with 60,000 partitions",
        "leader.start_s": "Start of a broker",
        "tools.command_ms": "Run time of `kafka-configs.sh --describe`",
    },
    "coordination": {
        "zookeeper.write_ms": "Median latency of single writes to the leader",
        "zookeeper.writes_s": "Writes, 200 in flight",
        "zookeeper.write_cpu_us": "CPU time for each of these writes",
        "zookeeper.reads_s": "Reads, 200 in flight",
        "zookeeper.memory_mb": "Memory of a server with 100,000 keys",
        "zookeeper.SIGKILL_s": "Pause in writes after `kill -9` of the ensemble's leader",
        "zookeeper.SIGSTOP_s": "Pause in writes after the ensemble's leader goes silent",
    },
    "network": {
        "network.flood.records_s": "On a network: peak throughput, writing records of 1 KiB",
        "network.sync-1.records_s": "On a network: records of one producer that waits for each acknowledgment",
        "network.kill_s": "On a network: producer pause after `kill -9` of the leader",
        "network.write_ms": "On a network: median latency of single writes to ZooKeeper's leader",
        "network.writes_s": "On a network: ZooKeeper's writes, 200 in flight",
    },
}
LABELS = {metric: label for table in TABLES.values() for metric, label in table.items()}
README = "load.flood.records_s", "leader.kill_s", "leader.freeze_s", "controller.2000.memory_mb", "tools.command_ms"

type ToolSample = dict[str, float]  # by the keys of TOOL_MEASURES, in seconds and bytes
TOOL_MEASURES = {"cpu": "CPU time", "elapsed": "elapsed time", "bytes": "bytes received", "memory": "peak memory"}
TOOL_HEADINGS = ["kz", "Other tool", "Apache", "Ratio", "Goal"]


def number(value):
    """Rounds to three significant digits, or to two below 10."""
    decimals = (2 if value >= 10 else 1) - math.floor(math.log10(value))
    return f"{round(value, decimals):,.{max(decimals, 0)}f}"


def cell(metric, values, with_range=True):
    if not values:
        return "not measured"
    name = metric.rpartition(".")[2]
    unit = "/s" if name in PER_SECOND else {"s": " s", "ms": " ms", "us": " µs", "mb": " MiB"}[name.rpartition("_")[2]]
    if unit == " s" and statistics.median(values) < 1:
        unit, values = " ms", [1000 * value for value in values]
    median = number(statistics.median(values)) + unit
    return f"{median} ({number(min(values))} to {number(max(values))})" if with_range else median


def shortfall(samples, metric, system):
    """Returns a remark if a paced load did not reach the rate in its label."""
    load = metric.rpartition(".")[0]
    label = LOADS.get(load.removeprefix("load."))
    if label is None:
        return ""
    reached = statistics.median(samples[f"{load}.records_s", system])
    return f", at only {number(reached)}/s" if reached < 0.95 * int(label.split()[0].replace(",", "")) else ""


def remarks(samples, metric, system):
    median = lambda share: statistics.median(samples[f"{metric}.{share}", system])
    client_bound = metric in TABLES["peak"] and median("clients") > median("servers")
    causes = " and ".join(sorted(set(filter(None, samples.get((f"{metric}.disturbed", system), ())))))
    return (
        shortfall(samples, metric, system) + ", client-bound" * client_bound + (causes and f", disturbed by {causes}")
    )


def markdown(headings, rows):
    lines = [["", *headings], ["---", *["--:"] * len(headings)], *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def row(samples, metric, systems, with_range=True):
    text = lambda system: cell(metric, samples.get((metric, system)), with_range) + remarks(samples, metric, system)
    return [LABELS[metric], *map(text, systems)]


def table(samples, metrics):
    systems = [system for system in SYSTEMS if any(samples.get((metric, system)) for metric in metrics)]
    return markdown([SYSTEMS[s] for s in systems], [row(samples, metric, systems) for metric in metrics])


def steady_cpu_row(samples):
    """Gives the range of the medians over the steady loads, except those that were disturbed or missed their rate."""
    metrics = [m for m in TABLES["cpu"] if not remarks(samples, m, "kz") and not remarks(samples, m, "apache")]
    if not metrics:
        return ["CPU time per record, under steady loads", "not measured", "not measured"]

    ours = [statistics.median(samples[metric, "kz"]) for metric in metrics]
    ratios = [statistics.median(samples[metric, "apache"]) / own for metric, own in zip(metrics, ours)]
    span = lambda values: f"{number(min(values))} to {number(max(values))}"
    label = f"CPU time per record, across {len(metrics)} steady loads"
    return [label, f"{span(ours)} µs", f"{span(ratios)} times as much"]


def readme_table(samples):
    peak, *others = (row(samples, metric, ("kz", "apache"), with_range=False) for metric in README)
    return markdown(["kz", "Apache"], [peak, steady_cpu_row(samples), *others])


def floor_table(samples):
    """Compares the first peak with the floor, and shows where the time of the cores went."""
    peak, cpu = "load.flood.records_s", "load.flood.cpu_us"
    systems = {"floor": "Floor", "kz": "kz", "apache": "Apache"}
    median = lambda metric, system: statistics.median(samples[metric, system])
    rows = [
        ["Throughput", *(cell(peak, samples[peak, s]) + remarks(samples, peak, s) for s in systems)],
        ["Share of the floor's", *(f"{median(peak, s) / median(peak, 'floor'):.0%}" for s in systems)],
        ["CPU time per record", *(cell(cpu, samples[cpu, s], with_range=False) for s in systems)],
    ]
    rows += [[label, *(f"{median(f'{peak}.{key}', s):.0%}" for s in systems)] for key, label in SHARES.items()]
    return markdown(list(systems.values()), rows)


def not_ahead(samples):
    """Lists the rows in which kz's worst sample is not 10% better than another system's best."""
    lines = []
    for metric, label in LABELS.items():
        costs = lambda values: [1 / value if metric.endswith(PER_SECOND) else value for value in values]
        ours = samples[metric, "kz"]
        rivals = [
            f"{name}: {cell(metric, theirs)}."
            for system, name in list(SYSTEMS.items())[1:]
            if (theirs := samples.get((metric, system))) and min(costs(theirs)) < 1.1 * max(costs(ours))
        ]
        if rivals:
            lines.append(f"- {label}. kz: {cell(metric, ours)}. {' '.join(rivals)}")
    return "\n".join(lines) or "- None."


def tool_row(label: str, results: dict[str, ToolSample], compared: str, goal: float | None) -> list[str]:
    """`results` has kz, and may have Apache and one other tool. `compared` is a key of TOOL_MEASURES."""

    def text(tool: str) -> str:
        result = results[tool]
        times = f"{number(1000 * result['cpu'])} / {number(1000 * result['elapsed'])} ms"
        return f"{number(result[compared] / 2**20)} MiB, {times}" if compared in ("bytes", "memory") else times

    other = "".join(f"{tool}: {text(tool)}" for tool in results.keys() - {"kz", "Apache"})
    cells = [label, text("kz"), other, text("Apache") if "Apache" in results else ""]
    if goal is None:
        return [*cells, "", ""]
    ratio = results["kz"][compared] / min(results[tool][compared] for tool in results.keys() - {"kz"})
    return [*cells, f"{number(ratio)} ({TOOL_MEASURES[compared]})", f"{goal}" + ", **missed**" * (ratio > goal)]


def write_data_tools(repository: pathlib.Path, rows: list[list[str]], setup: dict[str, object]) -> None:
    """Inserts or replaces the section of data_tools.md in docs/benchmarks.md, and keeps the rest of the page."""
    values = setup | {"kafka": kzlib.KAFKA_RELEASE, "round_trip_ms": TOOLS_ROUND_TRIP_MS}
    template = pathlib.Path(__file__).with_name("data_tools.md").read_text()
    section = template.format(**values, table=markdown(TOOL_HEADINGS, rows))
    path = repository / "docs/benchmarks.md"
    before, heading, after = path.read_text().partition("\n## Run the benchmarks\n")
    assert heading, f'{path} has no section "Run the benchmarks"'
    path.write_text(before.partition("\n## Data tools\n")[0] + f"\n{section}{heading}{after}")


def plot(samples, path, title, lines):
    """Plots medians against the throughput, on a logarithmic y axis. `lines` maps the end of a label to a metric."""
    import pygal  # not needed for the tables

    blues, oranges = ("#0b62a4", "#8fc1e8"), ("#c4450c", "#f2b08f")
    style = pygal.style.Style(
        background="white", font_family="sans-serif", colors=blues[: len(lines)] + oranges[: len(lines)],
        label_font_size=12, major_label_font_size=12,
    )  # fmt: skip
    chart = pygal.XY(
        x_title="Throughput (records/s)", y_title=title, style=style, js=[], height=400, legend_at_bottom=True,
        legend_at_bottom_columns=2, truncate_legend=-1, x_value_formatter="{:,.0f}".format,
    )  # fmt: skip
    exponents = []  # pygal's logarithmic mode would also apply to the x axis
    for system in "kz", "apache":
        median = lambda rate, metric: statistics.median(samples[f"load.rate-{rate}.{metric}", system])
        for suffix, metric in lines.items():
            points = [(median(rate, "records_s"), math.log10(median(rate, metric))) for rate in RATES]
            chart.add(SYSTEMS[system] + suffix, points)
            exponents += [y for _, y in points]
    decades = range(math.floor(min(exponents)), math.ceil(max(exponents)) + 1)
    chart.y_labels = [{"value": y, "label": f"{10**y:,}"} for y in decades]
    path.write_text(re.sub(r"<!--.*?-->", "", chart.render(is_unicode=True)))


def write(repository, samples, setup):
    """`setup` has the values of page.md that describe the machine and the versions."""
    template = pathlib.Path(__file__).with_name("page.md").read_text()
    tables = {name: table(samples, metrics) for name, metrics in TABLES.items()}
    tables |= {
        "floor": floor_table(samples),
        "disturbed_share": machine.DISTURBED_SHARE,
        "round_trip_ms": ROUND_TRIP_MS,
    }
    docs = repository / "docs"
    (docs / "benchmarks.md").write_text(template.format(**setup, **tables, not_ahead=not_ahead(samples)))
    plot(samples, docs / "images/latency.svg", "End-to-end latency (ms)", {", p99": "p99_ms", ", median": "p50_ms"})
    plot(samples, docs / "images/cpu.svg", "Brokers' CPU time per record (µs)", {"": "cpu_us"})

    readme = repository / "README.md"
    summary = (
        f"{readme_table(samples)}\n\n"
        f"Medians beside Apache Kafka {setup['kafka']}, on a machine with {setup['cores']} cores that also ran the "
        "clients. The loads use three brokers and `acks=all`. The\n[benchmarks](docs/benchmarks.md) have the method, "
        "the ranges, ZooKeeper beside etcd, and where kz is not ahead.\n"
    )
    text, count = re.subn(r"(?s)(?<=\n## Why kz\n\n).*?(?=\n## )", lambda _: summary, readme.read_text())
    assert count == 1, 'README.md has no section "Why kz"'
    readme.write_text(text)
