#!/bin/sh
# Writes man/, completions/ and README's table of commands from the tables of the given binary; with --check compares instead.
set -eu
kz=$1
out=${2:-.}
[ "$out" = --check ] && { check=1; out=$(mktemp -d); trap 'rm -rf "$out"' EXIT; }
mkdir -p "$out/man" "$out/completions"
rm -f "$out"/man/*.1
"$kz" help --man > "$out/man/kz.1"
"$kz" help --names | cut -d' ' -f1 | while read -r name; do "$kz" help --man "$name" > "$out/man/kz-$name.1"; done
"$kz" help --bash > "$out/completions/kz.bash"
"$kz" help --zsh > "$out/completions/_kz"
"$kz" help --fish > "$out/completions/kz.fish"
readme=$(mktemp)
"$kz" help --markdown | awk '
  FILENAME == "-" { table = table $0 "\n"; next }
  /^<!-- commands -->$/ { print; printf "%s", table; inside = 1 }
  /^<!-- end of commands -->$/ { inside = 0 }
  !inside && !/^<!-- commands -->$/' - README.md > "$readme"
if [ "${check:-}" ]; then
  diff -r "$out/man" man && diff -r "$out/completions" completions && diff "$readme" README.md ||
    { rm "$readme"; echo "man/, completions/ or README.md is out of date: make docs" >&2; exit 1; }
elif ! cmp -s "$readme" README.md; then
  cat "$readme" > README.md
fi
rm "$readme"
