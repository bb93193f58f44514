//go:build full

package e2e

import (
	"fmt"
	"net/http"
	"reflect"
	"testing"
)

// TestBaselineDefaults checks that a hunt keeps the rules with which it was made, through every step of an upgrade.
func TestBaselineDefaults(t *testing.T) {
	b := startBaseline(t, append(exactly(3), "--team-rate=0", "--staff-rate=0", "--address-rate=0"))
	u := startUpgrade(b.cluster)
	defer u.stop()

	file := func(id, fields string) string {
		return fmt.Sprintf(`{"id": %q, %s "clues": [{"id": "term", "points": 1, "answers": ["x-1"]},
			{"id": "city", "points": 1, "choices": [{"id": "a", "text": "Bergen"}, {"id": "b", "text": "Oslo"}],
			"answers": [{"kind": "choice", "value": "b"}]}]}`, id, fields)
	}

	// wantRules has a new team send x1 for x-1, and then press both choices.
	teams := 0
	wantRules := func(node int, hunt, withoutSign, secondChoice string) {
		t.Helper()
		teams++
		b.mustSend("POST", "/v1/hunts/"+hunt+"/teams", fmt.Sprintf(`{"id": "t%d", "name": "T%[1]d"}`, teams))
		path := fmt.Sprintf("/v1/hunts/%s/teams/t%d/submissions", hunt, teams)
		b.wantResponse(node, "POST", path, `{"clue": "term", "answer": "x1"}`, http.StatusOK, `"`+withoutSign+`"`)
		b.wantResponse(node, "POST", path, `{"clue": "city", "answer": "a"}`, http.StatusOK, `"incorrect"`)

		status := map[string]int{"correct": http.StatusOK, "attempts_exhausted": http.StatusConflict}[secondChoice]
		b.wantResponse(node, "POST", path, `{"clue": "city", "answer": "b"}`, status, `"`+secondChoice+`"`)
	}
	b.mustSend("POST", "/v1/hunts", file("old", ""))
	stored := b.object(0, "GET", "/v1/hunts/old", "")["document"]

	// Until the upgrade is finalized, a hunt can ask for those new defaults that the baseline can apply too.
	u.replace(b.newer, 0)
	b.mustSend("POST", "/v1/hunts", file("early", `"defaults": 2,`))
	for node := range 2 {
		wantRules(node, "old", "correct", "correct")
		wantRules(node, "early", "correct", "attempts_exhausted")
	}

	u.replace(b.newer, 1, 2)
	b.mustCLI("operator", "finalize")
	b.wantResponse(0, "POST", "/v1/hunts", file("old", ""), http.StatusOK, `"version":1`)
	if again := b.object(0, "PUT", "/v1/hunts/old", file("old", ""))["document"]; !reflect.DeepEqual(again, stored) {
		t.Errorf("applying the file again changed %v to %v", stored, again)
	}
	wantRules(0, "old", "correct", "correct")

	b.mustSend("POST", "/v1/hunts", file("new", ""))
	wantRules(0, "new", "incorrect", "attempts_exhausted")
	u.finish()
}
