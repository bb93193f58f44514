# Settings for cairn.service, the same on all three machines. The keys are the flags of "cairn serve".
bootstrap-expect: 3
join: [cairn-1.internal:7400, cairn-2.internal:7400, cairn-3.internal:7400]
cluster: :7400
http: :8080
admin: :8081

# The address that players use, and the machine that runs nginx or Caddy.
public-url: https://hunt.example.org
proxy: 10.0.0.10
# Longer than the proxy needs to notice that /readyz fails.
shutdown-delay: 5s

# Backups. The nodes have a key file, so they need the public key that age-keygen prints.
# backup-to: s3://BUCKET/cairn
# backup-recipient: age1...
