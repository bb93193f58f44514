package game

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestFieldLimits changes one field of a valid command at a time. A rejected command must not
// consume its key.
func TestFieldLimits(t *testing.T) {
	m := populated(t, 1, 0)
	long := func(n int) string { return strings.Repeat("x", n) }
	for i, tc := range []struct {
		change func(*Submit)
		want   fsm.Kind
	}{
		{func(c *Submit) { c.Key = "" }, fsm.Invalid},
		{func(c *Submit) { c.Key = long(partition.MaxKey + 1) }, fsm.Invalid},
		{func(c *Submit) { c.Match = matchEnd }, fsm.Invalid},
		{func(c *Submit) { c.At = -1 }, fsm.Invalid},
		{func(c *Submit) { c.Answer = long(rules.MaxAnswer + 1) }, fsm.TooLarge},
		{func(c *Submit) { c.Reply = long(rules.MaxReply + 1) }, fsm.TooLarge},
		{func(c *Submit) { c.Player = long(rules.MaxName + 1) }, fsm.TooLarge},
		{func(c *Submit) { c.Clue = fsm.ClueID(long(9_000)) }, fsm.ClueLocked},
		{func(c *Submit) { c.Team = fsm.TeamID(long(9_000)) }, fsm.Moved},
		{func(c *Submit) { c.Hunt = fsm.HuntID(long(9_000)) }, fsm.Moved},
	} {
		c := benchSubmit(0, 0)
		tc.change(c)
		if r := applyOne(t, m, c); r.Err == nil || r.Err.Kind != tc.want || len(r.Err.Msg) > 300 {
			t.Errorf("case %d: %+v, want %v", i, r, tc.want)
		}
	}
	c := benchSubmit(0, 0)
	c.Key, c.Answer, c.Player = long(partition.MaxKey), long(rules.MaxAnswer), long(rules.MaxName)
	if r := applyOne(t, m, c); r.Err != nil || r.Submission.Number != 1 {
		t.Errorf("at every limit: %+v", r)
	}
	for i, c := range []operation{
		&CreateTeam{Envelope: to("new", "k"), Name: long(rules.MaxName + 1)},
		&CreateTeam{Envelope: to("new", "k"), Division: long(rules.MaxName + 1)},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Name: new(long(rules.MaxName + 1))},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Division: new(long(rules.MaxName + 1))},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Meta: new(long(rules.MaxMeta + 1))},
		&Submit{Envelope: to(benchTeam(0), "k"), Others: []Target{{Reply: long(rules.MaxReply + 1)}}},
		&Submit{Envelope: to(benchTeam(0), "k"), Others: make([]Target, rules.MaxTargets)},
	} {
		if r := applyOne(t, m, c); r.Err == nil || r.Err.Kind != fsm.TooLarge {
			t.Errorf("long text %d: %+v", i, r)
		}
	}
	for i, c := range []operation{
		&CreateTeam{Envelope: to("new", "k"), Kind: view.TeamKinds},
		&CreateTeam{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Team: "new", Key: long(partition.MaxKey + 1)},
		},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Kind: new(view.TeamKinds)},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Status: new(view.Disqualified + 1)},
		&Submit{Envelope: to(benchTeam(0), "k"), Others: []Target{{Match: matchEnd}}},
		&ShiftStart{Envelope: to(benchTeam(0), "k"), By: -MaxShift - 1},
	} {
		if r := applyOne(t, m, c); r.Err == nil || r.Err.Kind != fsm.Invalid {
			t.Errorf("bad value %d: %+v", i, r)
		}
	}
	malformed := partition.InstallHunt("h", 1, 2, fsm.Layout{}, []byte{0xff})
	if r := applyOne(t, m, malformed); r.Err == nil || r.Err.Kind != fsm.Internal {
		t.Errorf("malformed rules: %+v", r)
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}

// TestFullHistory checks that a team at either storage limit cannot submit, but can still retry.
func TestFullHistory(t *testing.T) {
	m := populated(t, 1, rules.MaxSubmissions)
	r := applyOne(t, m, benchSubmit(0, rules.MaxSubmissions))
	if r.Err == nil || r.Err.Kind != fsm.AttemptsExhausted || !strings.Contains(r.Err.Msg, "10000") {
		t.Errorf("submission %d: %+v", rules.MaxSubmissions+1, r)
	}
	if r := applyOne(t, m, benchSubmit(0, rules.MaxSubmissions-1)); r.Err != nil || !r.Submission.Replayed {
		t.Errorf("replay of the last: %+v", r)
	}

	m = populated(t, 1, 0)
	for n := range rules.MaxSubmissions {
		c := benchSubmit(0, n)
		c.Answer = strings.Repeat(fmt.Sprint(n%10), rules.MaxAnswer)
		if r = applyOne(t, m, c); r.Err != nil {
			break
		}
	}
	g := m.hunt("h", 1)
	team, _ := g.Teams.Get(benchTeam(0))
	if r.Err == nil || r.Err.Kind != fsm.AttemptsExhausted || team.Size() > rules.MaxHistory+2*rules.MaxAnswer ||
		team.Size() < rules.MaxHistory {
		t.Errorf("a history of %d bytes: %+v", team.Size(), r)
	}
	restored(t, m)
}

func TestValidateRules(t *testing.T) {
	deep := rules.Cond{Op: rules.Always}
	for range rules.MaxDepth {
		deep = rules.Cond{Op: rules.All, Of: []rules.Cond{deep}}
	}
	wide := rules.Cond{Op: rules.Any, Of: make([]rules.Cond, rules.MaxConds)}
	for name, change := range map[string]func(*rules.Hunt){
		"state":          func(r *rules.Hunt) { r.State = rules.Closed + 1 },
		"too many clues": func(r *rules.Hunt) { r.Clues = make([]rules.Clue, rules.MaxClues+1) },
		"negative keys":  func(r *rules.Hunt) { r.Clues[0].KeyCost = -1 },
		"criterion":      func(r *rules.Hunt) { r.Ranking = []rules.Criterion{rules.ByReleaseTime + 1} },
		"precision":      func(r *rules.Hunt) { r.TimePrecision = -1 },
		"release grace":  func(r *rules.Hunt) { r.ReleaseGrace = -1 },
		"decay at once":  func(r *rules.Hunt) { r.Clues[1].TimeDecay = &rules.TimeDecay{} },
		"rising points":  func(r *rules.Hunt) { r.Clues[1].TimeDecay = &rules.TimeDecay{Over: time.Hour, To: 1e6} },
		"latest":         func(r *rules.Hunt) { r.Clock.LateMax = -1 },
		"revoked":        func(r *rules.Hunt) { r.Revoked = make([]fsm.ClueID, rules.MaxClues+1) },
		"division":       func(r *rules.Hunt) { r.Divisions = []rules.Division{{ID: "No"}} },
		"round order":    func(r *rules.Hunt) { r.Divisions = []rules.Division{{ID: "d", Rounds: []string{"b", "a"}}} },
		"wrong answer":   func(r *rules.Hunt) { r.Clues[1].Wrong.Cost = -1 },
		"hint requires":  func(r *rules.Hunt) { r.Clues[1].Hints[0].Requires = "none" },
		"ranked twice":   func(r *rules.Hunt) { r.Ranking = []rules.Criterion{rules.ByPoints, rules.ByPoints} },
		"finish":         func(r *rules.Hunt) { r.FinishClue = "No" },
		"clue id":        func(r *rules.Hunt) { r.Clues[1].ID = "" },
		"clue twice":     func(r *rules.Hunt) { r.Clues[1].ID = r.Clues[0].ID },
		"round":          func(r *rules.Hunt) { r.Clues[1].Round = "Å" },
		"points":         func(r *rules.Hunt) { r.Clues[1].Points = rules.MaxPoints + 1 },
		"negative":       func(r *rules.Hunt) { r.Clues[1].Points = -1 },
		"operator":       func(r *rules.Hunt) { r.Clues[1].Unlock.Op = rules.AtLeast + 1 },
		"no such clue":   func(r *rules.Hunt) { r.Clues[1].Unlock = rules.Cond{Op: rules.Solved, Clue: 10} },
		"k over n":       func(r *rules.Hunt) { r.Clues[1].Unlock = rules.Cond{Op: rules.AtLeast, K: 1} },
		"negative k":     func(r *rules.Hunt) { r.Clues[1].Unlock = rules.Cond{Op: rules.AtLeast, K: -1} },
		"hint twice":     func(r *rules.Hunt) { r.Clues[1].Hints = []rules.Hint{{ID: "h"}, {ID: "h"}} },
		"hint cost":      func(r *rules.Hunt) { r.Clues[1].Hints[0].Cost = -1 },
		"cooldown":       func(r *rules.Hunt) { r.Clues[1].Cooldown.After = 1 },
		"too deep":       func(r *rules.Hunt) { r.Clues[1].Unlock = deep },
		"too many conds": func(r *rules.Hunt) { r.Clues[1].Unlock = wide },
	} {
		r := tenClues()
		change(r)
		if err := r.Validate(); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := rules.Decode(r.Encode()); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: decoded with %v", name, err)
		}
	}
	if err := tenClues().Validate(); err != nil {
		t.Error(err)
	}
}

// TestOpenQuota fills the storage of a self-registered team with records of each
// kind. Other teams are unaffected, and a new token lifts the quota.
func TestOpenQuota(t *testing.T) {
	long := strings.Repeat("x", rules.MaxAnswer)
	for name, fill := range map[string]func(*Submit){
		"long wrong answers":  func(c *Submit) { c.Answer = long },
		"short wrong answers": func(c *Submit) { c.Answer = "x" },
		"nudges": func(c *Submit) {
			c.Match = Nudged
			c.Answer = long
			c.Reply = long[:rules.MaxReply]
		},
		"duplicates": func(c *Submit) {
			c.Digest = 1
			c.Player = long[:rules.MaxName]
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := populated(t, 0, 0)
			hunt := benchSubmit(0, 0)
			g := m.hunt(hunt.Hunt, hunt.Incarnation)
			compiled := tenClues()
			compiled.Registration = true
			compiled.Clues[0].Limit = 100_000
			applyOne(t, m, partition.InstallHunt(hunt.Hunt, hunt.Incarnation, 2, fsm.Layout{}, compiled.Encode()))
			n := 0
			submit := func(team fsm.TeamID, generation uint32, edit func(*Submit)) *fsm.Error {
				n++
				c := &Submit{
					Envelope: partition.Envelope{
						Hunt: hunt.Hunt, Incarnation: hunt.Incarnation, Version: 2, Team: team, Generation: generation,
						Key: fmt.Sprint(n),
					},
					Clue: compiled.Clues[0].ID, Digest: uint64(n),
				}
				edit(c)
				return applyOne(t, m, c).Err
			}
			for _, id := range []fsm.TeamID{"greedy", "honest"} {
				applyOne(t, m, &CreateTeam{
					Envelope: partition.Envelope{Hunt: hunt.Hunt, Incarnation: hunt.Incarnation, Team: id, Key: "k"},
					Public:   true, Name: "n",
				})
			}
			for n < rules.MaxSubmissions && submit("greedy", 1, fill) == nil {
			}
			greedy, _ := g.Teams.Get("greedy")
			if got := greedy.Stored; got < rules.OpenQuota/2 || got > rules.OpenQuota+rules.MaxAnswer+rules.MaxReply {
				t.Errorf("the team stored %d bytes; the quota is %d", got, rules.OpenQuota)
			}
			// A rejection must not reveal the verdict.
			if err := submit("greedy", 1, func(c *Submit) { c.Match = Correct }); err == nil ||
				err.Kind != fsm.AttemptsExhausted {
				t.Errorf("correct answer beyond the quota: %v", err)
			}
			if err := submit("honest", 1, fill); err != nil {
				t.Errorf("other team: %v", err)
			}
			applyOne(t, m, &RotateToken{
				Envelope: partition.Envelope{Hunt: hunt.Hunt, Incarnation: hunt.Incarnation, Team: "greedy"},
			})
			if err := submit("greedy", 2, fill); err != nil {
				t.Errorf("with a new token: %v", err)
			}
		})
	}
}

// TestSubmissionSize guards the compact storage: a submission with a key of 28
// bytes and an answer of 12 takes at most 100 bytes, including its indexes.
func TestSubmissionSize(t *testing.T) {
	const submissions, indexes = 40, 12
	growth := len(snapshot(t, populated(t, 1, submissions).Freeze())) - len(snapshot(t, populated(t, 1, 0).Freeze()))
	if size := growth/submissions + indexes; size > 100 {
		t.Errorf("a submission takes %d bytes", size)
	}
}
