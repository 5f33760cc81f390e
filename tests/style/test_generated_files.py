"""The files that `make docs` generates."""

import kzlib


def test_man_pages_completions_and_reference_pages_are_up_to_date(kz):
    kzlib.run(kzlib.REPO / "scripts/docs.sh", kz, "--check", check=0)
