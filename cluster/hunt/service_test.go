package hunt

import (
	"runtime"
	"strings"
	"testing"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const testHunt = `{"id":"h","public":true,"clues":[{"id":"a","answers":["yes"]}]}`

func newTestService() (s *Service, e *hunttest.Engine) {
	e = hunttest.NewEngine(func(e engine.Engine) engine.Hooks {
		s = New(e, Config{})
		return s.Hooks()
	})
	return s, e
}

// TestOperationsCheckRoles checks that a session opened with a weak Level cannot
// be used for operations that need a stronger one.
func TestOperationsCheckRoles(t *testing.T) {
	s, _ := newTestService()
	ctx := t.Context()
	h, _, err := s.Editor.Create(ctx, audit.Act{}, []byte(testHunt))
	if err != nil {
		t.Fatal(err)
	}
	who := &access.Principal{Role: access.RoleTeam, Hunt: h.Ref(), Team: "red", Generation: 1}
	session, err := s.Access.Authorize(ctx, access.Request{Who: who, Level: permission.Read, Hunt: "h", Team: "blue"})
	if err != nil {
		t.Fatal(err)
	}
	_, _, getErr := s.Teams.Get(ctx, session, engine.Default)
	errOf := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Team":         getErr,
		"Teams":        errOf(s.Teams.List(ctx, session, "", "", 1, engine.Default)),
		"Submit":       errOf(s.Play.Submit(ctx, session, "k", input.Guess{Clue: "a", Answer: "yes"})),
		"Submissions":  errOf(s.Play.Submissions(ctx, session, 0, 1, engine.Default)),
		"PatchTeam":    errOf(s.Teams.Patch(ctx, session, game.PatchTeam{})),
		"RotateToken":  errOf(s.Teams.RotateToken(ctx, session, "k")),
		"TakeHint":     errOf(s.Play.TakeHint(ctx, session, "k", &game.TakeHint{Clue: "a", Hint: "h"})),
		"Adjust":       errOf(s.Teams.Adjust(ctx, session, "k", game.Adjust{})),
		"Undo":         errOf(s.Teams.Undo(ctx, session, "k", 1, "")),
		"Timeline":     errOf(s.Teams.Timeline(ctx, session, 0, 1, engine.Default)),
		"Import":       errOf(s.Play.Import(ctx, session)),
		"ImportTeams":  errOf(s.Teams.Import(session)),
		"Start":        errOf(s.Play.Start(ctx, session, "k", &game.Start{Player: "\x00"})),
		"Move":         s.Play.Move(ctx, session, "k", new(game.SkipClue), new(view.SkipResult)),
		"Contact":      errOf(s.Play.Contact(session)),
		"Pack":         errOf(s.Offline.Pack(ctx, session, nil)),
		"Checkpoint":   errOf(s.Offline.Checkpoint(ctx, session)),
		"PackFile":     errOf(s.Offline.FindFile(ctx, session, "")),
		"ConfirmPack":  s.Offline.Confirm(ctx, session, "1"),
		"PreviewPage":  errOf(s.Pages.Preview(ctx, session, "")),
		"Freeze":       errOf(s.Hunts.Freeze(ctx, session, new(fsm.Time))),
		"Claim":        errOf(s.Inbox.Claim(ctx, session, "", game.Claim{})),
		"Winners":      errOf(s.Prizes.Winners(ctx, session, "p", 0, 1)),
		"Redeem":       errOf(s.Prizes.Redeem(ctx, session, "k", "")),
		"Collect":      errOf(s.Prizes.Collect(ctx, session, "k", "p", 0)),
		"Revoke":       errOf(s.Prizes.Revoke(ctx, session, "p", 0)),
		"Resume":       errOf(s.Prizes.Resume(ctx, session, "p", 0)),
		"Erase":        s.Privacy.Erase(ctx, session, nil),
		"ResetHunt":    s.Privacy.Reset(ctx, session, "k", nil),
		"ImportHunt":   errOf(s.Archives.CreateHunt(ctx, session, nil)),
		"Stats":        errOf(s.Standings.Stats(ctx, session, engine.Default)),
		"PutHunt":      errOf(s.Hunts.Put(ctx, session, 1, []byte(testHunt))),
		"SetHuntState": errOf(s.Hunts.SetState(ctx, session, "closed", "")),
		"DeleteHunt":   s.Hunts.Delete(ctx, session),
	} {
		if fsm.KindOf(err) != fsm.Forbidden {
			t.Errorf("%s returned %v, want Forbidden", name, err)
		}
	}
}

// TestReadsCheckVisibility checks that a session for the preview of a private hunt reads nothing else.
func TestReadsCheckVisibility(t *testing.T) {
	s, _ := newTestService()
	ctx := t.Context()
	private := strings.Replace(testHunt, `"public":true`, `"registration":"open"`, 1)
	if _, _, err := s.Editor.Create(ctx, audit.Act{}, []byte(private)); err != nil {
		t.Fatal(err)
	}
	session, err := s.Access.Authorize(ctx, access.Request{Level: permission.Preview, Hunt: "h"})
	if err != nil {
		t.Fatal(err)
	}
	errOf := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Leaderboard": errOf(s.Standings.Leaderboard(ctx, session, standings.BoardQuery{})),
		"History":     errOf(s.Standings.History(ctx, session, standings.Selection{})),
		"Notices":     errOf(s.Notices.List(ctx, session)),
		"Prizes":      errOf(s.Prizes.List(ctx, session)),
		"Stream":      errOf(s.Live.Open(ctx, session, "")),
	} {
		if fsm.KindOf(err) != fsm.NotFound {
			t.Errorf("%s returned %v, want NotFound", name, err)
		}
	}
}

func TestStrangerCompilesOnlyVisibleHunts(t *testing.T) {
	for _, tt := range []struct {
		settings string
		level    permission.Level
		visible  bool
	}{
		{`"public":false`, permission.Read, false},
		{`"public":false`, permission.Preview, false},
		{`"public":true`, permission.Read, true},
		{`"public":true,"state":"draft"`, permission.Preview, false},
		{`"registration":"open"`, permission.Read, false},
		{`"registration":"open"`, permission.Preview, true},
		{`"registration":"visitors"`, permission.Preview, true},
	} {
		first, e := newTestService()
		source := `{"id":"h",` + tt.settings + `,"clues":[{"id":"a","answers":["yes"]}]}`
		h, _, err := first.Editor.Create(t.Context(), audit.Act{}, []byte(source))
		if err != nil {
			t.Fatal(err)
		}

		s := New(e, Config{})
		_, err = s.Access.Authorize(t.Context(), access.Request{Level: tt.level, Hunt: "h"})
		compiled := s.Cache.Cached(h.Ref()) != nil
		if (err == nil) != tt.visible || compiled != tt.visible {
			t.Errorf("%+v: error %v, compiled %t", tt, err, compiled)
		}
	}
}

func TestNodeWithoutMemoryShedsNewData(t *testing.T) {
	var s *Service
	e := hunttest.NewEngine(func(e engine.Engine) engine.Hooks {
		s = New(e, Config{Memory: 1 << 10})
		return s.Hooks()
	})
	ctx := t.Context()
	h, _, err := s.Editor.Create(ctx, audit.Act{}, []byte(testHunt))
	if err != nil {
		t.Fatal(err)
	}

	runtime.GC() // it measures the live heap
	s.Cache.Maintain(ctx)
	_, _, huntErr := s.Editor.Create(ctx, audit.Act{}, []byte(strings.Replace(testHunt, `"h"`, `"other"`, 1)))
	team := partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: "red", Key: "k"}
	_, teamErr := e.Propose(ctx, game.Encode(&game.CreateTeam{Envelope: team, Name: "Red"}))
	if !s.Hooks().LacksMemory() || fsm.KindOf(huntErr) != fsm.Overloaded || fsm.KindOf(teamErr) != fsm.Overloaded {
		t.Errorf("the warning is %t; a new hunt: %v; a new team: %v", s.Hooks().LacksMemory(), huntErr, teamErr)
	}
	if err := s.Editor.Delete(ctx, audit.Act{}, h.ID); err != nil {
		t.Errorf("deleting a hunt: %v", err)
	}

	if sheds(compiled.MemoryTight, kindSubmit) || !sheds(compiled.MemoryFull, kindSubmit) {
		t.Error("guesses must stop only when the memory is full")
	}
}
