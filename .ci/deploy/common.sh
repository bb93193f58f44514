# Sourced by the checks in this directory. "make test-deploy" runs them all.
set -euo pipefail
cd "$(dirname "$0")/../.."
dir=$(mktemp -d)
pids=()
diagnose() { tail -n 20 "$dir"/*.log; }
cleanup() { :; }
trap 'set +e; [ -n "${passed:-}" ] || diagnose; { kill -9 "${pids[@]}"; wait; } 2>/dev/null; cleanup; cd /; rm -rf "$dir"' EXIT

skip() {
	echo "SKIPPED: $0 $*."
	passed=1 && exit 0
}

pass() {
	echo "ok  $0"
	passed=1
}

need() {
	for program; do command -v "$program" >/dev/null || skip "needs $program; see .ci/deploy/README.md"; done
}

# Runs a command until it succeeds, for up to two minutes.
await() {
	local end=$((SECONDS + 120))
	until "$@" >"$dir/await.log" 2>&1; do
		[ $SECONDS -lt $end ] || { echo "FAILED: $*" && cat "$dir/await.log" && return 1; }
		sleep 0.2
	done
}

# Starts a command as process 1 of new namespaces, in a cgroup below the caller's. $! is its parent.
isolate() {
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	cgroup=$(findmnt -n -f -t cgroup2 -o TARGET) || skip "needs cgroup2"
	cgroup=$cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/cairn-test-$$
	mkdir "$cgroup"
	cleanup() { await find "$cgroup" -depth -type d -delete; }
	(
		echo $BASHPID >"$cgroup/cgroup.procs"
		exec unshare --pid --kill-child --mount-proc --net --uts --ipc --cgroup "$@"
	) &
	pids+=($!)
}

# Creates the secrets as docs/deploy/README.md does.
create_secrets() {
	mkdir -p -m 700 "$1"
	openssl rand -base64 32 >"$1/secret"
	openssl rand -base64 32 >"$1/key"
	echo "cairn_a_$(openssl rand -hex 32)" >"$1/admin-token"
}

echo '{"id": "park", "title": "The park", "public": true, "clues": [{"id": "gate", "points": 10, "answers": ["iron"]}]}' >"$dir/hunt.json"
