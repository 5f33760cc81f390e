#!/bin/sh
# Packages and archives have README.md and CHANGELOG.md without the manual, so this replaces their relative links with the text.
# usage: remove-links.sh DIRECTORY
set -eu
# shellcheck disable=SC2016
sed -i -z -E '
  s/\n\n!\[[^]]*\]\([^)]*\)//g
  s/\n\nEnglish \| [^\n]*//
  s/\[([^]]*)\]\([^:#)][^:)]*\)/\1/g
  s/\n/\n\nThe pages that this file names are in kz'\''s repository. `kz help` and `man kz` describe the commands.\n/
' "$1/README.md" "$1/CHANGELOG.md"
