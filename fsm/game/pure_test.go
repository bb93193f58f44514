package game

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// TestPure enforces the contract of package fsm by restricting what this package and package
// partition may import and call.
func TestPure(t *testing.T) {
	allowed := map[string]bool{
		"bufio": true, "bytes": true, "compress/flate": true, "crypto/sha256": true, "encoding/binary": true,
		"errors": true, "fmt": true, "io": true, "math": true, "reflect": true, "slices": true, "sort": true,
		"strings": true, "time": true, "cmp": true, "iter": true, "encoding/hex": true, "container/heap": true,
		"cairn/fsm": true, "cairn/fsm/wire": true, "cairn/fsm/partition": true, "cairn/fsm/audit": true,
		"cairn/fsm/feature": true, "cairn/fsm/ordered": true, "strconv": true,
		"github.com/tidwall/btree": true, "github.com/cespare/xxhash/v2": true,
	}
	onlyOf := map[string]map[string]bool{
		"time":    {"Duration": true, "Hour": true, "Second": true, "Millisecond": true, "Microsecond": true},
		"reflect": {"DeepEqual": true, "Type": true, "TypeOf": true},
	}
	var paths []string
	for _, dir := range []string{".", "*", "internal/*", "../partition", "../audit", "../ordered"} {
		found, err := filepath.Glob(dir + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, found...)
	}
	files := 0
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		files++
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, imp := range f.Imports {
			if p := strings.Trim(imp.Path.Value, `"`); !allowed[p] && !strings.HasPrefix(p, "cairn/fsm/game/") {
				t.Errorf("%s: import of %s", fset.Position(imp.Pos()), p)
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: a goroutine", fset.Position(n.Pos()))
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && onlyOf[x.Name] != nil && !onlyOf[x.Name][n.Sel.Name] {
					t.Errorf("%s: use of %s.%s", fset.Position(n.Pos()), x.Name, n.Sel.Name)
				}
			}
			return true
		})
	}
	if files < 10 {
		t.Errorf("only %d files were checked", files)
	}
}
