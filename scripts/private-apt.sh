# shellcheck shell=bash disable=SC2154
# Sourced by the scripts that download from this system's apt sources. private_apt is apt-get with its state in the directory
# $work. It does not need root, and changes nothing on the system.
mkdir -p "$work"/{lists,archives}/partial
: > "$work/status"
# A configuration file is the only way to clear a list. These hooks would clean or update the system's own caches.
printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success > "$work/apt.conf"

private_apt() {
  apt-get -c "$work/apt.conf" -qq -o Dir::State="$work" -o Dir::State::status="$work/status" -o Dir::Cache="$work" \
    -o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none "$@"
}
