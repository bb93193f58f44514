#!/bin/sh
# Installs Cairn on a new Linux server with systemd, and gets it a certificate from Let's Encrypt, whose terms this
# accepts. Paste it as the server's "user data", or run it as root. The console's page "Go online" fills it in.

# The https:// link of a release archive, for any system. The archive for this server must be in the same place.
archive=''
# Keep this text secret: the token signs in as the admin. It is cairn_a_ and 32 or more random letters and digits.
admin_token=''
# A name or an IP address that leads to this server. If it is empty, the server's public IPv4 address is used.
address=''

set -eu
umask 077
fail() {
	echo "Cairn was not installed: $1" >&2
	exit 1
}
download() { curl --fail --silent --show-error --location --proto =https --retry 5 "$@"; }
random_secret() { head -c 32 /dev/urandom | base64; }

[ -n "$archive" ] && [ -n "$admin_token" ] || fail "fill in archive and admin_token"
case $(uname -m) in
x86_64) system=linux_amd64 ;;
aarch64) system=linux_arm64 ;;
*) fail "there is no release for this processor" ;;
esac

# The program and its service come from the archive.
unpacked=$(mktemp -d)
trap 'rm -rf "$unpacked"' EXIT
archive=$(echo "$archive" | sed -E "s/_(linux|darwin|windows)_(amd64|arm64)\.(zip|tar\.gz)\$/_$system.tar.gz/")
download --output "$unpacked/archive" "$archive" || fail "cannot download $archive"
tar -xzf "$unpacked/archive" -C "$unpacked" --strip-components 1 || fail "$archive is not a release archive"

# Some providers give the server only a private address. Its public one is then the one that Amazon's service sees.
[ -n "$address" ] || address=$(ip -4 route get 198.51.100.1 | sed -n 's/.* src \([0-9.]*\).*/\1/p')
private='^(10|172\.(1[6-9]|2[0-9]|3[01])|192\.168|100\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12[0-7]))\.[0-9.]+$'
if [ -z "$address" ] || echo "$address" | grep -Eq "$private"; then
	address=$(download --ipv4 https://checkip.amazonaws.com) || fail "this server has no public IPv4 address"
fi

id cairn >/dev/null 2>&1 || useradd --system --user-group --shell /usr/sbin/nologin cairn
install -m 755 "$unpacked/cairn" /usr/local/bin/cairn
install -D -m 644 "$unpacked/docs/deploy/cairn.service" /etc/systemd/system/cairn.service
install -d -m 755 /etc/cairn
install -d -m 700 /etc/cairn/secrets

# A second run must keep the secrets, because the data is encrypted with the key.
cd /etc/cairn
[ -s secrets/secret ] || random_secret >secrets/secret
[ -s secrets/key ] || random_secret >secrets/key
[ -s secrets/admin-token ] || echo "$admin_token" >secrets/admin-token
printf 'acme-domain: "%s"\ncluster: 127.0.0.1:7400\n' "$address" >cairn.yaml
chmod 644 cairn.yaml

if command -v ufw >/dev/null; then
	ufw allow 80,443/tcp
elif systemctl is-active --quiet firewalld; then
	firewall-cmd --permanent --add-service http --add-service https
	firewall-cmd --reload
fi

systemctl daemon-reload
systemctl enable cairn
systemctl restart cairn

# The link is not printed, because providers keep this output in logs.
echo "https://$address/admin#token=$(cat secrets/admin-token)" >secrets/sign-in-link
echo "Cairn is running at https://$address. Its sign-in link is in /etc/cairn/secrets/sign-in-link."
