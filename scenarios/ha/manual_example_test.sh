#!/bin/bash
# The manual's example is the very text of a scenario file, and that passes.
#
# usage: manual_example_test.sh MANUAL SOURCE SIMULATOR
set -euo pipefail
# shellcheck disable=SC2016 # the quotes of code in Markdown
sed -n '/^```cpp$/,/^```$/p' "$1" | sed '1d;$d' | diff - "$2"
"$3" --scenario=Example --seeds=5
