#!/usr/bin/env bash
# Builds an archive for each platform, and for Linux a Debian package too. Usage: build.sh DIR VERSION OS/ARCH...
# DIR is relative to the clone, and is replaced.
set -euo pipefail
cd "$(dirname "$0")/../.."
go=${GO:-go}
out=$PWD/$1 version=$2 && shift 2
stage=$PWD/bin/stage # nfpm.yaml names its files
rm -rf "$out" "$stage" && mkdir -p "$out" "$stage"
umask 022

# A release compresses all pages as well as it can, which takes too long for every build.
rm -f httpapi/web/dist/site/manifest.json
make web CAIRN_RELEASE=1
.ci/package/docs.sh "$stage/docs"
.ci/package/licenses.sh "$stage/docs/THIRD-PARTY-LICENSES"

echo "==> Building the program that writes the shell completion"
.ci/package/program.sh "$("$go" env GOHOSTOS)/$("$go" env GOHOSTARCH)" "$stage/host"
mkdir "$stage/docs/completion"
for shell in bash zsh fish; do
	"$stage/host" completion $shell >"$stage/docs/completion/cairn.$shell"
done

# A package may not install into /usr/local.
sed 's|/usr/local/bin/cairn|/usr/bin/cairn|' docs/deploy/cairn.service >"$stage/cairn.service"

for platform; do
	name=cairn_${version}_${platform/\//_}
	program=$stage/$name/cairn
	[[ $platform != windows/* ]] || program+=.exe

	echo "==> Building $name"
	cp -R "$stage/docs" "$stage/$name"
	.ci/package/program.sh "$platform" "$program"
	case $platform in
	windows/*) (cd "$stage" && zip -qr "$out/$name.zip" "$name") ;;
	*) tar -C "$stage" -czf "$out/$name.tar.gz" "$name" ;;
	esac

	if [[ $platform == linux/* ]]; then
		"$go" mod download -modfile=.ci/package/go.mod # silently, unlike "go tool"
		PROGRAM=$program VERSION=$version ARCH=${platform#*/} "$go" tool -modfile=.ci/package/go.mod \
			nfpm package --config .ci/package/nfpm.yaml --packager deb --target "$out" >/dev/null
	fi
done

rm -r "$stage"
ls -d "$out"/*
