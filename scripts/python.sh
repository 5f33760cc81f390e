#!/bin/sh
# Runs the Python of .python-version in a virtual environment below build/python. The first run creates the environment, and
# so does the first run after a change of its requirements. No other run needs the network.
# usage: python.sh [--env tests|interop|lint|site|wheel] ARGUMENT...    for example: python.sh -m pytest tests/cli
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
read -r version < "$root/.python-version"

name=tests
if [ "${1:-}" = --env ]; then name=${2:-} && shift 2; fi
case $name in
  tests) requirements=tests/requirements.txt ;;
  interop) requirements="tests/requirements.txt tests/interop/requirements.txt" ;;
  lint) requirements=scripts/lint-requirements.txt ;;
  site) requirements=packaging/site/requirements.txt ;;
  wheel) requirements= ;;  # only pip
  *) echo "usage: python.sh [--env tests|interop|lint|site|wheel] ARGUMENT..." >&2; exit 2 ;;
esac
directory=$root/build/python/$name

wanted() {
  echo "# Python $version"
  for file in $requirements; do cat "$root/$file"; done
}

is_current() { [ -x "$directory/bin/python" ] && wanted | cmp -s - "$directory/installed"; }

create() {
  # The real path, because a version manager's link may be in a directory that the tests' other users cannot enter.
  python=$("python$version" -c 'import os, sys; print(os.path.realpath(sys.executable))' 2> /dev/null) || {
    echo "Python $version is required, but python$version is not in PATH or does not start."
    echo "Install it with your package manager, or for example with: uv python install $version"
    exit 1
  }
  echo "Creating a Python $version environment in build/python/$name."
  "$python" -m venv --clear "$directory"
  # Some packages have no wheel. The tests do not need them optimized, and the compiler is then much quicker.
  for file in $requirements; do
    CFLAGS="${CFLAGS:-} -O0" "$directory/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --requirement "$root/$file" || {
      echo "pip cannot install $file. It needs PyPI, and the packages of: scripts/packages.sh test"
      exit 1
    }
  done
  wanted > "$directory/installed"
}

if ! is_current; then
  mkdir -p "$root/build/python"
  (flock 9; is_current || create) 9> "$directory.lock" < /dev/null >&2
fi
exec "$directory/bin/python" "$@"
