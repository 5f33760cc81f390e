"""The helpers of the Python tests. Those that most tests need are exported here; the subpackages have the rest."""

from kzlib.apache import (
    KAFKA_RELEASE,
    ApacheBroker,
    ApacheZooKeeper,
    JavaTools,
    Jvm,
    KraftBroker,
    default_jdk_env,
    java_command,
    java_tool,
    kafka_classpath,
    log4j,
    log4j_jars,
    peers,
    select_apache_jdk,
    zookeeper_classpath,
    zookeeper_tool,
)
from kzlib.dev import Dev
from kzlib.process import (
    KZ,
    LIMIT,
    LONG_ADMIN_TIMEOUTS,
    LONG_TIMEOUT_MS,
    REPO,
    SLOW,
    Process,
    ProcessExited,
    can_connect,
    four_letter,
    free_port,
    freeze,
    interop_python,
    kill_processes,
    module_command,
    processes,
    read_with_retries,
    require,
    run,
    strip_timestamps,
    wait_for,
)

select_apache_jdk()  # here, because the benchmarks and the soak tests run without pytest
