# shellcheck shell=bash disable=SC1091,SC2034
# zkServer.sh sources this file. Unless the caller names a directory, it selects the one in which `kz container` generated its files.
# No file from there is sourced, because the server can write to it, and root's own scripts may source this file.
ZOO_LOG_DIR=${ZOO_LOG_DIR:-/var/log/zookeeper}
[ -z "${ZOOCFGDIR:-}" ] || return 0
for ZOOCFGDIR in /etc/kafka {"${TMPDIR:-/tmp}",/tmp,/dev/shm}/"kz-${KZ_ROLE:-}-$HOSTNAME" /etc/kafka; do
  [ ! -e "$ZOOCFGDIR/zookeeper.properties" ] || break
done
ZOOCFG=$ZOOCFGDIR/${ZOOCFG:-zookeeper.properties}
ZOOKEEPER_PREFIX=/usr
# The official image sources these, for example for `zkServer.sh start-foreground /conf/zoo.cfg`. Root must not.
if [ "$EUID" != 0 ]; then
  if [ -f /conf/zookeeper-env.sh ]; then . /conf/zookeeper-env.sh; fi
  if [ -f /conf/java.env ]; then . /conf/java.env; fi
fi
