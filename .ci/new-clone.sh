#!/usr/bin/env bash
# Runs "make demo", "make test" and the README's example as a newcomer does: in a new clone of this commit, with an empty
# home directory, so that everything is downloaded and compiled. Root becomes the user nobody, who must be able to run
# go, node and npm. Uses the README's ports.
set -euo pipefail
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'cd /; chmod -R u+w "$dir"; rm -rf "$dir"' EXIT # Go's module cache is read-only

git -c advice.detachedHead=false clone --quiet --no-hardlinks . "$dir/src/cairn"
cd "$dir/src/cairn"

mkdir "$dir/home"
as=(env -u GOFLAGS -u GOENV -u GOCACHE -u GOMODCACHE -u GOPATH -u npm_config_cache -u XDG_CACHE_HOME -u XDG_CONFIG_HOME)
as+=(HOME="$dir/home")
if [ "$(id -u)" -eq 0 ]; then
	chown -R nobody "$dir"
	as+=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi

for target in demo test; do
	began=$SECONDS
	"${as[@]}" make "$target" </dev/null | cat # without a terminal, the demo ends after its audit
	echo "==> make $target passed in $((SECONDS - began)) s, as $("${as[@]}" id -un)"
done

# The example ends its nodes itself. The trap does that if it fails.
example=$(sed -n '/^```sh$/,/^```$/{/^```/!p}' README.md)
"${as[@]}" env PATH="$PWD:$PATH" timeout 5m bash -ec "trap 'kill \$(jobs -p) 2>/dev/null || true; wait' EXIT; $example" | tee "$dir/example"
grep -q '"verdict":"correct"' "$dir/example"
echo "==> The README's example passed"

changed=$("${as[@]}" git status --porcelain)
[ -z "$changed" ] || { echo "FAILED: the clone has changed: $changed" && exit 1; }
