package hunt

import (
	"strings"
	"testing"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// withTeam returns a service with testHunt and one team, and that team's submission of "yes".
func withTeam(t testing.TB) (*Service, *hunttest.Engine, *game.Submit) {
	s, e := newTestService()
	h, _, err := s.Editor.Create(t.Context(), audit.Act{}, []byte(testHunt))
	if err != nil {
		t.Fatal(err)
	}
	team := &game.CreateTeam{
		Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: "red", Key: "k"}, Name: "Red",
	}
	if _, _, err := teams.Propose(t.Context(), e, admission.Player, team); err != nil {
		t.Fatal(err)
	}
	return s, e, &game.Submit{Envelope: team.Envelope, Clue: "a", Answer: "yes"}
}

// TestMatchedAgain checks that the leader discards a match against another version than its own.
func TestMatchedAgain(t *testing.T) {
	s, e, in := withTeam(t)
	e.Intercept = func(cmd *partition.Command) *partition.Result {
		if cmd.Version != 1 {
			t.Errorf("the receiving node matched against version %d", cmd.Version)
		}
		_, err := s.Editor.Put(t.Context(), audit.Act{}, "h", 1, []byte(strings.Replace(testHunt, "yes", "no", 1)))
		if err != nil {
			t.Error(err)
		}
		return nil
	}
	got, err := play.Propose(t.Context(), e, s.Cache, admission.Player, in)
	if err != nil || got.Version != 2 || got.Verdict != view.VerdictIncorrect {
		t.Errorf("got %+v, %v", got, err)
	}
}

// TestMatchedByLeader checks that a node that has not compiled the hunt leaves the match to the leader.
func TestMatchedByLeader(t *testing.T) {
	_, e, in := withTeam(t)
	s := New(e, Config{}) // another node
	e.Intercept = func(cmd *partition.Command) *partition.Result {
		if cmd.Version != 0 {
			t.Errorf("the receiving node matched against version %d", cmd.Version)
		}
		return nil
	}
	got, err := play.Propose(t.Context(), e, s.Cache, admission.Player, in)
	if err != nil || got.Verdict != view.VerdictCorrect {
		t.Errorf("got %+v, %v", got, err)
	}
}

// preparer returns a function that prepares a submission, and reports whether that left it unchanged.
func preparer(t testing.TB, matched bool) func() bool {
	s, e, in := withTeam(t)
	hooks := s.Hooks()
	if matched {
		s.Cache.Match(s.Cache.Cached(fsm.HuntRef{ID: in.Hunt, Incarnation: in.Incarnation}), in)
	}
	ctx, cmd, r := t.Context(), game.Encode(in), e.Replicas()[0]
	return func() bool {
		ready, err := hooks.Prepare(ctx, r, cmd, engine.Preparation{Lookup: ctx, Turn: ctx})
		if err != nil {
			t.Fatal(err)
		}
		return ready == cmd
	}
}

// TestPrepareMatched checks that the leader neither decodes nor copies a matched submission.
func TestPrepareMatched(t *testing.T) {
	prepare := preparer(t, true)
	if n := testing.AllocsPerRun(100, func() { prepare() }); n > 2 || !prepare() {
		t.Errorf("%v allocations; unchanged: %v", n, prepare())
	}
}
