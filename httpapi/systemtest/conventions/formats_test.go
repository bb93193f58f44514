package conventions

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cairn/fsm/feature"
)

var updateFormats = flag.Bool("update", false, "rewrite testdata/golden/formats.txt")

// renamed maps the Go names in the lists of released versions to today's. Names are not encoded, so a
// rename is compatible, but the test cannot tell it from the reuse of a key. An old name that is a prefix of its new
// name ends with a space, because later versions' lists already have the new name.
// For example, the pair "rules.Hunt 2 Starts ", "rules.Hunt 2 StartsAt " renames a field.
var renamed = strings.NewReplacer("cluster/internal/heartbeat.Warning", "cluster/condition.Warning")

// item is a line of the list of formats: a field, a row of a registry or a value of an enumeration.
type item struct {
	use         string // "stored" or "sent"
	parent, key string
	name, typ   string
	level       int
}

func (i item) String() string {
	return strings.Join([]string{i.use, i.parent, i.key, i.name, i.typ, strconv.Itoa(i.level)}, " ")
}

// formats is what a version stores and sends.
type formats struct {
	level int
	items []item
}

func (f formats) String() string {
	lines := []string{fmt.Sprint("level ", f.level)}
	for _, i := range f.items {
		lines = append(lines, i.String())
	}
	return strings.Join(lines, "\n") + "\n"
}

func parseFormats(t *testing.T, text string) (f formats) {
	header, body, _ := strings.Cut(text, "\n")
	if _, err := fmt.Sscanf(header, "level %d", &f.level); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(body) {
		var i item
		if _, err := fmt.Sscan(line, &i.use, &i.parent, &i.key, &i.name, &i.typ, &i.level); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		f.items = append(f.items, i)
	}
	return f
}

// breaks returns the changes in f that a released version cannot coexist with.
func (f formats) breaks(released formats) (problems []string) {
	find := func(in formats, i item) int {
		return slices.IndexFunc(in.items, func(other item) bool {
			return other.parent == i.parent && other.key == i.key
		})
	}
	stored := map[string]bool{}
	for _, old := range released.items {
		stored[old.parent] = old.use == "stored"
		at := find(f, old)
		if at < 0 {
			if stored[old.parent] {
				problems = append(problems, fmt.Sprintf("%q was removed", old))
			}
			continue
		}
		if now := f.items[at]; now.name != old.name || now.typ != old.typ || now.level != old.level {
			problems = append(problems, fmt.Sprintf("%q became %q: use a new key", old, now))
		}
	}
	// A new type needs no level, because only a new field or row can lead to it.
	for _, i := range f.items {
		if stored[i.parent] && find(released, i) < 0 && i.level <= released.level {
			problems = append(problems, fmt.Sprintf("%q is new, and needs a level above %d", i, released.level))
		}
	}
	return problems
}

// TestFormats compares what is stored and sent with the golden list, and with the list of every
// 2.x release, which -update does not change.
func TestFormats(t *testing.T) {
	now := formats{int(feature.Latest), listFormats(t)}
	for _, i := range now.items {
		if i.level < 1 || i.level > now.level {
			t.Errorf("%q has a level that package feature does not list", i)
		}
	}
	lists, _ := filepath.Glob(filepath.Join(repository, "testdata/compat/2.*/formats.txt"))
	for _, path := range lists {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		released := parseFormats(t, renamed.Replace(string(text)))
		for _, problem := range now.breaks(released) {
			t.Errorf("%s: %s; see docs/CONTRIBUTING.md#compatibility", path, problem)
		}
	}
	golden := filepath.Join(repository, "testdata/golden/formats.txt")
	if *updateFormats && !t.Failed() {
		if err := os.WriteFile(golden, []byte(now.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, _ := os.ReadFile(golden); string(want) != now.String() {
		t.Errorf("%s is out of date: run this test with -update, and review the difference", golden)
	}
}

func TestFormatBreaks(t *testing.T) {
	const released = "stored Clue 1 Points int64 1\nsent Team 1 Name string 1\n"
	for text, want := range map[string]string{
		released + "sent Team 2 Keys int 1":                              "[]",
		released + "stored Clue 2 Price Price 2\nstored Price 1 N int 1": "[]",
		released + "stored Clue 2 Price int 1":                           "needs a level above 1",
		strings.Replace(released, "int64", "string", 1):                  "use a new key",
		strings.Replace(released, "Name", "Motto", 1):                    "use a new key",
		"sent Team 1 Name string 1":                                      "was removed",
	} {
		got := parseFormats(t, "level 2\n"+text).breaks(parseFormats(t, "level 1\n"+released))
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
