package standings

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Attendance says who takes part in a lesson. It leaves out test teams, and those that have not joined.
type Attendance struct {
	Names            []string // sorted; within the limits of a Progress report, and only of active teams
	Joined, Finished int
}

// ReadAttendance costs as much as a Progress report.
func ReadAttendance(ctx context.Context, e engine.Engine, h *compiled.Hunt) (a Attendance, _ error) {
	clues := max(len(h.Document.Clues), 1)
	limit := min(MaxProgressTeams, maxQueryCells/clues)
	p := &Progress{At: e.Metadata().Now()}
	query := view.ScanProgress{Teams: scanStep, Limit: limit}
	keys, _, _, err := scanProgress(ctx, e, h.Ref(), query, engine.Default, p)
	if err != nil || len(keys) == 0 {
		return a, err
	}

	present := func(state int) int { return p.Totals.Clocks[state] - p.Test.Clocks[state] - p.Absent.Clocks[state] }
	for state := range p.Totals.Clocks {
		a.Joined += present(state)
	}
	a.Finished = present(int(view.ClockFinished)) + p.Done

	rows, _, err := progressRows(ctx, e, h.Ref(), keys, nil, p.At, engine.Default)
	for _, row := range rows {
		if !row.Absent && row.Team.Kind != view.Test && row.Team.Status == view.Active {
			a.Names = append(a.Names, row.Team.Name)
		}
	}
	slices.Sort(a.Names)
	return a, err
}

// ReadOutcomeCounts returns Report.Clues.
func ReadOutcomeCounts(
	ctx context.Context, e engine.Engine, ref fsm.HuntRef,
) (map[fsm.ClueID]view.OutcomeCounts, error) {
	scope := view.Scope{Hunt: ref, Now: e.Metadata().Now()}
	parts, _, err := engine.Gather(ctx, e, ref, engine.Default,
		func(read engine.ReadFunc) (*outcomeSums, error) { return scanOutcomes(read, scope, 1) })
	if err != nil {
		return nil, err
	}

	sums := outcomeSums{clues: map[fsm.ClueID]view.OutcomeCounts{}}
	for _, part := range parts {
		for clue, counts := range part.clues {
			sums.addClue(clue, counts)
		}
	}
	return sums.clues, nil
}
