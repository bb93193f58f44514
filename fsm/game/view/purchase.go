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
	Clue     fsm.ClueID `cbor:"1,keyasint,omitempty" json:"clue"`     // the clue's id
	KeyCost  uint32     `cbor:"2,keyasint,omitempty" json:"key_cost"` // the keys that this request spent: none if the team already had the clue
	Keys     int64      `cbor:"3,keyasint,omitempty" json:"keys"`     // the team's keys afterwards
	Replayed bool       `cbor:"4,keyasint,omitempty" json:"replayed"` // this is the stored response to an earlier request with the same Idempotency-Key
	At       fsm.Time   `cbor:"5,keyasint,omitempty" json:"-"`

	Receipt string `cbor:"-" json:"receipt,omitempty"` // as in a submission
}
