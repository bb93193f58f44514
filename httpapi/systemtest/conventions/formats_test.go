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
var renamed = strings.NewReplacer(
	// A document stores the words, whatever their Go type.
	"registration OpenRegistration bool", "registration Registration string",
	// The names of the API went to the fields that the client sets.
	"SkipClue 3 ClaimedAt", "SkipClue 3 VerifiedAt", "SkipClue 4 Contact", "SkipClue 4 VerifiedContact",
	"TakeHint 4 ClaimedAt", "TakeHint 4 VerifiedAt", "TakeHint 5 Contact", "TakeHint 5 VerifiedContact",
	"Purchase 2 Cost", "Purchase 2 KeyCost", "Purchase 3 Balance", "Purchase 3 Keys",
	// The rules took the declarations of the settings that they share with the document. CBOR has one encoding for a
	// number that is not negative, whatever its Go type.
	"rules.Hunt 2 Starts ", "rules.Hunt 2 StartsAt ", "rules.Hunt 3 Ends ", "rules.Hunt 3 EndsAt ",
	"rules.Hunt 4 Unranked ", "rules.Hunt 4 UnrankedAfterEnd ", "rules.Hunt 7 Finish ", "rules.Hunt 7 FinishClue ",
	"rules.Hunt 18 Precision", "rules.Hunt 18 TimePrecision", "rules.Clue 9 Closes ", "rules.Clue 9 ClosesAt ",
	"rules.Clue 95 KeyCost uint32", "rules.Clue 95 KeyCost int",
	"rules.Clue 96 GivesKeys uint32", "rules.Clue 96 GivesKeys int",
	"cluster/hunt/document.Skip", "fsm/game/rules.Skip", "view.Clue ", "view.UnlockedClue ",
	"ClaimPrize 161 Ahead", "ClaimPrize 161 PendingBefore",
	// An owner is an account.
	"Blob 2 Owner", "Blob 2 Team", "GetBlob 1 Owner", "GetBlob 1 Team",
	// The table knows no word of the game, and the catalog is a part of the controller.
	"Generation 5 TeamTokens", "Generation 5 NewSigningKey",
	"cluster/hunt/catalog.", "cluster/hunt/compiled.",
	// The controller and the partitions store the same type of notice.
	"fsm/controller.Notice ", "fsm.Notice ",
)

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

// withoutParts names the types of the controller's parts as version 1.1.0 did, which had them in one package.
var withoutParts = strings.NewReplacer("controller/table.", "controller.", "controller/catalog.", "controller.")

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
// released version, which -update does not change.
func TestFormats(t *testing.T) {
	now := formats{int(feature.Latest), listFormats(t)}
	for _, i := range now.items {
		if i.level < 1 || i.level > now.level {
			t.Errorf("%q has a level that package feature does not list", i)
		}
	}
	current := parseFormats(t, withoutParts.Replace(now.String()))
	lists, _ := filepath.Glob(filepath.Join(repository, "testdata/compat/*/formats.txt"))
	for _, path := range lists {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		released := parseFormats(t, withoutParts.Replace(renamed.Replace(string(text))))
		for _, problem := range current.breaks(released) {
			t.Errorf("%s: %s; see docs/internals/compatibility.md", path, problem)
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
