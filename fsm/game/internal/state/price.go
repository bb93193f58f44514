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
	"cairn/fsm/partition"
)

// A charge is a hint, a skip or a wrong answer that can cost points or time. Its event records the price that was in
// force. The team pays the lower of the recorded price and the price in the installed rules, so lowering a price
// applies to the past, and raising it does not. A hint or a skip that an edit has deleted keeps its last price (see
// pastprice.go), and a revoked clue counts for nothing.

// Price is what a charge takes from a team.
type Price struct {
	Cost    int64    `cbor:"1,keyasint,omitempty"`
	Penalty fsm.Time `cbor:"2,keyasint,omitempty"` // microseconds
}

// PriceOf returns the Price for a cost and a penalty of the rules.
func PriceOf(cost int64, penalty time.Duration) Price { return Price{cost, Micros(penalty)} }

// Add adds other to p.
func (p *Price) Add(other Price) {
	p.Cost += other.Cost
	p.Penalty += other.Penalty
}

// AtMost returns p with its cost and its penalty each lowered to that of limit, if that is lower.
func (p Price) AtMost(limit Price) Price {
	return Price{Cost: min(p.Cost, limit.Cost), Penalty: min(p.Penalty, limit.Penalty)}
}

// Terms are a price, and the condition under which it is due.
type Terms struct {
	Price    Price `cbor:"1,keyasint,omitempty"`
	IfSolved bool  `cbor:"2,keyasint,omitempty"` // of a wrong answer; see rules.WrongAnswer
}

// PriceKey identifies a price across the versions of the rules.
type PriceKey struct {
	Clue uint32     `cbor:"1,keyasint,omitempty"`
	Kind ChargeKind `cbor:"2,keyasint,omitempty"`
	Hint string     `cbor:"3,keyasint,omitempty"` // of a ChargeHint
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

	// chargeKeys is only for the PriceKey of a clue's key cost; a Purchase is no Charge.
	chargeKeys
)

// Charge is an event of a team that has a price under some rules.
type Charge struct {
	At   fsm.Time
	Paid Price  // the price that was in force, which is the most that can be due
	Hint string // of a ChargeHint
	Clue uint32
	Seq  uint32 // journal position, from 1; 0 for a judge's decision
	// Source is the position of the record whose time a freeze compares with its cutoff, if that is not Seq: the photo
	// that a judge has decided on, or the first request for a hint if another phone's request has replaced it.
	Source uint32
	Kind   ChargeKind

	InGrace bool // a wrong answer that met a deadline by its claim
	// IfSolved means that the charge is due only once the clue is solved. It marks a wrong answer that had this
	// condition, or a hint that was taken while HintsAreFree. Such a hint is due if play is extended and the team then
	// solves the clue. Otherwise waiting for the end would beat paying.
	IfSolved bool
}

func (c *Charge) playedTime(t *Team) fsm.Time { return t.QueuedAt(c.Seq).PlayedTime(c.At) }

// deadlineTime returns the time of a charge that is compared with deadlines: the counted time, or the played time of
// accepted late play. A judge's decision, such as a bonus, has the time of its photo.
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
	Priced  bool // it had a price when it was given; see wrongTerms
	Excused bool // a rejudge has accepted it
}

// wrongTerms apply to a team's priced wrong answers from a journal position on. Most hunts have one price for all
// clues, so most teams need one entry.
type wrongTerms struct {
	terms   Terms
	from    uint32
	inGrace bool
}

func (t *Team) wrongTerms() []wrongTerms {
	if t.rare == nil {
		return nil
	}
	return t.rare.wrongTerms
}

// AddWrong records the wrong answer at a journal position, with the terms that were in force. inGrace means that the
// answer met a deadline by its claim.
func (t *Team) AddWrong(seq, clue uint32, terms Terms, inGrace bool) {
	priced := terms.Price != Price{}
	t.Wrong = append(partition.Grow(t.Wrong, 1), WrongAnswer{Seq: seq, Clue: uint16(clue), Priced: priced})
	if !priced {
		return
	}

	list := t.wrongTerms()
	if len(list) == 0 {
		t.Retained += rareMemory
	} else if last := list[len(list)-1]; last.terms == terms && last.inGrace == inGrace {
		return
	}
	t.editRare().wrongTerms = append(list, wrongTerms{terms: terms, from: seq, inGrace: inGrace})
	t.Retained += wrongTermsMemory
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

// prices returns the prices of a clue, which are all zero for a clue that a past scoring does not know.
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

// Charges yields t.Charges, and then a Charge for each wrong answer of t that had a price, still has a price under s,
// and was not excused.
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
		recorded := t.wrongTerms()
		for _, w := range t.Wrong {
			clue := uint32(w.Clue)
			if w.Excused || !w.Priced || !s.PricesWrong(clue) {
				continue
			}
			for len(recorded) > 1 && recorded[1].from <= w.Seq {
				recorded = recorded[1:]
			}

			c := Charge{
				Kind:     ChargeWrong,
				At:       t.CountedTime(w.Seq),
				Clue:     clue,
				Seq:      w.Seq,
				Paid:     recorded[0].terms.Price,
				IfSolved: recorded[0].terms.IfSolved,
				InGrace:  recorded[0].inGrace,
			}
			if !yield(c) {
				return
			}
		}
	}
}

// Due returns what t pays for a charge under s, if t has the given solves. That is the lower of the recorded and the
// current price, or for a ChargeWithheld its fraction of the solve's award. Nothing is due for a charge that
//
//   - was played after its clue's solve, which a rejudge or a repair may have moved to an earlier time;
//   - lies outside the hunt, or belongs to a clue that is revoked or not in t's division;
//   - is due only with a solve that t lacks; or
//   - is a hint that was taken once the clue accepted no more answers.
func (s *Scoring) Due(t *Team, c *Charge, solves *ProgressTable) Price {
	var solve ProgressRow
	if i, found := solves.Search(c.Clue); found {
		solve = solves.Rows[i]
	}

	if c.Kind == ChargeWithheld {
		return Price{Cost: c.withheldFrom(t, &solve).Of(int64(solve.Award))}
	}

	prices := s.prices(c.Clue)
	afterSolve := solve.Solved && solves.playedTime(&solve) < c.playedTime(t) && c.Kind != ChargeBonus &&
		!t.keepsCharges(solves, &solve) && !s.isVoidRow(t, solves, &solve)
	inGrace := c.InGrace || c.playedTime(t) < s.Ends
	at := c.deadlineTime(t)
	if prices.Revoked || afterSolve || !s.DuringHunt(t, inGrace, at) || !t.Counts(c.Clue) {
		return Price{}
	}
	lacksSolve := s.awaitsSolve(c) && !solve.Ranked
	notSolvedInPlay := c.Kind == ChargeHint && c.IfSolved && solve.Grant != GrantPlay
	afterClosing := c.Kind == ChargeHint && prices.FreeFrom != 0 && at >= prices.FreeFrom
	if lacksSolve || notSolvedInPlay || afterClosing {
		return Price{}
	}
	return s.Lowered(PriceKey{Clue: c.Clue, Kind: c.Kind, Hint: c.Hint}, c.Paid)
}

// Lowered returns a recorded price, or the price in s where that is lower.
func (s *Scoring) Lowered(key PriceKey, recorded Price) Price {
	if current, known := s.prices(key.Clue).find(key.Kind, key.Hint); known {
		return recorded.AtMost(current.Price)
	}
	return recorded
}

// withheldFrom returns the fraction that a ChargeWithheld takes from a solve of its clue. The judge's decision stands
// if a rejudge or late play moves the solve to an earlier time. It takes nothing from a solve that is later than the
// judged submission: staff have then revoked the judged solve, and the team has answered again.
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

// zeroMarks counts the ranked solves for which a judge has given no points.
func (t *Team) zeroMarks() (n uint32) {
	for _, withheld := range t.Withheld() {
		if withheld == view.WholeFraction {
			n++
		}
	}
	return n
}

// keepsCharges reports whether a solve was moved by an adjustment that leaves all charges of its clue due, even the
// charges that now follow the solve. Only archives have such adjustments, with which version 1.1 accepted a late guess.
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

// dueAt returns when a charge began to be due: at its played time, or at the solve's if it is due only with a solve.
func (s *Scoring) dueAt(t *Team, c *Charge, solves *ProgressTable) fsm.Time {
	if s.awaitsSolve(c) {
		solve := solves.Get(c.Clue)
		return solve.PlayedTime()
	}
	return c.playedTime(t)
}

// find returns the terms of a wrong answer, of the skip or of a hint. It returns false if p has no such price.
func (p *cluePrices) find(kind ChargeKind, hint string) (Terms, bool) {
	switch {
	case kind == ChargeWrong:
		return Terms{Price: p.Wrong, IfSolved: p.IfSolved}, true
	case kind == ChargeSkip && p.Skip != nil:
		return Terms{Price: *p.Skip}, true
	case kind == ChargeHint:
		if i, listed := p.searchHint(hint); listed {
			return Terms{Price: p.Hints[i].Price}, true
		}
	}
	return Terms{}, false
}

func (p *cluePrices) searchHint(id string) (int, bool) {
	return slices.BinarySearchFunc(p.Hints, id, func(h hintPrice, id string) int { return cmp.Compare(h.ID, id) })
}

// Excuse marks the wrong answers to a clue that a rejudge has accepted for that clue, so that they cost nothing.
func (t *Team) Excuse(clue uint32, accepted []Acceptance) {
	for _, a := range accepted {
		if w := t.wrongAnswer(clue, a.Seq); w != nil {
			w.Excused = true
		}
	}
}

// excusedAttempts counts the wrong answers to p's clue that a rejudge has accepted, and that still count.
func (t *Team) excusedAttempts(p *Progress) (n uint32) {
	if p.Attempts == 0 {
		return 0
	}
	for _, a := range p.Accepted.List() {
		if t.wrongAnswer(p.Clue, a.Seq) != nil {
			n++
		}
	}
	return n
}

// wrongAnswer returns the wrong answer to a clue at a journal position, or nil if that record is anything else.
func (t *Team) wrongAnswer(clue, seq uint32) *WrongAnswer {
	i, found := slices.BinarySearchFunc(t.Wrong, seq, func(w WrongAnswer, seq uint32) int {
		return cmp.Compare(w.Seq, seq)
	})
	if !found || uint32(t.Wrong[i].Clue) != clue {
		return nil
	}
	return &t.Wrong[i]
}
