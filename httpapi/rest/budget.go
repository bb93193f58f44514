package rest

// Budget is a hunt's storage budget: the memory that one copy of its document, notices and teams may take.
// The content of uploaded files has quotas of its own.
type Budget struct {
	Bytes     int64 `json:"bytes"`      // the budget
	UsedBytes int64 `json:"used_bytes"` // an estimate that includes indexes
	// Percent, from 0 to 100, is how much of its share the fullest partition uses. The largest teams
	// stop playing at 75, new teams are rejected at 90, and all play stops at 95.
	Percent int  `json:"percent"`
	Low     bool `json:"low"` // percent is at least 50, so an admin should raise the budget
}

// NewBudget is a request to set a hunt's storage budget.
type NewBudget struct {
	Bytes int64 `json:"bytes"` // from 1 MiB to 1 TiB
}
