#!/usr/bin/env python3
"""Measures which lines of the folders in tests/sim/coverage.list the Kafka cluster simulator runs.

usage: sim-coverage.py PROGRAMS RUNS

PROGRAMS is the tests folder of the `coverage` preset. The script runs RUNS seeds, a tenth as many of each special mode,
and the unit tests of the same folders, which include the model test of one log. It prints the blocks that handle an
error or recover from one, that none of these reach and that tests/sim/unreached.txt does not explain, and then the
coverage of each folder.
"""

import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
FOLDERS = re.findall(r"^src:\*/(.*/)\*$", (ROOT / "tests/sim/coverage.list").read_text(), re.M)
MODES = [
    "--transactions", "--groups", "--consumer-groups", "--isr-races", "--overwrites", "--lossy-restarts", "--moves",
]  # fmt: skip
UNIT_TESTS = ["kz_test_storage", "kz_test_broker"]
ERROR_HANDLING = re.compile(
    r"fail|unexpected|reject|ErrorCode::k(?!None)|Errc::|\.(warn|error)\(|corrupt|recover|truncat|retry", re.I
)


def run_all(commands, profiles):
    """Returns whether all commands passed."""

    def run(command):
        environment = dict(os.environ, LLVM_PROFILE_FILE=str(profiles / f"{command[0].name}-%p.profraw"))
        return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, errors="replace")

    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        failed = [result for result in pool.map(run, commands) if result.returncode != 0]
    for result in failed:
        print(*result.args, "\n" + result.stdout[-5000:], result.stderr[-5000:])
    return not failed


def covered_files(programs, profiles):
    """Returns llvm-cov's description of each source file, by its path in the repository."""
    merged = profiles / "merged.profdata"
    raw = [path for program in programs for path in profiles.glob(f"{program.name}-*.profraw")]
    subprocess.run(["llvm-profdata-22", "merge", "-o", merged, *raw], check=True)
    export = subprocess.run(
        [
            "llvm-cov-22",
            "export",
            "-skip-functions",
            "-skip-expansions",
            f"-instr-profile={merged}",
            *(f"-object={program}" for program in programs),
        ],
        check=True,
        stdout=subprocess.PIPE,
    )
    files = json.loads(export.stdout)["data"][0]["files"]
    return {
        file["filename"][file["filename"].index(folder) :]: file
        for file in files
        for folder in FOLDERS
        if folder in file["filename"]
    }


def unreached_error_handling(file, path):
    """Yields the number and the text of the first line of each block that never ran and looks like error handling."""
    lines = (ROOT / path).read_text().splitlines()
    reported = 0
    for (line, column, count, counted, _, gap), following in zip(file["segments"], file["segments"][1:]):
        if count > 0 or not counted or gap or line <= reported or "planted_bugs" in lines[line - 1]:
            continue
        block = lines[line - 1 : following[0]]
        block[-1] = block[-1][: following[1] - 1]
        block[0] = block[0][column - 1 :]
        if ERROR_HANDLING.search(" ".join(block)):
            reported = following[0]
            yield line, lines[line - 1].strip()


def report(simulated, tested):
    explained = set((ROOT / "tests/sim/unreached.txt").read_text().splitlines())
    summaries = []
    for folder in FOLDERS:
        total = collections.Counter()
        for path, file in simulated.items():
            if not path.startswith(folder):
                continue
            total["unsimulated"] += len(list(unreached_error_handling(file, path)))
            for line, text in unreached_error_handling(tested[path], path):
                total["untested"] += 1
                if f"{os.path.basename(path)}: {text}" not in explained:
                    total["unexplained"] += 1
                    print(f"{path}:{line}: {text}")
            for kind in ("lines", "branches"):
                total.update(
                    {kind: file["summary"][kind]["count"], f"covered {kind}": file["summary"][kind]["covered"]}
                )
        shares = [
            f"{100 * total[f'covered {kind}'] / total[kind]:.1f}% of {total[kind]} {kind}"
            for kind in ("lines", "branches")
        ]
        summaries.append(
            f"{folder}: the simulator runs {' and '.join(shares)}. It misses {total['unsimulated']} blocks of error "
            f"handling; the unit tests miss {total['untested']} of these; {total['unexplained']} are unexplained"
        )
    print(*summaries, sep="\n")


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    programs, runs = pathlib.Path(sys.argv[1]).resolve(), int(sys.argv[2])
    kz_sim, unit_tests = programs / "kz_sim", [programs / name for name in UNIT_TESTS]
    profiles = programs / "profiles"
    profiles.mkdir(exist_ok=True)
    for old in profiles.iterdir():
        old.unlink()
    commands = [
        [kz_sim, "--quiet", "--cluster", "--runs", str(runs)],
        *([program] for program in unit_tests),
        *([kz_sim, "--quiet", mode, "--runs", str(max(runs // 10, 1))] for mode in MODES),
    ]
    passed = run_all(commands, profiles)
    report(covered_files([kz_sim], profiles), covered_files([kz_sim, *unit_tests], profiles))
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()
