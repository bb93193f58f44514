#!/usr/bin/env bash
# Runs "go build" with the given arguments, and reports its progress. A first build compiles hundreds of
# packages, and "go build" alone would be silent for minutes.
set -euo pipefail

compiled=0
"${GO:-go}" build -v "$@" 2>&1 | while IFS= read -r line; do
	if [[ $line == "go: downloading "* ]]; then
		continue
	elif [[ ! $line =~ ^[[:alnum:]][[:alnum:]/._~-]*$ ]]; then
		echo "$line" # not the name of a package, but an error
	elif ((++compiled % 50 == 0)); then
		echo "    $compiled packages, now $line"
	fi
done
