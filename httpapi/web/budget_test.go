package web

import (
	"io/fs"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
)

func builtSite(t *testing.T) *Site {
	t.Helper()
	s := New(Embedded(), "")
	if len(s.chunks) == 0 {
		t.Skip("SKIPPED: THE PAGES ARE NOT BUILT; run make web")
	}
	return s
}

// A size limit is the time that a player tolerates, times the speed of a slow link. It leaves room above today's
// size on purpose, so that it fails at a change that players would notice. The tests log today's size.
const (
	// A weak mobile signal outdoors has 160 kbit/s. After 10 s, people stop waiting for a page (Nielsen, Usability
	// Engineering, chapter 5).
	firstLoadBudget = 10 * 160_000 / 8

	// The offline engine loads in the background, at the start of a trail, where the signal must be fair: 1 Mbit/s.
	// A team that has to wait there for over half a minute may walk away without it.
	offlineBudget = 30 * 1_000_000 / 8
)

// TestFirstLoadBudget limits what a phone transfers before it can play, in each language. It measures gzip,
// because browsers accept Brotli only over HTTPS.
func TestFirstLoadBudget(t *testing.T) {
	s := builtSite(t)
	for _, code := range s.languages(Player) {
		size := firstLoad(t, s, code, "gzip")
		t.Logf("%s: %d bytes with gzip, %d with Brotli", code, size, firstLoad(t, s, code, "br"))
		if size > firstLoadBudget {
			t.Errorf("the first load in %s has %d bytes, at most %d: load more on demand", code, size, firstLoadBudget)
		}
	}
}

// TestOfflineBudget limits the code that only offline hunts load. It measures gzip, because only a release has the
// best Brotli, which is 30 % smaller.
func TestOfflineBudget(t *testing.T) {
	s := builtSite(t)
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Accept-Encoding", "gzip")
	for _, name := range s.offlineAssets() {
		if !s.ServeAsset(w, r, path.Base(name)) {
			t.Fatalf("%s is not served", name)
		}
	}
	t.Logf("%d bytes with gzip", w.Body.Len())
	if w.Body.Len() > offlineBudget {
		t.Errorf("at most %d bytes are allowed: check what the engine imports", offlineBudget)
	}
}

// firstLoad returns the bytes of the player app's page and of the files that it loads at once.
func firstLoad(t *testing.T, s *Site, language, coding string) int {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Accept-Encoding", coding)
	r.Header.Set("Accept-Language", language)
	if err := s.ServePage(w, r, Player, Hunt{ID: "city"}); err != nil {
		t.Fatal(err)
	}
	for _, name := range append(s.assets(Player, false), s.messageScripts(Player, language)...) {
		if !s.ServeAsset(w, r, path.Base(name)) {
			t.Fatalf("%s is not served", name)
		}
	}
	return w.Body.Len()
}

// TestBuild checks what the server and the service worker assume of Vite's output.
func TestBuild(t *testing.T) {
	s := builtSite(t)
	listed := slices.Concat(s.assets(Player, true), s.assets(Board, true), s.assets(Home, true), s.assets(Admin, true),
		s.assets(Docs, true), s.offlineAssets(), []string{s.HelpStylesheet()})
	for _, code := range s.languages(Player) {
		listed = slices.Concat(listed, s.messageScripts(Player, code), s.messageScripts(Admin, code))
	}
	files, _ := fs.Glob(s.files, "assets/*")
	for _, name := range files {
		name, isCompressed := strings.CutSuffix(name, brotliSuffix)
		if mediaTypes[path.Ext(name)] == "" || !slices.Contains(listed, name) {
			t.Errorf("%s has an unknown type, or no page lists it for offline use", name)
		}
		if isCompressed && slices.Contains(files, name) {
			t.Errorf("the program has %s twice", name)
		}
	}
	for _, entry := range []Entry{Home, Player, Board, Admin, Docs} {
		page, _ := fs.ReadFile(s.files, entry.file())
		if html := string(page); !strings.Contains(html, marker) || strings.Count(html, "<script") != strings.Count(html, `"></script>`) {
			t.Errorf("%s lacks the marker, or has an inline script:\n%s", entry, html)
		}
	}
	isEngine := func(name string) bool { return path.Ext(name) == ".wasm" }
	if slices.ContainsFunc(s.assets(Player, true), isEngine) || !slices.ContainsFunc(s.offlineAssets(), isEngine) {
		t.Errorf("the engine must be listed for offline play only: %v", s.offlineAssets())
	}
	if math := s.chunks[mathModule].File; math == "" || slices.Contains(s.assets(Player, true), math) {
		t.Errorf("formulas must have a chunk that is loaded only on demand: %q", math)
	}
	if first := strings.Join(s.assets(Player, false), " "); strings.Contains(first, "/icons-") {
		t.Error("the player app starts with the icons of all pages; see build/first-screen.ts")
	}
	if worker := s.chunks["src/worker/sw.ts"]; worker.File != "sw.js" || len(worker.Imports) > 0 {
		t.Errorf("the service worker is not one classic script: %+v", worker)
	}
}
