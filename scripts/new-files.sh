#!/bin/sh
# Prints the tracked files that were added after release 0.5.0, which clang-tidy and mypy check. A moved file is not new.
# usage: new-files.sh PATHSPEC...
set -eu
cd "$(dirname "$0")/.."
release=b1aba280

git cat-file -e "$release^{commit}" 2> /dev/null || {
  echo "new-files.sh: this clone lacks commit $release. Run: git fetch --unshallow" >&2
  exit 1
}
# A pathspec would hide the origins of moved files from git diff.
added=$(git diff --find-renames -l0 --diff-filter=A --name-only "$release")
git ls-files -- "$@" | grep -xF "$added" || true
