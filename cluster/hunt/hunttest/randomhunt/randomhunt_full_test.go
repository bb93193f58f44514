//go:build full

package randomhunt

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func newGenerator(seed uint64) *Generator {
	return &Generator{Rand: rand.New(rand.NewPCG(seed, 0)), Start: 1_800_000_000_000_000}
}

// TestEveryFieldAppears requires each field of the schema, and each of its words, in some valid hunt.
func TestEveryFieldAppears(t *testing.T) {
	missing := map[string]bool{}
	known := map[string]bool{}
	var list func(f field)
	list = func(f field) {
		for _, word := range f.Enum {
			missing[fmt.Sprint(f.name, ": ", word)] = true
		}
		for _, alternative := range f.AnyOf {
			list(f.with(alternative))
		}
		if f.Items != nil {
			list(f.with(f.Items))
		}
		for _, inner := range f.fields() {
			isNew := !known[inner.name]
			known[inner.name] = true
			if isNew && excluded[inner.name] == "" {
				missing[inner.name] = true
				list(inner)
			}
		}
	}
	list(huntSchema())

	// To need few hunts, each prefers the fields that are still missing.
	hunts := uint64(0)
	for ; len(missing) > 0 && hunts < 300; hunts++ {
		g := newGenerator(hunts)
		g.Chances = map[string]float64{}
		for name := range missing {
			name, _, _ = strings.Cut(name, ":")
			g.Chances[name] = 0.8
		}

		hunt := g.Hunt(nil)
		if _, err := document.Parse([]byte(Encode(hunt))); err != nil {
			t.Fatalf("%v in %s", err, Encode(hunt))
		}
		huntSchema().walk(hunt, func(f field, value any) {
			delete(missing, f.name)
			if word, isWord := value.(string); isWord {
				delete(missing, f.name+": "+word)
			}
			if excluded[f.name] != "" {
				t.Errorf("%s is excluded, but appears in %s", f.name, Encode(hunt))
			}
		})
	}
	t.Logf("%d fields in %d hunts", len(known), hunts)

	for name := range missing {
		t.Errorf("%s never appears: help the generator in samples.go, or list it there as excluded", name)
	}
	for _, names := range [][]string{keys(excluded), keys(chances), keys(lengths), keys(samples)} {
		for _, name := range names {
			if !known[name] {
				t.Errorf("samples.go names %s, which the schema lacks", name)
			}
		}
	}
}

func keys[V any](table map[string]V) (names []string) {
	for name := range table {
		names = append(names, name)
	}
	return names
}

func TestSeedDecides(t *testing.T) {
	generate := func() string {
		g := newGenerator(7)
		return Encode(g.Edit(g.Hunt(nil), func(string) bool { return true }))
	}
	if first, second := generate(), generate(); first != second {
		t.Errorf("one seed gave\n%s\nand\n%s", first, second)
	}
}
