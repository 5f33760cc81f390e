"""The outages in which kz is compared with Apache Kafka: a table of ordinary days, and random sequences. See outages.py
for the steps."""

import random

from kzlib.scenarios.outages import BROKERS, WRITES_PER_CHECK

POWER_FAILURE = "poweroff zk 0 1 2; start zk"

TABLE = {
    # No disk loses anything.
    "power-failure-two-return": f"{POWER_FAILURE}; start 0 1; check",
    "power-failure-one-returns-at-a-time": f"{POWER_FAILURE}; start 2; check; start 1; check",
    "all-killed-two-return": "kill 0 1 2; start 1 2; check",
    "all-stopped-last-returns-first": "stop 0 1 2; start 2; check; start 0; check",
    "all-stopped-first-returns-first": "stop 0 1 2; start 0; check; start 1; check",
    "one-fails-after-the-other": "kill 0; check; poweroff 1; check; kill 2; start 1; check; start 2; check",
    "two-killed-at-once": "kill 0 1; start 1 0",
    "stale-replica-returns-first": "stop 2; check; poweroff 0 1; start 2; check; start 1; check",
    "second-power-failure-during-recovery": f"{POWER_FAILURE}; start 0; poweroff 0; start 1; check; start 0; check",
    # Emptied directories.
    "all-directories-emptied": "stop 0 1 2; empty 0 1 2; start 0 1 2",
    "new-disk-starts-last": f"{POWER_FAILURE}; empty 2; start 0 1 2",
    "new-disk-starts-first": f"{POWER_FAILURE}; empty 2; start 2 0 1",
    "new-disk-starts-second-and-the-third-is-late": f"{POWER_FAILURE}; empty 1; start 0 1; check",
    "other-new-disk-starts-second-and-the-third-is-late": f"{POWER_FAILURE}; empty 0; start 2 0; check",
    "last-isr-member-emptied": "stop 0 1 2; empty 2; start 0 1 2",
    "controller-emptied-and-restarted-at-once": "kill 0; empty 0; start 0",
    # Unsynced writes.
    "tail-lost-starts-last": f"{POWER_FAILURE}; tail 2; start 0 1 2",
    "tail-lost-starts-first": f"{POWER_FAILURE}; tail 0 0 1; start 0 1 2",
    "tail-lost-and-restarted-at-once": "poweroff 0; tail 0; start 0",
    "intact-replica-fails-again": f"{POWER_FAILURE}; tail 1 2; start 0; kill 0; start 1 2; check",
    "one-killed-while-another-loses-its-tail": "kill 1 + poweroff 0 2; tail 0 2; start 1 0; check",
    # Old copies.
    "clean-backup-restored": "stop 2; backup 2; start 2; check; stop 2 1 0; restore 2; start 2; check",
    "clean-backup-restored-after-power-failure": (
        f"stop 2; backup 2; start 2; check; {POWER_FAILURE}; restore 2; start 0 2; check"
    ),
    "last-isr-member-restored": "stop 0 1 2; backup 2; start 2 1 0; check; stop 0 1 2; restore 2; start 0 1 2",
    "machine-reverted": "backup 0; check; poweroff 0; restore 0; start 0",
    "machine-with-zookeeper-reverted": "backup zk 0; check; poweroff zk 0 1 2; restore zk 0; start zk 1 2 0",
}


def random_script(seed, failures=3):
    """Returns a script in which brokers fail, some lose data, and some return, `failures` times.

    Two kinds of sequences are left out:
    - Two brokers never fail at once while the third runs. Which of them stays in the ISR would be a race in Apache.
    - No broker fails during kz's wait for more replicas while another one runs. Apache would have let the other one
      catch up by then; see the limits in docs/reference/restarts.md."""
    rng = random.Random(seed)
    steps, running, backups = [], set(BROKERS), set()
    unsynced = dict.fromkeys(BROKERS, WRITES_PER_CHECK)

    def step(verb, brokers):
        return " ".join([verb, *map(str, brokers)])

    def some(brokers, count):
        return rng.sample(sorted(brokers), count)

    def maybe_back_up(brokers):
        if rng.random() < 0.4:
            backups.update(chosen := some(brokers, 1))
            steps.append(step("backup", chosen))

    def check():
        steps.append("check")
        for broker in running:
            unsynced[broker] += WRITES_PER_CHECK

    maybe_back_up(running)
    if backups:
        check()
    for _ in range(failures):
        failed = some(running, len(running) if rng.random() < 0.6 else 1)
        running -= set(failed)
        ways = rng.choice([["stop"], ["kill"], ["poweroff"], ["poweroff"], ["kill", "poweroff"]])
        way_of = {broker: rng.choice(ways) for broker in failed}
        groups = {way: [broker for broker in failed if way_of[broker] == way] for way in ways}
        steps.append(" + ".join(step(way, brokers) for way, brokers in groups.items() if brokers))

        for broker in failed:
            draw = rng.random()
            if draw < 0.15:
                steps.append(f"empty {broker}")
            elif draw < 0.45 and broker in backups:
                steps.append(f"restore {broker}")
            elif draw > 0.5 and way_of[broker] == "poweroff" and unsynced[broker]:
                steps.append(step("tail", [broker] * rng.randint(1, unsynced[broker])))
        maybe_back_up(failed)

        stopped = set(BROKERS) - running
        if started := some(stopped, rng.randint(0 if running else 1, len(stopped))):
            steps.append(step("start", started))
            running |= set(started)
            unsynced |= dict.fromkeys(started, 0)
        draw = rng.random()
        if draw < 0.7:
            check()
        elif draw < 0.8 or len(running) > 1:
            steps.append("idle")
    if stopped := set(BROKERS) - running:
        steps.append(step("start", some(stopped, len(stopped))))
    return "; ".join(steps)
