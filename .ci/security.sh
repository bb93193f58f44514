#!/usr/bin/env bash
# Runs the tests that httpapi/systemtest/attacks.md names, and prints the matrix of routes
# and roles and a result for each attack. A test that is missing or skipped counts as a failure.
set -euo pipefail
cd "$(dirname "$0")/.."
go="${GO:-go}"
log=$(mktemp)
trap 'rm -f "$log"' EXIT

attacks=$(grep '^|.*`Test[A-Z]' httpapi/systemtest/attacks.md)
names=$(grep -oE '`Test[A-Za-z0-9]+`' <<<"$attacks" | tr -d '`' | sort -u | paste -sd '|')
packages=$(grep -rlE --exclude-dir=node_modules --include='*_test.go' "^func ($names)\(" . | sed 's|/[^/]*$||' | sort -u)

status=0
"$go" test -tags full,countsteps -vet=off -count 1 -v -timeout 30m -run "^($names)\$" $packages >"$log" 2>&1 || status=1
sed -n '/^ *none  *other/,/^ *The last six/s/^    //p' "$log"
echo
awk -F '|' '
	NR == FNR {
		if (split($0, word, " ") >= 3 && $0 ~ /^--- / && result[word[3]] !~ /FAIL|SKIP/) result[word[3]] = substr(word[2], 1, 4)
		next
	}
	{
		problems = ""
		for (n = split($4, part, "`") - 1; n > 0; n -= 2)
			if (result[part[n]] != "PASS") problems = problems " " part[n] " (" (result[part[n]] ? result[part[n]] : "NOT RUN") ")"
		gsub(/^ +| +$|`/, "", $2)
		printf "%-4s  %s%s\n", problems ? "FAIL" : "ok", $2, problems ? ":" problems : ""
		if (problems) failed = 1
	}
	END { exit failed }
' "$log" - <<<"$attacks" || status=1

if [ $status -ne 0 ]; then
	trap - EXIT
	grep -E '^(FAIL|panic:|#)' "$log" >&2 || true
	echo "The tests' output is in $log" >&2
fi
exit $status
