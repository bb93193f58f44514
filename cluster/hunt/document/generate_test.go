package document

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

// generated returns the stored form of a hunt with one clue, parsed again.
func generated(t *testing.T, clue string, before *Document, secret string) *Document {
	t.Helper()
	d, err := ParseYAML([]byte("{id: h, clues: [{id: a, " + clue + "}]}"))
	if err != nil {
		t.Fatal(err)
	}
	d.Generate(t.Context(), before, []byte(secret))
	return mustParse(t, string(d.JSON()))
}

func TestLeakedCodeDoesNotReturn(t *testing.T) {
	leaked := generated(t, `answers: [{kind: code}]`, nil, "key")
	replaced := generated(t, `answers: [{kind: code, value: PINE-CONE-32}]`, leaked, "key")
	again := generated(t, `answers: [{kind: code}]`, replaced, "key")

	if code := again.Clues[0].Answers[0].Value; code == leaked.Clues[0].Answers[0].Value || !answer.IsGenerated(code) {
		t.Errorf("without the chosen value, the code is %s", code)
	}
}

func TestGeneratedCodes(t *testing.T) {
	const clue = `answers: [{kind: code, reply: north}, {kind: code, reply: south}], nudges: [{kind: code}]`
	values := func(d *Document) (out []string) {
		for _, a := range d.Clues[0].codes() {
			out = append(out, a.Value)
		}
		return out
	}
	first := generated(t, clue, nil, "key")
	codes := values(first)
	if slices.ContainsFunc(codes, func(c string) bool { return !answer.IsGenerated(c) }) || len(codes) != 3 {
		t.Fatalf("got the codes %q", codes)
	}
	if other := values(generated(t, clue, nil, "other key")); other[0] == codes[0] {
		t.Errorf("code %s does not depend on the secret", codes[0])
	}
	for name, d := range map[string]*Document{
		"created again": generated(t, clue, nil, "key"), "under a new key": generated(t, clue, first, "new key"),
	} {
		if !bytes.Equal(d.JSON(), first.JSON()) {
			t.Errorf("%s: got %s, want %s", name, d.JSON(), first.JSON())
		}
	}
	edited := generated(t, `answers: [x, {kind: code, reply: south}, {kind: code, reply: North!}]`, first, "key")
	if got := values(edited); !slices.Equal(got, []string{codes[1], codes[0]}) {
		t.Errorf("after an edit the codes are %q; they were %q", got, codes)
	}
	added := values(generated(t, `answers: [{kind: code, value: `+codes[0]+`}, {kind: code}, {kind: code}]`, first, "key"))
	if added[1] != codes[1] || slices.Contains(codes, added[2]) {
		t.Errorf("got the codes %q after %q; the removed decoy must not become an answer", added, codes)
	}
	own := generated(t, `answers: [{kind: code, value: LEAKED}]`, nil, "key")
	if got := values(generated(t, `answers: [{kind: code}]`, own, "key")); got[0] == "LEAKED" {
		t.Error("an organizer's own code outlives its removal")
	}
}

// TestReplacedCode gives each of several otherwise equal codes a value, as an organizer does after a leak.
func TestReplacedCode(t *testing.T) {
	first := generated(t, `require: all, answers: [{kind: code}, {kind: code}, {kind: code}]`, nil, "key")
	for leaked := range 3 {
		answers := slices.Repeat([]string{"{kind: code}"}, 3)
		answers[leaked] = "{kind: code, value: FRESH123}"
		clue := "require: all, answers: [" + strings.Join(answers, ", ") + "]"
		edited := generated(t, clue, first, "key")
		for _, d := range []*Document{edited, generated(t, clue, edited, "key")} {
			for i, a := range d.Clues[0].Answers {
				if want := first.Clues[0].Answers[i].Value; i != leaked && a.Value != want {
					t.Errorf("replacing code %d changed code %d from %s to %s", leaked, i, want, a.Value)
				}
			}
			if got, want := d.Clues[0].partsRule().IDs, first.Clues[0].partsRule().IDs; !slices.Equal(got, want) {
				t.Errorf("replacing code %d changed the parts from %d to %d", leaked, want, got)
			}
		}
	}
}

func TestSearchArea(t *testing.T) {
	area := func(lat float64, radius int, before *Document, secret string) (*Document, geo.Point) {
		d := generated(t, fmt.Sprintf("answers: [x], location: {lat: %v, lon: 180, show: area, radius_m: %d}",
			lat, radius), before, secret)
		return d, *d.Clues[0].Form().Location.Point
	}
	quadrants := map[[2]bool]int{}
	for i := range 200 {
		place := geo.Point{Lat: 0.45 * float64(i), Lon: 180}
		_, center := area(place.Lat, 100, nil, fmt.Sprint(i))
		if d := geo.Distance(center, place); d < 19 || d > 91 {
			t.Errorf("the center %v is %.1f m from %v", center, d, place)
		}
		quadrants[[2]bool{center.Lat > place.Lat, center.Lon > 0}]++
	}
	if len(quadrants) != 4 {
		t.Errorf("the centers are not in all directions: %v", quadrants)
	}
	first, center := area(10, 100, nil, "key")
	if _, other := area(10, 100, nil, "other key"); other == center {
		t.Error("the center does not depend on the secret")
	}
	if _, got := area(10.00001, 120, first, "new key"); got != center {
		t.Errorf("a small edit moved the center from %v to %v", center, got)
	}
	if _, got := area(11, 100, first, "key"); geo.Distance(got, geo.Point{Lat: 11, Lon: 180}) > 100 {
		t.Errorf("the center %v did not follow the place", got)
	}
}

// TestPartsSurviveEdits applies edits in turn. Each lists a guess for every part, at the position
// of that part in the earlier lists; "-" marks a part that is gone.
func TestPartsSurviveEdits(t *testing.T) {
	var d *Document
	var ids []uint32
	for _, edit := range []struct{ answers, guesses string }{
		{`red, whyte, blue`, "red whyte blue"},
		{`blue, {value: red, reply: Yes.}, whyte`, "red whyte blue"},
		{`white, blue, red`, "red white blue"},
		{`{value: rouge, part: r}, white, blue, {value: red, part: r}`, "rouge white blue"},
		{`whyte, {value: rot, part: r}, white, blue`, "rot white blue whyte"},
		{`{kind: number, value: 7}, white, whyte, {value: rot, part: r}`, "rot white - whyte 7"},
	} {
		clue := "require: all, answers: [" + edit.answers + "]"
		d = generated(t, clue, d, "key")
		for i, guess := range strings.Fields(edit.guesses) {
			part := matchText(NewMatcher(d), "a", guess).Part
			if i == len(ids) && !slices.Contains(ids, part) {
				ids = append(ids, part)
			}
			if guess != "-" && (i >= len(ids) || part != ids[i] || !slices.Contains(d.Clues[0].partsRule().IDs, part)) {
				t.Fatalf("with %s, %s is part %d; the parts were %d", edit.answers, guess, part, ids)
			}
		}
		if again := generated(t, clue, d, "key"); !bytes.Equal(again.JSON(), d.JSON()) {
			t.Errorf("the same file changes %s to %s", d.JSON(), again.JSON())
		}
	}
}

// TestOldCodesStay checks that the sheets of a hunt file from before version 1.0 stop working only at the author's
// request. Their codes have no checksum.
func TestOldCodesStay(t *testing.T) {
	store := func(fields string, before *Document) *Document {
		d := mustParse(t, `{"id": "h", `+fields+` "stations": [{"id": "s"}],
			"clues": [{"id": "a", "answers": [{"kind": "code"}, {"kind": "code", "station": "s"}]}]}`)
		if err := d.Generate(t.Context(), before, []byte("key")); err != nil {
			t.Fatal(err)
		}
		return d
	}
	old := store("", nil)
	old.Stations[0].Code = answer.NewCode([answer.CodeBytes]byte{1, 2, 3})
	old.Clues[0].Answers[0].Value = answer.NewCode([answer.CodeBytes]byte{4, 5, 6})
	sealed := store(`"offline": "sealed",`, old)
	if !slices.Equal(sealed.codes(), old.codes()) || !sealed.HasOldCodes() {
		t.Errorf("sealing turned %q into %q, or hid that they are old", old.codes(), sealed.codes())
	}
	const replace = `"offline": "sealed", "replace_old_codes": true,`
	replaced := store(replace, sealed)
	codes := replaced.codes()
	if !answer.IsGenerated(codes[0]) || !answer.IsGenerated(codes[1]) || replaced.HasOldCodes() {
		t.Errorf("got the codes %q", codes)
	}
	if again := store(replace, replaced); !slices.Equal(again.codes(), replaced.codes()) {
		t.Errorf("the same file turned %q into %q", replaced.codes(), again.codes())
	}
}
