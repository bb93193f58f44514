#!/usr/bin/env bash
# go.yaml.in/yaml/v3 v3.0.6 rejects a question mark inside an unquoted text of a flow
# collection, which YAML 1.1 and 1.2 allow. A one-line clue such as {prompt: Who is it?}
# has one. goccy/go-yaml v1.19.2 reads it as written, so a migration breaks such hunts.
# Cairn masks the question mark while parsing (cluster/hunt/document/yamlsyntax.go).
# The script fails if the output differs from what was seen, at its end.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >main.go <<'GO'
package main

import (
	"fmt"

	goccy "github.com/goccy/go-yaml"
	"go.yaml.in/yaml/v3"
)

func main() {
	for _, text := range []string{"{a: Who is it?}", "{a: Who is it}"} {
		var v3, other map[string]string
		err := yaml.Unmarshal([]byte(text), &v3)
		fmt.Printf("v3: %+q %v\n", v3["a"], err)
		err = goccy.Unmarshal([]byte(text), &other)
		fmt.Printf("goccy: %+q %v\n", other["a"], err)
	}
}
GO
go mod init finding 2>/dev/null
go get go.yaml.in/yaml/v3@v3.0.6 github.com/goccy/go-yaml@v1.19.2
go run . | tee got
diff - got <<'WANT'
v3: "" yaml: did not find expected ',' or '}'
goccy: "Who is it?" <nil>
v3: "Who is it" <nil>
goccy: "Who is it" <nil>
WANT
