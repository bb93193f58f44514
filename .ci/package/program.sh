#!/usr/bin/env bash
# Builds the program as it is released, with the pages that were built last. Usage: program.sh OS/ARCH FILE
set -euo pipefail
cd "$(dirname "$0")/../.."
CGO_ENABLED=0 GOOS=${1%/*} GOARCH=${1#*/} .ci/build.sh -trimpath -ldflags '-s -w' -o "$2" .
