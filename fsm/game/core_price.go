package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/wire"
)

// pricedEvent is an event that records the price in force; see internal/state/price.go.
type pricedEvent interface {
	// recordedPrice returns what the team pays for, and the event's field for the price. The field is nil if the event
	// is free under any rules.
	recordedPrice() (state.PriceKey, *state.Price)
}

// priceOfEvent is recordedPrice for any event.
func priceOfEvent(e event) (state.PriceKey, *state.Price) {
	if priced, ok := e.(pricedEvent); ok {
		return priced.recordedPrice()
	}
	return state.PriceKey{}, nil
}

func codePrice(c *wire.Codec, price *state.Price) {
	wire.Signed(c, &price.Cost)
	wire.Signed(c, &price.Penalty)
}

func priceFields(f *field.Walker, price *state.Price) {
	f.Points("price_cost", &price.Cost)
	penalty := time.Duration(state.Duration(price.Penalty))
	f.Duration("price_penalty", &penalty)
	price.Penalty = state.Micros(penalty)
}

// paidNow returns what a response reports for a hint or a skip. It is less than the recorded price if that was lowered
// while the action was queued.
func paidNow(recorded state.Price, cost int64, penalty time.Duration) (int64, time.Duration) {
	return min(cost, recorded.Cost), min(penalty, time.Duration(state.Duration(recorded.Penalty)))
}

// exportPrice lowers the price of a deleted hint or skip to its last price, which the archive's hunt file lacks.
func (h *hunt) exportPrice(e event) {
	key, price := priceOfEvent(e)
	if price == nil || key.Kind == state.ChargeWrong {
		return
	}
	if _, listed := h.ListedTerms(key); !listed {
		*price = h.Scoring.Lowered(key, *price)
	}
}

// convertPrice sets the price of an event of Cairn 1.2, which recorded none. There, every action cost what the current
// rules said, even if that was more than the team had been shown. Only a deleted hint or skip cost what was paid.
func convertPrice(h *state.Ruleset, e event) {
	key, price := priceOfEvent(e)
	if price == nil {
		return
	}

	terms, listed := h.ListedTerms(key)
	switch e := e.(type) {
	case *submitted:
		e.price.IfSolved = terms.IfSolved
	case *hintTaken:
		*price = state.PriceOf(e.cost, e.penalty)
	case *skipped:
		*price = state.PriceOf(e.cost, e.penalty)
	}
	if listed {
		*price = terms.Price
	}
}

// repriceAsPlayed gives the event of an action the price at a time of play that staff have accepted, if that is lower.
func (h *hunt) repriceAsPlayed(t *state.Team, e event, played fsm.Time) {
	key, price := priceOfEvent(e)
	if price == nil {
		return
	}
	terms, known := h.TermsAt(t, key, played)
	if known {
		*price = price.AtMost(terms.Price)
	}

	switch e := e.(type) {
	case *submitted:
		e.price.IfSolved = e.price.IfSolved || terms.IfSolved
	case *hintTaken:
		// A hint that was free because it arrived after the end may now precede the end. It stays free if it follows
		// the team's own deadline, after which a phone gets only the hints that cost nothing.
		i, exists := h.Index[h.ClueID(key.Clue)]
		if exists && !h.HintsAreFree(&h.Rules.Clues[i], played) && played < h.Deadline(t, "", played) {
			e.whileClosed = false
		}
	}
}
