package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// ledger replays a team's events under the installed rules and a valuation. Its last score
// therefore equals the team's, whatever was edited since the events were recorded.
type ledger struct {
	h      *state.Ruleset
	t      *state.Team
	valuer *index.Valuer // may be nil
	cutoff fsm.Time      // the team's own events from this time on are ignored; 0 if none are

	solves state.ProgressTable
	score  int64 // before the late penalty
	late   int64
}

func newLedger(h *hunt, t *state.Team, v *index.Valuer) *ledger {
	return &ledger{h: &h.Ruleset, t: t, valuer: v}
}

// apply adds an event of a record of time at to the solves and the score.
func (l *ledger) apply(e event, at fsm.Time) {
	if scored, ok := e.(scoredEvent); ok {
		scored.rescore(l, at)
	} else if !kindOfEvent(e).charge || l.counts(at) {
		l.score += e.points()
	}
}

// hides reports whether the cutoff hides what the team did at a time.
func (l *ledger) hides(at fsm.Time) bool { return l.cutoff != 0 && at >= l.cutoff }

// counts reports whether a charge or a bonus of the given time is part of the score.
func (l *ledger) counts(at fsm.Time) bool { return l.h.Scoring.During(l.t, 0, at) && !l.hides(at) }

// settle updates the late penalty, and returns the score after it.
func (l *ledger) settle() int64 {
	l.late = l.h.LatePoints(l.t, l.score, &l.solves)
	return l.score - l.late
}

// seek positions a new ledger after n records. It decodes only those that can change the score.
func (l *ledger) seek(n uint32) {
	changes := l.t.Marked(state.MarkScore, nil)
	if k := len(changes); k > 0 && changes[k-1] <= n { // the usual case of a stream: only wrong answers follow
		own := l.t
		if l.valuer != nil {
			own = l.valuer.Value(l.t, fsm.Never)
		}
		l.score = own.Score
		l.solves = own.Clues.Clone()
		l.settle()
		return
	}
	for _, seq := range changes {
		if seq > n {
			break
		}
		rec := recordAt(l.t, seq)
		for _, e := range rec.events {
			l.apply(e, rec.at)
		}
	}
	l.settle()
}

// post applies the next record, and sets its effect in its entry.
func (l *ledger) post(rec *record, entry *view.Entry) {
	score := l.score - l.late
	late := l.late
	for _, e := range rec.events {
		l.apply(e, rec.at)
	}
	entry.Score = score
	if rec.changesScore() {
		entry.Score = l.settle()
	}
	entry.Points = entry.Score - score
	entry.LatePoints = l.late - late
	if kindOfEvent(rec.events[0]).charge && !l.h.Scoring.During(l.t, 0, rec.at) {
		entry.Penalty = 0
	}
}

func (r Reader) ListScores(q view.ListScores) ([]view.ScorePoint, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	l := newLedger(h, t, r.valuer())
	if l.valuer != nil {
		l.cutoff = r.scope.Valuation.Cutoff
		l.t = l.valuer.Public(t)
	}
	var points []view.ScorePoint
	var last int64
	steps := scoreSteps(t)
	stride := 1
	if h.LateAfter(l.t) != fsm.Never { // settle visits every solve
		stride += len(steps) * t.Clues.Len() / state.MaxWork
	}
	for i, s := range steps {
		for _, e := range s.events {
			l.apply(e, s.at)
		}
		if i%stride != 0 && i < len(steps)-1 {
			continue
		}
		if score := l.settle(); score != last {
			points = append(points, view.ScorePoint{At: s.effective, Score: score})
			last = score
		}
	}
	if len(points) <= q.Limit {
		return points, nil
	}
	sample := make([]view.ScorePoint, max(q.Limit, 2))
	for i := range sample {
		sample[i] = points[i*(len(points)-1)/(len(sample)-1)]
	}
	return sample, nil
}

// step is a record that can change the score, with the time at which it takes effect.
type step struct {
	*record
	effective fsm.Time
}

// scoreSteps returns t's changes in the order of time. A solve that was granted for an earlier guess
// takes effect at that guess, but not before the previous change of the same clue.
func scoreSteps(t *state.Team) []step {
	changes := t.Marked(state.MarkScore, nil)
	steps := make([]step, len(changes))
	latest := map[uint32]fsm.Time{}
	for n, seq := range changes {
		rec := recordAt(t, seq)
		steps[n] = step{rec, rec.at}
		if e := find[*solved](rec); e != nil {
			if find[*undone](rec) == nil {
				steps[n].effective = max(rec.at-e.age, latest[e.clue])
			}
			latest[e.clue] = steps[n].effective
		} else if e := find[*unsolved](rec); e != nil {
			latest[e.clue] = rec.at
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.effective, b.effective) })
	return steps
}

// settle sets the score that t will have once rec is folded.
func (h *hunt) settle(t *state.Team, rec *record) {
	rec.score = t.Score + rec.points()
	if max(rec.at, t.LastEvent) <= h.LateAfter(t) {
		return
	}
	after := ledger{h: &h.Ruleset, t: t, solves: t.Clues.Clone()}
	for _, e := range rec.events {
		after.apply(e, rec.at)
	}
	rec.score -= h.LatePoints(t, rec.score, &after.solves)
}
