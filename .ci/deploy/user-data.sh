#!/usr/bin/env bash
# Runs docs/deploy/user-data.sh on an empty machine with a real systemd, and signs in with its link over HTTPS.
# Pebble stands in for Let's Encrypt, OpenSSL for the site of the release, and a script for the address service.
# CAIRN_BINARY names a program to use in place of a new build.
. "$(dirname "$0")/common.sh"
. .ci/deploy/machine.sh
need curl tar useradd

create_root
release=cairn_1.2.3_linux_$(go env GOARCH)
mkdir -p "$dir/$release/docs/deploy" "$root"/{site,etc/ssl/certs}
if [ -n "${CAIRN_BINARY:-}" ]; then
	cp "$CAIRN_BINARY" "$dir/$release/cairn"
else
	CGO_ENABLED=0 go build -o "$dir/$release/cairn" .
fi
cp docs/deploy/cairn.service "$dir/$release/docs/deploy"
tar -C "$dir" -cf - "$release" | gzip -1 >"$root/site/$release.tar.gz"
go build -o "$root/local/bin/pebble" github.com/letsencrypt/pebble/v2/cmd/pebble

# The machine trusts one certificate, which all the services that stand in for others use.
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost \
	-addext subjectAltName=DNS:localhost \
	-keyout "$root/tls.key" -out "$root/etc/ssl/certs/ca-certificates.crt" 2>/dev/null
certificate=/etc/ssl/certs/ca-certificates.crt
cat >"$root/pebble.json" <<END
{"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80,
	"certificate": "$certificate", "privateKey": "/tls.key",
	"profiles": {"shortlived": {"description": "", "validityPeriod": 576000}}}}
END
cat >"$root/units/cairn.service.d/test.conf" <<END
[Service]
Environment=CAIRN_ACME_DIRECTORY=https://localhost:14000/dir
SystemCallErrorNumber=kill
StandardOutput=append:/log/unit
END

boot_systemd
inside() { nsenter -a -t "$init" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin "$@"; }
await inside systemctl start basic.target
inside ip route add default dev lo src 192.0.2.1
inside PEBBLE_VA_NOSLEEP=1 pebble -config /pebble.json >"$root/log/pebble" 2>&1 &
inside sh -c "cd /site && openssl s_server -WWW -accept 127.0.0.1:8443 -cert $certificate -key /tls.key" \
	>"$root/log/site" 2>&1 </dev/null &
await inside curl -fs -o /root.pem https://localhost:15000/roots/0
await inside curl -s -o /dev/null https://localhost:8443/

# Fills the text in as the console does, and runs it as cloud-init does.
run_with() {
	sed -e "s|^archive=''|archive='$1'|" -e "s|^admin_token=''|admin_token='$2'|" docs/deploy/user-data.sh >"$root/user-data"
	chmod 700 "$root/user-data"
	inside /user-data >"$root/log/user-data" 2>&1 </dev/null
}
token=cairn_a_$(openssl rand -hex 32)
api() { inside curl -fsS --cacert /root.pem -H "Authorization: Bearer $token" "$@"; }

# A wrong link installs nothing.
if run_with https://localhost:8443/missing.tar.gz "$token"; then exit 1; fi
grep -q 'Cairn was not installed' "$root/log/user-data"
[ ! -e "$root/etc/cairn" ]

# The link is that of the archive which the organizer has downloaded for a laptop.
run_with https://localhost:8443/cairn_1.2.3_windows_amd64.zip "$token"
[ "$(cat "$root/etc/cairn/secrets/sign-in-link")" = "https://192.0.2.1/admin#token=$token" ]
await api https://192.0.2.1/v1/whoami
inside curl -fsS --cacert /root.pem --json "{\"token\": \"$token\"}" https://192.0.2.1/v1/session | grep -q '"admin"'
api --json @- https://192.0.2.1/v1/hunts <"$dir/hunt.json" | grep -q '"url": *"https://192.0.2.1/h/park"'
inside systemctl is-enabled --quiet cairn
if grep -r "$token" "$root/log"; then exit 1; fi

# A second run keeps the hunts and the first token. This time the machine is behind NAT.
inside ip address add 10.0.0.5/32 dev lo
inside ip route replace default dev lo src 10.0.0.5
inside ip address add 192.0.2.2/32 dev lo
cat >"$root/local/bin/curl" <<'END'
#!/bin/sh
case $* in *https://checkip.amazonaws.com) echo 192.0.2.2 ;; *) exec /usr/bin/curl "$@" ;; esac
END
chmod +x "$root/local/bin/curl"
run_with "https://localhost:8443/$release.tar.gz" "cairn_a_$(openssl rand -hex 32)"
[ "$(cat "$root/etc/cairn/secrets/sign-in-link")" = "https://192.0.2.2/admin#token=$token" ]
await api https://192.0.2.2/v1/hunts/park
pass
