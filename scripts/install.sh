#!/usr/bin/env bash
# `make install`: installs kz, its man pages and completions, and a Kafka home and a ZooKeeper home with Apache's layout.
# packaging/install-scripts.sh describes what happens to the scripts that a home already has.
# Packagers use `cmake --install` instead, which creates no homes.
# usage: install.sh KZ DESTDIR PREFIX KAFKA_HOME ZOOKEEPER_HOME
#        install.sh --remove DESTDIR PREFIX KAFKA_HOME ZOOKEEPER_HOME
set -eu
umask 022 # the installation is for all users, and sudo keeps a stricter umask of its caller
kz=$1 dest=$2 prefix=$3 kafka=$4 zookeeper=$5
if [ -z "$kafka" ] || [ -z "$zookeeper" ]; then
  echo "KAFKA_HOME or ZOOKEEPER_HOME is empty. Name a directory, or leave the variable out." >&2
  exit 2
fi

here=$(dirname "$0")/..
man=$dest$prefix/share/man/man1
bash=$dest$prefix/share/bash-completion/completions
zsh=$dest$prefix/share/zsh/site-functions
fish=$dest$prefix/share/fish/vendor_completions.d

# The files of packaging/config, and their places. Existing or edited ones are never overwritten or removed.
samples="server.properties $kafka/config/server.properties
kraft/server.properties $kafka/config/kraft/server.properties
kraft/reconfig-server.properties $kafka/config/kraft/reconfig-server.properties
zookeeper.properties $kafka/config/zookeeper.properties
producer.properties $kafka/config/producer.properties
consumer.properties $kafka/config/consumer.properties
log4j.properties $kafka/config/log4j.properties
tools-log4j.properties $kafka/config/tools-log4j.properties
README-kz.txt $kafka/libs/README-kz.txt
README-kz.txt $zookeeper/lib/README-kz.txt
zkEnv.sh $zookeeper/bin/zkEnv.sh
zoo_sample.cfg $zookeeper/conf/zoo_sample.cfg
zookeeper-log4j.properties $zookeeper/conf/log4j.properties"

# A home often belongs to the service's user, whose links must not lead root into other people's directories.
for link in "$dest$kafka"/{bin,config,config/kraft,libs} "$dest$zookeeper"/{bin,conf,lib}; do
  [ -L "$link" ] || continue
  case $(stat -c %u "$link") in 0 | "$EUID" | "$(stat -L -c %u "$link")") continue ;; esac
  echo "$link is another user's link to $(readlink "$link"). If you trust it, run \`chown -h $EUID $link\`." >&2
  exit 2
done

# Prints the first owner other than root on the way from its home down to this directory.
foreign_owner() { # DIRECTORY
  local path=$1 owner found=
  while [[ $path/ == "$dest$kafka"/* || $path/ == "$dest$zookeeper"/* ]]; do
    owner=$(stat -L -c %u "$path" 2> /dev/null) && [ "$owner" != 0 ] && found=$owner
    [[ $path == */* ]] || break
    path=${path%/*}
  done
  echo "$found"
}

# Runs a command that changes a directory in a home. A user who owns the home can replace that directory by a link at any
# moment, so root gives the command only that user's permissions, and no terminal.
change() { # DIRECTORY COMMAND...
  local directory=$1 owner=
  shift
  [ "$EUID" != 0 ] || owner=$(foreign_owner "$directory")
  if [ -z "$owner" ]; then
    "$@"
    return
  fi
  local group
  group=$(id -g "$owner" 2> /dev/null) || group=65534
  setsid -w setpriv --reuid "$owner" --regid "$group" --clear-groups env -i "PATH=$PATH" "$@" < /dev/null && return
  echo "$directory is changed with the permissions of user $owner, who owns its home. Give that user the whole home with" \
    "\`chown -R $owner\`, or give it to root." >&2
  return 1
}

# That user may be unable to read the source tree, or root's TMPDIR.
staged=$(if [ "$EUID" = 0 ]; then TMPDIR=/tmp; fi && mktemp -d "${TMPDIR:-/tmp}/kz-install.XXXXXX")
trap 'rm -r "$staged"' EXIT
chmod 755 "$staged"
install -m 644 "$here"/packaging/{install-scripts.sh,script.sh.in,script-classes.txt} "$staged"
scripts=$staged/install-scripts.sh

has_apache_jars() { compgen -G "$1/kafka_*.jar" > /dev/null || compgen -G "$1/zookeeper-[0-9]*.jar" > /dev/null; }

# Unlike install(1), this does nothing by name after it has created the file, when the name may have become a link.
copy_into_home() {
  change "${2%/*}" mkdir -p "${2%/*}" && change "${2%/*}" cp -T --remove-destination --preserve=mode "$1" "$2"
}

remove() {
  for link in "$bash"/* "$fish"/*; do
    case $(readlink "$link") in kz | kz.fish) rm "$link" ;; esac
  done
  for home in "$kafka" "$zookeeper"; do
    change "$dest$home/bin" sh "$scripts" --remove "$dest$home/bin"
    change "$dest$home/bin" rm -f "$dest$home/bin/kz"
  done
  echo "$samples" | while read -r name path; do
    file=$dest$path
    if [ ! -e "$file" ]; then continue; fi
    if cmp -s "$here/packaging/config/$name" "$file"; then change "${file%/*}" rm -f "$file"; else echo "kept: $file"; fi
  done
  rm -f "$dest$prefix/bin/kz" "$man/kz.1" "$man"/kz-*.1 "$bash/kz" "$zsh/_kz" "$fish/kz.fish"
  # Directories that still hold data, logs or other files remain.
  for directory in "$kafka"/{bin,config/kraft,config,libs} "$kafka" "$zookeeper"/{bin,conf,lib} "$zookeeper"; do
    change "$dest${directory%/*}" rmdir "$dest$directory" 2> /dev/null || true
  done
  echo "removed: $prefix/bin/kz and its scripts in $kafka/bin and $zookeeper/bin"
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

# Users copy a home to other hosts by itself, so each one contains the binary. It is a copy: with a hard link, `chown -R` of
# a home would give the service's user the binary that root runs.
for home in "$kafka" "$zookeeper"; do
  [ "$dest$home/bin" -ef "$dest$prefix/bin" ] || copy_into_home "$dest$prefix/bin/kz" "$dest$home/bin/kz"
done

mapfile -t names < "$here/packaging/script-names.txt"
kafka_names=() zookeeper_names=()
for name in "${names[@]}"; do
  case $name in zk*) zookeeper_names+=("$name") ;; *) kafka_names+=("$name") ;; esac
  # bash and fish look for completions by the name that was typed. Those of another package stay.
  [ -e "$bash/$name" ] || ln -sf kz "$bash/$name"
  [ -e "$fish/$name.fish" ] || ln -sf kz.fish "$fish/$name.fish"
done
change "$dest$kafka/bin" sh "$scripts" "$dest$kafka/bin" "${kafka_names[@]}"
change "$dest$zookeeper/bin" sh "$scripts" "$dest$zookeeper/bin" "${zookeeper_names[@]}"
echo "$samples" | while read -r name path; do
  # Apache's jars stay in use, for example by Kafka Connect, so their directory gets no note.
  if [ "$name" = README-kz.txt ] && has_apache_jars "$dest${path%/*}"; then continue; fi
  case $name in *.sh) mode=755 ;; *) mode=644 ;; esac
  install -m "$mode" "$here/packaging/config/$name" "$staged/sample"
  [ -e "$dest$path" ] || copy_into_home "$staged/sample" "$dest$path"
done
for old in "$dest$kafka/bin"/*.before-kz "$dest$zookeeper/bin"/*.before-kz; do
  if [ -e "$old" ]; then
    echo "The existing scripts still work under their new names. \`make uninstall\` restores them."
    break
  fi
done
echo "installed: $prefix/bin/kz, $kafka/bin, $zookeeper/bin"
