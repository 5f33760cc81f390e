"""Each Chinese page names the versions of the English pages that it follows, and they are current. Needs no build."""

import hashlib
import pathlib
import re

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
PAGES = ["README.zh-CN.md", *sorted(str(path.relative_to(REPO)) for path in REPO.glob("docs/zh/*.md"))]


def blob_id(page):
    """Git's id for the content, so that `git diff` can show what has changed since."""
    content = (REPO / page).read_bytes()
    return hashlib.sha1(b"blob %d\0%b" % (len(content), content)).hexdigest()[:12]


@pytest.mark.parametrize("page", PAGES)
def test_the_english_originals_have_not_changed(page):
    originals = re.findall(r"^<!-- Follows (\S+) at (\w+) -->$", (REPO / page).read_text(), re.M)
    assert originals, f"End {page} with `<!-- Follows ENGLISH_PAGE at 0 -->`, and run this test again."
    for original, followed in originals:
        current = blob_id(original)
        assert followed == current, (
            f"{original} has changed; `git diff {followed} {original}` shows how. Update {page} if the change "
            f"affects it. Then replace {followed} with {current} at the end of {page}."
        )
