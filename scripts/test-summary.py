#!/usr/bin/env python3
"""Prints one summary of a run of pytest and a run of CTest, and exits with 1 if anything failed.

The summary has the reasons for skips, a command that repeats each failure, and the totals as its last line. CTest
counts each program as one test.

usage: test-summary.py PYTEST_JUNIT_FILE CTEST_JUNIT_FILE
"""

import collections
import pathlib
import re
import shlex
import sys
import xml.etree.ElementTree as ElementTree


def repeat_with_pytest(case):
    # The class name is the file's path below tests/, with dots. A file that cannot be imported has it as its name.
    if not case.get("classname"):
        return f"scripts/python.sh -m pytest tests/{case.get('name').replace('.', '/')}.py"
    if "." not in case.get("classname"):
        return "# pytest itself failed; see above"
    parts = case.get("classname").split(".")
    end = next(i for i, part in enumerate(parts) if part.startswith("test_")) + 1  # the file follows the folders
    file, classes = "/".join(parts[:end]), parts[end:]
    name = re.sub(r"@[^\]]*$", "", case.get("name"))  # xdist appends "@GROUP"
    test = "::".join([f"tests/{file}.py", *classes, name])
    return f"KZ=build/dev/kz scripts/python.sh -m pytest {shlex.quote(test)}"


def repeat_with_ctest(case):
    return f"ctest --test-dir build/dev --output-on-failure -R '^{case.get('name')}$'"


def main(pytest_file, ctest_file):
    passed, failures, skips = 0, [], collections.Counter()
    for path, repeat in (pytest_file, repeat_with_pytest), (ctest_file, repeat_with_ctest):
        cases = list(ElementTree.parse(path).iter("testcase")) if pathlib.Path(path).exists() else []
        if not cases:
            failures.append(f"# {path} has no results, because the tests were not built or did not start; see above")
        for case in cases:
            skipped = case.find("skipped")
            # CTest also calls a program skipped if it could not start it. A test that skips itself matches SKIP_.
            not_started = case.get("status") == "notrun" and not skipped.get("message").startswith("SKIP_")
            if not_started or case.find("failure") is not None or case.find("error") is not None:
                failures.append(repeat(case))
            elif skipped is not None:
                skips[skipped.get("message")] += 1
            else:
                passed += 1

    if skips:
        print("Skipped:")
        for reason, count in skips.most_common():
            print(f"  {count:3} {reason}")

    failures = list(dict.fromkeys(failures))  # a test is listed twice if its teardown fails too
    if failures:
        print("Failed. These commands repeat the failures:")
        for command in failures:
            print(f"  {command}")

    print(f"{passed} passed, {len(failures)} failed, {skips.total()} skipped")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
