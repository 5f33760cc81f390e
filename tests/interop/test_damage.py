"""After the same damage, kz keeps every intact record that Apache Kafka keeps, and accepts appends where it does.

KZ_DAMAGE=COUNT or KZ_DAMAGE=COUNT:FIRST_SEED sets the number of damaged partitions."""

import pytest

from kzlib.scenarios import damage
from kzlib.scenarios.outage_comparison import APACHE


@pytest.mark.parametrize("seed, count", damage.runs(100))
def test_random_damage_costs_no_more_than_with_apache(kz, tmp_path, seed, count):
    with_kz = damage.run(kz, tmp_path / "kz", seed, count)
    with_apache = damage.run(kz, tmp_path / "apache", seed, count, APACHE)
    problems = []
    for ours, theirs in zip(with_kz, with_apache):
        # Apache applies a log start offset too, unless other damage has stopped it.
        deletable_below = 0 if theirs.writable else ours.log_start
        if lost := sorted(offset for offset in (ours.intact - ours.kept) & theirs.kept if offset >= deletable_below):
            problems.append(damage.describe(ours, f"lost the records {lost}"))
        if theirs.writable and not ours.writable:
            problems.append(damage.describe(ours, "rejects appends"))
    for name, partitions in ("kz", with_kz), ("Apache", with_apache):
        lost, writable = sum(len(p.intact - p.kept) for p in partitions), sum(p.writable for p in partitions)
        print(f"{name} lost {lost} intact records, and accepts appends to {writable} of {count} partitions")
    assert not problems, "\n".join(problems)
