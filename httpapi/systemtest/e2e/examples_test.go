//go:build full

package e2e

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cairn/httpapi/web"
)

// TestExamples checks that every example hunt can be copied out of the binary, and is valid
// without a warning.
func TestExamples(t *testing.T) {
	parallel(t)
	examples, err := os.ReadDir("../../../docs/examples")
	if err != nil || len(examples) < 4 {
		t.Fatal(examples, err)
	}
	for _, example := range examples {
		dir := filepath.Join(t.TempDir(), "hunt")
		for _, args := range [][]string{
			{"hunt", "init", dir, "--example", example.Name()},
			{"hunt", "validate", "-f", filepath.Join(dir, "hunt.yaml")},
		} {
			out, err := exec.Command(binary, args...).CombinedOutput()
			if err != nil || strings.Contains(string(out), "warning") {
				t.Errorf("cairn %s: %v\n%s", strings.Join(args, " "), err, out)
			}
		}
		if err := exec.Command(binary, "hunt", "init", dir).Run(); err == nil {
			t.Error("hunt init overwrote a directory")
		}
	}
}

// TestDemoLinks plays along with the demo, through the links that it prints.
func TestDemoLinks(t *testing.T) {
	if !web.IsEmbedded() {
		t.Skip("SKIPPED: THE PAGES ARE NOT BUILT, so the demo has no links; run make web")
	}
	parallel(t)
	d := runLocal(t, append(calmDemo, "--for", "5m", "--teams", "5")...)
	link := d.await(`Play here +(http://\S+)/h/(\S+)/join#(\S+)\n`)
	base, api := link[1], link[1]+"/v1/hunts/"+link[2]
	token := ""
	// request returns the first group of the pattern in the response.
	request := func(method, url, body, pattern string) string {
		t.Helper()
		req, _ := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		req.Close = true
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		text, _ := io.ReadAll(res.Body)
		match := regexp.MustCompile(pattern).FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s %s: %s lacks %s:\n%.500s", method, url, res.Status, pattern, text)
		}
		return string(match[1])
	}
	token = request("POST", api+"/join", `{"code":"`+link[3]+`"}`, `"token":"([^"]+)"`)
	request("POST", api+"/teams/you/start", "{}", `"state":"(running)"`)
	picture := request("GET", api+"/teams/you/clues", "", `media:([0-9a-f]{64})`)
	request("GET", api+"/media/"+picture, "", `(<svg)`)
	code := request("GET", base+"/demo/stations", "", `(?s)data-clue="pier".*?<code[^>]*>([^<]+)`)
	request("POST", api+"/teams/you/submissions", `{"answer":"`+code+`"}`, `"verdict":"(correct)"`)

	if err := d.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := d.finish(); err != nil || !strings.Contains(d.stdout.String(), "Your Team") {
		t.Errorf("the demo ended with %v and\n%s%s", err, d.stdout.String(), d.stderr.String())
	}
	d.wantNothingLeft()
}
