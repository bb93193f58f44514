package game

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of hints, cooldowns and adjustments. An undo only marks its
// adjustment, and every query skips marked adjustments.

type modelSolve struct {
	At       fsm.Time
	practice bool
	by       uint32 // the adjustment; 0 for the team's own solve
	claimed  fsm.Time
	untimed  bool // granted without a played time
	public   bool // a freeze does not hide it

	afterFinish bool
	assumed     fsm.Time // see state.Progress.AssumedRelease

	// Set by modelTeam.valued.
	Ranked       bool
	Points       int64
	awaitedJudge bool
}

type modelStrike struct {
	clue    fsm.ClueID
	at      fsm.Time
	resetBy *modelAdjustment
}

type modelAdjustment struct {
	view.Adjustment
	granted modelSolve
	revoked *modelSolve // or moved
}

// modelRequest is a recorded hint, adjustment or undo.
type modelRequest struct {
	request string
	result  outcome
}

// inEffect returns the adjustments of one kind that were not undone.
func (t *modelTeam) inEffect(kind view.AdjustmentKind, clue fsm.ClueID) (out []*modelAdjustment) {
	for _, a := range t.adjustments {
		if !a.Undone && a.Kind == kind && (clue == "" || a.Clue == clue) {
			out = append(out, a)
		}
	}
	return out
}

func (t *modelTeam) sum(kind view.AdjustmentKind, clue fsm.ClueID) (sum int64) {
	for _, a := range t.inEffect(kind, clue) {
		sum += a.Value
	}
	return sum
}

func (t *modelTeam) score() int64 { return t.now().score() }

func (t *modelTeam) penalty() time.Duration { return t.now().penalty() }

func (t *modelTeam) limit(rule *rules.Clue) uint32 {
	if rule.Limit == 0 {
		return 0
	}
	return rule.Limit + uint32(t.sum(view.AdjustAttempts, rule.ID))
}

func (t *modelTeam) nextAttempt(rule *rules.Clue, pauses fsm.Pauses) fsm.Time {
	n, last, d := uint32(0), fsm.Time(0), rule.Cooldown
	for _, s := range t.strikes {
		if s.clue == rule.ID {
			last = s.at
			if s.resetBy == nil || s.resetBy.Undone {
				n++
			}
		}
	}
	if d.After == 0 || n < d.After || t.solve(rule.ID) != nil {
		return 0
	}
	wait := d.Base.Microseconds()
	for range n - d.After {
		wait = min(wait*int64(d.FactorPercent)/100, d.Max.Microseconds())
	}
	return timer(pauses, last, min(time.Duration(wait)*time.Microsecond, d.Max))
}

// record appends to the timeline, and returns the change of the score.
func (t *modelTeam) record(e view.Entry) (points int64) {
	t.unlocks = modelUnlocks{} // the team has changed, but not yet its timeline
	t.recordReplaced(e)
	t.recordReleases(e)
	if n := len(t.accounts); n > 0 {
		points = t.score() - t.valued(t.accounts[n-1], t.hunt.current()).score()
		before := t.accounts[n-1]
		revoked := len(before.solved) > len(t.solved) && e.Type != "submission"
		if revoked || before.points != t.account().points {
			t.correctedAt = e.At
		}
	}
	e.Seq = uint32(len(t.timeline) + 1)
	t.practiced[e.Seq] = t.Kind == view.Test
	t.divisions = append(t.divisions, t.Division)
	t.timeline, t.accounts = append(t.timeline, e), append(t.accounts, t.account())
	return points
}

// playedAfter reports whether the team has an event of play later than at.
func (t *modelTeam) playedAfter(at fsm.Time) bool {
	return slices.ContainsFunc(t.timeline, func(e view.Entry) bool {
		isDecision := e.Item != "" && e.Type != "question"
		isMove := e.Type == "started" || e.Type == "skip" || e.Type == "purchase"
		hasOutcome := e.Detail != "" && e.Type != "updated" // a new status is no play
		return (hasOutcome || isDecision || isMove) && at < e.At
	})
}

func (h *modelHunt) over(now fsm.Time) bool {
	stoppedAtEnd := h.rules.EndsAt != 0 && now >= h.rules.EndsAt && !h.rules.UnrankedAfterEnd
	return h.rules.State == rules.Closed || stoppedAtEnd
}

func (h *modelHunt) clue(t *modelTeam, i int, now fsm.Time) view.UnlockedClue {
	rule := &h.rules.Clues[i]
	c := view.UnlockedClue{
		ID: rule.ID, Attempts: t.attempts(rule.ID), Limit: t.limit(rule),
		UnlockedAt: h.shownUnlock(t, i), NextAttemptAt: t.nextAttempt(rule, h.resumed(now)),
	}
	if s := t.solve(rule.ID); s != nil {
		c.SolvedAt, c.Ranked = s.At, s.Ranked
	}
	h.viewDecay(t, rule, &c, now)
	c.Withheld = t.withheld(rule.ID)
	t.viewGuesses(&c, rule)
	useless := h.viewSkip(t, rule, &c, now)
	if t.away(rule) {
		c.Away = true
		c.Limit = 0
		c.Needed = 0
		return c
	}
	for _, r := range rule.Hints {
		hint := view.Hint{
			ID: r.ID, Cost: r.Cost, Penalty: fsm.Duration(r.Penalty),
			AvailableAt: max(timer(h.resumed(now), h.unlockedAt(t, i), r.After), r.At),
		}
		if !t.took(rule.ID, r.Requires) {
			hint.Requires = r.Requires
		}
		if useless || h.over(now) {
			hint = view.Hint{ID: r.ID, AvailableAt: min(now, h.unlockedAt(t, i))}
		}
		if ends := h.rules.EndsAt; ends != 0 && now >= ends && !useless && h.rules.State != rules.Closed {
			hint = view.Hint{ID: r.ID, AvailableAt: hint.AvailableAt}
			if graceEnd := timer(h.resumed(now), ends, h.rules.Clock.Grace); now < graceEnd {
				hint.AvailableAt = max(hint.AvailableAt, graceEnd)
			}
		}
		hint.Taken = t.took(rule.ID, r.ID)
		c.Hints = append(c.Hints, hint)
	}
	return c
}

func (t *modelTeam) took(clue fsm.ClueID, hint string) bool {
	return slices.ContainsFunc(t.hints, func(r view.HintResult) bool { return r.Clue == clue && r.Hint == hint })
}

// once authorizes a command and deduplicates it by its type and key.
func (h *modelHunt) once(c Command, do func(*modelTeam) outcome) outcome {
	e := c.Header()
	t := h.teams[e.Team]
	_, hint := c.(*TakeHint)
	_, buy := c.(*BuyClue)
	if _, skip := c.(*SkipClue); !hint && !skip && !buy && e.Generation != 0 {
		return rejected(fsm.Forbidden)
	}
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if e.Generation != 0 && e.Generation != t.Generation {
		return rejected(fsm.Unauthenticated)
	}
	key, request := fmt.Sprintf("%T %s", c, e.Key), string(Encode(c).Body)
	if earlier, ok := t.requests[key]; ok {
		if earlier.request != request {
			return rejected(fsm.KeyReused)
		}
		if r := earlier.result.Hint; r != nil {
			again := *r
			again.Replayed = true
			return outcome{Hint: &again}
		}
		if r := earlier.result.Skip; r != nil {
			again := *r
			again.Replayed = true
			return outcome{Skip: &again}
		}
		if r := earlier.result.Move; r != nil {
			again := reflect.New(reflect.TypeOf(r).Elem())
			again.Elem().Set(reflect.ValueOf(r).Elem())
			again.Elem().FieldByName("Replayed").SetBool(true)
			return outcome{Move: again.Interface()}
		}
		if earlier.result.Shifted != nil {
			return earlier.result
		}
		again := *earlier.result.Adjustment
		again.Replayed = true
		return outcome{Adjustment: &again}
	}
	entries := len(t.timeline)
	result := do(t)
	if len(t.timeline) > entries {
		t.requests[key] = modelRequest{request, result}
	}
	return result
}

func (h *modelHunt) takeHint(t *modelTeam, now fsm.Time, c *TakeHint) outcome {
	r := h.rules
	i := slices.IndexFunc(r.Clues, func(rule rules.Clue) bool { return rule.ID == c.Clue })
	switch {
	case t.Status == view.Disqualified:
		return rejected(fsm.Forbidden)
	case r.State == rules.Paused:
		return rejected(fsm.HuntPaused)
	case h.stateFor(t) == rules.Draft, h.stateFor(t) == rules.Open && h.clockRejection(t, 0, now) == fsm.HuntNotOpen:
		return rejected(fsm.HuntNotOpen)
	case h.start(t) == fsm.Never || now < t.StartsAt:
		return rejected(fsm.HuntOver)
	case i < 0 && c.Generation == 0:
		return rejected(fsm.NotFound)
	case i < 0 || !h.open(t, i):
		return rejected(fsm.ClueLocked)
	case t.away(&r.Clues[i]):
		return rejected(fsm.NotArrived)
	}
	hints := h.clue(t, i, now).Hints
	j := slices.IndexFunc(hints, func(hint view.Hint) bool { return hint.ID == c.Hint })
	result := view.HintResult{Clue: c.Clue, Hint: c.Hint, At: now}
	switch {
	case j < 0:
		return rejected(fsm.NotFound)
	case hints[j].Taken:
	case !h.over(now) && t.solve(c.Clue) == nil && h.clockRejection(t, 0, now) == fsm.HuntOver:
		return rejected(fsm.HuntOver)
	case now < hints[j].AvailableAt, hints[j].Requires != "":
		return rejected(HintNotAvailable)
	default:
		if t.Kind != view.Test && (r.EndsAt == 0 || now < r.EndsAt) {
			result.Cost, result.Penalty = hints[j].Cost, hints[j].Penalty
		}
		t.hints = append(t.hints, result)
		if t.Kind != view.Test && t.playable(c.Clue) {
			ended := r.EndsAt != 0 && now >= r.EndsAt
			over := ended || r.State == rules.Closed || !h.meets(h.current().rule(c.Clue).ClosesAt, 1, now)
			t.charge(modelCharge{kind: "hint", clue: c.Clue, hint: c.Hint, at: now, whileClosed: over})
		}
		t.record(view.Entry{At: now, Type: "hint", Detail: c.Hint, Clue: c.Clue})
	}
	result.Score = h.score(t)
	return outcome{Hint: &result}
}

func (h *modelHunt) adjust(t *modelTeam, now fsm.Time, c *Adjust) outcome {
	before := h.score(t)
	i := slices.IndexFunc(h.rules.Clues, func(rule rules.Clue) bool { return rule.ID == c.Clue })
	a := &modelAdjustment{Adjustment: view.Adjustment{
		ID: uint32(len(t.adjustments) + 1), Kind: c.Kind, Clue: c.Clue, Value: c.Value, Reason: c.Reason, At: now,
		PlayedAt: c.At,
	}}
	switch solve := t.solve(c.Clue); {
	case c.At > now:
		return rejected(fsm.Invalid)
	case c.At != 0 && h.start(t) == fsm.Never:
		return rejected(fsm.Conflict)
	case c.At != 0 && (c.At < h.scheduled(t) || !h.meets(h.rules.EndsAt, 0, c.At)),
		h.finished(t) && c.At > h.finishTime(t.now().solved):
		return rejected(fsm.Invalid)
	case c.Clue != "" && i < 0 && (c.Kind != view.AdjustUnsolve || !slices.Contains(h.seen, c.Clue)):
		return rejected(fsm.NotFound)
	case c.Kind == view.AdjustAttempts && h.rules.Clues[i].Limit == 0,
		c.Kind == view.AdjustKeys && !h.rules.UsesKeys(),
		c.Kind == view.AdjustArrive && h.rules.Clues[i].Arrive == rules.NoArrival:
		return rejected(fsm.Conflict)
	case c.Kind == view.AdjustSolve && solve != nil && solve.At <= c.At,
		c.Kind == view.AdjustSolve && solve != nil && c.At == 0,
		c.Kind == view.AdjustUnsolve && t.solved[c.Clue] == nil && len(t.guessesOf(c.Clue)) == 0:
		return rejected(fsm.Conflict)
	case c.Kind == view.AdjustSolve:
		a.granted = modelSolve{At: cmp.Or(c.At, now), practice: t.Kind == view.Test, by: a.ID}
		if c.At == 0 {
			staff := h.rules.Clues[i].Staff
			a.granted.untimed = !staff || !h.counts(t, now)
			a.granted.public = !staff
		}
		if solve != nil {
			t.correctedAt = now
		}
		a.revoked = t.solved[c.Clue]
		t.solved[c.Clue] = new(a.granted)
	case c.Kind == view.AdjustUnsolve:
		a.revoked = t.solved[c.Clue]
		for _, g := range t.guessesOf(c.Clue) {
			g.revokedBy = a
		}
		delete(t.solved, c.Clue)
	case c.Kind == view.AdjustCooldownReset:
		for j, s := range t.strikes {
			if (c.Clue == "" || s.clue == c.Clue) && (s.resetBy == nil || s.resetBy.Undone) {
				t.strikes[j].resetBy = a
			}
		}
	}
	t.adjustments = append(t.adjustments, a)
	return h.adjusted(t, "adjustment", a.Adjustment, before, true)
}

// counts reports whether t can play at a time, and would score.
func (h *modelHunt) counts(t *modelTeam, now fsm.Time) bool {
	return h.rules.State == rules.Open && t.Status != view.Disqualified && t.Kind != view.Test &&
		h.clockRejection(t, 0, now) == fsm.Internal && h.meets(h.rules.EndsAt, 0, now)
}

func (h *modelHunt) undo(t *modelTeam, now fsm.Time, c *Undo) outcome {
	before := h.score(t)
	if c.ID == 0 || int(c.ID) > len(t.adjustments) {
		return rejected(fsm.NotFound)
	}
	a := t.adjustments[c.ID-1]
	switch solve := t.solved[a.Clue]; {
	case a.Undone:
	case a.Kind == view.AdjustSolve && (solve == nil || solve.by != a.ID), a.Kind == view.AdjustUnsolve && solve != nil:
		return rejected(fsm.Conflict)
	case a.Kind == view.AdjustSolve && a.revoked != nil:
		t.solved[a.Clue] = a.revoked
		t.correctedAt = now
	case a.Kind == view.AdjustSolve:
		delete(t.solved, a.Clue)
	case a.Kind == view.AdjustUnsolve && a.revoked != nil:
		t.solved[a.Clue] = a.revoked
	}
	first := !a.Undone
	a.Undone = true
	result := a.Adjustment
	result.At, result.Reason = now, c.Reason
	result.PlayedAt = 0
	return h.adjusted(t, "undo", result, before, first)
}

func (h *modelHunt) adjusted(
	t *modelTeam, entryType view.EntryType, a view.Adjustment, before int64, recorded bool,
) outcome {
	if recorded {
		t.record(view.Entry{
			At: a.At, Type: entryType, Detail: a.Kind.String(), Clue: a.Clue, Text: a.Reason, Adjustment: a.ID,
			Value: a.Value, PlayedAt: a.PlayedAt,
		})
		a.Points = h.score(t) - before
	}
	a.Score = h.score(t)
	return outcome{Adjustment: &a}
}

// modeledAdjustments is the number of kinds that the model has. The script trial.txt covers the fast-forward.
const modeledAdjustments = view.AdjustFastForward

// stateFor returns the hunt's state, except that a draft is open to a test team.
func (h *modelHunt) stateFor(t *modelTeam) rules.State {
	if h.rules.State == rules.Draft && t.Kind == view.Test {
		return rules.Open
	}
	return h.rules.State
}
