package rest

import (
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// NewPurchase is a request to buy an offered clue.
type NewPurchase = game.BuyClue

// Purchase is the response to NewPurchase.
type Purchase = view.Purchase
