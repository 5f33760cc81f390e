#!/usr/bin/env bash
# Downloads Testcontainers for one language and builds the program in tests/containers/modules/LANGUAGE with it. The result is in
# build/peers/testcontainers/LANGUAGE. Does nothing if the sources have not changed. Needs Go 1.27, Java 25, Maven 3.10 and Node.js 26.
# usage: testcontainers.sh python|java|go|node
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD
sources=$root/tests/containers/modules/${1:?which language?}
target=$root/build/peers/testcontainers/$1

checksum=$(find "$sources" -maxdepth 1 -type f | sort | xargs cat .python-version | sha256sum)
[ "$(cat "$target/.complete" 2> /dev/null)" != "$checksum" ] || exit 0
rm -rf "$target"
mkdir -p "$target"
cp -r "$sources"/. "$target"
cd "$target"
case $1 in
  python) "$root/scripts/python.sh" -m pip install -q --no-deps --target lib -r requirements.txt ;;
  java)
    mvn -q -B dependency:copy-dependencies -DoutputDirectory=libs
    javac --release 25 -cp 'libs/*' Main.java
    ;;
  go) CGO_ENABLED=0 go build -buildvcs=false -o main . ;;
  node) npm ci --ignore-scripts --no-audit --no-fund --silent ;;
esac
echo "$checksum" > .complete
