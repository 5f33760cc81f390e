#!/usr/bin/python3
"""Measures which lines of the folders in tests/sim/coverage.list the Kafka cluster simulator runs.

usage: sim-coverage.py KZ_SIM RUNS

KZ_SIM comes from the `coverage` preset. The script runs RUNS seeds, and a tenth as many of each special mode. It prints
the unreached blocks that handle an error or recover from one, and then the coverage of each folder.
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
MODES = ["--transactions", "--groups", "--consumer-groups", "--isr-races", "--overwrites", "--lossy-restarts"]
ERROR_HANDLING = re.compile(r"fail|unexpected|reject|ErrorCode::k(?!None)|Errc::|\.(warn|error)\(|corrupt|recover|truncat|retry", re.I)


def simulate(kz_sim, runs, profiles):
    """Returns whether all seeds passed."""
    jobs = [["--cluster", "--runs", str(runs)]] + [[mode, "--runs", str(max(runs // 10, 1))] for mode in MODES]
    environment = dict(os.environ, LLVM_PROFILE_FILE=str(profiles / "%p.profraw"))
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        results = list(pool.map(lambda job: subprocess.run([kz_sim, "--quiet", *job], env=environment, capture_output=True, text=True), jobs))
    for result in results:
        if result.returncode != 0:
            print(" ".join(result.args), result.stdout, result.stderr, sep="\n")
    return all(result.returncode == 0 for result in results)


def unreached_error_handling(file, path):
    """Yields the first line of each block that never ran and looks like error handling."""
    lines = (ROOT / path).read_text().splitlines()
    reported = 0
    for (line, column, count, counted, _, gap), following in zip(file["segments"], file["segments"][1:]):
        if count > 0 or not counted or gap or line <= reported:
            continue
        block = lines[line - 1:following[0]]
        block[-1] = block[-1][:following[1] - 1]
        block[0] = block[0][column - 1:]
        if ERROR_HANDLING.search(" ".join(block)):
            reported = following[0]
            yield f"{path}:{line}: {lines[line - 1].strip()}"


def report(kz_sim, profiles):
    merged = profiles / "merged.profdata"
    subprocess.run(["llvm-profdata-19", "merge", "-o", merged, *profiles.glob("*.profraw")], check=True)
    folders = re.findall(r"^src:\*/(.*)/\*$", (ROOT / "tests/sim/coverage.list").read_text(), re.M)
    export = subprocess.run(["llvm-cov-19", "export", "-skip-functions", "-skip-expansions", f"-instr-profile={merged}", kz_sim], check=True, stdout=subprocess.PIPE)
    totals = {folder: collections.Counter() for folder in folders}
    for file in json.loads(export.stdout)["data"][0]["files"]:
        for folder in folders:
            if f"{folder}/" not in file["filename"]:
                continue
            for text in unreached_error_handling(file, file["filename"][file["filename"].index(folder):]):
                totals[folder]["unreached"] += 1
                print(text)
            for kind in ("lines", "branches"):
                totals[folder].update({kind: file["summary"][kind]["count"], f"covered {kind}": file["summary"][kind]["covered"]})
    for folder, total in totals.items():
        shares = [f"{100 * total[f'covered {kind}'] / total[kind]:.1f}% of {total[kind]} {kind}" for kind in ("lines", "branches")]
        print(f"{folder}: {', '.join(shares)}; {total['unreached']} unreached blocks of error handling")


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    kz_sim = pathlib.Path(sys.argv[1]).resolve()
    profiles = kz_sim.parent / "profiles"
    profiles.mkdir(exist_ok=True)
    for old in profiles.iterdir():
        old.unlink()
    passed = simulate(str(kz_sim), int(sys.argv[2]), profiles)
    report(kz_sim, profiles)
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()
