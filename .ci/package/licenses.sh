#!/usr/bin/env bash
# Writes the licenses and notices of everything in a release binary to a file: the Go standard
# library, the Go modules and the npm packages that the pages are built from. Usage: licenses.sh FILE
set -euo pipefail
cd "$(dirname "$0")/../.."
mkdir -p "$(dirname "$1")"

# Prints the name and the directory of each component.
components() {
	echo "Go $(go env GOROOT)"
	for os in linux darwin windows; do
		CGO_ENABLED=0 GOOS=$os go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' .
	done
	npm --prefix httpapi/web ls --omit dev --all --parseable | sed -n 's|.*/node_modules/\(.*\)|\1 &|p'
}

components | LC_ALL=C sort -u | while read -r name dir; do
	[ -n "$name" ] || continue
	printf '======== %s\n\n' "$name"
	# Some npm packages name their license only in package.json.
	find "$dir/" -maxdepth 1 -type f \( -iname 'licen[sc]e*' -o -iname 'copying*' -o -iname 'notice*' \) | LC_ALL=C sort | tr '\n' '\0' | xargs -0 cat | grep '' ||
		grep '"license"' "$dir/package.json"
	echo
done >"$1"
