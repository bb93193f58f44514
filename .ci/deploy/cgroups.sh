#!/usr/bin/env bash
# Runs cgroups-guest.sh under systemd in a virtual machine, whose kernel has cgroups of version 2 with all controllers.
# The host may have version 1. The machine is emulated and has no network, and it can only read the host's /usr.
. "$(dirname "$0")/common.sh"
. .ci/deploy/machine.sh
kernel=/opt/cairn-test-kernel # .ci/deps.sh unpacks Debian's kernel and BusyBox there
need qemu-system-x86_64 mkfs.ext4 dbus-daemon runuser curl jq pgrep
[ -d $kernel ] || skip "needs a kernel in $kernel; see .ci/deploy/README.md"
diagnose() { :; } # the console has shown everything

# The root file system has the shipped unit, and what systemd needs to give a user a session.
create_root
CGO_ENABLED=0 go build -o "$root/local/bin/" . ./httpapi/systemtest/bench
cp .ci/deploy/cgroups-guest.sh "$root"
cp docs/deploy/cairn.service "$root/units"
cp -r /lib/systemd/system/{dbus.{socket,service},systemd-logind.service,user{@.service,-runtime-dir@.service,.slice}} "$root/units"
cp -r /etc/alternatives "$root/etc"
mkdir -p "$root"/etc/{pam.d,cairn}
create_secrets "$root/etc/cairn/secrets"
for account in messagebus:998 cairn:999 user:1000; do
	echo "${account%:*}:x:${account#*:}:${account#*:}::/tmp:/bin/bash" >>"$root/etc/passwd"
	echo "${account%:*}:x:${account#*:}:" >>"$root/etc/group"
done
printf 'auth required pam_permit.so\naccount required pam_permit.so\nsession required pam_systemd.so\n' |
	tee "$root/etc/pam.d/systemd-user" >"$root/etc/pam.d/runuser-l"
cat >"$root/units/check.service" <<END
[Unit]
Wants=dbus.socket systemd-logind.service
After=systemd-logind.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
ExecStart=/bin/bash /cgroups-guest.sh
StandardOutput=tty
END
mkfs.ext4 -q -d "$root" "$dir/disk" 2G >/dev/null

# The initial file system loads the drivers of the disk and of /usr.
mkdir -p "$dir"/initrd/{bin,dev,disk}
cp "$(find $kernel -path '*/bin/busybox')" "$dir/initrd/bin"
(cd $kernel && find . -regextype egrep -regex '.*/(virtio[^/]*|9p[^/]*|netfs|fscache|ext4|jbd2|mbcache|crc16|crc32c_generic)\.ko.*' \
	-exec cp --parents -t "$dir/initrd" {} +)
[ -d "$dir/initrd/lib" ] || ln -s usr/lib "$dir/initrd/lib"
cat >"$dir/initrd/init" <<'END'
#!/bin/busybox sh
PATH=/bin
set -e && /bin/busybox --install -s /bin
depmod
modprobe -a virtio_pci virtio_blk 9pnet_virtio 9p crc32c_generic ext4
mount -t devtmpfs dev /dev && mount -t ext4 /dev/vda /disk
mount -t 9p -o ro,cache=loose,msize=512000 usr /disk/usr && mount --bind /disk/local /disk/usr/local
export SYSTEMD_UNIT_PATH=/etc/systemd/system:/run/systemd/system.control:/run/systemd/transient:/run/systemd/system:/units
exec switch_root /disk /lib/systemd/systemd --unit=check.service --show-status=no
END
chmod +x "$dir/initrd/init"
(cd "$dir/initrd" && find . | bin/busybox cpio -o -H newc >../initrd.cpio 2>/dev/null)

# Go uses at least two cores under any quota, so it takes three to see that a quota was read.
timeout --foreground 30m qemu-system-x86_64 -accel tcg -smp 3 -m 3G -nodefaults -nic none -display none -no-reboot -serial stdio \
	-kernel $kernel/boot/vmlinuz-* -initrd "$dir/initrd.cpio" -append 'console=ttyS0 loglevel=3 panic=-1' \
	-drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" \
	-virtfs local,path=/usr,mount_tag=usr,security_model=none,readonly=on,multidevs=remap </dev/null | tee "$dir/console.log"
grep -q '^All cases have passed' "$dir/console.log"
pass
