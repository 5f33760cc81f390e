#!/bin/sh
# Writes Apache's scripts from script.sh.in into a directory that has the kz binary. It never loses a file:
# - A script that kz wrote and somebody has edited is kept. A checksum in a comment reveals the edit.
# - Any other file, such as Apache's script, is renamed to NAME.before-kz. --remove restores it.
# The scripts have the lines that guides change in Apache's scripts. tests/e2e/install/test_script_edits.py lists those edits.
# The directory may belong to the service's user, so no command here follows a link at its destination.
# usage: install-scripts.sh DIRECTORY NAME...
#        install-scripts.sh --remove DIRECTORY
set -eu
template=$(dirname "$0")/script.sh.in
classes=$(dirname "$0")/script-classes.txt
stamp='# kz checksum, by which an upgrade recognizes an edited script:'

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# Prints "ours", "edited" or "foreign".
origin() {
  if [ -L "$1" ] || ! grep -sIq -e "^$stamp" -e '[$]bin_dir/kz' "$1"; then
    echo foreign
  elif [ "$(grep "^$stamp" "$1")" = "$stamp $(sed "/^$stamp/d" "$1" | cksum)" ]; then
    echo ours
  else
    echo edited
  fi
}

# A line of the template that starts with @KIND@ is only for that kind of script.
render() { # NAME
  heap=-Xmx512M
  case ${1%.sh} in
    zkServer) kinds='zk|zk-server' ;;
    zk*) kinds='zk|zk-tool' ;;
    kafka-run-class) kinds=run-class ;;
    *-server-stop) kinds=stop ;;
    kafka-server-start) kinds='class|server' heap='-Xmx1G -Xms1G' ;;
    zookeeper-server-start) kinds='class|server' heap='-Xmx512M -Xms512M' ;;
    *) kinds='class|tool' ;;
  esac
  # As in Apache's release, an edit of kafka-run-class.sh applies to all scripts that run a class.
  case $1 in *.sh) run_class=kafka-run-class.sh ;; *) run_class=kafka-run-class ;; esac
  class=$(sed -n "s/^${1%.sh}\.sh //p" "$classes")
  sed -E "s/^@($kinds)@//; /^@/d; s/@NAME@/$1/; s/@RUN_CLASS@/$run_class/; s/@CLASS@/$class/; s/@HEAP@/$heap/; s/@SERVER@/${1%%-*}/" "$template"
}

if [ "$1" = --remove ]; then
  for file in "$2"/*.sh; do
    exists "$file" || continue
    case $(origin "$file") in
      ours) rm "$file" ;;
      edited)
        # Apache's scripts need each other, so the original gets its name back.
        if exists "$file.before-kz"; then mv -T --backup=numbered "$file" "$file.kz-edited" && file=$file.kz-edited; fi
        echo "kept: $file"
        ;;
    esac
  done
  for old in "$2"/*.before-kz; do
    exists "$old" || continue
    file=${old%.before-kz}
    if exists "$file"; then
      echo "kept: $old, because a newer $file exists"
    else
      mv -T "$old" "$file"
      echo "restored: $file"
    fi
  done
  exit
fi

directory=$1
shift
mkdir -p "$directory"
staged=$(mktemp)
trap 'rm -f "$staged"' EXIT
chmod 755 "$staged"
for name; do
  file=$directory/$name
  if exists "$file"; then
    case $(origin "$file") in
      edited) echo "kept: $file, because it was edited" && continue ;;
      foreign)
        # Apache's scripts may have been upgraded since the last installation. Keep the older backup as NAME.before-kz.~1~.
        mv -T --backup=numbered "$file" "$file.before-kz"
        echo "moved aside: $file.before-kz"
        ;;
    esac
  fi
  text=$(render "$name")
  # Guides replace the last line, so the checksum is not there.
  printf '%s\n' "$text" | sed "2a\\
$stamp $(printf '%s\n' "$text" | cksum)" > "$staged"
  cp -T --remove-destination --preserve=mode "$staged" "$file"
done
