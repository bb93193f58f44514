#!/usr/bin/env bash
# Runs every fuzz test, and continues after a failure. Usage: .ci/fuzz.sh [time per test, default 10s].
# JOBS tests run at once, each with one worker. The default is the number of CPUs.
set -euo pipefail
cd "$(dirname "$0")/.."

fuzz() {
	local time=$1 package=$2 name=$3 repeated=${4:-} out
	# By default, minimizing one new input may take a minute, in which nothing else is tried.
	if out=$(go test -tags full,countsteps "$package" -vet=off -run '^$' -fuzz "^$name\$" -fuzztime "$time" -fuzzminimizetime 100x -parallel 1 2>&1); then
		echo "ok    $package $name $(grep -o 'execs: [0-9]*' <<<"$out" | tail -n 1)"
	elif [ -z "$repeated" ] && grep -qx ' *context deadline exceeded' <<<"$out" && ! grep -q 'Failing input' <<<"$out"; then
		# On a busy machine, Go can report the end of -fuzztime as a failure, without an input.
		fuzz "$time" "$package" "$name" repeated
	else
		printf 'FAIL  %s %s\n%s\n' "$package" "$name" "$out"
		return 1
	fi
}
export -f fuzz

grep -roE --exclude-dir=node_modules --include='*_test.go' '^func Fuzz[A-Za-z0-9_]*' . | sed 's|/[^/]*:func||' | sort |
	xargs -n 2 -P "${JOBS:-$(getconf _NPROCESSORS_ONLN)}" bash -c 'fuzz "$@"' fuzz "${1:-10s}"
