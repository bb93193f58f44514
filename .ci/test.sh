#!/usr/bin/env bash
# Runs one tier of the tests, and ends with a summary. Usage: .ci/test.sh fast|full
#
# The fast tier is the Go tests without a build tag, except for the slow suites below. The full tier is the rest: those
# suites, the test files with the build tag "full", and the tests of the pages. A tier continues after a failure, and
# lists what failed at the end.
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

# Prints the packages whose tests all belong to the full tier.
slow_suites() {
	local suites=(
		# Checks of the sources and the documents
		./httpapi/systemtest/{conventions,doctest}
		./httpapi/internal/{dashboards,openapi/...,translate}

		# Tests that start processes or servers
		./httpapi/{cli/...,client}
		./httpapi/internal/{certs,sso}
		./httpapi/systemtest/{e2e,jepsen/process/...}

		# Tests of the tools that other tests use
		./cluster/{clustertest,hunt/hunttest/...}
		./store/storetest/...
		./httpapi/systemtest/{bench/...,jepsen}

		# Long simulations, sweeps over faults, and large inputs
		./cluster/{admission,internal/transport,restore}
		./cluster/hunt/offline
		./httpapi/internal/authoring/{importer,rehearsal}
		./store/backup/...
		./fsm/audit
	)
	"$go" list -find "${suites[@]}"
}

# Prints the packages of the fast tier.
fast_packages() {
	"$go" list -find -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./... | grep -vxFf <(slow_suites)
}

# Prints the packages that have a test file which the fast tier does not run.
full_packages() {
	local format='{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.TestGoFiles}} {{.XTestGoFiles}}{{end}}'
	"$go" list -f "$format" $(fast_packages) >"$results/fast-packages"
	"$go" list -tags full -f "$format" ./... | grep -vxFf "$results/fast-packages" | cut -d ' ' -f 1
}

# Runs a command, and shows its errors only if it fails. The go command prints a line for each module that it downloads.
quietly() {
	"$@" >/dev/null 2>"$results/errors" || { cat "$results/errors" && false; }
}

# Listing the packages already downloads modules, so that must be quiet too.
download_fast() { "$go" list -test -deps $(fast_packages); }

# The Jepsen-style run prints a report, which "go test" shows only for the package of its working directory. The
# report is held back until the other tests have ended.
fast() {
	local jepsen=httpapi/systemtest/jepsen/simulated
	step "Downloading what the tests import" quietly download_fast
	step "A Jepsen-style test" "$go" test -C $jepsen -vet=off >"$results/jepsen" 2>&1 &
	step "Building the test runner" quietly gotestsum --version

	# Only the game's tests count steps. With their tag, the other tests could not reuse the packages of the program.
	step "Running the game's tests" go_test -tags countsteps ./fsm/game >"$results/game" 2>&1 &
	step "Running the Go tests; the first run also compiles them" \
		go_test $(fast_packages | grep -vx -e cairn/$jepsen -e cairn/fsm/game)
	wait
	cat "$results/game"

	echo
	grep -vE '^(PASS$|ok\s)' "$results/jepsen"
}

# Prints the names of the tests in the files that the standard input lists.
tests_in() { xargs -d '\n' sed -nE 's/^func ((Test|Fuzz|Example)[^(]*)\(.*/\1/p' | sort -u; }

# Prints a pattern for the tests that the given packages have in the fast tier. One pattern serves all packages, so
# it omits a name that a test of the full tier has too.
fast_tests() {
	local format='{{range .TestGoFiles}}{{println (print $.Dir "/" .)}}{{end}}'
	format+=${format/TestGoFiles/XTestGoFiles}
	"$go" list -f "$format" $(fast_packages) >"$results/fast-files"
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

	TMPDIR=$temporary CAIRN_BINARY="$PWD/bin/turncheck/cairn" "${npm[@]}" run e2e | tee "$results/browser"
}

# This only schedules the packages: every package of the tier is in exactly one of the four groups.
full() {
	local package processes=() background=() others=() game=cairn/fsm/game
	full_packages >"$results/full-packages"
	while read -r package; do
		case $package in
		"$game") ;; # its tests count steps, as in the fast tier
		*/e2e | */jepsen/process | */properties) processes+=("$package") ;;
		*/transport | */restore | */importer | */offline | */rehearsal) others+=("$package") ;; # deadlines in real time
		cairn/fsm/* | cairn/store | cairn/cluster/* | */authoring/*) background+=("$package") ;;
		*/jepsen/simulated | */costs | */traffic) background+=("$package") ;;
		*) others+=("$package") ;;
		esac
	done <"$results/full-packages"

	# The tag adds files to a package, so its tests of the fast tier would run a second time.
	local skip=(-skip)
	skip+=("$(fast_tests "${processes[@]}" "${background[@]}" "${others[@]}" "$game")")
	local tier=(-tags full "${skip[@]}")

	# Process tests leave the CPUs idle about half of the time. Tests that only compute, or run in virtual time,
	# can use that time at the lowest priority. Their timeout includes the time in which they wait for a CPU.
	(
		renice -n 19 -p "$(exec sh -c 'echo $PPID')" >/dev/null
		step "Running the game's slow tests" go_test -tags full,countsteps "${skip[@]}" -timeout 60m "$game" &
		step "Running the simulations in the background" go_test "${tier[@]}" -timeout 60m "${background[@]}"
		wait
	) &

	# The tests of the pages keep only one CPU busy. Their output is held back, so that it is not mixed with other output.
	step "Running the pages' unit and component tests" "${npm[@]}" test -- --reporter=dot >"$results/pages" 2>&1 &
	local pages=$!
	step "Running the slow tests of single packages" go_test "${tier[@]}" -timeout 30m "${others[@]}"
	wait $pages
	cat "$results/pages"

	# Some process tests need the whole machine, so their packages run one at a time. They are never taken from
	# the cache, because they also depend on the system packages and on the pages.
	step "Running the process tests" go_test "${tier[@]}" -timeout 40m -count 1 -p 1 "${processes[@]}"
	step "Running the browser tests" browser
	wait
}

summary() {
	echo
	if [ "$1" = full ]; then
		echo "==> The slowest Go tests"
		cat "$results"/json.* | gotestsum tool slowest --num 10 | sed 's/^/    /'
	fi

	echo "==> Not run"
	cat "$results"/json.* | grep '"Action":"skip".*"Test":' | sed 's/.*"Test":"\([^"/]*\).*/\1/' | sort -u | xargs |
		sed '/./s/^/Skipped in whole or in part, for the reasons above: /' | fold -s -w 116 | sed '/./!d; s/^/    /' || true

	# Most system packages serve only the full tier. The few tests of the fast tier that need one have said so above.
	if [ "$1" = fast ]; then
		echo "    \"make test-full\" runs the slow suites, more faults, real processes and the tests of the pages."
		echo "    \"make lint\" runs the static checks."
		[ -e httpapi/web/dist/site ] || echo "    SKIPPED: the web pages were not built, because they need Node.js."
	else
		.ci/deps.sh check | sed 's/^/    /'
	fi

	if [ -e "$results/failed" ]; then
		echo "==> Failures"
		cat "$results"/json.* | grep '"Action":"fail"' | sed -E 's/.*"Package":"([^"]*)"(,"Test":"([^"]*)")?.*/    \1 \3/' || true
		# Playwright ends with a numbered report of each failure, which begins with the test and the error.
		grep -s -A 12 -E '^  [0-9]+\) ' "$results/browser" | cut -c 1-200 || true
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
