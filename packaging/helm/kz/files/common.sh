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

# Only a ZooKeeper server that is part of a quorum reports this metric.
is_serving() { timeout 3 wget -Y off -q -O - "http://$1:7000/metrics" 2> /dev/null | grep -q ^znode_count; }

# Writes to the container's log, because Kubernetes discards the output of a preStop hook.
report_wait() {
  [ "$1" = "${reported:-}" ] || echo "Waiting to stop. To stop now, run 'kill 1' in this pod. $1" > /proc/1/fd/1
  reported=$1
}

# A flag is a file that the other pods can read on port 7001. It has the name of its pod, and ends with the container.
set_flag() {
  mkdir -p /tmp/flags
  echo "$HOSTNAME" > "/tmp/flags/$1"
  pidof httpd > /dev/null || (exec -a httpd busybox httpd -p 7001 -h /tmp/flags) < /dev/null &> /dev/null
}

read_flag() { timeout 3 wget -Y off -q -O - "http://$1:7001/$2" 2> /dev/null; } # HOST FLAG

# Fails if another pod of the headless Service $1 is stopping. Two pods that check at the same time would each count on
# the other. Each sets its flag before it reads the others, so at most one succeeds. It keeps the flag until it has
# stopped, or calls release_stop_lock.
acquire_stop_lock() {
  local address pod
  set_flag stopping
  for address in $(nslookup "$1" | awk '/^Name:/ { getline; print $2 ~ /:/ ? "[" $2 "]" : $2 }'); do
    if pod=$(read_flag "$address" stopping) && [ "$pod" != "$HOSTNAME" ]; then
      [ -n "${reported:-}" ] || report_wait "$pod is stopping too."
      return 1
    fi
  done
}

# The random pause lets one of several waiting pods go first.
release_stop_lock() {
  rm -f /tmp/flags/stopping
  sleep "1.$((RANDOM % 10))"
}
