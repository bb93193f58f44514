# The Debian package. build.sh prepares bin/stage, and sets the variables.
name: cairn
version: ${VERSION}
arch: ${ARCH}
section: web
maintainer: The Cairn maintainers
license: Apache-2.0
description: |
  treasure-hunt engine that runs as a cluster
  Organizers create hunts, teams play on their phones, and every answer is
  judged and counted exactly once, on one node or fifty.
depends: [passwd]
recommends: [ca-certificates, systemd (>= 248)]

contents:
  - {src: "${PROGRAM}", dst: /usr/bin/cairn, expand: true}
  - {src: bin/stage/cairn.service, dst: /usr/lib/systemd/system/cairn.service}
  - {src: .ci/package/cairn.yaml, dst: /etc/cairn/cairn.yaml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: bin/stage/docs, dst: /usr/share/doc/cairn, type: tree}
  - {src: bin/stage/docs/completion/cairn.bash, dst: /usr/share/bash-completion/completions/cairn}
  - {src: bin/stage/docs/completion/cairn.zsh, dst: /usr/share/zsh/vendor-completions/_cairn}
  - {src: bin/stage/docs/completion/cairn.fish, dst: /usr/share/fish/vendor_completions.d/cairn.fish}

scripts:
  postinstall: .ci/package/postinst
  preremove: .ci/package/prerm
  postremove: .ci/package/postrm
