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

// A team sends its photo at the finish, and plays on until a judge has accepted that. In version 1.2, it kept both the
// early finish and the later points. A solve that staff enter meanwhile is not play, and moves nothing.
func TestJudgedFinishFollowsLaterSolves(t *testing.T) {
	newHunt := func() *script {
		s := &script{t: t, m: newMachine(), now: epoch, hunt: "h"}
		s.block(`init 0-65535
install inc=1 v=1 starts=0s clock=hunt finish=home
  oak 5
  well 5
  home 1`)
		return s
	}
	played := newHunt()
	played.block(`team red
tick 10m
submit red home pending:p.jpg 1
tick 2m
submit red oak right:x 2
tick 2m
adjust red solve entered clue=well at=13m
accept red 2 j`)
	if got := played.block("results"); !strings.Contains(got, "elapsed=12m") || !strings.Contains(got, "solves=3") {
		t.Errorf("the results are %q, want three solves in 12 minutes", got)
	}

	reader := NewReader(played.m.Machine, fsm.HuntRef{ID: "h", Incarnation: 1})
	export := must(reader.ExportTeam(ExportTeam{Team: "red"}))
	for old, want := range map[bool]string{false: "elapsed=12m", true: "elapsed=10m"} {
		copied := newHunt()
		copied.now = played.now
		copied.apply(&ImportTeam{Envelope: to("red", ""), Excerpt: export.Excerpt, AddReleases: old})
		if got := copied.block("results"); !strings.Contains(got, want) {
			t.Errorf("the results of the copy are %q, want %s", got, want)
		}
	}
}
