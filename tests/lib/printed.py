"""Tables of command lines whose output is compared: their words, and what is printed without that which is chance."""
import re
import shlex


def words(line, values):
    """Of a command line, in which values has what stands for $B and others."""
    for name, value in values.items():
        line = line.replace(name, value)
    return shlex.split(line)


def lines(text):
    """Without ids, times, and what comes of several tools in one JVM; without the frames of stack traces and our hints."""
    text = re.sub(r"\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]", "[time]", text)
    text = re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "uuid".ljust(36, "."), text)
    text = re.sub(r"TopicId: \S{22}", "TopicId: id", text)
    text = re.sub(r"(?<=\[I@)[0-9a-f]+", "address", text)  # of an array that Java does not print
    text = re.sub(r".*\(org.apache.zookeeper.ClientCnxn\)\n(EndOfStreamException.*\n)?", "", text)  # its way of closing a session
    text = re.sub(r'("(timestamp|avg_throughput)"):[-\d.E]+', r"\1:n", text)
    # A verifiable producer's event has its keys in an order that is chance in a JVM with other tools.
    text = re.sub(r'(?<="producer_send_success",).*(?=})', lambda m: ",".join(sorted(m[0].split(","))), text)
    text = re.sub(r".* max latency\.\n", "", text)  # a load that takes longer than five seconds tells of each five
    text = re.sub(r"(?<= records sent, ).*", lambda m: re.sub(r"[\d.]+(?= )", "n", m[0]), text)
    # Of consumer-perf-test's figures, megabytes and records are no chance.
    date, rate = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}", r"(?:-?\d+\.\d{4}|Infinity)"
    text = re.sub(rf"{date}, {date}, ({rate}), {rate}, (\d+), {rate}, \d+, -?\d+, {rate}, {rate}", r"\1 MB, \2 records", text)
    text = re.sub(r"(?<=clientId=producer-)\d+", "n", text)  # it counts those of its JVM
    text = re.sub(r"(\t\d{13} *\t)\d+ *(?=\t)", r"\1age", text)  # of a transaction
    text = re.sub(r"(?<=\(topicPartitions=)[^)]+", lambda m: ",".join(sorted(m[0].split(","))), text)  # a set's order
    text = re.sub(r"^Option .*Description.*\n(.*\n)*", "", text, flags=re.M)
    # What comes of several tools in one JVM, and of how ZooKeeper's client goes.
    text = re.sub(r"\[time\] WARN Error registering AppInfo mbean.*\n|javax.management.InstanceAlreadyExistsException: .*\n|"
                  r"\[time\] WARN An exception was thrown while closing send thread.*\n|EndOfStreamException: .*\n", "", text)
    return [l for l in text.splitlines() if not re.match(r"\tat |\t\.\.\. \d+ more|hint: ", l)]
