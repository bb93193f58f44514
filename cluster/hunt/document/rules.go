package document

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Rules compiles a valid document into the rules that Apply uses. state is the hunt's current
// state; the document holds only the initial one. Each round's condition is merged into those of
// its clues, and "k of a round" is expanded. It returns TooLarge if the encoded rules would not
// fit in a log entry.
func (d *Document) Rules(state rules.State) (*rules.Hunt, error) {
	c := newCompiler(d)
	compiled := &rules.Hunt{
		State:        state,
		Starts:       d.StartsAt,
		Ends:         d.EndsAt,
		Unranked:     d.UnrankedAfterEnd,
		Registration: d.OpenRegistration,
		Finish:       d.FinishClue,
		Retain:       d.Privacy.Retain,
		Clock:        d.Clock,
		Clues:        make([]rules.Clue, len(d.Clues)),
	}
	_, compiled.CodeCooldown = Attempts{}.compile(d.Attempts)
	for _, word := range d.Ranking {
		compiled.Ranking = append(compiled.Ranking, rules.Criterion(slices.Index(criteria[:], word)))
	}
	for _, r := range d.Rounds {
		if r.Open > 0 {
			compiled.Routes = append(compiled.Routes, rules.Route{Round: r.ID, Open: r.Open, Spread: r.Spread})
		}
	}
	for i := range d.Clues {
		compiled.Clues[i] = c.clue(&d.Clues[i], d.Attempts)
	}
	if n := len(compiled.Encode()); n > MaxRules {
		return nil, fsm.Errorf(fsm.TooLarge,
			"the rules of the hunt take %d bytes, more than the %d that are allowed: use simpler unlock conditions "+
				"or fewer clues and hints", n, MaxRules)
	}
	return compiled, nil
}

// compiler turns ids into the indexes that compiled conditions use.
type compiler struct {
	clues  map[fsm.ClueID]uint16
	rounds map[string]rules.Cond   // condition of each round
	inside map[string][]rules.Cond // "solved" for each clue of a round
}

func newCompiler(d *Document) *compiler {
	c := &compiler{
		clues:  make(map[fsm.ClueID]uint16, len(d.Clues)),
		rounds: make(map[string]rules.Cond, len(d.Rounds)),
		inside: map[string][]rules.Cond{},
	}
	for i, clue := range d.Clues {
		c.clues[clue.ID] = uint16(i)
		if clue.Round != "" {
			c.inside[clue.Round] = append(c.inside[clue.Round], c.solved(clue.ID))
		}
	}
	for _, round := range d.Rounds {
		c.rounds[round.ID] = c.cond(round.Unlock)
	}
	return c
}

func (c *compiler) clue(clue *Clue, defaults Attempts) rules.Clue {
	unlock := c.cond(clue.Unlock)
	round := c.rounds[clue.Round]
	switch {
	case unlock.Op == rules.Always:
		unlock = round
	case round.Op != rules.Always:
		unlock = rules.Cond{Op: rules.All, Of: []rules.Cond{round, unlock}}
	}
	rule := rules.Clue{
		ID: clue.ID, Round: clue.Round, Points: clue.Points, Unlock: unlock, Closes: clue.ClosesAt, Skip: clue.Skip,
	}
	rule.MaxDecay = clue.Points - clue.lowestValue()
	rule.Bonuses = uint32(len(clue.FirstSolves))
	rule.Parts = clue.partsRule()
	rule.Limit, rule.Cooldown = clue.Attempts.compile(defaults)
	for _, h := range clue.Hints {
		rule.Hints = append(rule.Hints, rules.Hint{ID: h.ID, Cost: h.Cost, Penalty: h.Penalty, After: h.After})
	}
	return rule
}

func (c *compiler) cond(in Condition) rules.Cond {
	switch {
	case in.Op == rules.Always:
		return rules.Cond{}
	case in.Op == rules.Solved:
		return c.solved(in.Clue)
	case in.Round != "":
		return rules.Cond{Op: rules.AtLeast, K: in.K, Of: c.inside[in.Round]}
	}
	out := rules.Cond{Op: in.Op, Clue: c.clues[in.Clue], K: in.K, Delay: in.Delay, At: in.At}
	for _, of := range in.Of {
		out.Of = append(out.Of, c.cond(of))
	}
	return out
}

func (c *compiler) solved(id fsm.ClueID) rules.Cond {
	return rules.Cond{Op: rules.Solved, Clue: c.clues[id]}
}
