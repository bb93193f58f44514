#!/usr/bin/env bash
# Installs this commit outside the clone in each way that a user can, and plays on each installation. The Debian
# package runs under a real systemd, on a machine whose /usr is an overlay of the host's.
. "$(dirname "$0")/common.sh"
. .ci/deploy/machine.sh
need dpkg curl

# Creates a hunt, loads the player's page and a script of it, and has a guess judged. "as" runs a command as the user.
play() {
	as cairn ready --wait 1m
	as cairn hunt create -f /hunt.json
	as cairn team add park red
	as cairn submit park gate iron --team red -o json | grep '"verdict": *"correct"'
	script=$(as curl -fsS http://127.0.0.1:8080/h/park | grep -o 'src="[^"]*\.js"' | head -n 1 | cut -d '"' -f 2)
	as curl -fsS -o /dev/null "http://127.0.0.1:8080$script"
}

as() {
	nsenter -a -t "$init" env -i PATH="$programs:/usr/sbin:/usr/bin" \
		CAIRN_TOKEN="$(cat "$root$token" 2>/dev/null)" "$@"
}

# Starts the program in the directory $programs, and waits until it has written its admin token.
serve() {
	token=/tmp/$1.token
	as cairn serve --data "/tmp/$1" --admin-token-file "$token" --join-token-file "/tmp/$1.join" 2>"$root/log/$1" &
	await test -s "$root$token"
}

stop() {
	as pkill -x cairn
	wait $!
}

create_root
cp "$dir/hunt.json" "$root"
git -c advice.detachedHead=false clone --quiet "file://$PWD" "$dir/clone"
(cd "$dir/clone" && CGO_ENABLED=0 go build -o "$root/bare/cairn" .)
make -C "$dir/clone" install PREFIX="$root/prefix"
make -C "$dir/clone" package
mkdir "$root/archive"
tar -xzf "$dir"/clone/bin/package/*.tar.gz -C "$root/archive" --strip-components 1
cp "$dir"/clone/bin/package/*.deb "$root/cairn.deb"
rm -rf "$dir/clone"

mkdir -p "$root"/{usr-changes,usr-work,var/lib/dpkg,var/log}
ln -s /usr/lib/systemd/system/cairn.service "$root/units" # the machine ignores the units of /usr
boot_systemd
await test -e "/proc/$init/root/run/systemd/system"

programs=/bare
serve bare
await grep 'built without its web pages' "$root/log/bare"
stop

for programs in /prefix/bin /archive; do
	serve "${programs//\//}"
	play
	stop
	if grep 'without its web pages' "$root/log/${programs//\//}"; then false; fi
done

# The machine's database of packages is empty, although it has the host's programs.
programs=/usr/bin token=/etc/cairn/secrets/admin-token
install_package() { as dpkg --force-depends --install /cairn.deb; }
await as systemctl daemon-reload
install_package
as bash -c '. /usr/share/bash-completion/completions/cairn && complete -p cairn'
as systemctl enable --now cairn
play
as ps -o user= -C cairn | grep -x cairn

# An upgrade restarts the node. A purge stops it, and keeps its data for the next installation.
before=$(as systemctl show -P InvocationID cairn)
install_package
restarted() { [ "$(as systemctl show -P InvocationID cairn)" != "$before" ] && as cairn ready; }
await restarted
as dpkg --purge cairn
if as pgrep -x cairn; then false; fi
install_package
as systemctl start cairn
as cairn ready --wait 1m
as cairn leaderboard park | grep 'red.*10'
pass
