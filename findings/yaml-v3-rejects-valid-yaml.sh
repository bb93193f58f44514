#!/usr/bin/env bash
# go.yaml.in/yaml/v3 v3.0.6 rejects a question mark inside an unquoted text of a flow
# collection, which YAML 1.1 and 1.2 allow, and the escape \/ of YAML 1.2 and JSON.
# It follows YAML 1.1 in reading U+2028 as a line break, so it drops the spaces around one.
# goccy/go-yaml v1.19.2 reads all three as written, so a migration changes behavior.
# Cairn masks the question mark and U+2028 while parsing (cluster/yamldoc).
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
	for _, text := range []string{"{a: Who is it?}", `a: "x\/y"`, "a: 'x \u2028 y'"} {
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
v3: "" yaml: found unknown escape character
goccy: "x/y" <nil>
v3: "x\u2028y" <nil>
goccy: "x \u2028 y" <nil>
WANT
