#!/usr/bin/env bash
# Writes the documents of a release archive to a directory. Usage: docs.sh DIR
#
# The documents link to source code and to the design notes beside it, which an archive lacks. Each such link is
# replaced by its text, as in the program's help.
set -euo pipefail
rm -rf "$1" && mkdir -p "$1"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")/../.."

# The files for Docker build the image from the source. The secrets are those that docs/deploy/README.md creates.
tar -c --exclude '.*' --exclude 'Dockerfile*' --exclude compose.yaml --exclude secrets LICENSE README.md docs |
	tar -x -C "$out"

(cd "$out" && find . -name '*.md') | node -e '
	const fs = require("node:fs");
	const path = require("node:path");
	const out = process.argv[1];
	const links = /\[([^\[\]]+)\]\(([^()#\s]+)(?:#[^()\s]*)?\)/g;

	for (const document of fs.readFileSync(0, "utf8").trim().split("\n")) {
		const text = fs.readFileSync(document, "utf8").replace(links, (link, label, target) => {
			const file = path.join(path.dirname(document), target);
			const onlyInSource = fs.existsSync(file) && !fs.existsSync(path.join(out, file));
			return onlyInSource ? label : link;
		});
		fs.writeFileSync(path.join(out, document), text);
	}
' "$out"
