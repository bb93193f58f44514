#!/usr/bin/env bash
# Runs a suite of checks, and prints one table. Usage: .ci/checks.sh release|extended [table | NAME...]
#
# The checks take hours, so each result is kept in bin/checks, with its output and its commit. A later run skips
# the checks that have passed on the current commit. It first runs those that have not passed at all, and then those
# that passed on another commit. With names, it considers only those checks, and with "table" it runs nothing.
#
# The exit status is 0 if all considered checks have passed on the current commit, with nothing skipped.
set -euo pipefail
cd "$(dirname "$0")/.."
results=bin/checks

# These variables would narrow a check, whose result would still count for all of it.
unset MAKEFLAGS MAKELEVEL ARGS NEMESIS MUTANT SEED SEEDS TIME LAYOUT REPLICAS RELAYS QUIET CAIRN_SEED
unset CAIRN_OLD_COMMIT CAIRN_OLD_PROGRAM

# Each line has a name and a command. The checks that fail most often for their time come first.
release='
fast            make test
lint            make lint
full            make test-full
vulnerabilities make vulncheck
engines         make test-engines
upgrade         make test-upgrade
race            make race
seeds           make seeds SEEDS=50
mutants         make mutants
new-user        .ci/new-clone.sh
install         make test-install
speed           make bench ARGS=compare
'
extended='
arm64           make test-arm64
interop         make test-interop
deploy          make test-deploy
overload        make bench ARGS=overload
faults          make jepsen TIME=30s
long            make test-long
long-processes  make test-long-processes
many-seeds      make seeds SEEDS=200
mutants-seeds   make mutants MUTANT=seeded
mutants-faults  make jepsen MUTANT=every TIME=1m
fuzz            make fuzz
soak            make jepsen NEMESIS=soak TIME=2h
'
case ${1:-} in
release | extended) checks=${!1} && shift ;;
*) echo "usage: $0 release|extended [table | NAME...]" >&2 && exit 2 ;;
esac

names() { awk 'NF { print $1 }' <<<"$checks"; }
command_of() { sed -n "s/^$1  *//p" <<<"$checks"; }

# A result says nothing about a commit unless the files were those of the commit.
current_commit() { echo "$(git rev-parse --short=8 HEAD)$([ -z "$(git status --porcelain)" ] || echo +changes)"; }
head=$(current_commit)

# Sets result, commit and minutes from the last complete run of a check.
load() {
	result="not run" commit=- minutes=-
	[ ! -e "$results/$1" ] || read -r result commit minutes <"$results/$1"
	if [ "$result" = passed ] && [ "$commit" != "$head" ]; then
		result="passed earlier"
	fi
}

# Prints the tests in a check's output that lacked a program or a privilege, and fails if there are none. The new user
# is meant to lack privileges. The tests that mount a file system must run in the check "fast".
skipped() {
	if [ "$1" = new-user ]; then
		grep SKIPPED | grep -v 'permission to mount'
	else
		grep SKIPPED
	fi
}

run() {
	local name=$1 log=$results/$1.log began=$SECONDS outcome=passed
	echo "==> $(date +%R) $name: $(command_of "$name") (output in $log)"

	if ! bash -c "$(command_of "$name")" </dev/null >"$log" 2>&1; then
		outcome=FAILED
		tail -n 20 "$log"
	elif skipped "$name" <"$log"; then
		outcome=INCOMPLETE
	fi

	local tested=$head
	[ "$(current_commit)" = "$head" ] || tested+=+changes
	echo "$outcome $tested $(((SECONDS - began + 59) / 60))" >"$results/$name"
}

table() {
	local format='%-15s %-15s %-17s %7s  %s\n' name
	printf "\n$format" check result commit minutes command
	for name in $(names); do
		load "$name"
		printf "$format" "$name" "$result" "$commit" "$minutes" "$(command_of "$name")"
	done
}

# Prints those of the given checks that have not passed on this commit, in the order in which to run them.
pending() {
	local name later=
	for name; do
		load "$name"
		case $result in
		passed) ;;
		"passed earlier") later+=" $name" ;;
		*) echo "$name" ;;
		esac
	done
	echo $later
}

chosen=${*:-$(names)}
if [ "$chosen" = table ]; then
	chosen=$(names)
else
	for name in $chosen; do
		names | grep -qxF -- "$name" || { echo "There is no check \"$name\". Choose from:" $(names) >&2 && exit 2; }
	done
	[[ $head != *+changes ]] || { echo "A result belongs to a commit. Commit your changes first." >&2 && exit 2; }

	# An interrupted check keeps its previous result.
	trap 'table; exit 130' INT TERM
	mkdir -p "$results"
	for name in $(pending $chosen); do
		run "$name"
	done
fi

table
[ -z "$(pending $chosen)" ]
