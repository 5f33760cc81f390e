"""The helpers of the Python tests. Those that most tests need are exported here; the subpackages have the rest."""

from kzlib.apache import (
    KAFKA_RELEASE,
    ApacheBroker,
    ApacheZooKeeper,
    JavaTools,
    Jvm,
    KraftBroker,
    java_command,
    java_tool,
    kafka_classpath,
    log4j,
    log4j_jars,
    peers,
    zookeeper_classpath,
    zookeeper_tool,
)
from kzlib.dev import Dev
from kzlib.process import (
    LIMIT,
    LONG_TIMEOUT_MS,
    REPO,
    SLOW,
    Process,
    ProcessExited,
    can_connect,
    four_letter,
    free_port,
    freeze,
    kill_processes,
    module_command,
    processes,
    read_with_retries,
    require,
    run,
    strip_timestamps,
    wait_for,
)
