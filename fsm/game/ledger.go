package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// ledger replays a team's events under the installed rules and a valuation. Its last score
// therefore equals the team's, whatever was edited since the events were recorded.
type ledger struct {
	h      *ruleset
	t      *team
	valuer *valuer  // may be nil
	cutoff fsm.Time // the team's own events from this time on are ignored; 0 if none are

	solves progressTable
	score  int64 // before the late penalty
	late   int64
}

func newLedger(h *hunt, t *team, v *valuer) *ledger { return &ledger{h: &h.ruleset, t: t, valuer: v} }

// changesScore reports whether rec changes its team's score under some rules.
func (rec *record) changesScore() bool {
	return rec.points() != 0 || find[*solved](rec) != nil || find[*unsolved](rec) != nil
}

// apply adds an event of a record of time at to the solves and the score.
func (l *ledger) apply(e event, at fsm.Time) {
	hidden := func(at fsm.Time) bool { return l.cutoff != 0 && at >= l.cutoff }
	switch e := e.(type) {
	case *solved:
		if p := e.apply(&l.h.scoring, l.t, progress{clue: e.clue}, at); p.solvedBy != 0 || !hidden(p.solvedAt) {
			p.award = l.valuer.award(l.t.id, &p)
			l.solves.set(p)
			l.score += p.award
		}
	case *unsolved:
		l.score -= l.solves.get(e.clue).award
		l.solves.set(progress{clue: e.clue})
	case *hintTaken, *skipped:
		if l.h.scoring.during(l.t, 0, at) && !hidden(at) {
			l.score += e.points()
		}
	case *decided:
		if e.bonus == 0 {
			break
		}
		if at := l.t.earnedAt(e.item); l.h.scoring.during(l.t, 0, at) && !hidden(at) {
			l.score += e.bonus
		}
	case *rejudged:
		refund, _ := e.refunded(&l.h.scoring, l.t, cmp.Or(l.cutoff, never))
		l.score += refund
	default:
		l.score += e.points()
	}
}

// settle updates the late penalty, and returns the score after it.
func (l *ledger) settle() int64 {
	l.late = l.h.latePoints(l.t, l.score, &l.solves)
	return l.score - l.late
}

// seek positions a new ledger after n records. It decodes only those that can change the score.
func (l *ledger) seek(n uint32) {
	changes := l.t.marked(markScore, nil)
	if k := len(changes); k > 0 && changes[k-1] <= n { // the usual case of a stream: only wrong answers follow
		own := l.t
		if l.valuer != nil {
			own = l.valuer.value(l.t, never)
		}
		l.score = own.score
		l.solves = own.clues.clone()
		l.settle()
		return
	}
	for _, seq := range changes {
		if seq > n {
			break
		}
		rec := l.t.record(seq)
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
	if (find[*hintTaken](rec) != nil || find[*skipped](rec) != nil) && !l.h.scoring.during(l.t, 0, rec.at) {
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
		l.t = l.valuer.public(t)
	}
	var points []view.ScorePoint
	var last int64
	steps := t.steps()
	stride := 1
	if h.lateAfter(l.t) != never { // settle visits every solve
		stride += len(steps) * t.clues.len() / maxWork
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

// steps returns t's changes in the order of time. A solve that was granted for an earlier guess
// takes effect at that guess, but not before the previous change of the same clue.
func (t *team) steps() []step {
	changes := t.marked(markScore, nil)
	steps := make([]step, len(changes))
	latest := map[uint32]fsm.Time{}
	for n, seq := range changes {
		rec := t.record(seq)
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
