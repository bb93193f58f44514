package handlers

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// storeUnchecked replaces the hunt "h" by a document that an earlier release has accepted. A restore checks no more
// than a node does when it loads a hunt.
func (h *testHunt) storeUnchecked(t *testing.T, stored string) {
	t.Helper()
	entry := h.cluster.HuntBackup("h").Entry
	entry.Backup = "earlier"
	h.must(t, nil, "DELETE", "/v1/hunts/h", apitest.Admin, "")

	editor := h.cluster.Game().Editor
	hunt, err := editor.BeginRestore(t.Context(), audit.Act{}, entry, []byte(stored))
	if err == nil {
		finish := &catalog.AdvanceHunt{Hunt: hunt.Ref(), Past: hunt.Version, Restored: true}
		_, err = editor.Change(t.Context(), audit.Act{}, "h", finish)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// huntWithRandomIDs returns the stored form of a hunt whose rules hardly compress, and the size of those rules.
func huntWithRandomIDs(t *testing.T, clues int) (stored string, size int) {
	random := rand.New(rand.NewPCG(1, 2))
	id := func() string {
		return fmt.Sprintf("x%x%x%x", random.Uint64(), random.Uint64(), random.Uint64())
	}
	list := []string{`{"id":"c0","points":1,"answers":["x"]}`}
	for range clues {
		var hints []string
		for range 5 {
			hints = append(hints, fmt.Sprintf(`{"id":%q,"text":"Look up."}`, id()))
		}
		list = append(list, fmt.Sprintf(`{"id":%q,"answers":["x"],"hints":[%s]}`, id(), strings.Join(hints, ",")))
	}

	doc, err := document.ParseStored([]byte(`{"id":"h","clues":[` + strings.Join(list, ",") + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return string(doc.JSON()), len(doc.Compile(rules.Open).Encode())
}

// useStoredHunt does everything with the hunt "h" that rewrites, copies or checks its document. Its first clue is c0.
func (h *testHunt) useStoredHunt(t *testing.T, stored string) {
	t.Helper()
	send := func(method, path, body string, headers ...string) string {
		t.Helper()
		return h.must(t, nil, method, path, apitest.Admin, body, headers...).body
	}

	send("POST", "/v1/hunts/h/teams", `{"id":"red","name":"Red"}`)
	send("POST", "/v1/hunts/h/teams/red/submissions", `{"clue":"c0","answer":"y"}`)
	send("PUT", "/v1/hunts/h", stored, "If-Match", "*")
	send("POST", "/v1/hunts", stored)
	send("POST", "/v1/hunts/h/rejudge?confirm=true", `{"clue":"c0","accept":"y"}`)
	hunt, err := h.cluster.Game().Cache.Fresh(t.Context(), "h")
	if err == nil {
		_, err = h.cluster.Game().Editor.AcceptClaims(t.Context(), audit.Act{}, hunt)
	}
	if err != nil {
		t.Fatal(err)
	}

	send("POST", "/v1/hunts/h/runs", "{}")
	send("POST", "/v1/hunts/h/copies", "{}")
	send("POST", "/v1/hunts/h/state", `{"state":"paused"}`)
	send("POST", "/v1/hunts/h/state?confirm=true", `{"state":"closed"}`)
	extract := h.extract(t, "h")
	send("DELETE", "/v1/hunts/h", "")
	send("POST", restores, extract)
}

// Go 1.27 compresses rules worse than Go 1.26, so a hunt of version 2.0.0 may exceed the limit now.
func TestStoredHuntBeyondTheLimitOfRules(t *testing.T) {
	_, sample := huntWithRandomIDs(t, 1400)
	stored, size := huntWithRandomIDs(t, 1400*(document.MaxRules+3000)/sample)
	if size <= document.MaxRules || size > document.MaxRules*1026/1000 {
		t.Fatalf("the rules have %d bytes, want just over %d; the sample has %d", size, document.MaxRules, sample)
	}
	h := newTestHunt(t, personalClues)
	h.wantStatus(t, 413, "POST", "/v1/hunts", apitest.Admin, strings.Replace(stored, `"h"`, `"new"`, 1))

	h.storeUnchecked(t, stored)
	h.useStoredHunt(t, stored)

	archive := h.get(nil, "/export?results=true", apitest.Admin).body
	h.must(t, nil, "POST", "/v1/archives?id=moved&results=true", apitest.Admin, archive)
	var validation rest.Validation
	h.must(t, &validation, "POST", "/v1/hunts:validate", apitest.Admin, stored)
	if len(validation.Errors) > 0 {
		t.Errorf("the editor shows %v", validation.Errors)
	}
}

// With other Unicode tables, two codes may become the same.
func TestStoredHuntThatIsNoLongerValid(t *testing.T) {
	const stored = `{"id":"h","clues":[{"id":"c0","points":1,"answers":["x"]},` +
		`{"id":"a","answers":[{"kind":"code","value":"OLD-OAK-101"}]},` +
		`{"id":"b","answers":[{"kind":"code","value":"old oak 101"}]}]}`
	doc, err := document.ParseStored([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	h := newTestHunt(t, personalClues)
	h.wantStatus(t, 400, "POST", "/v1/hunts", apitest.Admin, strings.Replace(stored, `"h"`, `"new"`, 1))

	h.storeUnchecked(t, string(doc.JSON()))
	h.useStoredHunt(t, string(doc.JSON()))

	withNewProblem := strings.Replace(stored, `["x"]`, `[" "]`, 1)
	if a := h.do(t, "PUT", "/v1/hunts/h", apitest.Admin, withNewProblem, "If-Match", "*"); a.status != 400 {
		t.Errorf("an edit that adds a problem: %d %s", a.status, a.body)
	}
}
