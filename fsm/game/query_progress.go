package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// A query delays Apply while it runs, so these constants limit the steps that it spends on evaluating unlocks.
const (
	maxScanSteps = 1 << 16 // a scan continues in the next query
	maxListSteps = 1 << 20 // a list of several teams is TooLarge
)

func (r Reader) ScanProgress(q view.ScanProgress) (s view.ProgressScan, _ error) {
	h := r.hunt
	if h == nil {
		return s, nil
	}

	now := r.now()
	left := q.Teams
	steps := 0
	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id == q.After {
			return true
		}
		if q.Filter.Division == "" || t.Division == q.Filter.Division {
			steps += h.unlockSteps(t)
			state.ScanTeam(&s, &state.Unlocks{H: &h.Ruleset, T: t}, q.Filter.NotBack, now)
		}

		steps += teamSteps
		left--
		if left <= 0 || steps >= maxScanSteps {
			s.Next = id
		}
		return s.Next == ""
	})

	s.Keys = view.FirstKeys(s.Keys, q.Limit)
	if layout, _ := r.m.Layout(r.scope.Hunt); r.m.Info().Range.Contains(layout.Home) {
		q.Rows = q.HomeRows
	}
	if q.After == "" && s.Next == "" { // the rows then take no more steps than the scan did
		for _, key := range s.Keys[:min(len(s.Keys), q.Rows)] {
			t, _ := h.Teams.Get(key.Team)
			row := reportTeam(&state.Unlocks{H: &h.Ruleset, T: t}, now)
			s.Rows = append(s.Rows, wire.Marshal(&row))
		}
	}
	return s, nil
}

func (r Reader) ListProgress(q view.ListProgress) (rows []view.TeamProgress, _ error) {
	steps := 0
	for _, id := range q.Teams {
		if h, t, err := r.lookup(id, 0); err == nil {
			steps += h.unlockSteps(t)
		}
	}
	if steps > maxListSteps && len(q.Teams) > 1 {
		return nil, errTooManyRows()
	}

	for _, id := range q.Teams {
		if h, t, err := r.lookup(id, 0); err == nil {
			u := &state.Unlocks{H: &h.Ruleset, T: t}
			rows = append(rows, reportTeam(u, r.now()))
		}
	}
	return rows, nil
}

func errTooManyRows() error {
	return fsm.Errorf(fsm.TooLarge, "the progress of so many teams takes too long to read; ask for fewer")
}

// UnlockTime is when a team gets a clue if it does nothing more. Either time may be fsm.Never.
type UnlockTime struct {
	Unlocked fsm.Time
	Offered  fsm.Time // when it goes on sale for keys; a purchase or the clue's closing does not change this
}

// UnlockTimes returns when a team gets each of the given clues, which must be indexes into the installed rules. A
// rehearsal uses it to avoid reading all clues after each action. It is not a query that other nodes can send.
func (r Reader) UnlockTimes(team fsm.TeamID, clues []int) ([]UnlockTime, error) {
	h, t, err := r.lookup(team, 0)
	if err != nil {
		return nil, err
	}

	u := &state.Unlocks{H: &h.Ruleset, T: t}
	times := make([]UnlockTime, len(clues))
	for n, i := range clues {
		times[n] = UnlockTime{Unlocked: u.At(i), Offered: u.Offer(i).From}
	}
	return times, nil
}

func reportTeam(u *state.Unlocks, now fsm.Time) view.TeamProgress {
	h := u.H
	t := u.T
	row := view.TeamProgress{Team: *h.ViewAt(t, now)}
	clock := row.Team.Clock
	row.Team.Meta = ""
	row.Stuck = u.Stuck(clock, now)
	row.NotBack = u.NotBack(clock)
	row.Absent = t.Absent()
	row.Done = u.Done(clock)

	zeroMarks := h.ZeroMarkedClues(t)
	for i, n := range h.Numbers {
		at := u.At(i)
		row.NextChange = view.Sooner(row.NextChange, at, now)
		if at <= now && !h.IsDraftFor(t) {
			clue := u.ReportClue(i, at, clock.Playing() && !clock.Finished && !zeroMarks[n], now)
			clue.ZeroMark = zeroMarks[n]
			row.Clues = append(row.Clues, clue)
			row.NextChange = view.Sooner(row.NextChange, h.Rules.Clues[i].ClosesAt, now)
		}
	}

	if t.Located != 0 {
		rec := mustDecode(t.Journal.At(int(t.Located - 1)))
		if e := find[*submitted](rec); e.position.Valid {
			row.Position = e.position
			row.PositionAt = rec.at
			row.PositionClue = h.ClueID(e.clue)
		}
	}
	return row
}
