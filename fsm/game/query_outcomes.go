package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (r Reader) ScanOutcomes(q view.ScanOutcomes) (scan view.OutcomeScan, _ error) {
	if r.hunt == nil {
		return scan, nil
	}
	steps := 0
	h := r.hunt.countingUnlocks(&steps)
	for i := range h.Rules.Clues {
		scan.Clues = append(scan.Clues, view.ClueOutcomeCounts{Clue: h.Rules.Clues[i].ID})
	}
	count := func(i int, outcome view.ClueOutcome) { scan.Clues[i].Teams[outcome]++ }

	// Each page sends the counts of all clues, which must remain a small part of its cost.
	limit := maxScanSteps + entrySteps*len(scan.Clues)
	valuer := r.valuer()
	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id == q.After {
			return true
		}
		if t.Kind != view.Test && len(scan.Teams) < q.Limit {
			scan.Teams = append(scan.Teams, id)
		}

		steps += teamSteps
		if whyUncounted(t) == "" {
			steps += h.outcomeSteps(t) - 2*h.unlockSteps(t) + len(scan.Clues)/marksPerStep // unlocks count themselves
			scan.Counted++
			scan.PercentSum += h.teamTotals(t, valuer, r.now(), count).Percent
		}

		if steps >= limit {
			scan.Next = id
		}
		return scan.Next == ""
	})
	return scan, nil
}

func (r Reader) ListOutcomes(q view.ListOutcomes) (rows []view.TeamOutcomes, _ error) {
	var teams []*state.Team
	steps := 0
	for _, id := range q.Teams {
		if h, t, err := r.lookup(id, 0); err == nil && t.Kind != view.Test {
			teams = append(teams, t)
			steps += h.outcomeSteps(t)
		}
	}
	switch {
	case len(teams) == 0:
		return nil, nil
	case len(teams) > 1 && steps > maxListSteps:
		return nil, errTooManyRows()
	}

	valuer := r.valuer()
	for _, t := range teams {
		rows = append(rows, r.hunt.teamOutcomes(t, valuer, r.now()))
	}
	return rows, nil
}

func (r Reader) ListAnswered(view.ListAnswered) (ids []fsm.ClueID, _ error) {
	h := r.hunt
	if h == nil {
		return nil, nil
	}

	// The statistics do not count the answers that wait for a judge, or that a judge has rejected.
	sent := map[uint32]bool{}
	for t := range h.AllTeams() {
		for i := range t.Items {
			if it := &t.Items[i]; it.Kind == view.KindPhoto && t.Competes() {
				sent[it.Clue] = true
			}
		}
	}
	for _, c := range h.Stats().Clues {
		if c.Solved > 0 || c.Attempts > 0 || sent[h.Number[c.ID]] {
			ids = append(ids, c.ID)
		}
	}
	return ids, nil
}

// outcomeSteps returns the most work that teamOutcomes takes, in the steps that limit how long a query delays Apply.
// Applying dynamic values and bonuses evaluates the unlocks and the score a second time.
func (h *hunt) outcomeSteps(t *state.Team) int {
	steps := 2*(h.unlockSteps(t)+scoreSteps(t)) + len(t.Wrong) + len(t.Items) + len(t.Adjustments)
	steps += len(h.Rules.Deleted)
	if t.Verdicts[view.VerdictNudge] > 0 {
		steps += guessSteps * t.Journal.Len()
	}
	return steps
}

// whyUncounted returns why the totals of a report leave t out, such as "guest", or "" if t counts. See
// view.TeamOutcomes.Uncounted.
func whyUncounted(t *state.Team) string {
	switch {
	case t.Status != view.Active:
		return t.Status.Name()
	case t.Kind != view.Normal:
		return t.Kind.Name()
	case t.Absent() && t.Score == 0: // staff may have given points for work on paper
		return view.TeamAbsent
	}
	return ""
}

// teamOutcomes returns t's row in the hunt's report: its outcome at each clue, its score and its percentage. Erasing
// the team's personal data does not change those results.
func (h *hunt) teamOutcomes(t *state.Team, valuer *index.Valuer, now fsm.Time) view.TeamOutcomes {
	points := h.PointsByClue(valuedTeam(t, valuer))
	cells := make([]view.OutcomeCell, 0, len(h.Numbers))
	row := h.teamTotals(t, valuer, now, func(i int, outcome view.ClueOutcome) {
		n := h.Numbers[i]
		cells = append(cells, view.OutcomeCell{Clue: h.ClueID(n), Outcome: outcome, Points: points[n]})
	})

	if len(cells) > 0 {
		row.Cells = cells
	}
	for i := range h.Rules.Deleted {
		row.DeletedPoints += points[h.Number[h.Rules.Deleted[i].ID]]
	}
	return row
}

// valuedTeam returns t with the dynamic values and bonuses of valuer, which may be nil.
func valuedTeam(t *state.Team, valuer *index.Valuer) *state.Team {
	if valuer == nil {
		return t
	}
	return valuer.TeamBefore(t, fsm.Never)
}

// teamTotals is teamOutcomes without Cells and DeletedPoints. It passes the outcome at each clue that t has to each,
// with the clue's position in the rules.
func (h *hunt) teamTotals(
	t *state.Team, valuer *index.Valuer, now fsm.Time, each func(int, view.ClueOutcome),
) view.TeamOutcomes {
	row := view.TeamOutcomes{
		Team:      t.ID,
		Name:      t.Name,
		Division:  t.Division,
		Uncounted: whyUncounted(t),
		Score:     h.Score(valuedTeam(t, valuer)),
	}

	outcomes := h.ClueOutcomes(t)
	addNearMisses(outcomes, t)

	var clues int64
	for i, n := range h.Numbers {
		if outcome := outcomes.Of(i, now); outcome != view.OutcomeUnassigned {
			each(i, outcome)
			row.Possible += valuer.Value(n, h.Rules.Clues[i].Points)
			clues++
		}
	}
	for i := range h.Rules.Deleted {
		if n := h.Number[h.Rules.Deleted[i].ID]; h.KeepsShare(t, n) {
			row.Possible += valuer.Value(n, h.Scored(n).Points)
			clues++
			p := t.Progress(n)
			row.DeletedPending = row.DeletedPending || (p.Pending != 0 && !p.Solved)
		}
	}

	earned, possible := max(row.Score, 0), row.Possible
	if possible == 0 {
		earned, possible = h.gradedSolves(t), max(clues, 1)
	}
	row.Percent = (100*earned + possible/2) / possible
	return row
}

// gradedSolves counts t's ranked solves of the clues and the deleted clues.
func (h *hunt) gradedSolves(t *state.Team) (solves int64) {
	for _, row := range t.Clues.Rows {
		if n := uint32(row.Clue); row.Ranked && h.Scored(n).ID == h.ClueID(n) {
			solves++
		}
	}
	return solves
}

// addNearMisses adds to outcomes the near misses that got a nudge. They spend no attempt, so only the journal has them.
// They matter all the same: a pupil who corrects "Austria" to "Australia" after a nudge was not right at first.
func addNearMisses(outcomes *state.ClueOutcomes, t *state.Team) {
	if t.Verdicts[view.VerdictNudge] == 0 {
		return
	}

	var d guessDecoder
	for _, seq := range t.Marked(state.MarkSubmission, nil) {
		if e, _ := d.decode(t, seq); e.isNudgedNearMiss() && e.ranked {
			outcomes.AddMiss(e.clue, seq)
		}
	}
}
