#!/bin/sh
# Builds docs/ into build/site, and fails on a broken link or anchor. The first run installs its tools into build/.
# If SOURCE_URL is the address at which the repository's files can be browsed, the site links to them.
set -eu
cd "$(dirname "$0")/.."

tools=build/site-tools

# The theme would load these scripts from another host when a page is viewed, so the site has copies.
vendor() {  # PACKAGE VERSION FILE SHA256
  archive=$(cd "$tools" && npm pack --silent "$1@$2")
  echo "$4  $tools/$archive" | sha256sum --check --quiet
  tar -xzOf "$tools/$archive" "package/$3" > "$tools/assets/$1.js"
  tar -xzOf "$tools/$archive" package/LICENSE > "$tools/assets/$1.LICENSE.txt"
}

if ! sha256sum --check --status "$tools/installed" 2> /dev/null; then
  rm -rf "$tools"
  mkdir -p "$tools/assets"
  # With Mermaid 11.17, the theme cannot color the arrowheads of sequence diagrams, which then vanish in dark mode.
  vendor mermaid 11.12.2 dist/mermaid.min.js c4ab1840638b1735135090c667382e89cc353b46b56761514a3d0a8a80963832
  vendor iframe-worker 1.0.4 shim/index.js e8c5d12d87829c503afba01d67772ea9f4aba5b7ae57a0c98e1917711030efbb
  sha256sum scripts/site.sh > "$tools/installed"
fi

NO_MKDOCS_2_WARNING=1 scripts/python.sh --env site -m mkdocs build "$@"
