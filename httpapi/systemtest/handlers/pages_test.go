package handlers

import (
	"compress/gzip"
	"image/png"
	"io"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/andybalholm/brotli"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
)

func inBrotli(text string) string {
	var out strings.Builder
	w := brotli.NewWriter(&out)
	io.WriteString(w, text)
	w.Close()
	return out.String()
}

// decoded returns the body of a response without its Content-Encoding.
func (a response) decoded(t *testing.T) string {
	t.Helper()
	var body io.Reader = strings.NewReader(a.body)
	var err error
	switch a.header.Get("Content-Encoding") {
	case "br":
		body = brotli.NewReader(body)
	case "gzip":
		if body, err = gzip.NewReader(body); err != nil {
			t.Fatal(err)
		}
	}
	text, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// withPages gives the server a small build in the form of Vite's.
func withPages(cfg *httpapi.Config) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"manifest.json": `{"home.html": {"file": "assets/home-1.js"}, "board.html": {"file": "assets/board-1.js"},
			"admin.html": {"file": "assets/admin-1.js"}, "docs.html": {"file": "assets/docs-1.js"},
			"player.html": {"file": "assets/player-1.js", "dynamicImports": ["map.ts"]},
			"map.ts": {"file": "assets/map-1.js", "css": ["assets/map-1.css"], "imports": ["player.html"]}}`,
		"home.html":             `<!--server--><script src="./assets/home-1.js"></script>`,
		"admin.html":            `<!--server--><script src="./assets/admin-1.js"></script>`,
		"board.html":            `<!--server--><script src="./assets/board-1.js"></script>`,
		"player.html":           `<!--server--><script src="./assets/player-1.js"></script>`,
		"assets/player-1.js.br": inBrotli("the player app"),
		"assets/font-1.woff2":   "a font",
		"docs.html":             `<!--server--><script src="./assets/docs-1.js"></script>`,
		"sw.js":                 "worker",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	cfg.Pages = files
}

func tiledHunt(id, public string) string {
	return `{"id": "` + id + `", "title": "Tom & <Jerry>", "public": ` + public + `, "clues": [{"id": "one", "points": 1, "answers": ["x"]}],
		"map": {"tiles": "https://Tiles.example.org:8443/{z}/{x}/{y}.png?key=k3y", "attribution": "Example"}}`
}

const tileOrigin = "https://tiles.example.org:8443"

func TestPagesUnderPrefix(t *testing.T) {
	s := newServer(t, withPages, func(cfg *httpapi.Config) { cfg.Site.PublicURL = "https://example.org/games" })
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tiledHunt("city", "true"))
	for path, want := range map[string]string{
		"/games/":                   `src="/games/assets/home-1.js"`,
		"/games/h/city/board":       `src="/games/assets/board-1.js"`,
		"/games/h/city":             `src="/games/assets/player-1.js"`,
		"/h/city/":                  `<meta name="cairn-prefix" content="/games" />`,
		"/games/h/city/join":        `<title>Tom &amp; &lt;Jerry&gt;</title>`,
		"/games/h/city/c":           `content="assets/map-1.css assets/map-1.js assets/player-1.js"`,
		"/games/h/city/clues/board": `href="/games/h/city/manifest.webmanifest"`,
		"/games/admin":              `src="/games/assets/admin-1.js"`,
		"/games/admin/cluster":      `src="/games/assets/admin-1.js"`,
		"/games/admin/h/city":       `src="/games/assets/admin-1.js"`,
		"/games/sw.js":              "worker",
	} {
		if a := s.must(t, nil, "GET", path, "", ""); !strings.Contains(a.body, want) {
			t.Errorf("%s lacks %s:\n%s", path, want, a.body)
		}
	}

	var manifest struct {
		Name     string
		StartURL string `json:"start_url"`
		Icons    []struct{ Src, Sizes string }
	}
	s.must(t, &manifest, "GET", "/games/h/city/manifest.webmanifest", "", "")
	if manifest.Name != "Tom & <Jerry>" || manifest.StartURL != "/games/h/city" || len(manifest.Icons) == 0 {
		t.Errorf("manifest: %+v", manifest)
	}
	for _, icon := range manifest.Icons {
		img, err := png.Decode(strings.NewReader(s.must(t, nil, "GET", icon.Src, "", "").body))
		if err != nil || strings.Trim(img.Bounds().Max.String(), "()") != strings.Replace(icon.Sizes, "x", ",", 1) {
			t.Errorf("%s is not a PNG of %s: %v", icon.Src, icon.Sizes, err)
		}
	}
}

func TestPagePolicies(t *testing.T) {
	s := newServer(t, withPages)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tiledHunt("city", "true"))
	for path, thirdParties := range map[string]int{"/": 0, "/h/city/board": 0, "/h/city": 1} {
		a := s.must(t, nil, "GET", path, "", "")
		csp := a.header.Get("Content-Security-Policy")
		const frames = "frame-src http://example.com/sandbox/ https://example.com/sandbox/; "
		if strings.Contains(csp, frames) != (path == "/h/city") {
			t.Errorf("%s allows the wrong frames: %s", path, csp)
		}
		csp = strings.Replace(csp, frames, "", 1)
		ancestors := "frame-ancestors 'none';"
		if path == "/h/city" { // the editor frames the player app
			ancestors = "frame-ancestors 'self';"
		}
		if !strings.Contains(csp, "default-src 'none'; script-src 'self';") ||
			!strings.Contains(csp, ancestors) ||
			strings.Contains(csp, "unsafe") || strings.Contains(csp, "*") ||
			strings.Count(csp, "http") != thirdParties {
			t.Errorf("%s: %s", path, csp)
		}
		if (thirdParties > 0 && !strings.HasSuffix(csp, "img-src 'self' blob: data: "+tileOrigin)) ||
			strings.Contains(a.body, "k3y") {
			t.Errorf("%s must name the tiles' origin and no more: %s\n%s", path, csp, a.body)
		}
		camera := strings.Contains(a.header.Get("Permissions-Policy"), "camera=(self)")
		if a.header.Get("Referrer-Policy") != "strict-origin" || camera != (path == "/h/city") {
			t.Errorf("%s: %v", path, a.header)
		}
	}
}

func TestPagesOfPrivateHunt(t *testing.T) {
	s := newServer(t, withPages)
	red, _ := s.withMaze(t)
	paths := []string{"/h/city", "/h/city/board", "/h/city/manifest.webmanifest"}
	get := func(path, cookie string) string {
		a := s.must(t, nil, "GET", path, "", "", "Cookie", cookie, "X-Request-Id", "same")
		var headers strings.Builder
		_ = a.header.Write(&headers)
		return headers.String() + a.body
	}
	missing := map[string]string{}
	for _, path := range paths {
		missing[path] = get(path, "")
	}
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tiledHunt("city", "false"))
	member := s.team(t, "city", "owls")
	for _, path := range paths {
		for _, cookie := range []string{"", "cairn_team_city=forged", "cairn_team_city=" + red} {
			if got := get(path, cookie); got != missing[path] {
				t.Errorf("%s with cookie %q differs from a missing hunt's:\n%s", path, cookie, got)
			}
		}
	}
	for _, cookie := range []string{
		"cairn_team_city=" + member, "cairn_team_city=forged; " + s.signIn(t, apitest.Organizer),
	} {
		got := get("/h/city", cookie)
		if !strings.Contains(got, "data: "+tileOrigin) || !strings.Contains(got, "Cache-Control: private") {
			t.Errorf("with cookie %q:\n%s", cookie, got)
		}
	}
}

func TestAssets(t *testing.T) {
	s := newServer(t, withPages)
	for accept, want := range map[string]string{
		"": "", "identity": "", "gzip, deflate": "gzip", "gzip, br": "br", "br;q=0, gzip": "gzip",
	} {
		a := s.must(t, nil, "GET", "/assets/player-1.js", "", "", "Accept-Encoding", accept)
		if a.decoded(t) != "the player app" || a.header.Get("Content-Encoding") != want ||
			a.header.Get("Vary") != "Accept-Encoding" ||
			!strings.Contains(a.header.Get("Cache-Control"), "immutable") ||
			!strings.HasPrefix(a.header.Get("Content-Type"), "text/javascript") {
			t.Errorf("Accept-Encoding %q: %q %v", accept, a.body, a.header)
		}
	}
	if a := s.do(t, "GET", "/assets/player-1.js", "", "", "Range", "bytes=4-9"); a.body != "player" {
		t.Errorf("a range: %d %q", a.status, a.body)
	}
	if a := s.must(t, nil, "GET", "/assets/font-1.woff2", "", "", "Accept-Encoding", "gzip, br"); a.body != "a font" {
		t.Errorf("a file without a Brotli form: %q %v", a.body, a.header)
	}

	// Another node may have the file, so its absence must not be cached.
	for _, path := range []string{
		"/assets/player-2.js", "/assets/player-1.js.br", "/assets/..%2fsw.js", "/icons/1.png", "/h/%3Cb%3E",
	} {
		if a := s.do(t, "GET", path, "", ""); a.status != 404 || a.header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %d %v", path, a.status, a.header)
		}
	}
}

// TestSchoolLoadsPages loads pages beyond the limit for other anonymous requests.
func TestSchoolLoadsPages(t *testing.T) {
	s := newServer(t, withPages, func(cfg *httpapi.Config) { cfg.Limits.Address = 12 })
	for range 100 {
		for _, path := range []string{
			"/", "/h/city", "/h/city/manifest.webmanifest", "/assets/player-1.js", "/sw.js", "/icons/64.png",
		} {
			s.must(t, nil, "GET", path, "", "")
		}
	}
}

func TestPagesNotBuilt(t *testing.T) {
	s := newServer(t, func(cfg *httpapi.Config) { cfg.Pages = fstest.MapFS{} })
	for _, path := range []string{"/", "/h/city", "/h/city/board"} {
		if a := s.do(t, "GET", path, "", ""); a.status != 501 || !strings.Contains(a.body, "make build") {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}
}

func TestConsolePolicy(t *testing.T) {
	s := newServer(t, withPages)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tiledHunt("vault", "false"))
	for cookie, visible := range map[string]bool{"": false, s.signIn(t, apitest.Organizer): true} {
		a := s.must(t, nil, "GET", "/admin/h/vault/build", "", "", "Cookie", cookie)
		policy := a.header.Get("Content-Security-Policy")
		if strings.Contains(policy, tileOrigin) != visible || strings.Contains(a.body, "Jerry") != visible {
			t.Errorf("with the cookie %q, the page of a private hunt has the policy %s:\n%s", cookie, policy, a.body)
		}
		if !strings.Contains(policy, "https://tile.openstreetmap.org") || strings.Contains(policy, "unsafe") {
			t.Errorf("policy: %s", policy)
		}
	}
}

func TestAdminLoadsNoTilesOfCreator(t *testing.T) {
	s := newRealServer(t, withPages)
	creator := s.creator(t, "Ada").Secret
	id := strings.TrimPrefix(s.ownHunt(t, creator, tiledHunt("city", "true")), "/v1/hunts/")

	for name, tt := range map[string]struct {
		cookie          string
		console, player bool
	}{
		"the creator": {s.signIn(t, creator), true, true},
		"an admin":    {s.signIn(t, apitest.Admin), false, false},
		"a visitor":   {"", false, true},
	} {
		for path, want := range map[string]bool{"/admin/h/" + id + "/build": tt.console, "/h/" + id: tt.player} {
			a := s.must(t, nil, "GET", path, "", "", "Cookie", tt.cookie)
			policy := a.header.Get("Content-Security-Policy")
			if strings.Contains(policy, tileOrigin) != want || strings.Contains(a.body, tileOrigin) != want {
				t.Errorf("%s gets %s with the policy %s", name, path, policy)
			}
		}
	}
}
