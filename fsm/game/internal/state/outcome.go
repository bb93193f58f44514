package state

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// PointsByClue returns what each clue adds to t's score, by clue number. The rest of the score is the late penalty,
// and the adjustments that name no clue.
func (h *Ruleset) PointsByClue(t *Team) map[uint32]int64 {
	points := make(map[uint32]int64, t.Clues.Len())
	for _, row := range t.Clues.Rows {
		points[uint32(row.Clue)] = int64(row.Award)
	}
	for c := range h.Scoring.Charges(t) {
		points[c.Clue] -= h.Scoring.Due(t, &c, &t.Clues).Cost
	}
	for _, a := range t.Adjustments {
		if a.HasClue && !a.Undone {
			points[a.Clue] += a.ValueIf(view.AdjustPoints)
		}
	}
	return points
}

// KeepsShare reports whether a clue that an edit has deleted stays in the total from which t's percentage is computed.
// It stays if t has answered the clue, or if another team had answered it and t could have done so too. A pupil who
// joins after the deletion is graded without the clue.
func (h *Ruleset) KeepsShare(t *Team, clue uint32) bool {
	p, deletedAt := t.Progress(clue), h.Scored(clue).DeletedAt
	answered := p.Attempts > 0 || p.PendingAt != 0
	couldAnswer := deletedAt != 0 && max(h.firstPlay(t), t.JoinedAt()) <= deletedAt
	counts := h.DivisionHas(t, uint16(clue)) && !h.Scoring.prices(clue).Revoked
	return p.Ranked || (counts && (answered || couldAnswer))
}

// ClueOutcomes finds how one team has done at each clue. Its maps are by clue number.
type ClueOutcomes struct {
	unlocks   Unlocks
	firstMiss map[uint32]uint32 // the journal position of the first wrong answer, near miss or rejected photo
	corrected map[uint32]bool   // a solve was revoked, or the clue was rejudged
	withheld  map[uint32]view.Fraction

	touched ClueSet // the other clues have one outcome for each Ruleset.ClueKind
	last    struct {
		kind    int // of the last untouched clue, or -1
		outcome view.ClueOutcome
	}
}

// ClueOutcomes returns the ClueOutcomes of t, which are valid until t or the rules change.
func (h *Ruleset) ClueOutcomes(t *Team) *ClueOutcomes {
	o := &ClueOutcomes{
		unlocks:   Unlocks{H: h, T: t},
		firstMiss: map[uint32]uint32{},
		corrected: map[uint32]bool{},
		withheld:  t.Withheld(),
		touched:   h.NewClueSet(),
	}
	o.touched.AddTouched(t)
	o.last.kind = -1

	// Progress.Attempts will not do, because it still counts the answers that a rejudge has accepted.
	for _, w := range t.Wrong {
		if !w.Excused {
			o.AddMiss(uint32(w.Clue), w.Seq)
		}
	}
	for i := range t.Items {
		if it := &t.Items[i]; it.Outcome == view.ItemRejected {
			o.AddMiss(it.Clue, it.Seq)
		}
	}

	for _, c := range t.Corrections() {
		if c.CountedAt != 0 { // otherwise staff have undone their own grant, and the team may never have answered
			o.corrected[uint32(c.Clue)] = true
			o.touched.Add(uint32(c.Clue))
		}
	}
	return o
}

// AddMiss notes that the guess at a journal position was not right. ClueOutcomes adds the wrong answers and the
// rejected photos. Near misses that got a nudge are only in the journal, so the caller must add them before it calls
// Of.
func (o *ClueOutcomes) AddMiss(clue, seq uint32) {
	o.firstMiss[clue] = min(cmp.Or(o.firstMiss[clue], seq), seq)
	o.touched.Add(clue)
}

// Of returns the outcome of clue i of the rules. A solve that does not count, as after the hunt's end, is ignored. All
// calls must have the same now.
func (o *ClueOutcomes) Of(i int, now fsm.Time) view.ClueOutcome {
	h := o.unlocks.H
	if o.touched.Has(h.Numbers[i]) {
		return o.evaluate(i, now)
	}
	if kind := h.ClueKind(i); kind != o.last.kind {
		o.last.kind, o.last.outcome = kind, o.evaluate(i, now)
	}
	return o.last.outcome
}

func (o *ClueOutcomes) evaluate(i int, now fsm.Time) view.ClueOutcome {
	CountSteps(1)
	h, t := o.unlocks.H, o.unlocks.T
	rule := &h.Rules.Clues[i]
	p := t.Progress(h.Numbers[i])

	switch {
	case p.Ranked:
		return o.ofSolve(&p)
	case !h.DivisionHas(t, uint16(p.Clue)):
		return view.OutcomeUnassigned
	case p.Pending != 0 && !p.Solved:
		return view.OutcomePending
	case !p.Solved && p.hasAnyPart(): // also if an edit has since merged or renamed the clue's parts
		return view.OutcomePartial
	case o.firstMiss[p.Clue] != 0 || o.corrected[p.Clue]:
		return view.OutcomeWrong
	case p.Skipped:
		return view.OutcomeSkipped
	case o.unlocks.At(i) > now || t.Away(rule, &p):
		return view.OutcomeUnreached
	}
	return view.OutcomeUnanswered
}

// ofSolve returns the outcome of a clue that has a ranked solve.
func (o *ClueOutcomes) ofSolve(p *Progress) view.ClueOutcome {
	// If a rejudge has accepted the first answer, the wrong answers that followed it were not the team's fault.
	miss := o.firstMiss[p.Clue]
	missedBefore := miss != 0 && (p.SolvedBy != 0 || miss < p.Accepted.Last())

	switch {
	case o.withheld[p.Clue] == view.WholeFraction:
		return view.OutcomeWrong
	case o.withheld[p.Clue] > 0:
		return view.OutcomePartial
	case missedBefore:
		return view.OutcomeLater
	}
	return view.OutcomeFirst
}
