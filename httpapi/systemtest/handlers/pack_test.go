package handlers

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	tagged "cairn/fsm/wire"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// birdsong is a file of several chunks.
var birdsong = strings.Repeat("a blackbird ", 12_000)

// packedHunt is a sealed hunt, as its team red sees it.
type packedHunt struct {
	*server
	t     *testing.T
	token string
}

const packedPath = "/v1/hunts/wood"

func packedDocument(fields, second string) string {
	return fmt.Sprintf(`{"id": "wood", "offline": "sealed", "languages": ["en", "de"], %s "clues": [
		{"id": "great-oak", "title": {"en": "The oak", "de": "Die Eiche"}, "prompt": "[song](media:%s)", "answers": ["acorn"]},
		{"id": "well", "prompt": %q, "unlock": "great-oak", "answers": ["water"]}]}`, fields, mediaID(birdsong), second)
}

func newPackedHunt(t *testing.T, fields string) *packedHunt {
	h := &packedHunt{server: newServer(t), t: t}
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, packedDocument(fields, "How deep?"))
	h.organize("POST", "/media", birdsong)
	h.token = h.team(t, "wood", "red")
	return h
}

func (h *packedHunt) organize(method, path, body string) response {
	h.t.Helper()
	return h.must(h.t, nil, method, packedPath+path, apitest.Organizer, body, "If-Match", "*")
}

func (h *packedHunt) expect(status int, method, path, body string, headers ...string) response {
	h.t.Helper()
	a := h.do(h.t, method, packedPath+"/teams/red"+path, h.token, body, headers...)
	if a.status != status {
		h.t.Fatalf("%s %s: %d %.300s, want %d", method, path, a.status, a.body, status)
	}
	return a
}

func (h *packedHunt) pack(headers ...string) (p rest.Pack) {
	h.expect(200, "GET", "/pack", "", headers...).decode(h.t, &p)
	return p
}

func (h *packedHunt) checkpoint(headers ...string) (c rest.Checkpoint) {
	h.expect(200, "GET", "/checkpoint", "", headers...).decode(h.t, &c)
	return c
}

func (h *packedHunt) decodeData(data string, out any) {
	raw, err := base64.StdEncoding.DecodeString(data)
	if err == nil {
		err = tagged.Unmarshal(raw, out)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// section returns a section of a pack, or "" if the checkpoint's keys do not open it.
func (h *packedHunt) section(p rest.Pack, c rest.Checkpoint, n seal.Node) string {
	var pack payload.Pack
	var checkpoint payload.Checkpoint
	h.decodeData(p.Data, &pack)
	h.decodeData(c.Data, &checkpoint)
	opener := seal.NewOpener(pack.Sealed)
	opener.AddKeys(checkpoint.Keys)
	text, _ := opener.Section(n)
	return string(text)
}

func TestCheckpointOpensNothingBeforeTheStart(t *testing.T) {
	for _, fields := range []string{`"clock": {"start": "team"},`, `"starts_at": "2099-01-01T00:00:00Z",`} {
		h := newPackedHunt(t, fields)
		p := h.pack()
		for _, state := range []string{"paused", "open", "closed"} {
			h.organize("POST", "/state", `{"state": "`+state+`"}`)
			c := h.checkpoint()
			if c.Pack != p.ID {
				t.Errorf("%s %s: the pack has been replaced", fields, state)
			}
			if text := h.section(p, c, seal.Unlocked(0)); text != "" {
				t.Errorf("%s %s: the team can read %s", fields, state, text)
			}
			if raw, _ := base64.StdEncoding.DecodeString(c.Data); strings.Contains(string(raw), "great-oak") {
				t.Errorf("%s %s: the checkpoint names a clue", fields, state)
			}
		}
	}
}

func TestKeysFromBeforeAResetOpenNoLaterPack(t *testing.T) {
	h := newPackedHunt(t, "")
	h.must(t, nil, "POST", packedPath+"/teams/red/submissions", h.token, `{"clue": "great-oak", "answer": "acorn"}`)
	earned := h.checkpoint()
	if h.section(h.pack(), earned, seal.Task(1)) == "" {
		t.Fatal("a solve does not release the key of the next clue")
	}
	h.organize("POST", "/teams/red/reset", "")
	h.organize("PUT", "", packedDocument("", "How wide?"))
	for _, c := range []rest.Checkpoint{earned, h.checkpoint()} {
		if text := h.section(h.pack(), c, seal.Task(1)); text != "" {
			t.Errorf("the team can read %s", text)
		}
	}
}

func TestPackLanguagesAndCaching(t *testing.T) {
	h := newPackedHunt(t, "")
	etag := h.expect(200, "GET", "/pack", "").header.Get("ETag")
	h.expect(304, "GET", "/pack", "", "If-None-Match", etag)
	p := h.pack("Accept-Language", "de", "If-None-Match", etag)
	c := h.checkpoint("Accept-Language", "de")
	if text := h.section(p, c, seal.Unlocked(0)); c.Pack != p.ID || !strings.Contains(text, "Die Eiche") {
		t.Errorf("the checkpoint of %s opens %q in %s", c.Pack, text, p.ID)
	}
}

func TestPackFiles(t *testing.T) {
	h := newPackedHunt(t, "")
	p := h.pack()
	var task payload.Section[payload.Task]
	if err := json.Unmarshal([]byte(h.section(p, h.checkpoint(), seal.Task(0))), &task); err != nil {
		t.Fatal(err)
	}
	path := "/pack/files/" + p.Files[0].Name
	first := h.expect(206, "GET", path, "", "Range", "bytes=0-69999")
	if got := first.header.Get("Content-Type"); got != "application/octet-stream" {
		t.Errorf("the type is %s", got)
	}
	h.organize("PUT", "", packedDocument("", "How wide?"))
	if edited := h.pack(); edited.ID == p.ID || !slices.Equal(edited.Files, p.Files) {
		t.Errorf("an edit turns %s with %v into %s with %v", p.ID, p.Files, edited.ID, edited.Files)
	}
	data := first.body + h.expect(206, "GET", path, "", "Range", "bytes=70000-").body
	plain, err := task.Files[0].Decrypt([]byte(data))
	if err != nil || string(plain) != birdsong || int64(len(data)) != p.Files[0].Size {
		t.Errorf("%d of %d bytes decrypt to %d: %v", len(data), p.Files[0].Size, len(plain), err)
	}

	h.must(t, nil, "POST", packedPath+"/runs", apitest.Organizer, `{}`)
	h.organize("POST", "-2/state", `{"state": "open"}`)
	var next rest.Pack
	h.must(t, &next, "GET", packedPath+"-2/teams/red/pack", h.team(t, "wood-2", "red"), "")
	if len(next.Files) != 1 || next.Files[0] == p.Files[0] {
		t.Errorf("the next run has %v, want the file under another key", next.Files)
	}
}

func TestPackReceipts(t *testing.T) {
	h := newPackedHunt(t, "")
	wantStatus := func(want string) {
		t.Helper()
		for _, path := range []string{"/teams", "/teams/red"} {
			if body := h.organize("GET", path, "").body; !strings.Contains(body, `"pack":"`+want+`"`) {
				t.Errorf("want the pack %s in %s", want, body)
			}
		}
	}
	receipt := `{"pack": "` + h.pack().ID + `"}`
	wantStatus("missing")
	for range 2 {
		h.expect(204, "PUT", "/pack/receipt", receipt)
	}
	if n := h.cluster.Calls("ConfirmPack"); n != 1 {
		t.Errorf("a repeated receipt takes %d commands", n)
	}
	h.organize("POST", "/state", `{"state": "paused"}`)
	h.organize("POST", "/teams/red/reset", "")
	wantStatus("current")
	h.organize("PUT", "", packedDocument("", "How wide?"))
	h.expect(409, "PUT", "/pack/receipt", receipt)
	h.expect(409, "PUT", "/pack/receipt", `{"pack": "999"}`)
	wantStatus("outdated")
	h.expect(204, "PUT", "/pack/receipt", `{"pack": "`+h.pack().ID+`"}`)
	wantStatus("current")
}

func TestCheckpointDoesNotCopyHugeRules(t *testing.T) {
	h := newPackedHunt(t, "")
	var clues []string
	for i := range 230 {
		clues = append(clues, fmt.Sprintf(`{"id": "a%d", "round": "r", "answers": ["oak"]},
			{"id": "b%d", "unlock": {"at_least": 2, "round": "r"}, "answers": ["oak"]}`, i, i))
	}
	h.organize("PUT", "", fmt.Sprintf(
		`{"id": "wood", "offline": "sealed", "rounds": [{"id": "r"}], "clues": [%s]}`, strings.Join(clues, ","),
	))
	h.expect(413, "GET", "/checkpoint", "")
}

func TestPackIsWithheld(t *testing.T) {
	h := newPackedHunt(t, `"state": "draft",`)
	expectAll := func(status int) {
		t.Helper()
		h.expect(status, "GET", "/pack", "")
		h.expect(status, "GET", "/checkpoint", "")
		h.expect(status, "PUT", "/pack/receipt", `{"pack": "1"}`)
	}
	expectAll(409)
	h.organize("POST", "/state", `{"state": "open"}`)
	file := "/pack/files/" + h.pack().Files[0].Name
	h.organize("PATCH", "/teams/red", `{"status": "disqualified", "reason": "cheating"}`)
	expectAll(403)
	h.organize("PUT", "", strings.Replace(packedDocument("", ""), `"offline": "sealed",`, "", 1))
	expectAll(404)
	h.expect(404, "GET", file, "")
}

// TestCheckpointHidesWhenRivalsPlay compares two frozen hunts that differ only in the time of a rival's guess.
func TestCheckpointHidesWhenRivalsPlay(t *testing.T) {
	checkpointAfter := func(rivalPlays time.Duration) string {
		h := newPackedHunt(t, "")
		blue := h.team(t, "wood", "blue")
		h.organize("POST", "/freeze", "{}")

		now := hunttest.Start + fsm.Time(rivalPlays.Microseconds())
		h.cluster.Clock = func() fsm.Time { return now }
		h.must(t, nil, "POST", packedPath+"/teams/blue/submissions", blue, `{"clue":"great-oak","answer":"acorn"}`)
		now = hunttest.Start + fsm.Time(time.Hour.Microseconds())
		h.cluster.Tick()

		var checkpoint payload.Checkpoint
		h.decodeData(h.checkpoint().Data, &checkpoint)
		return string(checkpoint.State)
	}
	if a, b := checkpointAfter(time.Minute), checkpointAfter(2*time.Minute); a != b {
		t.Errorf("the checkpoint depends on when the rival has played:\n%x\n%x", a, b)
	}
}
