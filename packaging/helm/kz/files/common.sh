# shellcheck shell=bash
# Functions for the other scripts. The image has bash and busybox.

# Joins the key and the certificate, because ZooKeeper reads both from one file. The servers reload it when it changes.
write_keystore() {
  # The kubelet replaces the link ..data atomically, so the key and the certificate belong together.
  (cd -P /etc/kz-tls/..data && cat tls.key && echo && cat tls.crt) > /tmp/keystore.new || return
  cmp -s /tmp/keystore.new /tmp/keystore.pem || mv /tmp/keystore.new /tmp/keystore.pem
}

keep_keystore_current() {
  [ -d /etc/kz-tls ] || return 0
  write_keystore
  while sleep 5; do write_keystore || true; done &
}

# Whether the name server says that the name does not exist. A name server that is down says nothing.
name_is_gone() { [[ $(nslookup -type=a "$1" 2>&1) == *NXDOMAIN* ]]; }

# Writes to the container's log, because Kubernetes discards the output of a preStop hook.
report_wait() {
  [ "$1" = "${reported:-}" ] || echo "Waiting to stop. To stop now, run 'kill 1' in this pod. $1" > /proc/1/fd/1
  reported=$1
}
