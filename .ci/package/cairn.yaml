# Settings for cairn.service. The keys are the flags of "cairn serve".
# This is a single server. For a cluster, start from /usr/share/doc/cairn/docs/deploy/cairn.yaml.
cluster: 127.0.0.1:7400

# Without a certificate, players use plain HTTP on port 8080, and their phones have no location or offline mode.
# For HTTPS, give the server's public name or IP address. Ports 80 and 443 must be open.
# acme-domain: hunt.example.org

# Backups stay on this server's disk until they have a destination. The recipient is the key that age-keygen prints.
# backup-to: s3://BUCKET/cairn
# backup-recipient: age1...
