package help

import (
	"html"
	"io/fs"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

const root = "../../../"

func get(t *testing.T, s *Site, name string) (body string, found bool) {
	t.Helper()
	w := httptest.NewRecorder()
	found, err := s.Serve(w, httptest.NewRequest("GET", "/", nil), name)
	if err != nil {
		t.Fatal(err)
	}
	return w.Body.String(), found
}

// follow checks that a link in a document leads to a file that is served, and to its anchor.
func follow(t *testing.T, s *Site, from, link string) {
	t.Helper()
	target, err := (&url.URL{Path: "/docs/" + from}).Parse(link)
	if err != nil {
		t.Fatal(err)
	}
	name, isHelp := strings.CutPrefix(target.Path, "/docs/")
	if target.IsAbs() || (!isHelp && strings.HasPrefix(link, "/")) {
		return
	}

	body, found := get(t, s, name)
	if !found || (target.Fragment != "" && !strings.Contains(body, ` id="`+target.Fragment+`"`)) {
		t.Errorf("%s links to %s, which does not exist", from, link)
	}
}

func TestConsoleLinks(t *testing.T) {
	source, err := os.ReadFile(root + "httpapi/web/src/admin/ui/help.ts")
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`'(\S+\.(?:md|sh)\S*)'`).FindAllStringSubmatch(string(source), -1)
	if len(links) < 10 {
		t.Fatalf("found only %d links", len(links))
	}

	s := New(Config{Files: os.DirFS(root + "docs")})
	for _, link := range links {
		follow(t, s, "help.ts", link[1])
	}
}

func TestLinksOfAllPages(t *testing.T) {
	files := os.DirFS(root + "docs")
	names, _ := fs.Glob(files, "*/*.md")
	if len(names) == 0 {
		t.Fatal("found no documents")
	}

	s := New(Config{Files: files})
	reference := regexp.MustCompile(`<(?:a href|img src)="([^"]*)"`)
	for _, name := range append(names, "README.md") {
		body, _ := get(t, s, name)
		for _, link := range reference.FindAllStringSubmatch(body, -1) {
			follow(t, s, name, html.UnescapeString(link[1]))
		}
	}
}

func TestWhatIsServed(t *testing.T) {
	s := New(Config{Prefix: "/games", Stylesheet: "assets/help.css", Files: fstest.MapFS{
		"a/one.md": {Data: []byte("# A `--flag`\n## Twice\n## Twice\n" +
			"[the *code*](../../main.go) [here](one.md#twice) <script>alert(1)</script>")},
		"a/settings.yaml":     {},
		"examples/a/clue.svg": {},
	}})

	body, _ := get(t, s, "a/one.md")
	for _, want := range []string{
		"<title>A --flag · Cairn", `href="/games/assets/help.css"`, `id="a---flag"`, `id="twice-1"`,
		`<p>the <em>code</em> <a href="one.md#twice">`,
	} {
		if !strings.Contains(body, want) || strings.Contains(body, "<script") {
			t.Errorf("want %s and no script in\n%s", want, body)
		}
	}

	for _, name := range []string{"a/settings.yaml", "examples/a/clue.svg", "a/../examples/a/clue.svg", "a", "b.md"} {
		if _, found := get(t, s, name); found {
			t.Errorf("%q is served", name)
		}
	}
}
