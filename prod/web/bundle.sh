#!/bin/bash
# Builds the UI and prints a C++ file that embeds it.
#
# usage: bundle.sh NODE_MODULES
set -euo pipefail

readonly SOURCES=${0%/*}/src
readonly PROGRAMS=(master marathon chronos)
readonly MAX_GZIPPED_BYTES=$((300 * 1024))

out=$(mktemp -d)
trap 'rm -r "$out"' EXIT

# Bazel's inputs are symbolic links. Following them would find the
# node_modules of a checkout instead of the pinned ones.
NODE_PATH=$1 esbuild "$SOURCES/main.tsx" --bundle --minify \
  --preserve-symlinks --target=es2020 --log-level=warning \
  --tsconfig="${0%/*}/tsconfig.json" --outfile="$out/ui.js"
cp "$SOURCES/icon.svg" "$out"
for program in "${PROGRAMS[@]}"; do
  sed "s/data-program=\"master\"/data-program=\"$program\"/" \
    "$SOURCES/index.html" >"$out/$program.html"
done
gzip -9 --no-name "$out"/*

size=$(cat "$out"/* | wc -c)
if [ "$size" -gt $MAX_GZIPPED_BYTES ]; then
  echo "The UI has $size bytes gzipped; the limit is" \
    "$MAX_GZIPPED_BYTES. Remove or replace a library." >&2
  exit 1
fi

# Prints the definition of the constant $1 with the content of the file $2.
embed() {
  echo "constexpr absl::string_view $1 = {"
  od -An -v -tx1 "$out/$2.gz" | sed 's/ /\\x/g; s/.*/"&"/'
  echo ", $(wc -c <"$out/$2.gz")};"
}

echo '#include "prod/web/bundles.h"'
embed kScript ui.js
embed kStyle ui.css
embed kIcon icon.svg
for program in "${PROGRAMS[@]}"; do
  echo "const quorate::web::Bundle& quorate::prod::${program^}Ui() {"
  embed kPage "$program.html"
  echo 'static constexpr web::Bundle kBundle = {kPage, kScript, kStyle, kIcon};'
  echo 'return kBundle;'
  echo '}'
done
