package game

import (
	"bytes"
	"compress/flate"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cairn/fsm"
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
		{func(c *Submit) { c.Answer = long(MaxAnswer + 1) }, fsm.TooLarge},
		{func(c *Submit) { c.Reply = long(MaxReply + 1) }, fsm.TooLarge},
		{func(c *Submit) { c.Player = long(MaxName + 1) }, fsm.TooLarge},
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
	c.Key, c.Answer, c.Player = long(partition.MaxKey), long(MaxAnswer), long(MaxName)
	if r := applyOne(t, m, c); r.Err != nil || r.Submission.Number != 1 {
		t.Errorf("at every limit: %+v", r)
	}
	for i, c := range []operation{
		&CreateTeam{Envelope: to("new", "k"), Name: long(MaxName + 1)},
		&CreateTeam{Envelope: to("new", "k"), Division: long(MaxName + 1)},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Name: new(long(MaxName + 1))},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Division: new(long(MaxName + 1))},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Meta: new(long(MaxMeta + 1))},
	} {
		if r := applyOne(t, m, c); r.Err == nil || r.Err.Kind != fsm.TooLarge {
			t.Errorf("long text %d: %+v", i, r)
		}
	}
	for i, c := range []operation{
		&CreateTeam{Envelope: to("new", "k"), Kind: Test + 1},
		&CreateTeam{
			Envelope: partition.Envelope{Hunt: "h", Incarnation: 1, Team: "new", Key: long(partition.MaxKey + 1)},
		},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Kind: new(Test + 1)},
		&PatchTeam{Envelope: to(benchTeam(0), ""), Status: new(Disqualified + 1)},
		partition.InstallHunt("h", 1, 2, []byte{rulesVersion, 0xff}),
	} {
		if r := applyOne(t, m, c); r.Err == nil || r.Err.Kind != fsm.Invalid {
			t.Errorf("bad value %d: %+v", i, r)
		}
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}

// TestFullHistory checks that a team at either storage limit cannot submit, but can still retry.
func TestFullHistory(t *testing.T) {
	m := populated(t, 1, MaxSubmissions)
	r := applyOne(t, m, benchSubmit(0, MaxSubmissions))
	if r.Err == nil || r.Err.Kind != fsm.AttemptsExhausted || !strings.Contains(r.Err.Msg, "10000") {
		t.Errorf("submission %d: %+v", MaxSubmissions+1, r)
	}
	if r := applyOne(t, m, benchSubmit(0, MaxSubmissions-1)); r.Err != nil || !r.Submission.Replayed {
		t.Errorf("replay of the last: %+v", r)
	}

	m = populated(t, 1, 0)
	for n := range MaxSubmissions {
		c := benchSubmit(0, n)
		c.Answer = strings.Repeat(fmt.Sprint(n%10), MaxAnswer)
		if r = applyOne(t, m, c); r.Err != nil {
			break
		}
	}
	g := m.hunt("h", 1)
	team, _ := g.teams.Get(benchTeam(0))
	if r.Err == nil || r.Err.Kind != fsm.AttemptsExhausted || team.size() > MaxHistory+2*MaxAnswer ||
		team.size() < MaxHistory {
		t.Errorf("a history of %d bytes: %+v", team.size(), r)
	}
	restored(t, m)
}

// TestDictionaryLimit checks that a version that would overflow the dictionary is rejected, and
// that the previous one stays installed.
func TestDictionaryLimit(t *testing.T) {
	m := populated(t, 1, 0)
	for version := uint64(2); ; version++ {
		r := &Rules{}
		for i := range MaxClues {
			r.Clues = append(r.Clues, ClueRule{ID: fsm.ClueID(fmt.Sprintf("v%d-%d", version, i))})
		}
		res := applyOne(t, m, partition.InstallHunt("h", 1, version, r.Encode()))
		if res.Err == nil {
			if version*MaxClues > MaxClueIDs+2*MaxClues {
				t.Fatalf("version %d was installed", version)
			}
			continue
		}
		is, _ := m.Installed("h")
		if res.Err.Kind != fsm.TooLarge || is.Version != version-1 || len(m.hunt("h", 1).durable.dict) > MaxClueIDs {
			t.Errorf("%+v with version %d installed", res, is.Version)
		}
		if err := m.Check(); err != nil {
			t.Error(err)
		}
		return
	}
}

func TestValidateRules(t *testing.T) {
	deep := Cond{Op: Always}
	for range MaxDepth {
		deep = Cond{Op: All, Of: []Cond{deep}}
	}
	wide := Cond{Op: Any, Of: make([]Cond, MaxConds)}
	for name, change := range map[string]func(*Rules){
		"state":          func(r *Rules) { r.State = Closed + 1 },
		"too many clues": func(r *Rules) { r.Clues = make([]ClueRule, MaxClues+1) },
		"criterion":      func(r *Rules) { r.Ranking = []Criterion{criterionEnd} },
		"ranked twice":   func(r *Rules) { r.Ranking = []Criterion{ByPoints, ByPoints} },
		"finish":         func(r *Rules) { r.Finish = "No" },
		"clue id":        func(r *Rules) { r.Clues[1].ID = "" },
		"clue twice":     func(r *Rules) { r.Clues[1].ID = r.Clues[0].ID },
		"round":          func(r *Rules) { r.Clues[1].Round = "Å" },
		"points":         func(r *Rules) { r.Clues[1].Points = MaxPoints + 1 },
		"negative":       func(r *Rules) { r.Clues[1].Points = -1 },
		"operator":       func(r *Rules) { r.Clues[1].Unlock.Op = AtLeast + 1 },
		"no such clue":   func(r *Rules) { r.Clues[1].Unlock = Cond{Op: Solved, Clue: 10} },
		"k over n":       func(r *Rules) { r.Clues[1].Unlock = Cond{Op: AtLeast, K: 1} },
		"negative k":     func(r *Rules) { r.Clues[1].Unlock = Cond{Op: AtLeast, K: -1} },
		"hint twice":     func(r *Rules) { r.Clues[1].Hints = []HintRule{{ID: "h"}, {ID: "h"}} },
		"hint cost":      func(r *Rules) { r.Clues[1].Hints[0].Cost = -1 },
		"cooldown":       func(r *Rules) { r.Clues[1].Cooldown.After = 1 },
		"too deep":       func(r *Rules) { r.Clues[1].Unlock = deep },
		"too many conds": func(r *Rules) { r.Clues[1].Unlock = wide },
	} {
		r := tenClues()
		change(r)
		if err := r.Validate(); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := DecodeRules(r.Encode()); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: decoded with %v", name, err)
		}
	}
	if err := tenClues().Validate(); err != nil {
		t.Error(err)
	}
}

// TestRulesBomb checks that rules are rejected if they inflate beyond the limit or have trailing
// bytes.
func TestRulesBomb(t *testing.T) {
	bomb := bytes.NewBuffer([]byte{rulesVersion})
	z, err := flate.NewWriter(bomb, flate.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := z.Write(make([]byte, maxInflatedRules+1)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	for name, encoded := range map[string][]byte{
		"bomb": bomb.Bytes(), "tail": append(tenClues().Encode(), 0),
		"too long": append([]byte{rulesVersion}, make([]byte, partition.MaxRules)...),
	} {
		if _, err := DecodeRules(encoded); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestOpenQuota fills the storage of a self-registered team with records of each
// kind. Other teams are unaffected, and a new token lifts the quota.
func TestOpenQuota(t *testing.T) {
	long := strings.Repeat("x", MaxAnswer)
	for name, fill := range map[string]func(*Submit){
		"long wrong answers":  func(c *Submit) { c.Answer = long },
		"short wrong answers": func(c *Submit) { c.Answer = "x" },
		"nudges": func(c *Submit) {
			c.Match = Nudged
			c.Answer = long
			c.Reply = long[:MaxReply]
		},
		"duplicates": func(c *Submit) {
			c.Digest = 1
			c.Player = long[:MaxName]
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := populated(t, 0, 0)
			hunt := benchSubmit(0, 0)
			g := m.hunt(hunt.Hunt, hunt.Incarnation)
			rules := tenClues()
			rules.Registration = true
			rules.Clues[0].Limit = 100_000
			applyOne(t, m, partition.InstallHunt(hunt.Hunt, hunt.Incarnation, 2, rules.Encode()))
			n := 0
			submit := func(team fsm.TeamID, generation uint32, edit func(*Submit)) *fsm.Error {
				n++
				c := &Submit{
					Envelope: partition.Envelope{
						Hunt: hunt.Hunt, Incarnation: hunt.Incarnation, Version: 2, Team: team, Generation: generation,
						Key: fmt.Sprint(n),
					},
					Clue: rules.Clues[0].ID, Digest: uint64(n),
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
			for n < MaxSubmissions && submit("greedy", 1, fill) == nil {
			}
			greedy, _ := g.teams.Get("greedy")
			if got := greedy.stored; got < OpenQuota/2 || got > OpenQuota+MaxAnswer+MaxReply {
				t.Errorf("the team stored %d bytes; the quota is %d", got, OpenQuota)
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
