#!/usr/bin/env bash
# Downloads Testcontainers for one language and builds the program in tests/containers/modules/LANGUAGE with it. The result is in
# build/peers/testcontainers/LANGUAGE. Does nothing if the sources have not changed. Needs Go 1.26, Java 17 and Node.js 20, or later.
# usage: testcontainers.sh python|java|go|node
set -euo pipefail
cd "$(dirname "$0")/../.."
sources=$PWD/tests/containers/modules/${1:?which language?}
target=$PWD/build/peers/testcontainers/$1

checksum=$(find "$sources" -maxdepth 1 -type f | sort | xargs cat | sha256sum)
[ "$(cat "$target/.complete" 2> /dev/null)" != "$checksum" ] || exit 0
rm -rf "$target"
mkdir -p "$target"
cp -r "$sources"/. "$target"
cd "$target"
case $1 in
  python) /usr/bin/python3 -m pip install -q --root-user-action ignore --no-deps --target lib -r requirements.txt ;;
  java)
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=libs
    javac -cp 'libs/*' Main.java
    ;;
  go) CGO_ENABLED=0 go build -buildvcs=false -o main . ;;
  node) npm ci --ignore-scripts --no-audit --no-fund --silent ;;
esac
echo "$checksum" > .complete
