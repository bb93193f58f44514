#!/usr/bin/env bash
# Builds the Dockerfile with Podman and runs compose.yaml on it, in a network namespace of its own.
# No registry is used: the images of Node.js, Go and Caddy are replaced by this machine's programs.
. "$(dirname "$0")/common.sh"
need podman conmon crun docker-compose caddy /usr/lib/podman/netavark /usr/lib/podman/aardvark-dns ip curl
if [ $$ -ne 1 ]; then
	diagnose() { :; }
	go mod download && make -s web >/dev/null # the build uses their caches
	isolate .ci/deploy/compose.sh
	wait $!
	exit
fi
mount -t sysfs sysfs /sys && mount -t cgroup2 cgroup2 /sys/fs/cgroup
ip link set lo up
mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /var/lib
export CONTAINERS_CONF=$dir/containers.conf CONTAINERS_STORAGE_CONF=$dir/storage.conf DOCKER_HOST=unix:///run/podman.sock
cat >"$CONTAINERS_CONF" <<END
containers = {cgroups = "disabled", pids_limit = 0, log_driver = "k8s-file", default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]}
engine = {runtime = "crun", cgroup_manager = "cgroupfs", events_logger = "file", lock_type = "file", helper_binaries_dir = ["/usr/lib/podman"], conmon_path = ["$(command -v conmon)"]}
END
printf '[storage]\ndriver = "overlay"\ngraphroot = "/var/lib/containers"\nrunroot = "/run/containers"\n' >"$CONTAINERS_STORAGE_CONF"
mkdir -p "$dir/.config/containers"
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >"$dir/.config/containers/policy.json" # all images are local
podman() { HOME=$dir PODMAN_IGNORE_CGROUPSV1_WARNING=1 command podman "$@"; }
diagnose() { compose logs --tail 20; }
compose() { docker-compose -f docs/deploy/compose.yaml --project-directory "$dir/project" "$@"; }

# The builders' images are empty but for the mounts below.
mkdir -p "$dir"/base/{etc/ssl/certs,tmp,usr/bin} "$dir"/caddy/{data,config}
for link in bin lib lib64; do ln -s "usr/$link" "$dir/base/$link"; done
cp /etc/ssl/certs/ca-certificates.crt "$dir/base/etc/ssl/certs"
node=$(dirname "$(dirname "$(realpath "$(command -v node)")")")
for image in $(awk '/^FROM --platform.* AS / { print $3 }' docs/deploy/Dockerfile); do
	tar -C "$dir/base" -c . | podman import -q -c ENV=PATH=/go/bin:/node/bin:/usr/bin -c ENV=HOME=/tmp -c ENV=GOPROXY=off \
		-c ENV=GOCACHE=/cache/build -c ENV=GOMODCACHE=/cache/mod -c ENV=npm_config_cache=/cache/npm -c ENV=npm_config_offline=true \
		-c "ENV=npm_config_registry=$(npm config get registry)" - "docker.io/library/$image"
done
cp "$(command -v caddy)" "$dir/caddy"
ldd /bin/sh | grep -o '/[^ ]*' | xargs cp -L --parents -t "$dir/caddy" # the dynamic loader
tar -C "$dir/caddy" -c . | podman import -q -c ENV=XDG_DATA_HOME=/data -c ENV=XDG_CONFIG_HOME=/config \
	-c 'CMD=["/caddy","run","--config","/etc/caddy/Caddyfile"]' - docker.io/library/caddy:2

podman build --runtime-flag cgroup-manager=disabled --format docker --pull=never --network host -f docs/deploy/Dockerfile -t docker.io/library/cairn \
	-v /usr:/usr:ro -v "$node:/node:ro" -v "$(go env GOROOT):/go:ro" -v "$(go env GOCACHE):/cache/build" \
	-v "$(go env GOMODCACHE):/cache/mod" -v "$(npm config get cache):/cache/npm" .

mkdir "$dir/project" && cp docs/deploy/Caddyfile "$dir/project"
create_secrets "$dir/project/secrets"
podman system service --time 0 "$DOCKER_HOST" 2>"$dir/podman.log" &
pids+=($!)
await compose ls
compose up --detach --no-build
for i in 1 2 3; do await podman healthcheck run "cairn-cairn-$i-1"; done

podman cp cairn-cairn-1-1:/usr/local/bin/cairn "$dir"
await podman cp cairn-caddy-1:/data/caddy/pki/authorities/local/root.crt "$dir"
CAIRN_TOKEN=$(cat "$dir/project/secrets/admin-token")
export CAIRN_TOKEN CAIRN_ADDR=https://localhost CAIRN_CA_CERT=$dir/root.crt PATH=$dir:$PATH
cairn --version | grep -E '^cairn [0-9]+\.[0-9]+\.[0-9]+'
cairn ready --wait 2m
curl -sSf --noproxy '*' --cacert "$CAIRN_CA_CERT" -o /dev/null https://localhost/admin # the pages are embedded
cairn hunt create -f "$dir/hunt.json"
cairn team add park red
cairn hunt export park -f "$dir/park.zip"
cairn hunt create -f "$dir/park.zip" --id copy # needs /tmp
cairn backup create "$dir/backup" --addr http://127.0.0.1:8081

# New containers may get other addresses.
compose down
compose up --detach --no-build
for i in 1 2 3; do await podman healthcheck run "cairn-cairn-$i-1"; done
cairn ready --wait 2m
cairn submit park gate iron --team red
compose down --volumes
pass
