#!/usr/bin/env bash
# Fails if the OpenAPI document would break a client of a 2.x release. Each release keeps its document in
# testdata/compat. New endpoints, new optional fields and new values of an enumeration in a response pass, because
# clients must expect them. The removal of any field fails, even of an optional one. The exceptions, each with its
# reason, are in .ci/oasdiff/accepted.txt.
set -euo pipefail
cd "$(dirname "$0")/.."

shopt -s nullglob
releases=(testdata/compat/2.*/openapi.json)
if [ ${#releases[@]} -eq 0 ]; then
	echo '==> There is no 2.x release yet to compare the API with'
	exit
fi

command -v jq >/dev/null || { echo 'This check needs jq. Install it with: make deps' >&2; exit 1; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
jq -f .ci/oasdiff/normalize.jq httpapi/internal/openapi/openapi.json >"$dir/current.json"

event_types() { jq -r '.components.schemas.ServerEvent.discriminator.mapping // {} | keys[]' "$1"; }
event_types httpapi/internal/openapi/openapi.json >"$dir/event-types"

for released in "${releases[@]}"; do
	echo "==> Comparing the API with $released"
	jq -f .ci/oasdiff/normalize.jq "$released" >"$dir/released.json"
	"${GO:-go}" tool -modfile=.ci/oasdiff/go.mod oasdiff breaking --fail-on WARN \
		--err-ignore .ci/oasdiff/accepted.txt --warn-ignore .ci/oasdiff/accepted.txt \
		--severity-levels .ci/oasdiff/severity-levels.txt "$dir/released.json" "$dir/current.json"

	# To oasdiff, a response that loses one of its alternatives is compatible. But a client may wait for that event.
	if removed=$(event_types "$released" | grep -vxFf "$dir/event-types"); then
		echo "These types of events were removed: ${removed//$'\n'/, }" >&2
		exit 1
	fi
done
