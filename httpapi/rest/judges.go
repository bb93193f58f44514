package rest

// NewJudge is a request to create a token for a judge.
type NewJudge struct {
	Name string `json:"name"`          // shown to other staff with the judge's claims and decisions; at most 100 bytes
	TTL  string `json:"ttl,omitempty"` // the time until the token expires, such as "24h"; by default it does not expire
}

// Judges lists the judges of a hunt.
type Judges struct {
	Judges []Token `json:"judges"` // their tokens, oldest first
}
