#!/usr/bin/env bash
# Runs "go build" with the given arguments, and reports its progress. A first build compiles hundreds of
# packages, and "go build" alone would be silent for minutes.
set -euo pipefail

compiled=0
"${GO:-go}" build -v "$@" 2>&1 | while IFS= read -r line; do
	if [[ ! $line =~ ^[[:alnum:]][[:alnum:]/._~-]*$ ]]; then
		echo "$line" # not the name of a package, but a download or an error
	elif ((++compiled % 25 == 0)); then
		echo "    $compiled packages, now $line"
	fi
done
