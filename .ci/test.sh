#!/usr/bin/env bash
# Runs one tier of the tests. Usage: .ci/test.sh fast|full
#
# The tiers are complementary. "full" runs the tests listed in .ci/slow-tests and the packages
# that start real processes; "fast" runs everything else, and those packages with -short.
set -euo pipefail
cd "$(dirname "$0")/.."
go="${GO:-go}"
# The compiler needs a quarter less CPU time with a larger heap. Unlike an exported GOGC, this reaches the builds
# that tests start, but not the programs under test. It does not change the keys of the build cache.
GOFLAGS="$("$go" env GOFLAGS) '-toolexec=env GOGC=400 GOMEMLIMIT=2GiB'"
# The linker discards the debug information of every program that the tests build.
GOFLAGS="$GOFLAGS -gcflags=all=-dwarf=false"
export GOFLAGS

processes=(./httpapi/systemtest/e2e ./httpapi/systemtest/faulttest)
slow_files=$(awk '/^\.\// { print $1 }' .ci/slow-tests)
slow_tests=$(
	awk '/^Test/ { print $1 }' .ci/slow-tests
	sed -n 's/^func \(Test[A-Za-z0-9_]*\)(.*/\1/p' $slow_files
)
slow=$(paste -sd '|' <<<"$slow_tests")

# Filters the process packages out of a list of directories.
in_process() { grep -vxF "$(printf '%s\n' "${processes[@]}")"; }

# Prints the directories that declare a test whose name matches the pattern.
declaring() { grep -rlE --exclude-dir=node_modules --include='*_test.go' "^func ($1)\(" . | sed 's|/[^/]*$||' | sort -u; }

fast() {
	local status=0
	npm --prefix httpapi/web --silent run check &
	"$go" vet ./...
	wait $! || status=1
	npm --prefix httpapi/web --silent test || status=1
	"$go" test -vet=off -timeout 30m -skip "^($slow)\$" $("$go" list ./... | sed 's|^cairn|.|' | in_process) || status=1
	"$go" test -vet=off -count 1 -short "${processes[@]}" || status=1
	echo
	echo "NOT RUN in the fast tier; \"make test-full\" runs them:"
	echo "  the $(wc -l <<<"$slow_tests") tests that .ci/slow-tests names"
	echo "  ${processes[*]}: all process and fault tests except TestSmoke"
	echo "  httpapi/web/e2e: the browser tests"
	return $status
}

# Runs the browser tests against a new binary. "deps.sh check" also reports a missing Chromium.
browser() {
	if ! [ -x "${CHROMIUM:-$(command -v chromium || command -v chromium-browser || true)}" ]; then
		echo "SKIPPED: THE PAGES ARE NOT TESTED IN A BROWSER, because Chromium is absent. Run: make deps"
		return 0
	fi
	"$go" build -ldflags=-w -o bin/cairn . && CAIRN_BINARY="$PWD/bin/cairn" npm --prefix httpapi/web --silent run e2e
}

full() {
	local status=0 name
	for name in $(awk '/^Test/ { print $1 }' .ci/slow-tests); do
		declaring "$name" >/dev/null || echo "WARNING: .ci/slow-tests lists $name, which does not exist"
	done
	# Process tests leave the CPUs idle about half of the time. The slow tests are CPU-bound or
	# run in virtual time, so they can use that time at the lowest priority. Their timeout includes
	# the time in which they wait for a CPU.
	nice -n 19 "$go" test -vet=off -timeout 60m -run "^($slow)\$" $(declaring "$slow" | in_process) &
	"$go" test -vet=off -timeout 40m -count 1 -p 1 -skip '^TestSmoke$' "${processes[@]}" || status=1
	browser || status=1
	wait $! || status=1
	return $status
}

case "${1:-}" in
fast | full)
	# go test shows skipped tests only with -v, so the reasons are printed at the end.
	trap '.ci/deps.sh check' EXIT
	"$1"
	;;
*)
	echo "usage: $0 fast|full" >&2
	exit 2
	;;
esac
