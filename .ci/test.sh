#!/usr/bin/env bash
# Runs one tier of the tests, and ends with a summary. Usage: .ci/test.sh fast|full
#
# The fast tier is "go test ./..." and the checks of the pages. The full tier is the test files with the build
# tag "full", and the browser tests. A tier continues after a failure, and lists what failed at the end.
set -euo pipefail
cd "$(dirname "$0")/.."
go="${GO:-go}"
npm=(npm --prefix httpapi/web --silent)
results=$(mktemp -d)
scratch=
trap 'rm -rf "$results" "$scratch"' EXIT

gotestsum() { "$go" tool -modfile=.ci/tools/go.mod gotestsum "$@"; }

# Runs a step under a name. A failure is recorded in a file, because some steps run in the background.
step() {
	local name=$1 && shift
	echo "==> $name"
	"$@" || echo "FAILED: $name" >>"$results/failed"
}

# Runs "go test", and keeps the results for the summary. It omits vet, which is part of "make lint".
go_test() {
	gotestsum --format pkgname --format-hide-empty-pkg --jsonfile "$(mktemp "$results/json.XXXXXX")" -- -vet=off "$@"
}

pages() {
	step "Checking the pages' types and format" "${npm[@]}" run check
	step "Running the pages' unit and component tests" "${npm[@]}" test -- --reporter=dot
}

# The checks of the pages keep only one CPU busy, so they run beside the Go tests. Their output is held back, so that
# it is not mixed with that of the Go tests.
fast() {
	pages >"$results/pages" 2>&1 &
	step "Running the Go tests, and the pages' tests beside them; the first run also compiles them" go_test ./...
	wait
	cat "$results/pages"
}

# Prints the packages to which the tag adds a test file.
tagged_packages() {
	local format='{{.ImportPath}} {{.TestGoFiles}} {{.XTestGoFiles}}'
	"$go" list -f "$format" ./... >"$results/untagged"
	"$go" list -tags full -f "$format" ./... | grep -vxFf "$results/untagged" | cut -d ' ' -f 1
}

# Prints the names of the tests in the files that the standard input lists.
tests_in() { xargs -d '\n' sed -nE 's/^func ((Test|Fuzz|Example)[^(]*)\(.*/\1/p' | sort -u; }

# Prints a pattern for the tests that the given packages have in the fast tier. One pattern serves all packages, so
# it omits a name that a tagged file of another package has too.
fast_tests() {
	local format='{{range .TestGoFiles}}{{println (print $.Dir "/" .)}}{{end}}'
	format+=${format/TestGoFiles/XTestGoFiles}
	"$go" list -f "$format" ./... >"$results/fast-files"
	"$go" list -tags full -f "$format" "$@" >"$results/all-files"
	grep -vxFf "$results/fast-files" "$results/all-files" | tests_in >"$results/full-tests"
	grep -xFf "$results/fast-files" "$results/all-files" | tests_in >"$results/fast-tests"
	echo "^($(grep -vxFf "$results/full-tests" "$results/fast-tests" | paste -sd '|'))\$"
}

browser() {
	if ! [ -x "${CHROMIUM:-$(command -v chromium || command -v chromium-browser || true)}" ]; then
		echo "SKIPPED: THE PAGES ARE NOT TESTED IN A BROWSER, because Chromium is absent. Run: make deps"
		return 0
	fi

	# The browsers' profiles and the nodes' data are created and synced for each test. That is cheaper in
	# memory. A container's /dev/shm may be too small.
	local available temporary=${TMPDIR:-/tmp}
	available=$(df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 { print $4 }') || true # KiB
	if ((${available:-0} > 4 << 20)) && scratch=$(mktemp -d /dev/shm/cairn.XXXXXX); then
		temporary=$scratch
	fi

	"$go" build -ldflags=-w -o bin/cairn . && TMPDIR=$temporary CAIRN_BINARY="$PWD/bin/cairn" "${npm[@]}" run e2e
}

# This only schedules the packages: every package with a tagged file is in exactly one of the three groups.
full() {
	local package processes=() background=() others=()
	tagged_packages >"$results/tagged"
	while read -r package; do
		case $package in
		*/e2e | */jepsen/process | */properties) processes+=("$package") ;;
		cairn/fsm/* | cairn/store | cairn/cluster/*) background+=("$package") ;;
		*/jepsen/simulated | */costs | */traffic) background+=("$package") ;;
		*) others+=("$package") ;;
		esac
	done <"$results/tagged"

	# The tag adds files to a package, so its tests of the fast tier would run a second time.
	local tier=(-tags full -skip)
	tier+=("$(fast_tests "${processes[@]}" "${background[@]}" "${others[@]}")")

	# Process tests leave the CPUs idle about half of the time. Tests that only compute, or run in virtual time,
	# can use that time at the lowest priority. Their timeout includes the time in which they wait for a CPU.
	(
		renice -n 19 -p "$(exec sh -c 'echo $PPID')" >/dev/null
		step "Running the simulations in the background" go_test "${tier[@]}" -timeout 60m "${background[@]}"
	) &

	step "Running the slow tests of single packages" go_test "${tier[@]}" -timeout 30m "${others[@]}"

	# Some process tests need the whole machine, so their packages run one at a time. They are never taken from
	# the cache, because they also depend on the system packages and on the pages.
	step "Running the process tests" go_test "${tier[@]}" -timeout 40m -count 1 -p 1 "${processes[@]}"
	step "Running the browser tests" browser
	wait
}

summary() {
	echo
	echo "==> The slowest Go tests"
	cat "$results"/json.* | gotestsum tool slowest --num 10 | sed 's/^/    /'

	echo "==> Not run"
	cat "$results"/json.* | grep '"Action":"skip".*"Test":' | sed 's/.*"Test":"\([^"/]*\).*/\1/' | sort -u | xargs |
		sed '/./s/^/Skipped in whole or in part, for the reasons above: /' | fold -s -w 116 | sed '/./!d; s/^/    /' || true

	# Most system packages serve only the full tier. The few tests of the fast tier that need one have said so above.
	if [ "$1" = fast ]; then
		echo "    \"make test-full\" runs the rest: simulations, long histories, process, fault and browser tests."
	else
		.ci/deps.sh check | sed 's/^/    /'
	fi

	if [ -e "$results/failed" ]; then
		cat "$results/failed"
		return 1
	fi
	echo "==> The $1 tier passed in $SECONDS s"
}

case "${1:-}" in
fast | full)
	"$1"
	summary "$1"
	;;
*)
	echo "usage: $0 fast|full" >&2
	exit 2
	;;
esac
