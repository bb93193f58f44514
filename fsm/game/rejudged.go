package game

import (
	"cmp"
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// rejudged is the event that replaces the accepted guesses of a clue. A change of the solve is
// recorded in the unsolved and solved events that follow it.
type rejudged struct {
	clue          uint32
	before, after view.Completion
	accepted      []acceptance
	guess         uint32 // journal position, from 1, of the guess that solves the clue or finds its latest part; or 0
	charges       []refund
	refund        int64 // their effect on the score under the rules of that time
}

// refund cancels a charge for a hint or a skip.
type refund struct {
	charge   uint32 // index in team.charges
	reversed bool   // the charge applies again
}

func (e *rejudged) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	codeCompletion(c, &e.before)
	codeCompletion(c, &e.after)
	wire.List(c, &e.accepted, anyLength, func(c *wire.Codec, a *acceptance) {
		wire.Unsigned(c, &a.seq)
		wire.Unsigned(c, &a.part)
	})
	wire.Unsigned(c, &e.guess)
	wire.List(c, &e.charges, anyLength, func(c *wire.Codec, r *refund) {
		wire.Unsigned(c, &r.charge)
		wire.Bool(c, &r.reversed)
	})
	wire.Signed(c, &e.refund)
}

func (e *rejudged) points() int64 { return e.refund }

// refunded returns the changes of the score and of the time penalty that follow from the event's
// refunds of the charges before a cutoff.
func (e *rejudged) refunded(s *scoring, t *team, cutoff fsm.Time) (points int64, penalty fsm.Time) {
	for _, r := range e.charges {
		switch c := t.charges[r.charge]; {
		case c.at >= cutoff || !s.during(t, 0, c.at):
		case r.reversed:
			points = points - c.cost
			penalty = penalty + c.penalty
		default:
			points = points + c.cost
			penalty = penalty - c.penalty
		}
	}
	return points, penalty
}

func (e *rejudged) fold(h *hunt, t *team, at fsm.Time) error {
	if err := cmp.Or(h.checkClues(e.clue), t.advance(at)); err != nil {
		return err
	}
	p := t.progress(e.clue)
	p.accepted = acceptancesOf(e.accepted)
	if slices.ContainsFunc(e.accepted, func(a acceptance) bool {
		return !t.isSubmission(a.seq)
	}) || e.guess != 0 && !p.hasAccepted(e.guess) {
		return errors.New("the rejudge accepts a guess that does not exist")
	}
	for _, r := range e.charges {
		if int64(r.charge) >= int64(len(t.charges)) || t.charges[r.charge].refunded != r.reversed {
			return errors.New("the refund matches no charge")
		}
		t.charges[r.charge].refunded = !r.reversed
	}
	h.setProgress(t, p)
	t.retained += int32(acceptanceMemory * len(e.accepted))
	c := correction{at: at, playAt: at}
	if e.guess != 0 {
		c.playAt = t.recordTime(e.guess)
	}
	t.corrections = append(t.corrections, c)
	return nil
}

func (e *rejudged) describe(h *hunt, t *team, entry *view.Entry) {
	entry.Type = "rejudged"
	entry.Clue = h.clueID(e.clue)
	entry.Before = e.before.String()
	entry.Detail = e.after.String()
	entry.Text, entry.GuessedAt = e.decisiveGuess(t)
	_, penalty := e.refunded(&h.scoring, t, never)
	entry.Penalty = duration(penalty)
}

// decisiveGuess returns the abbreviated answer and the time of e.guess, or zeros.
func (e *rejudged) decisiveGuess(t *team) (string, fsm.Time) {
	if e.guess == 0 {
		return "", 0
	}
	guess, at := new(guessDecoder).decode(t, e.guess)
	return abbreviate(guess.answer), at
}

func clueChange(h *hunt, t *team, rec *record) *view.ClueChange {
	e := find[*rejudged](rec)
	if e == nil {
		return &view.ClueChange{}
	}
	v := &view.ClueChange{
		Changed: true, Team: t.id, Name: t.name, Clue: h.clueID(e.clue), Before: e.before, After: e.after,
		Points: rec.points(),
	}
	v.Answer, v.At = e.decisiveGuess(t)
	if solve := find[*solved](rec); solve != nil {
		v.At = rec.at - solve.age
	}
	return v
}

// TeamRejudges are the commands of one team, at most one per clue and without their envelopes.
type TeamRejudges struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Clues []Rejudge  `cbor:"2,keyasint,omitempty"`
}

// Of returns the command of a clue, or nil.
func (t *TeamRejudges) Of(clue fsm.ClueID) *Rejudge {
	if i := slices.IndexFunc(t.Clues, func(cmd Rejudge) bool { return cmd.Clue == clue }); i >= 0 {
		return &t.Clues[i]
	}
	return nil
}

// PreviewRejudges is the query for the changes that commands would make. Sending the command of each
// change, in this order, makes them, and leaves none that would have an effect.
type PreviewRejudges struct {
	Version uint64         `cbor:"1,keyasint,omitempty"` // of the hunt that the guesses were matched against
	Teams   []TeamRejudges `cbor:"2,keyasint,omitempty"`
}

func (PreviewRejudges) Number() view.Number[[]view.ClueChange] { return 35 }

func (r Reader) PreviewRejudges(q PreviewRejudges) (changes []view.ClueChange, err error) {
	if err := r.checkVersion(q.Version); err != nil {
		return nil, err
	}
	for _, each := range q.Teams {
		h, t, err := r.lookup(each.Team, 0)
		if err != nil {
			return nil, err
		}
		list, rejected := previewTeam(h, t, each.Clues, r.logTime())
		if rejected != nil {
			return nil, rejected
		}
		changes = append(changes, list...)
	}
	return changes, nil
}

// previewTeam applies the commands to copies of t. A solve can unlock a clue early enough for a
// code that was sent without a clue, so the commands with such codes come last, and are evaluated
// again after each change.
func previewTeam(h *hunt, t *team, cmds []Rejudge, now fsm.Time) (changes []view.ClueChange, _ *fsm.Error) {
	var independent, dependent []*Rejudge
	for i := range cmds {
		if err := cmds[i].validate(); err != nil {
			return nil, err
		}
		if cmds[i].hasForeignCode(t, h.number[cmds[i].Clue]) {
			dependent = append(dependent, &cmds[i])
		} else {
			independent = append(independent, &cmds[i])
		}
	}
	order := slices.Concat(independent, dependent)
	work := 0
	for i := 0; i < len(order); i++ {
		work += 100 + 10*len(order[i].Right) + (len(t.adjustments)+len(t.charges))/4
		if work > maxWork || len(changes) > 2*rules.MaxClues {
			return nil, fsm.Errorf(fsm.TooLarge,
				"the rejudge changes too much of team %s; rejudge one clue at a time", t.id)
		}
		r, err := order[i].review(h, t)
		if err != nil {
			return nil, err
		}
		rec := newRecord(now, r.events(now)...)
		if len(rec.events) == 0 {
			continue
		}
		changes = append(changes, *clueChange(h, t, &rec))
		if len(dependent) > 0 {
			t = afterRejudge(h, t, &rec)
			i = min(i, len(independent)-1)
		}
	}
	return changes, nil
}

// hasForeignCode reports whether a right guess was recorded for no clue, or for another one.
func (cmd *Rejudge) hasForeignCode(t *team, clue uint32) bool {
	var d guessDecoder
	return slices.ContainsFunc(cmd.Right, func(g RightGuess) bool {
		if !t.isSubmission(g.Seq) {
			return false
		}
		e, _ := d.decode(t, g.Seq)
		return e.clue != clue
	})
}

// afterRejudge returns a copy of t with the solves, guesses and charges that rec leads to.
func afterRejudge(h *hunt, t *team, rec *record) *team {
	e := find[*rejudged](rec)
	after := *t
	after.clues = t.clues.clone()
	after.charges = slices.Clone(t.charges)
	for _, r := range e.charges {
		after.charges[r.charge].refunded = !r.reversed
	}
	p := t.progress(e.clue)
	p.accepted = acceptancesOf(e.accepted)
	p.solved = false
	p.ranked = false
	p.award = 0
	if solve := find[*solved](rec); solve != nil {
		p = solve.apply(&h.scoring, t, p, rec.at)
	}
	after.clues.set(p)
	return &after
}
