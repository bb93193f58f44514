#!/usr/bin/env bash
# Fails if the binary can reach a known vulnerability, when it is built with the toolchain of a release.
# VULNDB is the database's URL. If it is unset and vuln.go.dev cannot be reached, the reports in the
# module golang.org/x/vulndb are used, which any module proxy serves.
set -euo pipefail
cd "$(dirname "$0")/.."
go="${GO:-go}"

db=${VULNDB:-https://vuln.go.dev}
if [ -z "${VULNDB:-}" ] && ! curl -fs -m 10 -o /dev/null "$db/index/db.json"; then
	dir=$(cd / && "$go" mod download -json golang.org/x/vulndb@latest | sed -n 's/.*"Dir": "\(.*\)",/\1/p')
	echo "$db cannot be reached; using ${dir##*/}, which lacks later reports."
	db="file://$dir/data/osv"
fi

"$go" build -modfile=.ci/tools/go.mod -o bin/govulncheck golang.org/x/vuln/cmd/govulncheck
export GOTOOLCHAIN=auto CGO_ENABLED=0
echo "Checking Cairn with $("$go" env GOVERSION)."
bin/govulncheck -db "$db" .
