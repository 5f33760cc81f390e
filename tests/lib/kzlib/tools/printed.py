"""Helpers for table-driven tool comparisons: expanding command lines and normalizing nondeterministic output."""

import re
import shlex


def words(line, values):
    """Substitutes placeholders such as $B from `values` and splits the command line into arguments."""
    for name, value in values.items():
        line = line.replace(name, value)
    return shlex.split(line)


def lines(text):
    """Splits output into lines, removing ids, times, stack frames, kz's hints and side effects of running several tools
    in one JVM."""
    text = re.sub(r"\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]", "[time]", text)
    text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "uuid".ljust(36, "."), text)
    text = re.sub(r"TopicId: \S{22}", "TopicId: id", text)
    text = re.sub(r"(?<=\[I@)[0-9a-f]+", "address", text)  # Java prints an array as its identity hash
    text = re.sub(
        r".*\(org.apache.zookeeper.ClientCnxn\)\n(EndOfStreamException.*\n)?", "", text
    )  # logged when a session closes
    text = re.sub(r'("(timestamp|avg_throughput)"):[-\d.E]+', r"\1:n", text)
    # The key order of verifiable-producer events varies in a shared JVM.
    text = re.sub(r'(?<="producer_send_success",).*(?=})', lambda m: ",".join(sorted(m[0].split(","))), text)
    text = re.sub(r".* max latency\.\n", "", text)  # progress line, printed every five seconds
    text = re.sub(r"(?<= records sent, ).*", lambda m: re.sub(r"[\d.]+(?= )", "n", m[0]), text)
    # Of the consumer-perf-test results, only the megabytes and the record count are deterministic.
    date, rate = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}", r"(?:-?\d+\.\d{4}|Infinity)"
    text = re.sub(
        rf"{date}, {date}, ({rate}), {rate}, (\d+), {rate}, \d+, -?\d+, {rate}, {rate}", r"\1 MB, \2 records", text
    )
    text = re.sub(r"(?<=clientId=producer-)\d+", "n", text)  # a JVM-wide counter
    text = re.sub(r"(?<=with correlation id )\d+", "n", text)  # depends on what Java's sender thread has sent before
    text = re.sub(r"(\t\d{13} *\t)\d+ *(?=\t)", r"\1age", text)  # transaction duration
    text = re.sub(r"(?<=\(topicPartitions=)[^)]+", lambda m: ",".join(sorted(m[0].split(","))), text)  # unordered set
    text = re.sub(r"^Option .*Description.*\n(.*\n)*", "", text, flags=re.M)
    # Warnings caused by the shared JVM and by the shutdown of the ZooKeeper client.
    text = re.sub(
        r"\[time\] WARN Error registering AppInfo mbean.*\n|javax.management.InstanceAlreadyExistsException: .*\n|"
        r"\[time\] WARN An exception was thrown while closing send thread.*\n|EndOfStreamException: .*\n",
        "",
        text,
    )
    return [l for l in text.splitlines() if not re.match(r"\tat |\t\.\.\. \d+ more|hint: ", l)]
