# Runs as root inside the virtual machine of cgroups.sh. No figure that it prints means anything.
set -Eeuo pipefail
trap 'echo "FAILED: line $LINENO: $BASH_COMMAND"; tail -n 20 /log/*' ERR
cd /tmp
MiB=$((1 << 20))

# Runs a command until it succeeds, for up to five minutes.
await() {
	local end=$((SECONDS + 300))
	until "$@" >/log/await 2>&1; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.5
	done
}
begin() { echo "==> After $SECONDS s: $*"; }
equal() { [ "$1" = "$2" ] || { echo "got $1, want $2" && false; }; }

begin "Linux $(uname -r) has the controllers $(cat /sys/fs/cgroup/cgroup.controllers)"

# A node under the shipped unit.

export CAIRN_ADDR=http://127.0.0.1:8080 CAIRN_TOKEN=$(cat /etc/cairn/secrets/admin-token)
printf 'http: 127.0.0.1:8080\ncluster: 127.0.0.1:7400\n' >/etc/cairn/cairn.yaml

# Restarts the node with settings for its unit, and for the slice above it.
restart() {
	systemctl stop cairn cairn.slice
	printf '%s\n' [Service] Slice=cairn.slice StandardOutput=append:/log/node $1 >/units/cairn.service.d/test.conf
	printf '%s\n' [Slice] $2 >/units/cairn.slice
	systemctl daemon-reload
	systemctl start cairn
}
metric() { curl -sf -H "Authorization: Bearer $CAIRN_TOKEN" $CAIRN_ADDR/metrics | sed -n "s/^$1 //p"; }

# Checks the node's cores, and that its memory is 90 % of so many MiB.
has_limits() {
	equal "$(metric go_sched_gomaxprocs_threads) cores" "$1 cores"
	equal "$(metric go_gc_gomemlimit_bytes | jq -r "if . > 1e18 then \"no\" else . / 0.9 / $MiB | round end") MiB" "$2 MiB"
}

check_limits() {
	begin "a node without limits"
	restart "" ""
	has_limits 3 no

	begin "limits of the node's slice, with MemoryHigh as the lowest"
	restart "MemoryMax=2G" "MemoryHigh=700M CPUQuota=150%"
	has_limits 2 700

	begin "limits of the node's unit, with MemoryHigh as the lowest"
	restart "MemoryHigh=600M MemoryMax=800M CPUQuota=150%" ""
	has_limits 2 600

	begin "a container, which sees its own cgroup as the root"
	systemctl stop cairn
	systemd-run -q --unit container -p MemoryMax=900M -p CPUQuota=150% -p StandardOutput=append:/log/container \
		unshare --cgroup --mount sh -ec 'umount /sys/fs/cgroup; mount -t cgroup2 -o ro cgroup2 /sys/fs/cgroup
			exec cairn serve --config /etc/cairn/cairn.yaml --data /var/tmp/container \
				--initial-admin-token-file /etc/cairn/secrets/admin-token'
	await cairn ready
	has_limits 2 900
	systemctl stop container
}

import() {
	curl -s -H "Authorization: Bearer $CAIRN_TOKEN" -H 'Cairn-Timeout: 60s' -H 'Content-Type: application/octet-stream' \
		--data-binary "@$1" $CAIRN_ADDR/v1/imports >/log/import
}
is_rejected() { import large.json && grep "$1" /log/import; } # on a busy host, an attempt can time out instead
kernel_kills() { sed -n 's/^oom_kill //p' /sys/fs/cgroup/cairn.slice/memory.events; }

check_imports() {
	begin "imports in a worker, under MemoryMax of the slice and CPUQuota of the unit"
	restart "CPUQuota=150%" "MemoryMax=512M"
	has_limits 2 512

	# An import has a timeout. On a busy host it is faster with one core, because emulated cores wait for each other.
	echo 0 | tee /sys/devices/system/cpu/cpu[12]/online >/dev/null
	printf 'question,answer\nWhat is the gate made of?,iron\n' >small.csv
	printf '{"rows": [%s{}]}' "$(head -c 1000000 /dev/zero | sed 's/\x0/{},/g')" >large.json

	# The node ends a worker that is too large, before the kernel has to.
	await is_rejected 'more than the 96 MiB'
	equal "$(kernel_kills) kills" "0 kills"

	# If the memory runs out anyway, the kernel kills the worker, although the node is larger.
	used=$(sed -n 's/^anon //p' /sys/fs/cgroup/cairn.slice/memory.stat)
	systemctl set-property --runtime cairn.slice MemoryMax=$((used + 45 * MiB))
	await is_rejected 'lack of memory'
	equal "$(kernel_kills) kills" "1 kills"
	systemctl set-property --runtime cairn.slice MemoryMax=512M
	import small.csv
	jq -e '.rows | length == 1' /log/import >/dev/null
	equal "$(systemctl show -P NRestarts cairn) restarts" "0 restarts"
	systemctl stop cairn
	echo 1 | tee /sys/devices/system/cpu/cpu[12]/online >/dev/null
}

# The README's benchmark, as small as it can be. "runuser -l" opens a session, as a login does.

scale="bench scale --cairn /usr/local/bin/cairn --nodes 3 --one-partition=false --only guesses --rounds 1 --share 0.2 --clients 2"

# Succeeds once the kernel has stopped each of the three nodes at its quota. It sets $parent to the cgroup of the benchmark.
throttled() {
	parent=$(sed -n 's/^Using cgroups of version 2 below \(.*\)\.$/\1/p' /log/bench)
	grep -l '^nr_throttled [1-9]' "$parent"/cairn-bench-*/cpu.stat | wc -l | grep -x 3
}
# The user's systemd ends ten seconds after the last session. A login before that would not start a new one.
logged_out() { ! loginctl show-user user && ! systemctl is-active user@1000; }
nothing_remains() {
	equal "$(find /sys/fs/cgroup /dev/shm -ignore_readdir_race -name 'cairn-bench-*' || true)" ""
	equal "$(pgrep -ax cairn || true)" ""
}

check_scale() {
	begin "bench scale as a user whose systemd lacks the cpu controller"
	mkdir /units/user@.service.d
	printf '[Service]\nDelegate=\nDelegate=memory pids\n' >/units/user@.service.d/no-cpu.conf
	systemctl daemon-reload
	runuser -l user -c "$scale" >/log/bench 2>&1 && false
	grep -q 'systemctl edit user@.service' /log/bench
	grep -q "sudo systemd-run .*$scale" /log/bench
	nothing_remains

	begin "bench scale as a user, after the change that the error has asked for"
	printf '[Service]\nDelegate=cpu\n' >/units/user@.service.d/override.conf
	systemctl daemon-reload
	await logged_out
	runuser -l user -c "$scale --for 5s" >/log/bench 2>&1 &
	await throttled
	wait $! # it fails unless every acknowledged guess is stored once
	cat /log/bench
	nothing_remains

	begin "bench scale as root, in a cgroup that it shares with a shell, and Ctrl-C"
	runuser -l root -c "cd /tmp; $scale --for 1h; echo exited; sleep 1h" >/log/bench 2>&1 &
	await throttled
	[[ $parent == */session-*.scope ]]
	kill -INT "$(pgrep -x bench)" # the nodes have process groups of their own, so Ctrl-C reaches only the benchmark
	await grep -x exited /log/bench
	nothing_remains
	equal "$(cat "$parent"/cgroup.{type,subtree_control})" domain
}

check_limits
check_imports
check_scale
echo "All cases have passed."
