package controller

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestPure restricts imports to keep the machine deterministic. io and bufio are for snapshots;
// utf8 has no tables that change between releases.
func TestPure(t *testing.T) {
	allowed := []string{
		"bufio", "bytes", "cmp", "crypto/sha256", "encoding/binary", "errors", "fmt", "io", "iter", "math", "slices",
		"reflect", "sync/atomic", "time", "unicode/utf8", "cairn/fsm", "cairn/fsm/audit", "cairn/fsm/wire",
		"cairn/fsm/feature",
	}
	var paths []string
	for _, pattern := range []string{"*.go", "table/*.go", "catalog/*.go"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatal("no files", err)
		}
		paths = append(paths, found...)
	}

	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, imp := range f.Imports {
			p, _ := strconv.Unquote(imp.Path.Value)
			if !slices.Contains(allowed, p) && !strings.HasPrefix(p, "cairn/fsm/controller/") {
				t.Errorf("%s: the machine must not import %s", fset.Position(imp.Pos()), p)
			}
		}
	}
}
