//go:build full

package handlers

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/httpapi/internal/apitest"
)

// publicViews returns every response that shows the play of other teams to the watcher.
func (h *testHunt) publicViews() (views []string) {
	expire()
	for _, path := range []string{
		"", "/leaderboard", "/leaderboard?page_size=1", "/leaderboard?include=all",
		"/leaderboard?paginate=false&include=all",
		"/leaderboard?division=d1", "/leaderboard?consistency=strong", "/leaderboard?consistency=stale",
		"/leaderboard?format=csv",
		"/leaderboard?format=ctftime", "/leaderboard/ctftime",
		"/leaderboard/history", "/leaderboard/history?division=d2",
		"/teams/watcher?rank=true", "/teams/watcher/clues", "/teams/watcher/timeline",
	} {
		a := h.do(h.t, "GET", "/v1/hunts/h"+path, h.tokens["watcher"], "")
		lacksDivision := a.status == 400 && strings.Contains(path, "division=") // that must not change either
		if a.status != 200 && !lacksDivision {
			h.t.Fatalf("%s: %d %s", path, a.status, a.body)
		}
		views = append(views, path+" "+a.header.Get("ETag")+" "+a.body)
	}
	return views
}

// TestLaterPlayChangesNoByte also checks that a freeze preserves the leaderboard,
// and that the reveal shows what organizers see.
func TestLaterPlayChangesNoByte(t *testing.T) {
	const settings = `"finish_clue":"c","clock":{"start":"team","limit":"10m","late_penalty":{"points":2,"per":"1m"}},`
	rapid.Check(t, func(rt *rapid.T) {
		rapid.SyncTest(rt, func(rt *rapid.T) {
			clues := dynamicClues
			if rapid.Bool().Draw(rt, "fixed") {
				clues = strings.NewReplacer(`"scoring":{"values":[500,400,300,0]},"first_solves":[30,20]`, `"points":9`,
					`"scoring":{"curve":"linear","minimum":80,"decay":15},`, "").Replace(clues)
			}
			ranking := rapid.SampledFrom([]string{`["points","last_score"]`, `["elapsed","solves"]`, `["points"]`}).Draw(rt, "ranking")
			h := newTestHunt(propertyT{t, rt}, settings+`"ranking":`+ranking+`,`+clues, "watcher")
			h.post(nil, "/teams/watcher/start", h.tokens["watcher"], "{}")
			h.guess("watcher", "a", "apple")
			var teams []string
			h.play(rt, &teams)
			live := h.get(nil, "/leaderboard?include=all&consistency=strong", apitest.Organizer).body

			h.advance(11 * time.Minute) // the watcher's clock changes state once
			h.post(nil, "/freeze", apitest.Organizer, "")
			if got := h.get(nil, "/leaderboard?include=all", "").body; got != strings.Replace(live, `"frozen":false`, `"frozen":true`, 1) {
				rt.Fatalf("the freeze changed the leaderboard from %s to %s", live, got)
			}
			before := h.publicViews()
			h.play(rt, &teams)
			for i, after := range h.publicViews() {
				if after != before[i] {
					rt.Fatalf("later play changed\n%s\nto\n%s", before[i], after)
				}
			}
			h.checkAgreement(h.tokens["watcher"])

			live = h.get(nil, "/leaderboard?consistency=strong", apitest.Organizer).body
			h.post(nil, "/reveal", apitest.Organizer, "")
			expire()
			if h.get(nil, "/leaderboard", "").body != live {
				rt.Fatalf("the reveal does not show %s", live)
			}
			expire()
		})
	})
}

// propertyT reports the failures of a test's helpers to rapid.
type propertyT struct {
	testing.TB
	rt *rapid.T
}

func (p propertyT) Errorf(format string, args ...any) { p.rt.Errorf(format, args...) }

func (p propertyT) Fatalf(format string, args ...any) { p.rt.Fatalf(format, args...) }
