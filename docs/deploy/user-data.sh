#!/bin/sh
# Installs Cairn on a new Linux server with systemd, and gets it a certificate from Let's Encrypt, whose terms this
# accepts. Paste it as the server's "user data", or run it as root. The console's page "Go online" fills it in.
#
# SAVE THIS TEXT, and keep it secret. If the server is lost, give the same text to a new server with the same address.
# It then restores the latest backup.

# The https:// link at which you have published the archive that "make package" or "make release" has built. If it is
# for another system or processor, the archive for this server must be in the same place.
archive=''
# The token that signs in as the admin. It is cairn_a_ and 32 or more random letters and digits.
admin_token=''
# A name or an IP address that leads to this server. If it is empty, the server's public IPv4 address is used.
address=''

# Where backups go: s3://BUCKET/PREFIX, with a prefix that no other server uses. With "none", a dead disk loses all data.
backup_to=''
# The store's https:// address, unless it is Amazon S3, and its region, if it needs one.
backup_endpoint=''
backup_region=''
# Credentials that can read, write, list and delete in that bucket, and can do nothing else.
backup_access_key=''
backup_secret_key=''
# The two keys that age-keygen prints: age1... encrypts the backups, and AGE-SECRET-KEY-... restores them.
backup_recipient=''
backup_identity=''

set -eu
umask 077
fail() {
	echo "Cairn was not installed: $1" >&2
	exit 1
}
download() { curl --fail --silent --show-error --location --proto =https --retry 5 "$@"; }
random_secret() { head -c 32 /dev/urandom | base64; }

[ -n "$archive" ] && [ -n "$admin_token" ] || fail "fill in archive and admin_token"
case $backup_to in
none) ;;
s3://?*)
	[ -n "$backup_access_key" ] && [ -n "$backup_secret_key" ] || fail "fill in backup_access_key and backup_secret_key"
	[ -n "$backup_recipient" ] && [ -n "$backup_identity" ] || fail "fill in backup_recipient and backup_identity"
	;;
*) fail "set backup_to to s3://BUCKET/PREFIX, or to none for a server without backups" ;;
esac
case $(uname -m) in
x86_64) system=linux_amd64 ;;
aarch64) system=linux_arm64 ;;
*) fail "there is no release for this processor" ;;
esac

# The program and its service come from the archive.
unpacked=$(mktemp -d)
trap 'rm -rf "$unpacked"' EXIT
archive=$(echo "$archive" | sed -E "s/_(linux|darwin|windows)_(amd64|arm64)\.(zip|tar\.gz)\$/_$system.tar.gz/")
download --output "$unpacked/archive" "$archive" || fail "cannot download $archive; publish the archive for $system there"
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

schedule_backups() {
	printf 'backup-%s: "%s"\n' to "$backup_to" endpoint "$backup_endpoint" region "$backup_region" \
		recipient "$backup_recipient" >>cairn.yaml

	# The file may have other secrets, such as that of single sign-on.
	touch secrets/environment
	sed -i -E '/^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=/d' secrets/environment
	printf "AWS_%s='%s'\n" ACCESS_KEY_ID "$backup_access_key" SECRET_ACCESS_KEY "$backup_secret_key" >>secrets/environment
}

cairn_backup() {
	AWS_ACCESS_KEY_ID=$backup_access_key AWS_SECRET_ACCESS_KEY=$backup_secret_key /usr/local/bin/cairn backup "$@" \
		--backup-endpoint "$backup_endpoint" --backup-region "$backup_region"
}

restore_from() {
	status=0
	cairn_backup restore "$1" --identity "$unpacked/identity" --keep-webhooks --undo-deletions=false \
		--data /var/lib/cairn --key-file /etc/cairn/secrets/key 2>"$unpacked/errors" || status=$?
	cat "$unpacked/errors" >&2
	return "$status"
}

# Any failure ends the script. A server that started empty instead would sign the phones out, and back up no hunts.
restore_latest_backup() {
	backups=$(cairn_backup list "$backup_to" -o json) || fail "cannot read $backup_to; check the backup settings"
	if echo "$backups" | grep -Eq '"backups": *(\[\]|null)'; then return; fi

	# The marker makes the next run repeat a restore that was interrupted.
	touch restoring
	echo "$backup_identity" >"$unpacked/identity"
	if ! restore_from "$backup_to"; then
		# Cairn names another backup only if the newest is damaged.
		previous=$(sed -n 's/^ *The backup before it is //p' "$unpacked/errors")
		{ [ -n "$previous" ] && restore_from "$previous"; } || fail "cannot restore the backup in $backup_to"
	fi
	chown -R cairn: /var/lib/cairn
	rm restoring
}

has_data() { [ ! -e restoring ] && ls /var/lib/cairn 2>/dev/null | grep -qvx 'lost+found'; }

if [ "$backup_to" != none ]; then
	schedule_backups
	has_data || restore_latest_backup
fi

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
