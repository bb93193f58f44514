#!/usr/bin/env bash
# Installs what some tests need of the system: iptables cuts networks, fuse3
# mounts a file system that loses what was not synced, prometheus scrapes a
# cluster and brings promtool, wrk loads one, nginx is a reverse proxy in front of one.
# Without them those tests are skipped.
# go tells of skipped tests only with -v: "deps.sh look", with which "make test" begins,
# says what will be, and installs nothing.
set -euo pipefail

packages=(iptables fuse3 prometheus wrk nginx)

missing=()
for p in "${packages[@]}"; do
	dpkg-query -W -f '${Status}' "$p" 2>/dev/null | grep -q 'ok installed' || missing+=("$p")
done
if [ "${1:-}" = look ]; then
	command -v dpkg-query >/dev/null || missing=("what this system may lack of ${packages[*]}")
	[ ${#missing[@]} -eq 0 ] || echo "SKIPPED for want of ${missing[*]}: the tests that need them. To install them: make deps"
	unshare --map-root-user --net true 2>/dev/null || [ "$(id -u)" -eq 0 ] ||
		echo "SKIPPED for want of root or user namespaces: faults of disks. Networks are cut by relays on loopback instead"
	exit 0
fi
if [ ${#missing[@]} -eq 0 ]; then
	echo "Everything is there: ${packages[*]}"
	exit 0
fi
if ! command -v apt-get >/dev/null; then
	echo "This system has no apt-get. Install these with its own package manager: ${missing[*]}" >&2
	exit 1
fi
if [ "$(id -u)" -ne 0 ]; then
	echo "Not root. Run this: sudo $0" >&2
	exit 1
fi

# The packages prometheus and nginx start a daemon when installed, and again at every
# boot. The tests start their own and want none of that: policy-rc.d, which both
# init scripts and systemd units ask, forbids it now, and update-rc.d, which knows
# both too, for later. One that was there before is not touched.
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
	trap 'rm -f "$policy"' EXIT
	printf '#!/bin/sh\nexit 101\n' >"$policy"
	chmod 755 "$policy"
fi
apt-get update -q
DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}"
for daemon in prometheus nginx; do
	case " ${missing[*]} " in *" $daemon "*) update-rc.d "$daemon" disable ;; esac
done
