#!/bin/sh
# Generates the man pages, completions, script names and reference pages from a binary's tables. With --check, compares instead.
# usage: docs.sh BINARY [--check]
set -eu
kz=$(realpath "$1")
cd "$(dirname "$0")/.."
out=.
if [ "${2:-}" = --check ]; then
  out=$(mktemp -d)
  trap 'rm -rf "$out"' EXIT
fi
mkdir -p "$out/man" "$out/completions" "$out/packaging" "$out/docs/reference"
rm -f "$out"/man/*.1
"$kz" help --man > "$out/man/kz.1"
"$kz" help --names | while read -r name _; do "$kz" help --man "$name" > "$out/man/kz-$name.1"; done
"$kz" help --bash > "$out/completions/kz.bash"
"$kz" help --zsh > "$out/completions/_kz"
"$kz" help --fish > "$out/completions/kz.fish"
"$kz" help --names | tr ' ' '\n' | grep '\.sh$' > "$out/packaging/script-names.txt"
"$kz" help --markdown > "$out/docs/reference/commands.md"
"$kz" help --config-keys > "$out/docs/reference/configuration.md"
[ "$out" != . ] || exit 0
for path in man completions packaging/script-names.txt docs/reference/commands.md docs/reference/configuration.md; do
  diff -r "$out/$path" "$path" || { echo "$path is out of date. Run: make docs" >&2; exit 1; }
done
