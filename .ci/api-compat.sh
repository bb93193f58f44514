#!/usr/bin/env bash
# Fails if the OpenAPI document would break a client of a release. Each release keeps its document in
# testdata/compat. New endpoints, new optional fields and new values of an enumeration in a response pass, because
# clients must expect them. The removal of any field fails, even of an optional one. The exceptions, each with its
# reason, are in .ci/oasdiff/accepted.txt.
set -euo pipefail
cd "$(dirname "$0")/.."

for released in testdata/compat/*/openapi.json; do
	echo "==> Comparing the API with $released"
	"${GO:-go}" tool -modfile=.ci/oasdiff/go.mod oasdiff breaking --fail-on WARN --err-ignore .ci/oasdiff/accepted.txt \
		--severity-levels .ci/oasdiff/severity-levels.txt "$released" httpapi/internal/openapi/openapi.json
done
