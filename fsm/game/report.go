package game

import (
	"cmp"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// maxScanCells bounds the pairs of a team and a clue that one call of Reader.ScanProgress
// evaluates, and so how long it delays Apply.
const maxScanCells = 1 << 16

func (r Reader) ScanProgress(q view.ScanProgress) (s view.ProgressScan, _ error) {
	h := r.hunt
	if h == nil {
		return s, nil
	}
	now := r.now()
	left := min(q.Teams, maxScanCells/max(len(h.numbers), 1))
	h.teams.Ascend(q.After, func(id fsm.TeamID, t *team) bool {
		if id == q.After {
			return true
		}
		if q.Filter.Division == "" || t.division == q.Filter.Division {
			scanTeam(&s, &unlocks{h: &h.ruleset, t: t}, q.Filter.NotBack, now)
		}
		left--
		if left <= 0 {
			s.Next = id
		}
		return left > 0
	})
	s.Keys = view.FirstKeys(s.Keys, q.Limit)
	return s, nil
}

func scanTeam(s *view.ProgressScan, u *unlocks, onlyNotBack bool, now fsm.Time) {
	clock := u.h.clock(u.t, now)
	notBack := u.notBack(clock)
	s.Totals.Clocks[clock.State]++
	if notBack {
		s.Totals.NotBack++
	}
	switch {
	case !onlyNotBack:
		s.Keys = append(s.Keys, view.ProgressKey{Order: -int64(u.stuck(clock, now)), Team: u.t.id})
	case notBack:
		s.Keys = append(s.Keys, view.ProgressKey{Order: int64(cmp.Or(clock.Deadline, never)), Team: u.t.id})
	}
}

// notBack reports whether the team has started and has yet to solve the finish clue. It is
// false for a test team, and in a hunt without a finish clue.
func (u *unlocks) notBack(k *view.Clock) bool {
	started := k.Playing() || k.State == view.ClockOver && u.h.start(u.t) != never
	return started && !k.Finished && u.h.rules.Finish != "" && u.t.kind != view.Test
}

func (u *unlocks) state(i int, p progress, now fsm.Time) view.ClueState {
	switch {
	case p.solved:
		return view.ClueSolved
	case p.skipped:
		return view.ClueSkipped
	case p.pending != 0:
		return view.CluePending
	case u.h.missed(u.h.rules.Clues[i].Closes, 0, now):
		return view.ClueClosed
	}
	return view.ClueOpen
}

// stuck returns the unpaused time since the team last solved or skipped a clue, or since
// it has had an open clue if that is later. It is 0 unless the team can play a clue now.
func (u *unlocks) stuck(k *view.Clock, now fsm.Time) time.Duration {
	if !k.Playing() || k.Finished || u.t.status == view.Disqualified {
		return 0
	}
	advanced := u.h.firstPlay(u.t)
	since := never
	for p := range u.t.clues.all() {
		if at := p.doneAt(); at != never {
			advanced = max(advanced, at)
		}
	}
	for i := 0; i < len(u.h.numbers) && since > advanced; i++ {
		if u.state(i, u.t.progress(u.h.numbers[i]), now) == view.ClueOpen {
			since = min(since, u.at(i))
		}
	}
	return duration(u.h.rules.Pauses.Between(max(since, advanced), now))
}

func (r Reader) ListProgress(q view.ListProgress) (rows []view.TeamProgress, _ error) {
	for _, id := range q.Teams {
		if h, t, err := r.lookup(id, 0); err == nil {
			rows = append(rows, (&unlocks{h: &h.ruleset, t: t}).report(r.now()))
		}
	}
	return rows, nil
}

func (u *unlocks) report(now fsm.Time) view.TeamProgress {
	h := u.h
	t := u.t
	row := view.TeamProgress{Team: *h.viewAt(t, now)}
	clock := row.Team.Clock
	row.Team.Meta = ""
	row.Stuck = u.stuck(clock, now)
	row.NotBack = u.notBack(clock)
	for i := range h.numbers {
		if at := u.at(i); at <= now && h.rules.State != rules.Draft {
			row.Clues = append(row.Clues, u.reportClue(i, at, clock.Playing() && !clock.Finished, now))
		}
	}
	if t.located != 0 {
		rec := mustDecode(t.journal.At(int(t.located - 1)))
		if e := find[*submitted](rec); e.position.Valid {
			row.Position = e.position
			row.PositionAt = rec.at
			row.PositionClue = h.clueID(e.clue)
		}
	}
	return row
}

func (u *unlocks) reportClue(i int, unlockedAt fsm.Time, playing bool, now fsm.Time) view.ClueProgress {
	rule := &u.h.rules.Clues[i]
	p := u.t.progress(u.h.numbers[i])
	c := view.ClueProgress{ID: rule.ID, State: u.state(i, p, now), UnlockedAt: unlockedAt, Attempts: p.attempts}
	switch c.State {
	case view.ClueSolved:
		c.DoneAt = p.solvedAt
		c.Guessed = p.accepted.len() > 0
	case view.ClueSkipped:
		c.DoneAt = p.skippedAt
	case view.ClueOpen:
		limit := attemptLimit(rule, p)
		c.Exhausted = limit != 0 && p.attempts >= limit
		if playing {
			c.OpenFor = duration(u.h.rules.Pauses.Between(unlockedAt, now))
		}
	case view.CluePending, view.ClueClosed:
	}
	for j := range rule.Hints {
		if u.t.hasHint(p.clue, rule.Hints[j].ID) {
			c.Hints++
		}
	}
	return c
}
