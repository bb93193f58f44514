package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (r Reader) ScanOutcomes(q view.ScanOutcomes) (scan view.OutcomeScan, _ error) {
	h := r.hunt
	if h == nil {
		return scan, nil
	}
	for i := range h.Rules.Clues {
		scan.Clues = append(scan.Clues, view.ClueOutcomeCounts{Clue: h.Rules.Clues[i].ID})
	}

	valuer := r.valuer()
	steps := 0
	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id == q.After {
			return true
		}
		if t.Kind != view.Test && len(scan.Teams) < q.Limit {
			scan.Teams = append(scan.Teams, id)
		}

		steps += teamSteps
		if whyUncounted(t) == "" {
			steps += h.outcomeSteps(t)
			row := h.teamOutcomes(t, valuer, r.now())
			scan.Counted++
			scan.PercentSum += row.Percent
			for _, cell := range row.Cells {
				scan.Clues[h.Index[cell.Clue]].Teams[cell.Outcome]++
			}
		}

		if steps >= maxScanSteps {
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

// outcomeSteps returns the most steps that teamOutcomes takes. A valuation evaluates the unlocks and the score again.
func (h *hunt) outcomeSteps(t *state.Team) int {
	steps := 2*(h.unlockSteps(t)+scoreSteps(t)) + len(t.Wrong) + len(t.Items) + len(t.Adjustments)
	if t.Verdicts[view.VerdictNudge] > 0 {
		steps += guessSteps * t.Journal.Len()
	}
	return steps
}

// whyUncounted returns view.TeamOutcomes.Uncounted.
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

// teamOutcomes returns t's row. It does not depend on what has been erased.
func (h *hunt) teamOutcomes(t *state.Team, valuer *index.Valuer, now fsm.Time) view.TeamOutcomes {
	valued := t
	if valuer != nil {
		valued = valuer.TeamBefore(t, fsm.Never)
	}
	row := view.TeamOutcomes{
		Team:      t.ID,
		Name:      t.Name,
		Division:  t.Division,
		Uncounted: whyUncounted(t),
		Score:     h.Score(valued),
	}

	points := h.PointsByClue(valued)
	outcomes := h.ClueOutcomes(t)
	addNearMisses(outcomes, t)
	var solves int64
	for i, n := range h.Numbers {
		outcome := outcomes.Of(i, now)
		if outcome == view.OutcomeUnassigned {
			continue
		}
		row.Cells = append(row.Cells, view.OutcomeCell{Clue: h.Rules.Clues[i].ID, Outcome: outcome, Points: points[n]})

		// No team has the empty id, so this is the clue's value without a bonus.
		row.Possible += valuer.Award("", &state.Progress{Clue: n, Ranked: true, Award: h.Rules.Clues[i].Points})
		if t.Progress(n).Ranked {
			solves++
		}
	}

	earned, possible := max(row.Score, 0), row.Possible
	if possible == 0 {
		earned, possible = solves, int64(max(len(row.Cells), 1))
	}
	row.Percent = (100*earned + possible/2) / possible
	return row
}

// addNearMisses adds the near misses that were nudged. They spend no attempt, so only the journal has them. But a pupil
// who corrects "Austria" to "Australia" after a nudge was not right at first.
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
