#!/bin/sh
# Adapts the files of `cmake --install` to the conventions of a package format, and sets their times to SOURCE_DATE_EPOCH.
# KZ_EMULATOR runs a binary of another architecture.
# usage: finish-tree.sh DEB|RPM ROOT_DIRECTORY
set -eu
share=$2/usr/share

"$(dirname "$0")/../remove-links.sh" "$share/doc/kz"
gzip -n9 "$share"/man/man1/*.1
${KZ_EMULATOR:+"$KZ_EMULATOR"} "$2/usr/bin/kz" help --names | while read -r command aliases; do
  for alias in $aliases; do
    case $alias in *.sh) ln -s "kz-$command.1.gz" "$share/man/man1/$alias.1.gz" ;; esac
  done
done

if [ "$1" = DEB ]; then
  mv "$share/zsh/site-functions" "$share/zsh/vendor-completions"  # Debian's zsh reads site-functions only below /usr/local
  doc=$share/doc/kz
  rm "$doc/LICENSE"  # the copyright file refers to the system's copy
  mv "$doc/CHANGELOG.md" "$doc/changelog"
  gzip -n9 "$doc/changelog" "$doc/changelog.Debian" "$doc/THIRD-PARTY-NOTICES"
fi

find "$2" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
