#!/usr/bin/env bash
# `make install`: installs kz, its man pages and completions, and a Kafka home and a ZooKeeper home with Apache's layout.
# If a home already has Apache's scripts, they are renamed to NAME.before-kz. --remove restores them.
# Packagers use `cmake --install` instead, which creates no homes.
# KZ_EMULATOR runs a binary of another architecture.
# usage: install.sh KZ DESTDIR PREFIX KAFKA_HOME ZOOKEEPER_HOME
#        install.sh --remove DESTDIR PREFIX KAFKA_HOME ZOOKEEPER_HOME
set -eu
kz=$1 dest=$2 prefix=$3 kafka=$4 zookeeper=$5
here=$(dirname "$0")/..
man=$dest$prefix/share/man/man1
bash=$dest$prefix/share/bash-completion/completions
zsh=$dest$prefix/share/zsh/site-functions
fish=$dest$prefix/share/fish/vendor_completions.d
aside=before-kz

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# Whether this script created the link, possibly for another prefix.
is_kz_link() { case $(readlink "$1") in kz | */kz | kz.fish) true ;; *) false ;; esac; }

# Existing or edited configuration files are never overwritten or removed.
samples="server.properties $kafka/config
kraft/server.properties $kafka/config
kraft/reconfig-server.properties $kafka/config
zookeeper.properties $kafka/config
producer.properties $kafka/config
consumer.properties $kafka/config
zkEnv.sh $zookeeper/bin
zoo_sample.cfg $zookeeper/conf"

remove() {
  for link in "$dest$kafka/bin"/* "$dest$zookeeper/bin"/* "$bash"/* "$fish"/*; do
    if [ -L "$link" ] && is_kz_link "$link"; then rm "$link"; fi
  done
  for old in "$dest$kafka/bin"/*."$aside" "$dest$zookeeper/bin"/*."$aside"; do
    exists "$old" || continue
    name=${old%."$aside"}
    if exists "$name"; then
      echo "kept: $old, because a newer $name exists"
    else
      mv "$old" "$name"
      echo "restored: $name"
    fi
  done
  echo "$samples" | while read -r name directory; do
    file=$dest$directory/$name
    if [ ! -e "$file" ]; then continue; fi
    if cmp -s "$here/packaging/config/$name" "$file"; then rm "$file"; else echo "kept: $file"; fi
  done
  rm -f "$dest$prefix/bin/kz" "$dest$kafka/bin/kz" "$dest$zookeeper/bin/kz" "$man/kz.1" "$man"/kz-*.1 "$bash/kz" "$zsh/_kz" "$fish/kz.fish"
  # Directories that still hold data, logs or other files remain.
  for directory in "$kafka/bin" "$kafka/config/kraft" "$kafka/config" "$kafka" "$zookeeper/bin" "$zookeeper/conf" "$zookeeper"; do
    rmdir "$dest$directory" 2> /dev/null || true
  done
  echo "removed: $prefix/bin/kz and its links in $kafka/bin and $zookeeper/bin"
}

if [ "$kz" = --remove ]; then
  remove
  exit
fi

install -D -m 755 "$kz" "$dest$prefix/bin/kz"
mkdir -p "$man" "$bash" "$fish"
install -m 644 "$here"/man/*.1 "$man"
install -m 644 "$here/completions/kz.bash" "$bash/kz"
install -D -m 644 "$here/completions/_kz" "$zsh/_kz"
install -m 644 "$here/completions/kz.fish" "$fish/kz.fish"

# Users copy a home to other hosts by itself, so each one contains the binary (a hard link if possible).
for home in "$kafka" "$zookeeper"; do
  mkdir -p "$dest$home/bin"
  program=$dest$home/bin/kz
  [ "$program" -ef "$dest$prefix/bin/kz" ] || ln -f "$dest$prefix/bin/kz" "$program" 2> /dev/null || install -m 755 "$kz" "$program"
done

# kz finds its home through the link's own path.
link() {  # DIRECTORY NAME
  at=$dest$1/$2
  if [ -L "$at" ] && is_kz_link "$at"; then
    :
  elif exists "$at"; then
    # Apache's scripts may have been upgraded since the last installation. Keep the older backup as NAME.before-kz.~1~.
    mv --backup=numbered "$at" "$at.$aside"
    echo "moved aside: $at.$aside"
  fi
  ln -sf kz "$at"
}
${KZ_EMULATOR:+"$KZ_EMULATOR"} "$kz" help --names | tr ' ' '\n' | grep '\.sh$' | while read -r name; do
  case $name in
    zk*) link "$zookeeper/bin" "$name" ;;
    *) link "$kafka/bin" "$name" ;;
  esac
  # bash and fish look for completions by the name that was typed.
  ln -sf kz "$bash/$name"
  ln -sf kz.fish "$fish/$name.fish"
done
echo "$samples" | while read -r name directory; do
  case $name in *.sh) mode=755 ;; *) mode=644 ;; esac
  [ -e "$dest$directory/$name" ] || install -D -m "$mode" "$here/packaging/config/$name" "$dest$directory/$name"
done
for old in "$dest$kafka/bin"/*."$aside" "$dest$zookeeper/bin"/*."$aside"; do
  if exists "$old"; then
    echo "The existing scripts still work under their new names. \`make uninstall\` restores them."
    break
  fi
done
echo "installed: $prefix/bin/kz, $kafka/bin, $zookeeper/bin"
