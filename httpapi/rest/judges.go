package rest

// NewHuntToken is a request to create a token for a judge or a display.
type NewHuntToken struct {
	Name string `json:"name"`          // shown to other staff, as with a judge's claims and decisions; at most 100 bytes
	TTL  string `json:"ttl,omitempty"` // the time until the token expires, such as "24h"; at the latest, it expires with its creator's
}

// Judges lists the judges of a hunt.
type Judges struct {
	Judges []Token `json:"judges"` // their tokens, oldest first
}

// Displays lists the display tokens of a hunt.
type Displays struct {
	Displays []Token `json:"displays"` // oldest first
}

// Dependents counts what a token has created that ends when it is revoked or expires.
type Dependents struct {
	Judges   int `json:"judges"`   // judge tokens
	Displays int `json:"displays"` // display tokens
	Webhooks int `json:"webhooks"` // of all hunts
}
