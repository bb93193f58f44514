package show

// Watch selects the first rows of the public leaderboard, including teams without a solve.
type Watch struct {
	Division string `json:"division,omitempty"` // absent for all teams
	Size     int    `json:"size"`               // the number of rows, at most 1,000; 0 watches none
}
