# Three nodes behind Caddy. One machine survives the loss of a node, but not of its disk.
name: cairn

x-node: &node
  image: cairn
  command:
    - serve
    - --bootstrap-expect=3
    - --join=cairn-1.internal:7400,cairn-2.internal:7400,cairn-3.internal:7400
    - --cluster=:7400
    - --http=:8080
    - --admin=:8081
    - --public-url=https://${DOMAIN:-localhost}
    # Only Caddy can reach the nodes, from an address that Docker chooses.
    - --proxy=10.0.0.0/8,172.16.0.0/12,192.168.0.0/16
    - --shutdown-delay=5s
    - --secret-file=/run/secrets/secret
    - --initial-admin-token-file=/run/secrets/admin-token
    - --key-file=/run/secrets/key
  secrets: [secret, admin-token, key]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # "on-failure" would not start the node after a reboot. Stop a node that has left the cluster.
  restart: unless-stopped
  stop_grace_period: 60s

services:
  cairn-1:
    <<: *node
    build: {context: ../.., dockerfile: docs/deploy/Dockerfile}
    environment: {CAIRN_NAME: cairn-1, CAIRN_ADVERTISE: "cairn-1.internal:7400"}
    networks: {default: {aliases: [cairn-1.internal]}}
    volumes: ["cairn-1:/var/lib/cairn"]
  cairn-2:
    <<: *node
    pull_policy: never
    environment: {CAIRN_NAME: cairn-2, CAIRN_ADVERTISE: "cairn-2.internal:7400"}
    networks: {default: {aliases: [cairn-2.internal]}}
    volumes: ["cairn-2:/var/lib/cairn"]
  cairn-3:
    <<: *node
    pull_policy: never
    environment: {CAIRN_NAME: cairn-3, CAIRN_ADVERTISE: "cairn-3.internal:7400"}
    networks: {default: {aliases: [cairn-3.internal]}}
    volumes: ["cairn-3:/var/lib/cairn"]

  caddy:
    image: caddy:2
    environment:
      DOMAIN: ${DOMAIN:-localhost}
      ADMIN_BIND: 0.0.0.0 # published on the machine's loopback address only
    ports: ["80:80", "443:443", "443:443/udp", "127.0.0.1:8081:8081"]
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro", "caddy-data:/data", "caddy-config:/config"]
    read_only: true
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped

secrets:
  secret: {file: secrets/secret}
  admin-token: {file: secrets/admin-token}
  key: {file: secrets/key}

volumes:
  cairn-1:
  cairn-2:
  cairn-3:
  caddy-data:
  caddy-config:
