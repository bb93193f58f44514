package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestShortCodeSpendsAttempts(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"out","clues":[
		{"id":"safe","attempts":{"limit":2},"answers":[{"kind":"code","value":"42"}]},
		{"id":"slow","attempts":{"cooldown":{"after":1}},"answers":[{"kind":"code","value":"43"}]},
		{"id":"late","unlock":"slow","attempts":{"limit":2},"answers":[{"kind":"code","value":"44"}]},
		{"id":"long","attempts":{"limit":2},"answers":[{"kind":"code","value":"7KQ4-M9XD"}]},
		{"id":"free","answers":[{"kind":"code","value":"45"}]}]}`)

	red := newWalker(t, s, "red")
	for _, code := range []string{"42", "safe42", "43", "late/44", "late/99"} {
		if got, _ := red.send(fmt.Sprintf(`{"answer":%q}`, code), "incorrect"); got.Clue != "" {
			t.Errorf("%s reveals the clue %s", code, got.Clue)
		}
	}
	red.send(`{"answer":"safe/40"}`, "incorrect")
	red.send(`{"answer":"safe/41"}`, "incorrect")
	red.send(`{"answer":"safe/42"}`, "attempts_exhausted")
	red.send(`{"answer":"7KQ4-M9XD"}`, "correct")
	red.send(`{"answer":"45"}`, "correct")

	for i, body := range []string{
		`{"clue":"safe","answer":"42"}`,
		`{"clue":"safe","answer":"safe/42"}`,
		`{"answer":"SAFE/42"}`,
		`{"answer":"https://example.org/h/out/c#safe%2F42"}`,
	} {
		newWalker(t, s, fmt.Sprint("team", i)).send(body, "correct")
	}
	page := s.must(t, nil, "GET", "/v1/hunts/out/sheets/stations", apitest.Organizer, "")
	if !strings.Contains(page.body, "safe/42") {
		t.Error("the station's sheet does not name its clue")
	}
}

func TestCodeTooLongToPrint(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
		`{"id":"h","clues":[{"id":"gate","answers":[{"kind":"code","value":"`+strings.Repeat("ä", 400)+`"}]}]}`)

	page := s.do(t, "GET", "/v1/hunts/h/sheets/stations", apitest.Organizer, "")
	page.is(t, 400, "a code beyond the capacity of a QR code")
	if !strings.Contains(page.body, "the code of gate") {
		t.Errorf("the error does not name the clue: %s", page.body)
	}
}

// TestStationCodesAreSalted uses servers with equal keys, like a cluster and its restored backup.
func TestStationCodesAreSalted(t *testing.T) {
	const source = `{"id":"h","clues":[{"id":"gate","answers":[{"kind":"code"}]}]}`
	code := func(s *server, method, path, body string) string {
		var h rest.Hunt
		s.must(t, &h, method, path, apitest.Organizer, body, "If-Match", "*")
		doc, err := document.Parse(h.Document)
		if err != nil {
			t.Fatal(err)
		}
		return doc.Clues[0].Answers[0].Value
	}
	s := newServer(t)
	printed := code(s, "POST", "/v1/hunts", source)
	if code(newServer(t), "POST", "/v1/hunts", source) == printed {
		t.Error("the cluster's keys determine the code")
	}
	if code(s, "POST", "/v1/hunts", source) != printed {
		t.Error("a retry changed the code")
	}
	code(s, "PUT", "/v1/hunts/h", strings.Replace(source, "gate", "door", 1))
	if code(s, "PUT", "/v1/hunts/h", source) != printed {
		t.Error("removing the clue and adding it again changed the code")
	}

	other := newServer(t)
	exported := s.must(t, nil, "GET", "/v1/hunts/h/export", apitest.Organizer, "").body
	other.must(t, nil, "POST", "/v1/archives", apitest.Organizer, exported)
	if code(other, "PUT", "/v1/hunts/h", source) != printed {
		t.Error("an import and an edit changed the code")
	}

	before := s.cluster.Metadata().State()
	s.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")
	s.cluster.Lag(before)
	if code(s, "POST", "/v1/hunts", source) == printed {
		t.Error("a later hunt with the same id has the same code")
	}
}
