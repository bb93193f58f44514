package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// TeamRejudges holds the Rejudge commands for one team, without their envelopes. A clue has at most one command.
type TeamRejudges struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Clues []Rejudge  `cbor:"2,keyasint,omitempty"`

	// Arrivals are for PlanRejudges, in the order of the journal.
	Arrivals []ScannedArrival `cbor:"180,keyasint,omitempty"`
}

// ScannedArrival is a recorded guess that matches the station at which a team arrives for a clue.
type ScannedArrival struct {
	Seq  uint32     `cbor:"1,keyasint,omitempty"` // position in the journal, from 1
	Clue fsm.ClueID `cbor:"2,keyasint,omitempty"`
}

// Of returns the command of a clue, or nil.
func (t *TeamRejudges) Of(clue fsm.ClueID) *Rejudge {
	if i := slices.IndexFunc(t.Clues, func(cmd Rejudge) bool { return cmd.Clue == clue }); i >= 0 {
		return &t.Clues[i]
	}
	return nil
}

// PreviewRejudges is the query for the changes that Rejudge commands would make. The caller makes the changes by
// sending the command of each change, in the order of the result. No command has an effect after that.
//
// The query is used only while the cluster is below the feature level of PlanRejudges.
type PreviewRejudges struct {
	Version uint64         `cbor:"1,keyasint,omitempty"` // of the hunt that the guesses were matched against
	Teams   []TeamRejudges `cbor:"2,keyasint,omitempty"`
}

func (PreviewRejudges) Number() view.Number[[]view.ClueChange] { return 35 }

func (r Reader) PreviewRejudges(q PreviewRejudges) (changes []view.ClueChange, err error) {
	if err := r.checkVersion(q.Version); err != nil {
		return nil, err
	}

	for _, each := range q.Teams {
		h, t, err := r.lookup(each.Team, 0)
		if err != nil {
			return nil, err
		}
		for i := range each.Clues {
			r.countScore(t)
			r.count(recordSteps * (len(each.Clues[i].Right) + len(each.Clues[i].Rivals)))
		}

		list, rejected := previewTeam(h, t, each.Clues, r.logTime())
		if rejected != nil {
			return nil, rejected
		}
		changes = append(changes, list...)
	}
	return changes, nil
}

// previewTeam applies the commands to copies of t, and returns their changes.
//
// Commands can depend on each other. For example, a team scanned the code of clue B while B was locked. If a rejudge
// moves the solve of clue A to before that scan, B was unlocked in time, and the scan counts. The commands with such
// codes therefore come last, and are evaluated again after each change.
func previewTeam(h *hunt, t *state.Team, cmds []Rejudge, now fsm.Time) (changes []view.ClueChange, _ *fsm.Error) {
	var independent, dependent []*Rejudge
	for i := range cmds {
		if err := cmds[i].validate(); err != nil {
			return nil, err
		}
		if cmds[i].hasForeignCode(t, h.Number[cmds[i].Clue]) {
			dependent = append(dependent, &cmds[i])
		} else {
			independent = append(independent, &cmds[i])
		}
	}

	order := slices.Concat(independent, dependent)
	work := 0
	for i := 0; i < len(order); i++ {
		work += 100 + 10*len(order[i].Right) + len(order[i].Rivals) +
			(len(t.Adjustments)+len(t.Charges)+len(t.Wrong))/4
		if work > state.MaxWork || len(changes) > 2*rules.MaxClues {
			return nil, errRejudgeTooLarge(t)
		}

		r, err := order[i].review(h, t)
		if err != nil {
			return nil, err
		}
		rec := newRecord(now, r.events(now)...)
		if len(rec.events) == 0 {
			continue
		}

		changes = append(changes, *clueChange(h, t, &rec))
		if len(dependent) > 0 {
			t = afterRejudge(h, t, &rec)
			i = min(i, len(independent)-1) // start the dependent commands again
		}
	}
	return changes, nil
}

// hasForeignCode reports whether a right guess was recorded for no clue, or for another clue.
func (cmd *Rejudge) hasForeignCode(t *state.Team, clue uint32) bool {
	var d guessDecoder
	return slices.ContainsFunc(cmd.Right, func(g RightGuess) bool {
		if !t.IsSubmission(g.Seq) {
			return false
		}
		e, _ := d.decode(t, g.Seq)
		return e.clue != clue
	})
}

// afterRejudge returns a copy of t with the solves, guesses and charges that rec leads to.
func afterRejudge(h *hunt, t *state.Team, rec *record) *state.Team {
	e := find[*rejudged](rec)
	after := *t
	after.Clues = t.Clues.Clone()
	after.Wrong = slices.Clone(t.Wrong)
	after.Excuse(e.clue, e.accepted)
	p := t.Progress(e.clue)
	p.Accepted = state.AcceptancesOf(e.accepted)
	p.Solved = false
	p.Ranked = false
	p.Award = 0
	if solve := find[*solved](rec); solve != nil {
		p = solve.apply(&h.Ruleset, t, p, rec.at)
	}
	after.Clues.Set(p)
	after.Totals = h.Total(&after, fsm.Never)
	return &after
}
