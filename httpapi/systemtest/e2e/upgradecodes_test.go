//go:build full

package e2e

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/httpapi/cli/demo/local"
)

// TestUpgradeCodes upgrades a single node, on which version 2.0 has stored registration codes in other ways than this
// version does. No code may lead to another teacher's lesson, or cease to lead to its own.
func TestUpgradeCodes(t *testing.T) {
	onlyLongForm(t, "it builds version 2.0.0")
	old := noError(clustertest.Version200.Build(t.Context(), moduleRoot, t.TempDir()))(t)
	b := &baselineRun{upgradePrograms: upgradePrograms{old: old, newer: binary}}
	b.cluster = launchWith(t, local.Config{Binary: b.old, Dir: t.TempDir(), Nodes: 1})

	// save creates or edits a lesson, and returns the response.
	save := func(method, id, registration, code string) string {
		t.Helper()
		const lesson = `{"id": %q, "occasion": "lesson", "registration": %q, "registration_code": %q,
			"clues": [{"id": "a", "answers": ["x"]}]}`
		doc := strings.Replace(fmt.Sprintf(lesson, id, registration, code), `"registration_code": "",`, "", 1)
		if method == "POST" {
			id = ""
		}
		return b.mustSend(method, path.Join("/v1/hunts", id), doc)
	}
	codeIn := func(response string) string { return firstString(response, "registration_code") }
	leads := func(when, code, want string) {
		t.Helper()
		if _, got := b.trySend(0, "POST", "/v1/hunts:find", `{"code": "`+code+`"}`); !strings.Contains(got, want) {
			t.Errorf("%s: the home page gets %s, want %s", when, got, want)
		}
	}

	// A teacher has made a lesson from the file of a colleague.
	shared := codeIn(save("POST", "original", "open", "generate"))
	save("POST", "copy", "open", shared)

	// Another teacher has replaced a chosen code with a generated one, and has closed the joining.
	save("POST", "paused", "open", "chosen")
	second := codeIn(save("PUT", "paused", "closed", "generate"))

	// A third has two classes with one code.
	classes := codeIn(save("POST", "class", "open", "generate"))
	b.mustSend("POST", "/v1/hunts/class/runs", "{}")
	b.mustSend("POST", "/v1/hunts/class/state", `{"state": "closed"}`)
	b.mustSend("POST", "/v1/hunts/class-2/state", `{"state": "open"}`)

	b.Terminate(0)
	b.Use(0, b.newer)
	b.restart(0)
	b.awaitText("/v1/audit", "upgrade.finalize")

	leads("the second class", classes, `"class-2"`)
	save("PUT", "paused", "open", second)
	leads("after the joining is opened again", second, `"paused"`)

	const ambiguous, warning = "several hunts have this code", "not generated for it"
	leads("while both lessons are open", shared, ambiguous)
	if strings.Contains(save("PUT", "original", "open", shared), warning) {
		t.Error("the original got a warning")
	}
	save("PUT", "original", "closed", "")
	leads("a latecomer of the original", shared, ambiguous)
	if !strings.Contains(save("PUT", "copy", "open", shared), warning) {
		t.Error("the copy got no warning")
	}

	// The warning's advice gives each lesson a code of its own.
	save("PUT", "copy", "closed", "")
	leads("the copy's new code", codeIn(save("PUT", "copy", "open", "generate")), `"copy"`)
	save("PUT", "original", "open", "generate")
	leads("the original's code", shared, `"original"`)

	// The node has finalized by itself, so the way back is the backup that it has saved.
	saved := noError(filepath.Glob(filepath.Join(b.Data(0), "upgrade", "*.backup")))(t)
	if len(saved) != 1 {
		t.Fatalf("the node has saved the backups %q", saved)
	}
	b.restoreWithOld(saved[0]).mustSend("GET", "/v1/hunts/class-2", "")
}
