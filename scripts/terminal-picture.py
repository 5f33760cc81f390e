#!/usr/bin/env python3
"""Draws the README's terminal picture from the real output of a temporary `kz dev` cluster. Ports 2181 to 2183 and
9092 to 9094 must be free.

Usage: scripts/terminal-picture.py build/kz > docs/images/terminal.svg"""

import html
import os
import pathlib
import subprocess
import sys
import tempfile
import time

START = "kz dev --brokers 3 --zookeepers 3 --topic orders:3:3"
COMMANDS = [
    "seq 100000 | kz produce orders",
    "kz dev kill 2 && kz dev kill zookeeper:leader",
    "kz topics describe orders -o table",
    "kz consume orders | wc -l",
]
COLUMN, ROW, MARGIN, TITLE_BAR = 8.4, 20, 20, 36  # pixels


def record(kz, home):
    """Returns the lines of the session. Commands start with `$ `."""
    (home / "kz").symlink_to(kz)
    env = {"HOME": str(home), "NO_COLOR": "1", "PATH": f"{home}:{os.defpath}"}
    with subprocess.Popen(START.split(), env=env, stdout=subprocess.PIPE, text=True) as dev:
        try:
            if not dev.stdout.readline():
                sys.exit("kz dev did not start")
            lines = [f"$ {START} > dev.log &"]
            for command in COMMANDS:
                on_terminal = ["script", "--quiet", "--return", "--command", command, "/dev/null"]
                output = subprocess.run(
                    on_terminal, env=env, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
                ).stdout
                lines += [f"$ {command}", *output.splitlines()]
                time.sleep(1)  # lets the ISRs settle, as they would while a person types
            return lines
        finally:
            dev.terminate()


def draw(lines):
    width = round(max(80, *map(len, lines)) * COLUMN) + 2 * MARGIN
    height = TITLE_BAR + len(lines) * ROW + MARGIN
    print(
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="DejaVu Sans Mono, Menlo, Consolas, monospace" font-size="14">'
    )
    print(f'<rect width="{width}" height="{height}" rx="8" fill="#161b22"/>')
    for i, color in enumerate(("#ff5f56", "#ffbd2e", "#27c93f")):
        print(f'<circle cx="{MARGIN + 6 + 20 * i}" cy="20" r="6" fill="{color}"/>')
    for row, line in enumerate(lines, 1):
        color = "#7ee787" if line.startswith("$ ") else "#e6edf3"
        text = html.escape(line).replace(" ", "&#160;")  # SVG collapses ordinary spaces
        print(f'<text x="{MARGIN}" y="{TITLE_BAR + row * ROW}" fill="{color}">{text}</text>')
    print("</svg>")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as directory:
        draw(record(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(directory)))
