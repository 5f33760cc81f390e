#!/usr/bin/env bash
# Links build/peers/jdk to the JDK on which the tests run Apache's releases. kzlib puts it first on PATH.
# Kafka up to 3.9.0 and the older ZooKeepers need the security manager and Subject.getSubject(), which Java 25 lacks, and kz
# imitates features of Java 17. $APACHE_JDK names the home of a JDK; the default is one of /usr/lib/jvm, preferably 17.
set -euo pipefail
homes=(/usr/lib/jvm/*17* /usr/lib/jvm/*)
[ -z "${APACHE_JDK:-}" ] || homes=("$(realpath -m "$APACHE_JDK")")
cd "$(dirname "$0")/../.."

for home in "${homes[@]}"; do
  if [ -x "$home/bin/javac" ] && grep -qsE '^JAVA_VERSION="(17|18|19|20|21)\b' "$home/release"; then
    mkdir -p build/peers
    [ build/peers/jdk -ef "$home" ] || ln -sfn "$home" build/peers/jdk
    exit
  fi
done
echo "Apache's releases need a JDK 17 to 21, and ${APACHE_JDK:-/usr/lib/jvm} has none." \
  "Install Debian's default-jdk-headless, or set APACHE_JDK to the home of such a JDK." >&2
exit 1
