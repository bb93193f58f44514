#!/usr/bin/env bash
# Runs "make demo" and "make test" as a newcomer does: in a new clone of this commit, with nothing beside it.
# Usage: .ci/new-clone.sh [new-user]
#
# With "new-user", the home directory is empty, so everything is downloaded and compiled. Root then also becomes the
# user nobody, who must be able to run go, node and npm.
set -euo pipefail
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'cd /; chmod -R u+w "$dir"; rm -rf "$dir"' EXIT # Go's module cache is read-only

git -c advice.detachedHead=false clone --quiet --no-hardlinks . "$dir/src/cairn"
cd "$dir/src/cairn"

as=(env -u GOFLAGS)
if [ "${1:-}" = new-user ]; then
	mkdir "$dir/home"
	as+=(-u GOENV -u GOCACHE -u GOMODCACHE -u GOPATH -u npm_config_cache -u XDG_CACHE_HOME -u XDG_CONFIG_HOME)
	as+=(HOME="$dir/home")
	if [ "$(id -u)" -eq 0 ]; then
		chown -R nobody "$dir"
		as+=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
	fi
fi

for target in demo test; do
	began=$SECONDS
	"${as[@]}" make "$target" </dev/null | cat # without a terminal, the demo ends after its audit
	echo "==> make $target passed in $((SECONDS - began)) s, as $("${as[@]}" id -un)"
done

changed=$("${as[@]}" git status --porcelain)
[ -z "$changed" ] || { echo "FAILED: the clone has changed: $changed" && exit 1; }
