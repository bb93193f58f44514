package doctest

import (
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestLinks checks that relative links and their anchors resolve, and that every document and
// picture in docs is linked from another document.
func TestLinks(t *testing.T) {
	docs := Load(t)
	byPath := map[string]*Document{}
	for _, d := range docs {
		byPath[d.Path] = d
	}
	linked := map[string]bool{}
	for _, d := range docs {
		for _, l := range d.Links {
			u, err := url.Parse(l.Target)
			if err != nil {
				t.Errorf("%s: %v", d.At(l.Line), err)
			}
			if err != nil || u.IsAbs() {
				continue
			}
			target := d.Path
			if u.Path != "" {
				target = path.Join(path.Dir(d.Path), u.Path)
				linked[target] = true
			}
			if _, err := os.Stat(filepath.Join(Root, target)); err != nil {
				t.Errorf("%s: %s does not exist", d.At(l.Line), target)
			} else if to := byPath[target]; u.Fragment != "" && (to == nil || !to.Anchors[u.Fragment]) {
				t.Errorf("%s: %s has no heading #%s", d.At(l.Line), target, u.Fragment)
			}
		}
	}
	files, _ := filepath.Glob(Root + "/docs/images/*") // the pattern is valid
	for _, d := range docs {
		files = append(files, d.Path)
	}
	for _, file := range files {
		if file = strings.TrimPrefix(file, Root+"/"); strings.HasPrefix(file, "docs/") && !linked[file] {
			t.Errorf("no document links to %s; the index is docs/README.md", file)
		}
	}
}

// TestREADMENamesToolchain keeps the README from naming a version of Go that "make build" warns about.
func TestREADMENamesToolchain(t *testing.T) {
	module, err := os.ReadFile(Root + "/go.mod")
	if err != nil {
		t.Fatal(err)
	}
	readme, err := os.ReadFile(Root + "/README.md")
	if err != nil {
		t.Fatal(err)
	}

	_, rest, _ := strings.Cut(string(module), "\ntoolchain go")
	version, _, _ := strings.Cut(rest, "\n")
	if !strings.Contains(string(readme), "needs Go "+version+" ") {
		t.Errorf("README.md must name Go %s, the toolchain of go.mod", version)
	}
}

// TestArchiveLinks checks that no relative link in the documents of a release archive leads out of it.
func TestArchiveLinks(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("SKIPPED: the documents of an archive are written with Node.js, which is not installed")
	}
	archive := t.TempDir()
	if out, err := exec.Command("bash", Root+"/.ci/package/docs.sh", archive).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	files := os.DirFS(archive) // it rejects a path that begins with ".."
	for _, original := range Load(t) {
		if original.Path != "README.md" && !strings.HasPrefix(original.Path, "docs/") {
			continue
		}
		source, err := fs.ReadFile(files, original.Path)
		if err != nil {
			t.Fatal(err)
		}

		d := Parse(original.Path, source)
		for _, l := range d.Links {
			u, err := url.Parse(l.Target)
			if err != nil || u.IsAbs() { // TestLinks reports the error
				continue
			}
			if _, err := fs.Stat(files, path.Join(path.Dir(d.Path), u.Path)); err != nil {
				t.Errorf("%s: the archive lacks %s", d.At(l.Line), l.Target)
			}
		}
	}
}

// TestShellBlocks checks that no command of a guide is exempt from being run without a reason.
func TestShellBlocks(t *testing.T) {
	for _, d := range Load(t) {
		for _, b := range d.Blocks {
			first, _, _ := strings.Cut(b.Text, "\n")
			switch {
			case slices.Contains([]string{"bash", "shell", "console"}, b.Language),
				b.Language == "" && Commands(b.Text, "cairn", nil) != nil:
				t.Errorf("%s: give this block the language sh, so that the tests run it", d.At(b.Line))
			case strings.HasPrefix(first, NotRun) && len(strings.Fields(first[len(NotRun):])) < 3:
				t.Errorf("%s: say why the block cannot be run", d.At(b.Line))
			}
		}
	}
}

var (
	directModule  = regexp.MustCompile(`(?m)^\t(\S+) v\S+$`)
	dependencyRow = regexp.MustCompile(`(?m)^\| ([^|]+) \| .+ \|$`)
)

// TestDependencies checks that docs/internals/dependencies.md lists exactly the direct requirements of go.mod.
// A row names modules by the ends of their paths, separated by commas.
func TestDependencies(t *testing.T) {
	var modules, names []string
	for _, m := range directModule.FindAllStringSubmatch(readFile(t, "go.mod"), -1) {
		modules = append(modules, m[1])
	}
	for _, row := range dependencyRow.FindAllStringSubmatch(readFile(t, "docs/internals/dependencies.md"), -1) {
		if row[1] != "module" {
			names = append(names, strings.Split(strings.TrimPrefix(row[1], "tests: "), ", ")...)
		}
	}
	matches := func(module, name string) bool { return strings.HasSuffix("/"+module, "/"+name) }
	for _, module := range modules {
		if !slices.ContainsFunc(names, func(name string) bool { return matches(module, name) }) {
			t.Errorf("docs/internals/dependencies.md gives no reason for %s", module)
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc(modules, func(module string) bool { return matches(module, name) }) {
			t.Errorf("docs/internals/dependencies.md lists %s, which go.mod does not require directly", name)
		}
	}
}
