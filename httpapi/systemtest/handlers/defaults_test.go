package handlers

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const capitalChoice = `"clues":[{"id":"a","points":1,"answers":[{"kind":"choice","value":"oslo"}],
	"choices":[{"id":"bergen","text":"Bergen"},{"id":"oslo","text":"Oslo"}]}]`

func TestPressingEveryChoiceEarnsNothing(t *testing.T) {
	h := newTestHunt(t, capitalChoice, "presser", "knower")

	h.guess("presser", "a", "bergen")
	second := h.do(t, "POST", "/v1/hunts/h/teams/presser/submissions", h.tokens["presser"],
		`{"clue":"a","answer":"oslo"}`)
	h.guess("knower", "a", "oslo")

	if second.status != http.StatusConflict {
		t.Errorf("the second choice got %d %s", second.status, second.body)
	}
	h.wantBoard("1 knower 1")
}

func TestOrderOfStaffAwardsDecidesNothing(t *testing.T) {
	for name, points := range map[string]int{"with points": 5, "without points": 0} {
		t.Run(name, func(t *testing.T) {
			fields := fmt.Sprintf(`"clues":[{"id":"song","points":%d,"answers":[{"kind":"staff"}]}]`, points)
			withTimedHunt(t, fields, func(_ *testing.T, h *timedHunt) {
				h.add("red", "blue")
				h.at("1m").adjust("red", `"kind":"solve","clue":"song"`)
				h.at("2m").adjust("blue", `"kind":"solve","clue":"song"`)

				h.wantBoard(fmt.Sprint("1 blue ", points), fmt.Sprint("1 red ", points))
			})
		})
	}
}

func TestStrangerCannotJoinAnAlbum(t *testing.T) {
	const album = `"registration":"open","photos":{"album":true},"clues":[{"id":"a","answers":[{"kind":"photo"}]}]`
	for fields, want := range map[string]int{
		album:                                 http.StatusForbidden,
		album + `,"registration_code":"none"`: http.StatusCreated,
	} {
		h := newTestHunt(t, fields)
		a := h.do(t, "POST", "/v1/hunts/h/teams", "", `{"name":"Stranger"}`)
		if a.status != want {
			t.Errorf("%s: got %d %s, want %d", fields, a.status, a.body, want)
		}
	}
}

func TestOneAddressCannotWinEveryVoucher(t *testing.T) {
	h := prizeHunt{newTestHunt(t, `"registration":"open",`+withPrize(`"count":20`))}
	for i := range 5 {
		h.solveFrom("192.0.2.7", fmt.Sprint("script-", i), "won")
	}
	h.solveFrom("192.0.2.7", "script-5", "pending")
	h.solveFrom("192.0.2.8", "neighbor", "won")
}

// A hunt with the first defaults is stored as version 2.1 stores it, so this is also what happens to such a hunt.
func TestOlderHuntKeepsItsDefaults(t *testing.T) {
	h := newTestHunt(t, `"defaults":1,`+capitalChoice)
	file := testDocument(capitalChoice)
	var original rest.Hunt
	h.get(&original, "", apitest.Organizer)
	hasOneAttempt := func(defaults []byte) bool { return bytes.Contains(defaults, []byte(`"limit":1`)) }
	if bytes.Contains(original.Document, []byte("defaults")) || hasOneAttempt(original.Defaults) {
		t.Fatalf("the hunt is %s with %s", original.Document, original.Defaults)
	}

	// Its file changes nothing, in either syntax.
	for _, request := range [][3]string{
		{"POST", "/v1/hunts", "application/json"},
		{"POST", "/v1/hunts", "application/yaml"},
		{"PUT", "/v1/hunts/h", "application/json"},
		{"PUT", "/v1/hunts/h", "application/yaml"},
	} {
		var got rest.Hunt
		body := strings.ReplaceAll(file, "\t", " ")
		h.must(t, &got, request[0], request[1], apitest.Organizer, body, "If-Match", "*", "Content-Type", request[2])
		if !bytes.Equal(got.Document, original.Document) {
			t.Errorf("%v made it %s", request, got.Document)
		}

		var check rest.Validation
		h.must(t, &check, "POST", "/v1/hunts:validate", apitest.Organizer, body, "Content-Type", request[2])
		if !bytes.Equal(check.Defaults, original.Defaults) {
			t.Errorf("as %s, the file is validated with %s", request[2], check.Defaults)
		}
	}

	// What is made from it plays as it does.
	var copied, imported rest.Hunt
	run := h.runAgain(t, "h", "")
	h.must(t, &copied, "POST", "/v1/hunts/h/copies", apitest.Organizer, "")
	archive := h.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body
	h.must(t, nil, "POST", "/v1/archives?id=imported", apitest.Organizer, archive)
	h.must(t, &imported, "GET", "/v1/hunts/imported", apitest.Organizer, "")
	for _, derived := range []rest.Hunt{run, copied, imported} {
		if !bytes.Equal(derived.Defaults, original.Defaults) {
			t.Errorf("%s has the defaults %s", derived.ID, derived.Defaults)
		}
	}

	// One edit moves it, and the same file then keeps it there.
	for _, fields := range []string{`"defaults":2,` + capitalChoice, capitalChoice} {
		var moved rest.Hunt
		h.edit(fields)
		if h.get(&moved, "", apitest.Organizer); !hasOneAttempt(moved.Defaults) {
			t.Errorf("after an edit with %.20s, the hunt has the defaults %s", fields, moved.Defaults)
		}
	}
}

func TestDateKeepsWhoStartsTheClocks(t *testing.T) {
	const race = `"clock":{"limit":"1h"},"clues":[{"id":"a","answers":["x"]}]`
	withTimedHunt(t, race, func(t *testing.T, h *timedHunt) {
		h.add("early", "late")
		h.start("early")
		h.solve("a", "early")

		var copied rest.Hunt
		date := withTimes(`{"starts_at":"@24h"}`)
		h.must(t, &copied, "POST", "/v1/hunts/h/copies", apitest.Organizer, date)
		edited := h.update(`"starts_at":"@-3h",` + race)
		again := h.update(`"starts_at":"@-3h",` + race)
		for _, hunt := range []rest.Hunt{copied, edited, again} {
			if !bytes.Contains(hunt.Document, []byte(`"start":"team"`)) {
				t.Errorf("version %d of %s is %s", hunt.Version, hunt.ID, hunt.Document)
			}
		}
	})

	h := newTestHunt(t, race)
	if run := h.runAgain(t, "h", `{"starts_at":"2031-02-03T10:00:00Z"}`); !bytes.Contains(run.Document, []byte(`"team"`)) {
		t.Errorf("the run is %s", run.Document)
	}
}

func TestMistakeRejectsANewHunt(t *testing.T) {
	s := newServer(t)
	file := testDocument(`"release_grace":"1h","clues":[{"id":"a","answers":["x"]}]`)

	var check rest.Validation
	s.must(t, &check, "POST", "/v1/hunts:validate", apitest.Organizer, file)
	a := s.do(t, "POST", "/v1/hunts", apitest.Organizer, file)
	if len(check.Errors) != 1 || a.code(t) != "invalid" || !strings.Contains(a.body, check.Errors[0].Detail) {
		t.Errorf("validation has the errors %v, and creating got %d %s", check.Errors, a.status, a.body)
	}
}
