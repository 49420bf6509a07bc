#!/bin/bash
# Builds one UI and prints a C++ file that embeds it.
#
# usage: bundle.sh master|marathon|chronos NODE_MODULES
set -euo pipefail

readonly APP=$1
readonly SOURCES=${0%/*}/src
readonly MAX_GZIPPED_BYTES=$((300 * 1024))

out=$(mktemp -d)
trap 'rm -r "$out"' EXIT

# Bazel's inputs are symbolic links. Following them would find the
# node_modules of a checkout instead of the pinned ones.
NODE_PATH=$2 esbuild "$SOURCES/$APP/main.tsx" --bundle --minify \
  --preserve-symlinks --target=es2020 --log-level=warning \
  --tsconfig="${0%/*}/tsconfig.json" --outfile="$out/ui.js"
cp "$SOURCES/index.html" "$SOURCES/icon.svg" "$out"
gzip -9 --no-name "$out"/*

size=$(cat "$out"/* | wc -c)
if [ "$size" -gt $MAX_GZIPPED_BYTES ]; then
  echo "The $APP UI has $size bytes gzipped; the limit is" \
    "$MAX_GZIPPED_BYTES. Remove or replace a library." >&2
  exit 1
fi

echo '#include "prod/web/bundles.h"'
echo "const quorate::web::Bundle& quorate::prod::${APP^}Ui() {"
echo '  static constexpr web::Bundle kBundle = {'
for file in index.html ui.js ui.css icon.svg; do
  echo '{'
  od -An -v -tx1 "$out/$file.gz" | sed 's/ /\\x/g; s/.*/"&"/'
  echo ", $(wc -c <"$out/$file.gz")},"
done
echo '  };'
echo '  return kBundle;'
echo '}'
