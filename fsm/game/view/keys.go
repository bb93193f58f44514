package view

import "cairn/fsm"

// Keys is what a team can spend, and on what.
type Keys struct {
	Balance int64   `cbor:"1,keyasint,omitempty"` // negative if keys that the team had spent were taken back
	Offers  []Offer `cbor:"2,keyasint,omitempty"` // in the team's order
}

// Offer is a locked clue that a team can buy.
type Offer struct {
	Clue fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Cost uint32     `cbor:"2,keyasint,omitempty"` // keys
	From fsm.Time   `cbor:"3,keyasint,omitempty"` // or never
}

// Offers returns the clues that the team can buy.
func (t *Team) Offers() []Offer {
	if t.Keys == nil {
		return nil
	}
	return t.Keys.Offers
}

// Purchase is the result of BuyClue.
type Purchase struct {
	Clue     fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Cost     uint32     `cbor:"2,keyasint,omitempty"` // of this request, so zero if the team already had the clue
	Balance  int64      `cbor:"3,keyasint,omitempty"` // afterwards
	Replayed bool       `cbor:"4,keyasint,omitempty"` // this is the response to a retry
}
