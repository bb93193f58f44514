package game

import (
	"strings"
	"testing"

	"cairn/fsm"
)

// In version 1.2, a survey that was answered after the finish did not move the finish. An import keeps that result.
func TestOldArchiveKeepsItsFinish(t *testing.T) {
	newHunt := func() *script {
		s := &script{t: t, m: newMachine(), now: epoch, hunt: "h"}
		s.block(`init 0-65535
install inc=1 v=1 starts=0s clock=hunt grace=5m finish=home
  survey 5 tie_break=false
  home 1`)
		return s
	}
	played := newHunt()
	played.block("team red\ntick 10m\nsubmit red home right:x 1\ntick 2m\nsubmit red survey right:x 2 claimed=9m")
	reader := NewReader(played.m.Machine, fsm.HuntRef{ID: "h", Incarnation: 1})
	export := must(reader.ExportTeam(ExportTeam{Team: "red"}))

	for old, want := range map[bool]string{false: "elapsed=12m", true: "elapsed=10m"} {
		copied := newHunt()
		copied.now = played.now
		copied.apply(&ImportTeam{Envelope: to("red", ""), Excerpt: export.Excerpt, AddReleases: old})
		if got := copied.block("results"); !strings.Contains(got, want) {
			t.Errorf("the results are %q, want %s", got, want)
		}
	}
}
