package document

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
)

const (
	textClue   = `{id: a, answers: [piano]}`
	choiceKey  = `choices: [{id: x, text: Oslo}, {id: y, text: Bergen}], answers: [{kind: choice, value: x}]`
	choiceClue = `{id: a, ` + choiceKey + `}`
	giveaway   = `prizes: [{id: p, clue: a, count: 20}]`
)

func parseHunt(t *testing.T, defaults Defaults, fields string) *Document {
	t.Helper()
	d, err := defaults.ParseYAML(t.Context(), []byte("{id: h, "+fields+"}"))
	if err != nil {
		t.Fatalf("%s: %v", fields, err)
	}
	return d
}

// store returns the stored form of a posted document, and that form parsed again.
func store(t *testing.T, d, before *Document) ([]byte, *Document) {
	t.Helper()
	if err := d.Generate(t.Context(), before, []byte("secret")); err != nil {
		t.Fatal(err)
	}
	stored, err := d.Stored(t.Context(), before)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := ParseStored(stored)
	if err != nil {
		t.Fatal(err)
	}
	return stored, parsed
}

// TestDefaults checks the values in force after a hunt has been converted by a client, and stored.
func TestDefaults(t *testing.T) {
	attempts := func(d *Document) any { return [2]any{d.attemptLimit(&d.Clues[0]), d.Continues(&d.Clues[0])} }
	limit := func(n uint32, continues bool) any { return [2]any{n, continues} }
	breaksTies := func(d *Document) any { return !d.Clues[0].NoTieBreak }
	hasCode := func(d *Document) any { return d.HasGeneratedCode() }
	perAddress := func(d *Document) any { return d.Prizes[0].PerAddress }
	shuffles := func(d *Document) any { return d.Shuffles(&d.Clues[0]) }
	isOpen := func(d *Document) any { return d.OpenRegistration() }
	text := "clues: [" + textClue + "], "

	for _, tt := range []struct {
		fields string
		get    func(*Document) any
		want   any
	}{
		{"clues: [" + choiceClue + "]", attempts, limit(1, true)},
		{"occasion: lesson, clues: [" + choiceClue + "]", attempts, limit(1, true)},
		{"attempts: {limit: 3}, clues: [" + choiceClue + "]", attempts, limit(3, true)},
		{"attempts: {limit: none}, clues: [" + choiceClue + "]", attempts, limit(0, false)},
		{"attempts: {then: stop}, clues: [" + choiceClue + "]", attempts, limit(1, false)},
		{"clues: [{id: a, attempts: {limit: none}, " + choiceKey + "}]", attempts, limit(0, false)},
		{"defaults: 1, clues: [" + choiceClue + "]", attempts, limit(0, false)},
		{text, attempts, limit(0, false)},
		{text + "occasion: lesson", attempts, limit(1, true)},

		{"clues: [{id: a, answers: [{kind: staff}]}]", breaksTies, false},
		{"clues: [{id: a, tie_break: true, answers: [{kind: staff}]}]", breaksTies, true},
		{"clues: [{id: a, answers: [{kind: staff}, piano]}]", breaksTies, true},
		{"finish_clue: a, clues: [{id: a, answers: [{kind: staff}]}]", breaksTies, true},

		{text + "registration: open, photos: {album: true}", hasCode, true},
		{text + "registration: open, photos: {feed: true}", hasCode, true},
		{text + "registration: open, photos: {at_once: true}", hasCode, true},
		{text + "registration: open, photos: {album: true}, registration_code: none", hasCode, false},
		{text + "registration: open", hasCode, false},
		{text + "occasion: lesson", hasCode, true},
		{text + "occasion: lesson, registration: closed", isOpen, false},
		{text + "defaults: 1, registration_code: none", func(d *Document) any { return d.RegistrationCode }, "none"},

		{text + "registration: open, " + giveaway, perAddress, 5},
		{text + "registration: visitors, " + giveaway, perAddress, 5},
		{text + giveaway, perAddress, 0},
		{text + "registration: open, prizes: [{id: p, clue: a, count: 9, per_address: none}]", perAddress, 0},

		{"clues: [" + choiceClue + "]", shuffles, false},
		{"occasion: lesson, clues: [" + choiceClue + "]", shuffles, true},
		{"occasion: lesson, shuffle: false, clues: [" + choiceClue + "]", shuffles, false},
		{"shuffle: true, clues: [" + strings.Replace(choiceClue, "Bergen", "Both", 1) + "]", shuffles, false},

		{text, func(d *Document) any { return [2]bool{d.Forgiving, d.AskOnTypo} }, [2]bool{true, true}},
		{text + "occasion: party", func(d *Document) any { return d.AskOnTypo }, false},
		{text + "matching: strict", func(d *Document) any { return d.Forgiving }, false},
		{text + "occasion: party", func(d *Document) any { return d.ClockRule().TeamStart }, true},
		{text + "occasion: party, clock: {start: hunt}", func(d *Document) any { return d.Clock.TeamStart }, false},
		{text + "occasion: photos, photos: {album: false}", func(d *Document) any { return d.Photos.Album }, false},
		{text + "occasion: walk", func(d *Document) any { return d.Skip != nil && d.Clock.ClaimedTimes }, true},
		{text + "occasion: walk, skip: none", func(d *Document) any { return d.Skip == nil }, true},
		{text + "occasion: walk, offline: none", func(d *Document) any { return d.Offline }, ""},
	} {
		converted, err := Parse(parseHunt(t, LatestDefaults, tt.fields).JSON())
		if err != nil {
			t.Fatalf("%s: %v", tt.fields, err)
		}
		stored, d := store(t, converted, nil)
		if got := tt.get(d); got != tt.want {
			t.Errorf("%s: got %v, want %v; stored as %s", tt.fields, got, tt.want, stored)
		}
		if got := StoredVisibility(stored).Registration.IsOpen(); got != d.OpenRegistration() {
			t.Errorf("%s: strangers see that registration is open: %v", tt.fields, got)
		}
	}
}

// eachOccasion runs a test on the file of a small hunt, with each occasion and with none.
func eachOccasion(t *testing.T, test func(t *testing.T, fields string)) {
	for _, occasion := range []string{`""`, Party, Lesson, PhotoHunt, Walk} {
		t.Run(occasion, func(t *testing.T) {
			test(t, "occasion: "+occasion+", public: false, on_typo: accept, clues: ["+choiceClue+
				", {id: b, answers: [{kind: staff}]}]")
		})
	}
}

func TestHuntKeepsItsDefaults(t *testing.T) {
	eachOccasion(t, func(t *testing.T, fields string) {
		for _, defaults := range []Defaults{FirstDefaults, LatestDefaults} {
			stored, hunt := store(t, parseHunt(t, defaults, fields), nil)
			if hasMarker := bytes.Contains(stored, []byte(`"defaults"`)); hasMarker != (defaults > FirstDefaults) {
				t.Errorf("version %d is stored as %s", defaults, stored)
			}

			if again, _ := store(t, parseHunt(t, hunt.DefaultsInForce(), fields), hunt); !bytes.Equal(again, stored) {
				t.Errorf("applying the file again changes\n%s to\n%s", stored, again)
			}

			// A file that states all values makes a new hunt with the same rules.
			want := hunt.Compile(rules.Open)
			spelledOut, err := ParseYAML(hunt.InForceYAML())
			if err != nil {
				t.Fatal(err)
			}
			_, copied := store(t, spelledOut, nil)
			if !reflect.DeepEqual(copied.Compile(rules.Open), want) || copied.DefaultsInForce() != defaults {
				t.Errorf("the values in force of %s are printed as\n%s", stored, spelledOut.YAML())
			}
		}
	})
}

func TestOlderHuntMovesToLatestDefaults(t *testing.T) {
	_, older := store(t, parseHunt(t, FirstDefaults, "clues: ["+choiceClue+"]"), nil)
	_, moved := store(t, parseHunt(t, older.DefaultsInForce(), "defaults: 2, clues: ["+choiceClue+"]"), older)
	if older.attemptLimit(&older.Clues[0]) != 0 || moved.attemptLimit(&moved.Clues[0]) != 1 {
		t.Errorf("%s became %s", older.JSON(), moved.JSON())
	}
}

// An older node reads the stored form, so it has no marker and no field of a later level.
func TestDefaultsBeforeFinalizing(t *testing.T) {
	eachOccasion(t, func(t *testing.T, fields string) {
		d := parseHunt(t, LatestDefaults, fields)
		wantLeaderboard := d.NoLeaderboard
		d.SpellOutDefaults(6)
		stored, hunt := store(t, d, nil)

		if err := feature.Check([]any{hunt, hunt.Compile(rules.Open)}, 6); err != nil {
			t.Errorf("%s: %v", stored, err)
		}
		if hunt.attemptLimit(&hunt.Clues[0]) != 1 || !hunt.Forgiving || hunt.NoLeaderboard != wantLeaderboard {
			t.Errorf("%s lacks values that level 6 can store", stored)
		}
	})
}

func TestDefaultFollowsAnEdit(t *testing.T) {
	stored, _ := store(t, parseHunt(t, LatestDefaults, "clues: ["+choiceClue+"]"), nil)

	var edit map[string]any
	if err := json.Unmarshal(stored, &edit); err != nil {
		t.Fatal(err)
	}
	clue := edit["clues"].([]any)[0].(map[string]any)
	delete(clue, "choices")
	clue["answers"] = []string{"Oslo"}
	posted, _ := json.Marshal(edit)

	if d := mustParse(t, string(posted)); d.attemptLimit(&d.Clues[0]) != 0 {
		t.Errorf("a text answer has kept the one attempt of a choice: %s", posted)
	}
}

func TestFilledJSON(t *testing.T) {
	d := parseHunt(t, LatestDefaults, "occasion: party, matching: strict, clues: ["+choiceClue+"]")
	var got struct {
		Defaults int
		Matching string
		Clock    struct{ Start string }
		Clues    []struct {
			ID       string
			Attempts struct{ Limit int }
		}
	}
	if err := json.Unmarshal(d.FilledJSON(), &got); err != nil {
		t.Fatal(err)
	}
	hasClue := len(got.Clues) == 1 && got.Clues[0].ID == "a" && got.Clues[0].Attempts.Limit == 1
	if got.Defaults != 2 || got.Matching != "" || got.Clock.Start != "team" || !hasClue {
		t.Errorf("got %s", d.FilledJSON())
	}
}

func TestKeyWithoutItsEndingIsNotAccepted(t *testing.T) {
	for _, tt := range []struct {
		fields, key, guess string
		want               game.Match
	}{
		{"", "Paris", "Pari", game.FreeTypo},
		{"", "news", "new", game.FreeTypo},
		{"languages: [de],", "Wien", "Wie", game.FreeTypo},
		{"", "egg", "eggs", game.Correct},
		{"occasion: party,", "eggs", "egg", game.Correct},
		{"defaults: 1, matching: forgiving, on_typo: ask,", "eggs", "egg", game.Correct},
	} {
		d := parseHunt(t, LatestDefaults, tt.fields+"clues: [{id: a, answers: ["+tt.key+"]}]")
		if got := matchText(NewMatcher(d), "a", tt.guess).Match; got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
