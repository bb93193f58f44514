package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/wire"
)

// pricedEvent is the event of an action that can cost points or time, such as a hint, a skip or a wrong answer. It
// records the price that was in force; see internal/state/price.go.
type pricedEvent interface {
	// recordedPrice returns what the team pays for, and the event's field for the price. The field is nil if the event
	// is free under any rules.
	recordedPrice() (state.PriceKey, *state.Price)
}

// priceOfEvent is recordedPrice for any event. The price is nil if e is not a pricedEvent.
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

// paidNow returns the cost and the penalty that a response reports for a hint or a skip. cost and penalty are the terms
// of the installed rules, and recorded is the price that was in force when the action was played. Each result is the
// lower of the two. They differ if an organizer changed the price while the action was queued on a phone.
func paidNow(recorded state.Price, cost int64, penalty time.Duration) (int64, time.Duration) {
	return min(cost, recorded.Cost), min(penalty, time.Duration(state.Duration(recorded.Penalty)))
}

// exportPrice prepares an event for an archive. A team pays less than the recorded price if an edit has lowered the
// price since. If the hint or skip was then deleted, the archive's hunt file lacks that lower price, so exportPrice
// writes it into the event.
func (h *hunt) exportPrice(e event) {
	key, price := priceOfEvent(e)
	if price == nil || key.Kind == state.ChargeWrong {
		return
	}
	if _, listed := h.ListedTerms(key); !listed {
		*price = h.Scoring.Lowered(key, *price)
	}
}

// repriceAsPlayed is called when staff accept an earlier played time for the action of e. If the action was cheaper at
// that time, the event gets the lower price.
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
		// A hint is free if it is received after the hunt's end. With the accepted time, it may now precede the end,
		// and is then charged. It stays free if it follows the team's own deadline, after which a phone gets only the
		// hints that cost nothing.
		i, exists := h.Index[h.ClueID(key.Clue)]
		if exists && !h.HintsAreFree(&h.Rules.Clues[i], played) && played < h.Deadline(t, "", played) {
			e.whileClosed = false
		}
	}
}
