package rest

import "cairn/fsm"

// Offer is a locked clue that a team can buy with keys.
type Offer struct {
	ID      fsm.ClueID `json:"id"`               // the clue's id
	Title   string     `json:"title"`            // the clue's title, or else its id
	Teaser  string     `json:"teaser,omitempty"` // Markdown
	KeyCost uint32     `json:"key_cost"`         // the price in keys
}

// NewPurchase is a request to buy an offered clue.
type NewPurchase struct {
	Clue   fsm.ClueID `json:"clue"`             // the clue's id
	Player string     `json:"player,omitempty"` // who asked; the default is the name given when joining
}

// Purchase is the response to NewPurchase.
type Purchase struct {
	Clue     fsm.ClueID `json:"clue"`     // the clue's id
	KeyCost  uint32     `json:"key_cost"` // the keys that this request spent: none if the team already had the clue
	Keys     int64      `json:"keys"`     // the team's keys afterwards
	Replayed bool       `json:"replayed"` // this is the stored response to an earlier request with the same Idempotency-Key
}
