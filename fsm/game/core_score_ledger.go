package game

import (
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// scoreLedger reads a team's events to find its score after each event, for timelines, graphs and responses. The points
// in the records cannot simply be summed, because an edit of the rules applies to the past. The ledger therefore values
// each event again, and its last score equals the team's. It uses the installed rules and, if it has a valuer, the clue
// values and bonuses that depend on other teams' solves.
//
// The effect of a record does not depend on later records, so phones can receive the entries of a timeline one at a
// time. There are two exceptions. A later record of type "updated" can change earlier entries. And in a hunt whose
// points fall with time, a solve is valued by the final release of its clue, so offline play or a backdated unlock can
// change the entry of an earlier solve.
type scoreLedger struct {
	// t is a copy of the team's final state. If a score depends on a part of it that changes, such as AdjustedTime,
	// the ledger resets that part and repeats the changes, or a later event would alter an earlier score.
	t state.Team

	h      *state.Ruleset
	valuer *index.Valuer // may be nil
	cutoff fsm.Time      // the team's own events from this time on are ignored; 0 for no cutoff
	seq    uint32        // of the record that is being applied

	// ignoresJudges makes the score that a new record stores the one that nodes below feature level 7 compute.
	ignoresJudges bool

	solves  state.ProgressTable
	charges map[uint32]*clueCharges
	excused map[clueGuess]bool
	score   int64 // before the late penalty
	penalty fsm.Time
	late    int64
}

// clueGuess is a guess, by its journal position, as an answer to a clue.
type clueGuess struct{ clue, seq uint32 }

// clueCharges are the charges of one clue, such as what the team owes for its hints, its skip and its wrong answers.
type clueCharges struct {
	list []state.Charge
	due  state.Price // their sum
}

func newScoreLedger(h *hunt, t *state.Team, v *index.Valuer) *scoreLedger {
	l := &scoreLedger{h: &h.Ruleset, t: *t, valuer: v}
	l.t.AdjustedTime = 0
	return l
}

// apply adds the record at a journal position to the solves and the score.
func (l *scoreLedger) apply(rec *record, seq uint32) {
	l.seq = seq
	for _, e := range rec.events {
		if scored, ok := e.(scoredEvent); ok {
			scored.rescore(l, rec.at)
		}
	}
}

// hides reports whether an action at this time falls at or after the cutoff, as during a freeze, and is ignored.
func (l *scoreLedger) hides(at fsm.Time) bool { return l.cutoff != 0 && at >= l.cutoff }

// adjust applies an adjustment (sign 1) or reverses it (sign -1).
func (l *scoreLedger) adjust(c state.Change, sign int64) {
	l.score += sign * c.ValueIf(view.AdjustPoints)
	added := state.Micros(time.Duration(sign * c.ValueIf(view.AdjustTime)))
	l.t.AdjustedTime += added
	l.penalty += added
}

// addQueued adds the times of a queued action to the ledger's copy of the team. That is needed only for a new record,
// which has not been folded yet.
func (l *scoreLedger) addQueued(q queued) {
	if q.Phone != 0 && int(l.seq) > l.t.Journal.Len() {
		l.t.SetQueued(append(slices.Clip(l.t.Queued()), state.QueuedRecord{Queued: q.Queued, Seq: l.seq}))
	}
}

func (l *scoreLedger) charge(c state.Charge) {
	if l.hides(c.At) {
		return
	}
	if l.charges == nil {
		l.charges = map[uint32]*clueCharges{}
	}
	clue := l.charges[c.Clue]
	if clue == nil {
		clue = new(clueCharges)
		l.charges[c.Clue] = clue
	}
	clue.list = append(clue.list, c)
	due := clue.due
	due.Add(l.due(&c))
	l.setDue(clue, due)
}

// dropHint is for a hint that two phones of a team took. The phone that took it first was offline, so the other phone's
// request was charged, and c is the charge that replaces it. dropHint removes and refunds the old charge. It also makes
// c count no later than the old charge did, so that a frozen leaderboard goes on showing the cost. The caller then
// adds c.
func (l *scoreLedger) dropHint(c *state.Charge) {
	if clue := l.charges[c.Clue]; clue != nil {
		clue.list = c.Replace(clue.list)
		l.reprice(c.Clue)
	}
}

func (l *scoreLedger) due(c *state.Charge) state.Price {
	if c.Kind == state.ChargeWrong && l.excused[clueGuess{c.Clue, c.Seq}] {
		return state.Price{}
	}
	return l.h.Scoring.Due(&l.t, c, &l.solves)
}

func (l *scoreLedger) setDue(clue *clueCharges, due state.Price) {
	l.score -= due.Cost - clue.due.Cost
	l.penalty += due.Penalty - clue.due.Penalty
	clue.due = due
}

func (l *scoreLedger) excuse(clue uint32, accepted []state.Acceptance) {
	if l.excused == nil {
		l.excused = map[clueGuess]bool{}
	}
	for _, a := range accepted {
		l.excused[clueGuess{clue, a.Seq}] = true
	}
}

// reprice computes again what the charges of clue n cost, and updates the score. A price can depend on whether and when
// the clue was solved, so reprice must follow any change of the clue's solve.
func (l *scoreLedger) reprice(n uint32) {
	if clue := l.charges[n]; clue != nil {
		state.CountSteps(len(clue.list))
		var due state.Price
		for i := range clue.list {
			due.Add(l.due(&clue.list[i]))
		}
		l.setDue(clue, due)
	}
}

// applyLatePenalty updates the late penalty, which is the points that a team loses for playing past its time limit. It
// returns the score after that penalty.
func (l *scoreLedger) applyLatePenalty() int64 {
	l.late = l.h.LatePoints(&l.t, l.score, &l.solves)
	return l.score - l.late
}

// resume positions a new ledger after the last record of t, by copying t's score and solves. It does not load t's
// charges, so the ledger cannot reprice them.
func (l *scoreLedger) resume(t *state.Team) {
	l.score = t.Score
	l.solves = t.Clues.Clone()
	l.t.AdjustedTime = t.AdjustedTime
}

// scoreRecords returns the journal positions of the records that can change the score under the installed rules.
func (l *scoreLedger) scoreRecords() []uint32 {
	seqs := l.t.Marked(state.MarkScore, nil)
	if !l.h.Scoring.WrongPriced {
		return seqs
	}
	for _, w := range l.t.Wrong {
		if w.Priced && l.h.Scoring.PricesWrong(uint32(w.Clue)) {
			seqs = append(seqs, w.Seq)
		}
	}
	slices.Sort(seqs)
	return seqs
}

// seek positions a new ledger of t after the first n records. It decodes only the records that can change the score.
func (l *scoreLedger) seek(t *state.Team, n uint32) {
	defer l.applyLatePenalty()
	changes := l.scoreRecords()
	if k := len(changes); k > 0 && changes[k-1] <= n { // the usual case of a stream: only free answers follow
		if l.valuer != nil {
			t = l.valuer.TeamBefore(t, fsm.Never)
		}
		l.resume(t)
		return
	}
	for _, seq := range changes {
		if seq > n {
			break
		}
		l.apply(recordAt(t, seq), seq)
	}
}

// applyToEntry applies the next record, and fills in the score, the points and the penalties of its timeline entry.
func (l *scoreLedger) applyToEntry(rec *record, entry *view.Entry) {
	score := l.score
	late := l.late
	penalty := l.penalty
	l.apply(rec, entry.Seq)
	if l.score != score || rec.changesScore() {
		l.applyLatePenalty()
	}
	entry.Score = l.score - l.late
	entry.Points = entry.Score - (score - late)
	entry.LatePoints = l.late - late
	entry.Penalty = state.Duration(l.penalty - penalty)
}

// setScoreAfter sets rec.score to the score that t will have once rec is folded. It is called before a new record is
// appended, so that a retry can report the same score.
func (h *hunt) setScoreAfter(t *state.Team, rec *record) {
	rec.score = t.Score + rec.points()

	// That sum is right for an ordinary guess. Any other record may change the late penalty or what earlier charges
	// cost, and needs a ledger.
	guess := find[*submitted](rec) != nil
	late := max(rec.at, t.LastEvent) > h.LateAfter(t)
	otherChange := !guess && rec.changesScore()
	if late || otherChange || h.repricedBy(t, rec) {
		rec.score = h.ledgerAfter(t, rec).applyLatePenalty()
	}
}

// repricedBy reports whether rec, a submission of t, has a solve that can change what earlier charges cost. For
// example, a solve that was played offline may precede a hint that a teammate has paid for.
func (h *hunt) repricedBy(t *state.Team, rec *record) bool {
	e := find[*solved](rec)
	if e == nil {
		return false
	}
	hasPricedAttempts := h.Scoring.PricesWrong(e.clue) && t.Progress(e.clue).Attempts > 0
	return e.offline || t.ChargeNeedsSolve || hasPricedAttempts
}

// ledgerAfter returns a ledger that has applied all records of t and then rec, which has not been folded yet. Of t's
// charges it loads only what rec can reprice.
func (h *hunt) ledgerAfter(t *state.Team, rec *record) *scoreLedger {
	l := newScoreLedger(h, t, nil)
	l.ignoresJudges = h.level() < 7
	l.resume(t)
	if clue := rec.changedClue(); clue != state.NoClue {
		for c := range h.Scoring.Charges(t) {
			if c.Clue == clue {
				l.charge(c)
			}
		}
	}
	l.score = t.Score
	l.apply(rec, uint32(t.Journal.Len()+1))
	return l
}
