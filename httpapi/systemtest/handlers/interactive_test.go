package handlers

import (
	"archive/zip"
	"bytes"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// pageBundle has a compressed index and a stored recording.
var pageBundle = func() string {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	w, _ := z.Create("index.html")
	fmt.Fprint(w, "<p>A dial")
	w, _ = z.CreateHeader(&zip.FileHeader{Name: "sounds/a bell.mp3"})
	fmt.Fprint(w, "0123456789")
	z.Close()
	return out.String()
}()

// withDial creates a hunt whose clue dial has a visible page, and whose others have none or a hidden one.
func withDial(t *testing.T, s *server, fields string) *packedHunt {
	h := &packedHunt{server: s, t: t}
	h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, fmt.Sprintf(`{"id": "wood", %s "clues": [
		{"id": "dial", "page": %[2]q, "answers": ["north"]},
		{"id": "plain", "answers": ["south"]},
		{"id": "locked", "page": %[2]q, "unlock": "dial", "answers": ["east"]},
		{"id": "away", "page": %[2]q, "location": {"lat": 47, "lon": 8}, "arrive": {"within_m": 50}, "answers": ["west"]}]}`,
		fields, mediaID(pageBundle)))
	h.organize("POST", "/media", pageBundle)
	h.token = h.team(t, "wood", "red")
	return h
}

func (h *packedHunt) page(clue string) (p rest.CluePage) {
	h.t.Helper()
	h.expect(200, "GET", "/clues/"+clue+"/page", "").decode(h.t, &p)
	return p
}

// pageFile sends a request without credentials.
func (h *packedHunt) pageFile(status int, method, url string, headers ...string) *httptest.ResponseRecorder {
	h.t.Helper()
	r := httptest.NewRequest(method, url, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if w.Code != status {
		h.t.Fatalf("%s %s %v: %d %s, want %d", method, url, headers, w.Code, w.Body, status)
	}
	return w
}

func TestInteractivePageIsVisibleWithItsTask(t *testing.T) {
	h := withDial(t, newServer(t), `"clock": {"start": "team"},`)
	unknown := h.expect(404, "GET", "/clues/unknown/page", "").body
	hidden := func(clues ...string) {
		t.Helper()
		for _, clue := range clues {
			read := h.expect(404, "GET", "/clues/"+clue+"/page", "")
			write := h.expect(404, "PUT", "/clues/"+clue+"/page/state", `{"version": 0, "state": 1}`)
			if read.body != unknown || write.body != unknown {
				t.Errorf("%s differs from an unknown clue: %s %s", clue, read.body, write.body)
			}
		}
	}
	hidden("dial")
	h.expect(200, "POST", "/start", "{}")
	hidden("plain", "locked", "away")
	if n := strings.Count(h.expect(200, "GET", "/clues", "").body, `"page"`); n != 1 {
		t.Errorf("%d clues show a page", n)
	}
	if a := h.do(t, "GET", packedPath+"/media/"+mediaID(pageBundle), h.token, ""); a.status != 404 {
		t.Errorf("a team's download of the whole bundle: %d", a.status)
	}
	h.expect(200, "POST", "/submissions", `{"clue": "dial", "answer": "north"}`)
	h.page("locked")
	h.organize("PATCH", "/teams/red", `{"status": "disqualified", "reason": "cheating"}`)
	hidden("dial")
}

func TestInteractiveFiles(t *testing.T) {
	var log bytes.Buffer
	h := withDial(t, newServer(t, func(cfg *httpapi.Config) {
		cfg.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}), "")
	page := h.page("dial")
	url := page.URL
	for name, want := range map[string]string{"": "A dial", "sounds/a%20bell.mp3": "234", "cairn.js": "por"} {
		w := h.pageFile(200, "GET", url+name)
		policy := w.Header().Get("Content-Security-Policy")
		if !strings.Contains(w.Body.String(), want) || w.Header().Get("Referrer-Policy") != "no-referrer" ||
			!strings.HasPrefix(policy, "sandbox allow-scripts allow-forms; default-src http://example.com"+url) {
			t.Errorf("%q: %v %.50s", name, w.Header(), w.Body)
		}
	}
	if w := h.pageFile(206, "GET", url+"sounds/a%20bell.mp3", "Range", "bytes=2-4"); w.Body.String() != "234" {
		t.Errorf("the range is %s", w.Body)
	}
	h.pageFile(404, "GET", url+"sounds/")
	h.pageFile(404, "GET", url+"../../v1/hunts")
	h.pageFile(405, "PUT", url)
	h.pageFile(403, "GET", url, "Sec-Fetch-Dest", "document")
	h.pageFile(403, "GET", url+"cairn.js", "Sec-Fetch-Dest", "script", "Sec-Fetch-Site", "same-origin")
	token := strings.Split(url, "/")[2]
	h.pageFile(401, "GET", "/v1/whoami", "Authorization", "Bearer cairn_t_"+token)
	if !strings.Contains(log.String(), "/sandbox/-/cairn.js") || strings.Contains(log.String(), token) {
		t.Errorf("the log is %s", &log)
	}
	for i := range token {
		if token[i] != 'A' {
			h.pageFile(404, "GET", "/sandbox/"+token[:i]+"A"+token[i+1:]+"/")
		}
	}
	h.cluster.Clock = func() fsm.Time { return fsm.Time(page.ExpiresAt.UnixMicro()) }
	h.cluster.Tick()
	h.pageFile(404, "GET", url)
	h.pageFile(200, "GET", h.page("dial").URL)
}

func TestInteractivePageIsExportedAndRunAgain(t *testing.T) {
	h := withDial(t, newServer(t), "")
	old := h.page("dial").URL
	archive := h.organize("GET", "/export", "").body
	h.organize("POST", "/runs", `{"id": "again"}`)
	h.organize("DELETE", "", "")
	h.must(t, nil, "POST", "/v1/archives?id=copy", apitest.Organizer, archive)
	h.pageFile(404, "GET", old)
	for _, hunt := range []string{"copy", "again"} {
		var link rest.PageLink
		h.must(t, &link, "GET", "/v1/hunts/"+hunt+"/media/"+mediaID(pageBundle)+"/page", apitest.Organizer, "")
		h.pageFile(200, "GET", link.URL)
	}
}

func TestInteractivePageIsInNoPack(t *testing.T) {
	if files := withDial(t, newServer(t), `"offline": "all",`).pack().Files; len(files) != 0 {
		t.Errorf("the pack has %v", files)
	}
}

func TestInteractiveStateReachesTeammates(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		const path = "/clues/dial/page/state"
		h := withDial(t, s.server, "")
		teammate := s.phone("wood", "red", h.token).connect()
		rival := s.phone("wood", "blue", h.team(t, "wood", "blue")).connect()
		teammate.take()
		rival.take()
		largest := `"` + strings.Repeat("x", 16<<10-2) + `"`
		h.expect(413, "PUT", path, `{"version": 0, "state": [`+largest+`]}`)
		for range 2 {
			h.expect(200, "PUT", path, `{"version": 0, "state": `+largest+`}`, "Idempotency-Key", "once")
		}
		h.expect(409, "PUT", path, `{"version": 0, "state": 2}`)
		teammate.expect("state team 1 clues;")
		rival.expect("")
		s.requireFresh(teammate, "after a write")
		if got := h.page("dial").State; string(got) != largest {
			t.Errorf("the state is %.50s", got)
		}
		h.organize("POST", "/erase", `{"nicknames": true}`)
		time.Sleep(time.Second)
		s.requireFresh(teammate, "after an erasure")
		if got := h.page("dial"); got.Version != 0 || string(got.State) != "null" {
			t.Errorf("the erased state is %.50s", got.State)
		}
	})
}
