# Sourced after common.sh by the checks that need a machine with a real systemd. Its files are in $root.
need /lib/systemd/systemd unshare nsenter ip openssl
[ "$(id -u)" -eq 0 ] || skip "needs root"
root=$dir/root
diagnose() { tail -n 20 "$root"/log/*; }

create_root() {
	mkdir -p "$root"/{usr,proc,sys,dev,run,tmp,var/tmp,var/lib,log,local/bin,units/cairn.service.d,etc/systemd/system}
	chmod 1777 "$root"/{tmp,var/tmp}
	for link in bin sbin lib lib64; do ln -s "usr/$link" "$root/$link"; done
	echo 'root:x:0:0::/:/bin/sh' >"$root/etc/passwd"
	echo 'root:x:0:' >"$root/etc/group"
	echo '127.0.0.1 localhost' >"$root/etc/hosts"
	openssl rand -hex 16 >"$root/etc/machine-id"
	for target in sysinit basic multi-user; do
		printf '[Unit]\nDefaultDependencies=no\n' >"$root/units/$target.target"
	done
}

# Only the units in /units and /etc exist, and everything of the host is read-only or absent. If the directory
# usr-changes exists, it takes what the machine writes to /usr.
boot() {
	mount --bind "$1" "$1" && cd "$1"
	if [ -d usr-changes ]; then
		mount -t overlay -o lowerdir=/usr,upperdir=usr-changes,workdir=usr-work overlay usr
	else
		mount --bind -o ro /usr usr
	fi
	mount --bind local usr/local
	mount -t proc proc proc && mount --bind -o ro proc/sys proc/sys
	mount -t sysfs -o ro sysfs sys && mount -t cgroup2 cgroup2 sys/fs/cgroup
	mount -t tmpfs -o mode=755 tmpfs run && mount -t tmpfs -o mode=755 tmpfs dev
	cp -a /dev/{null,zero,full,random,urandom,tty} dev && mkdir dev/{pts,shm} && ln -s pts/ptmx dev/ptmx
	mount -t devpts -o newinstance devpts dev/pts
	ip link set lo up && ip address add 192.0.2.1/32 dev lo
	pivot_root . log && umount -l /log && mount --make-rshared /
	exec env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system:/units /lib/systemd/systemd --unit=basic.target
}

# Starts the machine, whose address is 192.0.2.1, and sets $init to the id of its process 1.
boot_systemd() {
	isolate bash -ec "$(declare -f boot); boot $root"
	await pgrep -x -P $! systemd
	init=$(pgrep -P $!)
}
