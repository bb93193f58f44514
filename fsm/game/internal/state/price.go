package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Prices are derived, as points are. A journal records which hints, skips and wrong answers a team had and
// when, and the installed rules decide what they cost. A hint or skip that an edit has deleted keeps what was paid,
// and a revoked clue counts for nothing.

// Price is what a charge takes from a team.
type Price struct {
	Cost    int64    `cbor:"1,keyasint,omitempty"`
	Penalty fsm.Time `cbor:"2,keyasint,omitempty"` // microseconds
}

// PriceOf converts the fields of the rules.
func PriceOf(cost int64, penalty time.Duration) Price { return Price{cost, Micros(penalty)} }

// Add adds other to p.
func (p *Price) Add(other Price) {
	p.Cost += other.Cost
	p.Penalty += other.Penalty
}

// ChargeKind is what a charge is for.
type ChargeKind uint8

const (
	ChargeHint ChargeKind = iota
	ChargeSkip
	ChargeWrong
	ChargeBonus // of a photo; its cost is negative

	// ChargeWithheld is what a judge has not given of a clue's points. Its cost is a view.Fraction of the solve's
	// award, so that half of the points remain half when the clue's value changes.
	ChargeWithheld
)

// Charge is an event of a team that has a price under some rules.
type Charge struct {
	At   fsm.Time
	Paid Price  // at that time; it applies if the installed rules have no price
	Hint string // of a ChargeHint
	Clue uint32
	Seq  uint32 // journal position, from 1; 0 for a judge's decision
	// Source is the position of the record whose arrival a freeze compares, if that is not Seq: the photo of a
	// decision, or the first purchase of a hint that another phone's has replaced.
	Source uint32
	Kind   ChargeKind

	InGrace bool // a wrong answer that met a deadline by its claim
	// IfSolved marks a hint that was free because the hunt was closed. It is due if the hunt is opened again and
	// the team then solves the clue.
	IfSolved bool
}

func (c *Charge) playTime(t *Team) fsm.Time { return t.QueuedAt(c.Seq).PlayTime(c.At) }

// deadlineTime is Queued.DeadlineTime for a charge. That of a bonus is its photo's.
func (c *Charge) deadlineTime(t *Team) fsm.Time {
	if q := t.QueuedAt(cmp.Or(c.Seq, c.Source)); q.ArrivedAt != 0 {
		return q.PlayedAt
	}
	return c.At
}

// WrongAnswer is the compact form of a ChargeWrong, of which a team may have thousands.
type WrongAnswer struct {
	Seq     uint32
	Clue    uint16
	InGrace bool
	Excused bool // a rejudge has accepted it
}

// cluePrices are the prices of one clue in one version of the rules.
type cluePrices struct {
	Hints    []hintPrice `cbor:"1,keyasint,omitempty"` // sorted
	Skip     *Price      `cbor:"2,keyasint,omitempty"`
	Wrong    Price       `cbor:"3,keyasint,omitempty"`
	IfSolved bool        `cbor:"4,keyasint,omitempty"` // see rules.WrongAnswer
	FreeFrom fsm.Time    `cbor:"5,keyasint,omitempty"` // hints are free once the clue takes no answers; 0 for never
	Revoked  bool        `cbor:"6,keyasint,omitempty"` // see rules.Hunt.Revoked
}

type hintPrice struct {
	ID    string `cbor:"1,keyasint,omitempty"`
	Price Price  `cbor:"2,keyasint,omitempty"`
}

func (h *Ruleset) pricesOf(c *rules.Clue) cluePrices {
	prices := cluePrices{Wrong: PriceOf(c.Wrong.Cost, c.Wrong.Penalty), IfSolved: c.Wrong.IfSolved}
	for _, hint := range c.Hints {
		// A past revision must not retain the decoded rules.
		prices.Hints = append(prices.Hints, hintPrice{strings.Clone(hint.ID), PriceOf(hint.Cost, hint.Penalty)})
	}
	slices.SortFunc(prices.Hints, func(a, b hintPrice) int { return cmp.Compare(a.ID, b.ID) })
	if c.Skip != nil {
		prices.Skip = new(PriceOf(c.Skip.Cost, c.Skip.Penalty))
	}
	if c.ClosesAt != 0 {
		prices.FreeFrom = h.LastAnswer(c)
	}
	return prices
}

// prices returns none for a clue that a past scoring does not know.
func (s *Scoring) prices(clue uint32) *cluePrices {
	if int(clue) >= len(s.Prices) {
		return &noPrices
	}
	return &s.Prices[clue]
}

var noPrices cluePrices // never modified

// PricesWrong reports whether an incorrect answer to a clue has a price.
func (s *Scoring) PricesWrong(clue uint32) bool {
	return s.WrongPriced && s.prices(clue).Wrong != Price{}
}

// Charges yields t's charges, with those of its wrong answers that have a price.
func (s *Scoring) Charges(t *Team) iter.Seq[Charge] {
	return func(yield func(Charge) bool) {
		CountSteps(len(t.Charges))
		for _, c := range t.Charges {
			if !yield(c) {
				return
			}
		}

		if !s.WrongPriced {
			return
		}
		CountSteps(len(t.Wrong))
		for _, w := range t.Wrong {
			clue := uint32(w.Clue)
			if w.Excused || !s.PricesWrong(clue) {
				continue
			}
			c := Charge{At: t.CountedTime(w.Seq), Clue: clue, Seq: w.Seq, Kind: ChargeWrong, InGrace: w.InGrace}
			if !yield(c) {
				return
			}
		}
	}
}

// Due returns the price of a charge of t if it has the given solves. Nothing is due for what follows the solve of
// its clue, which a rejudge or a repair may have moved.
func (s *Scoring) Due(t *Team, c *Charge, solves *ProgressTable) Price {
	var solve ProgressRow
	if i, found := solves.Search(c.Clue); found {
		solve = solves.Rows[i]
	}

	if c.Kind == ChargeWithheld {
		return Price{Cost: c.withheldFrom(t, &solve).Of(int64(solve.Award))}
	}

	prices := s.prices(c.Clue)
	afterSolve := solve.Solved && solves.playedAt(&solve) < c.playTime(t) && c.Kind != ChargeBonus &&
		!t.keepsCharges(solves, &solve)
	inGrace := c.InGrace || c.playTime(t) < s.Ends
	at := c.deadlineTime(t)
	if prices.Revoked || afterSolve || !s.DuringHunt(t, inGrace, at) || !t.Counts(c.Clue) {
		return Price{}
	}
	lacksSolve := s.awaitsSolve(c) && !solve.Ranked
	notSolvedInPlay := c.IfSolved && solve.Grant != GrantPlay
	if lacksSolve || notSolvedInPlay {
		return Price{}
	}

	switch c.Kind {
	case ChargeHint:
		return prices.ofHint(c, at)
	case ChargeSkip:
		if prices.Skip != nil {
			return *prices.Skip
		}
	case ChargeWrong:
		return prices.Wrong
	case ChargeBonus, ChargeWithheld:
	}
	return c.Paid
}

// withheldFrom returns the fraction that a ChargeWithheld takes from a solve of its clue. The decision stands if a
// rejudge or late play moves the solve to an earlier time. A later solve is not the judged one: staff have revoked
// that solve, and the team has answered again.
func (c *Charge) withheldFrom(t *Team, solve *ProgressRow) view.Fraction {
	if !solve.Ranked || solve.SolvedAt > t.CountedTime(c.Source) {
		return 0
	}
	return view.Fraction(c.Paid.Cost)
}

// Withheld returns the fraction of each solve's award that judges have not given, by clue number.
func (t *Team) Withheld() map[uint32]view.Fraction {
	if !t.ChargeNeedsSolve {
		return nil
	}

	CountSteps(len(t.Charges))
	withheld := map[uint32]view.Fraction{}
	for _, c := range t.Charges {
		if i, played := t.Clues.Search(c.Clue); played && c.Kind == ChargeWithheld {
			withheld[c.Clue] += c.withheldFrom(t, &t.Clues.Rows[i])
		}
	}
	return withheld
}

// keepsCharges reports whether a solve was moved by an adjustment that leaves all charges of its clue due.
func (t *Team) keepsCharges(solves *ProgressTable, solve *ProgressRow) bool {
	if len(t.Adjustments) == 0 {
		return false
	}
	a := t.Adjustment(solves.expand(solve).SolvedBy)
	return a != nil && a.KeepsCharges
}

// awaitsSolve reports whether a charge is due only once its clue is solved.
func (s *Scoring) awaitsSolve(c *Charge) bool {
	wrongIfSolved := c.Kind == ChargeWrong && s.prices(c.Clue).IfSolved
	return c.IfSolved || wrongIfSolved
}

// dueAt returns when a charge that is due became so.
func (s *Scoring) dueAt(t *Team, c *Charge, solves *ProgressTable) fsm.Time {
	if s.awaitsSolve(c) {
		solve := solves.Get(c.Clue)
		return solve.PlayedAt()
	}
	return c.playTime(t)
}

func (p *cluePrices) ofHint(c *Charge, takenAt fsm.Time) Price {
	i, listed := slices.BinarySearchFunc(p.Hints, c.Hint, func(h hintPrice, id string) int {
		return cmp.Compare(h.ID, id)
	})
	switch {
	case p.FreeFrom != 0 && takenAt >= p.FreeFrom:
		return Price{}
	case listed:
		return p.Hints[i].Price
	}
	return c.Paid
}

// Excuse frees the wrong answers to a clue that a rejudge has accepted for it.
func (t *Team) Excuse(clue uint32, accepted []Acceptance) {
	for _, a := range accepted {
		i, wrong := slices.BinarySearchFunc(t.Wrong, a.Seq, func(w WrongAnswer, seq uint32) int {
			return cmp.Compare(w.Seq, seq)
		})
		if wrong && uint32(t.Wrong[i].Clue) == clue {
			t.Wrong[i].Excused = true
		}
	}
}
