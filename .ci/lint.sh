#!/usr/bin/env bash
# Runs the version of golangci-lint that .ci/lint/go.mod pins, with the given arguments.
# Usage: .ci/lint.sh run [PACKAGES], or .ci/lint.sh fmt
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(sed -n 's|.*golangci-lint/v2 v\([^ ]*\).*|\1|p' .ci/lint/go.mod)
installed=/opt/golangci-lint-$version/bin/golangci-lint # by "make deps"
if [ -x "$installed" ]; then
	exec "$installed" "$@"
fi
echo "Using golangci-lint $version. The first run compiles it, which takes a few minutes." >&2
exec "${GO:-go}" tool -modfile=.ci/lint/go.mod golangci-lint "$@"
