// Package rest defines the bodies of the REST API. The server, the Go client, the CLI and the
// OpenAPI document all use these types, so they cannot disagree. An absent value is omitted, never
// null; an empty list is [].
package rest

import (
	"encoding/json"

	"cairn/fsm"
)

// Problem is an RFC 9457 problem+json body.
type Problem struct {
	Type   string       `json:"type"`
	Title  string       `json:"title"`
	Status int          `json:"status"`
	Code   string       `json:"code"`
	Detail string       `json:"detail,omitempty"`
	Errors []FieldError `json:"errors,omitempty"`
	// RetryAfterMS is how many milliseconds to wait before a retry.
	RetryAfterMS int64 `json:"retry_after_ms,omitempty"`
	// AvailableAt is set for hint_not_available and skip_not_available, and NextAttemptAt for cooldown.
	AvailableAt   *fsm.Time `json:"available_at,omitempty"`
	NextAttemptAt *fsm.Time `json:"next_attempt_at,omitempty"`
}

// FieldError is an error or a warning about one part of a request.
type FieldError struct {
	Path   string `json:"path,omitempty"`
	Detail string `json:"detail"`
}

// Hunt is a hunt's public view. Rounds are those that every team has from the start,
// and none before it. Organizers get all rounds, and Document.
type Hunt struct {
	ID          fsm.HuntID      `json:"id"`
	Title       string          `json:"title"`
	Description string          `json:"description,omitempty"`
	State       string          `json:"state"`
	Reason      string          `json:"reason,omitempty"`
	Version     uint64          `json:"version"`
	Public      bool            `json:"public"`
	StartsAt    *fsm.Time       `json:"starts_at,omitempty"`
	EndsAt      *fsm.Time       `json:"ends_at,omitempty"`
	Ranking     []string        `json:"ranking"`
	Rounds      []Round         `json:"rounds"`
	Document    json.RawMessage `json:"document,omitempty"`
	// Warnings lists what the document does that its author may not expect, at most 100.
	// It is present only in the response to a create or an update.
	Warnings []FieldError `json:"warnings,omitzero"`

	URL          string     `json:"url,omitempty"`                        // of the player app; present if the node has a public URL
	Registration string     `json:"registration" enum:"closed,open,code"` // code: open with a registration code
	FinishClue   fsm.ClueID `json:"finish_clue,omitempty"`                // for organizers
	Clock        *Clock     `json:"clock,omitempty"`
	Map          *Map       `json:"map,omitempty"` // for teams and organizers
}

// Round is a round's public view.
type Round struct {
	ID    string `json:"id"`
	Title string `json:"title"`

	// The remaining fields are set only in a team's clue list.
	Description string `json:"description,omitempty"` // Markdown
	Total       int    `json:"total,omitempty"`       // the round's number of clues, locked ones too
	Solved      *int   `json:"solved,omitempty"`      // how many of them the team has solved or skipped
	Needed      int    `json:"needed,omitempty"`      // the next value of Solved that an at_least condition asks for, or the last
}

// Hunts is a page of hunts.
type Hunts struct {
	Hunts         []Hunt `json:"hunts"`
	NextPageToken string `json:"next_page_token,omitempty"`
}

// HuntState is a request to change a hunt's state.
type HuntState struct {
	State  string `json:"state" enum:"draft,open,paused,closed"`
	Reason string `json:"reason,omitempty"`
}

// NewTeam registers a team.
type NewTeam struct {
	ID       fsm.TeamID `json:"id,omitempty"`
	Name     string     `json:"name"`
	Kind     string     `json:"kind,omitempty" enum:"normal,test"`
	Division string     `json:"division,omitempty"`
	// Position, from 1, selects the team's order in rounds with order: spread. Only organizers
	// may set it. The default is the line number in a batch, and otherwise a hash of the id.
	Position uint32 `json:"position,omitempty"`
	// RegistrationCode is required of a team that registers itself if the hunt has one.
	RegistrationCode string `json:"registration_code,omitempty"`

	// StartsAt and TimeLimit, a Go duration, override the hunt's clock. Only organizers may set them.
	StartsAt  *fsm.Time `json:"starts_at,omitempty"`
	TimeLimit string    `json:"time_limit,omitempty"`
}

// TeamCreated is the response to NewTeam and to a token rotation. Token and the join code are
// absent when a self-registration is replayed after more than 10 minutes.
type TeamCreated struct {
	Team  Team   `json:"team"`
	Token string `json:"token,omitempty"`
}

// TeamLine is one result line of teams:batch. Results are in the order of the request.
type TeamLine struct {
	Team   *Team    `json:"team,omitempty"`
	Token  string   `json:"token,omitempty"`
	Status string   `json:"status,omitempty" enum:"created,exists"`
	Error  *Problem `json:"error,omitempty"`
}

// Team is a team. Clues is set only in the response for a single team, and Meta only for
// organizers.
type Team struct {
	ID         fsm.TeamID      `json:"id"`
	Name       string          `json:"name"`
	Kind       string          `json:"kind"`
	Status     string          `json:"status"`
	Division   string          `json:"division,omitempty"`
	Meta       json.RawMessage `json:"meta,omitempty"`
	Created    fsm.Time        `json:"created_at"`
	Score      int64           `json:"score"`
	Solves     uint32          `json:"solves"`
	FinishedAt *fsm.Time       `json:"finished_at,omitempty"`
	LastSolve  *fsm.Time       `json:"last_solve_at,omitempty"`
	Penalty    string          `json:"penalty,omitempty"` // total time penalty, as a Go duration
	Rank       int             `json:"rank,omitempty"`
	Clues      []TeamClue      `json:"clues,omitzero"`
	Route      []fsm.ClueID    `json:"route,omitempty"` // for organizers: the clues of all routes, in the team's order

	DivisionRank int `json:"division_rank,omitempty"` // with Rank, if the team has a division

	JoinCode  string     `json:"join_code,omitempty"`  // for the team itself and organizers
	StartsAt  *fsm.Time  `json:"starts_at,omitempty"`  // the team's own start, assigned or taken
	TimeLimit string     `json:"time_limit,omitempty"` // the team's own limit, as a Go duration
	Clock     *TeamClock `json:"clock,omitempty"`      // present in the response for a single team
}

// TeamClue is a team's state of one unlocked clue.
type TeamClue struct {
	ID            fsm.ClueID `json:"id"`
	State         string     `json:"state" enum:"unlocked,pending,solved,skipped,closed"`
	Attempts      uint32     `json:"attempts"`
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`
	HintsTaken    []string   `json:"hints_taken"`
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"`
}

// Teams is a page of teams.
type Teams struct {
	Teams         []Team `json:"teams"`
	NextPageToken string `json:"next_page_token,omitempty"`
}

// TeamPatch changes the fields that are present.
type TeamPatch struct {
	Name     *string          `json:"name,omitempty"`
	Kind     *string          `json:"kind,omitempty" enum:"normal,test"`
	Status   *string          `json:"status,omitempty" enum:"active,hidden,disqualified"`
	Division *string          `json:"division,omitempty"`
	Meta     *json.RawMessage `json:"meta,omitempty"`
	Reason   string           `json:"reason,omitempty"`

	// StartsAt, in RFC 3339, and TimeLimit, a Go duration, override the hunt's clock. An empty string removes the override.
	StartsAt  *string `json:"starts_at,omitempty"`
	TimeLimit *string `json:"time_limit,omitempty"`
}

// Clue is an unlocked clue as a team sees it.
type Clue struct {
	ID            fsm.ClueID `json:"id"`
	Round         string     `json:"round,omitempty"`
	Title         string     `json:"title"`
	Prompt        string     `json:"prompt,omitempty"`
	Solution      string     `json:"solution,omitempty"`
	Points        int64      `json:"points"`
	Attempts      uint32     `json:"attempts"`
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"` // the end of a running cooldown
	Hints         []Hint     `json:"hints"`

	State string `json:"state" enum:"open,pending,solved,skipped,closed"` // pending: a photo awaits a judge
	// Kinds lists the kinds of guess that the clue takes. A regex answer appears as text.
	Kinds        []string        `json:"kinds" enum:"text,number,choice,geo,coordinates,code,photo,staff"`
	Choices      []Choice        `json:"choices,omitempty"`
	Multiple     bool            `json:"multiple,omitempty"` // several choices may be selected
	Location     *Location       `json:"location,omitempty"`
	MaxAccuracyM float64         `json:"max_accuracy_m,omitempty"` // a less accurate position is poor_fix
	Parts        *Parts          `json:"parts,omitempty"`
	Files        []File          `json:"files,omitempty"`
	Tags         []string        `json:"tags,omitempty"`
	Meta         json.RawMessage `json:"meta,omitempty"`
	Finish       bool            `json:"finish,omitempty"` // solving it ends the team's play
	UnlockedAt   *fsm.Time       `json:"unlocked_at,omitempty"`
	ClosesAt     *fsm.Time       `json:"closes_at,omitempty"`
	Skip         *SkipOffer      `json:"skip,omitempty"`
	Accepted     []Guess         `json:"accepted,omitempty"` // the team's guesses that solved the clue or a part of it
}

// Hint is a hint of an unlocked clue. Cost and Penalty, a Go duration, are its current
// price. Text is present once it is taken.
type Hint struct {
	ID          string    `json:"id"`
	Cost        int64     `json:"cost"`
	Penalty     string    `json:"penalty,omitempty"`
	AvailableAt *fsm.Time `json:"available_at,omitempty"`
	Taken       bool      `json:"taken"`
	Text        string    `json:"text,omitempty"`
}

// Clues lists a team's unlocked clues, and the rounds that they belong to.
type Clues struct {
	Clues  []Clue  `json:"clues"`
	Rounds []Round `json:"rounds"`

	// NextChangeAt is the earliest time at which the list changes without an event, such as a timed unlock.
	NextChangeAt *fsm.Time `json:"next_change_at,omitempty"`
}

// NewSubmission is a guess: an Answer, a Media id, or a Position alone, which is a check-in.
// Beside an answer or a photo, Position only shows that the player is at the clue's location.
type NewSubmission struct {
	Clue   fsm.ClueID `json:"clue,omitempty"` // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"`
	Player string     `json:"player,omitempty"`

	Position  *Position `json:"position,omitempty"`
	Media     string    `json:"media,omitempty"`      // the id of an upload
	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when a guess that was queued offline was made

	// NoFinish is for a code without a clue. If the code would end the team's play, it is rejected
	// with would_finish and not recorded, so that the client can ask the player first.
	NoFinish bool `json:"no_finish,omitempty"`
}

// Submission is the result of a submission. Answer, Player, Position and Media
// appear in the history only. Clue is absent for a code that belongs to no unlocked clue.
type Submission struct {
	Submission    string       `json:"submission"`
	Key           string       `json:"key"`
	Verdict       string       `json:"verdict" enum:"correct,incorrect,nudge,duplicate,already_solved,partial,pending"`
	Clue          fsm.ClueID   `json:"clue,omitempty"`
	At            fsm.Time     `json:"at"`
	HuntVersion   uint64       `json:"hunt_version"`
	Points        int64        `json:"points"`
	Score         int64        `json:"score"`
	Solves        uint32       `json:"solves"`
	Attempts      uint32       `json:"attempts"`
	AttemptsLeft  *uint32      `json:"attempts_left,omitempty"`
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"`
	Reply         string       `json:"reply,omitempty"`
	Unlocked      []fsm.ClueID `json:"unlocked"`
	Ranked        bool         `json:"ranked"`
	Replayed      bool         `json:"replayed"`
	Answer        string       `json:"answer,omitempty"`
	Player        string       `json:"player,omitempty"`
	ClaimedAt     *fsm.Time    `json:"claimed_at,omitempty"` // present if the guess was on time only by its claim

	DistanceM float64   `json:"distance_m,omitempty"` // from a missed check-in to the clue's pin, if that is shown exactly
	Parts     *Parts    `json:"parts,omitempty"`
	Position  *Position `json:"position,omitempty"`
	Media     string    `json:"media,omitempty"`
}

// Submissions is a page of a team's history, newest first.
type Submissions struct {
	Submissions   []Submission `json:"submissions"`
	NextPageToken string       `json:"next_page_token,omitempty"`
}

// BatchLine is one line of submissions:batch.
type BatchLine struct {
	Key    string     `json:"key"`
	Team   fsm.TeamID `json:"team"`
	Clue   fsm.ClueID `json:"clue,omitempty"`
	Answer string     `json:"answer,omitempty"`
	At     *fsm.Time  `json:"at,omitempty"`

	Position *Position `json:"position,omitempty"`
	Media    string    `json:"media,omitempty"`
}

// BatchResult is one result line of submissions:batch: a Submission, or an error with the line's
// key.
type BatchResult struct {
	*Submission
	LineKey string   `json:"-"`
	Error   *Problem `json:"-"`
}

// Stats are the counts of a hunt's competing teams: test, hidden and disqualified
// teams are left out.
type Stats struct {
	Teams       int            `json:"teams"`
	Submissions map[string]int `json:"submissions"`
	Clues       []ClueStats    `json:"clues"`
}

// ClueStats are the counts of one clue.
type ClueStats struct {
	ID         fsm.ClueID  `json:"id"`
	Solved     int         `json:"solved"`
	Attempts   int         `json:"attempts"`
	FirstSolve *FirstSolve `json:"first_solve,omitempty"`
}

// FirstSolve is the earliest ranked solve of a clue.
type FirstSolve struct {
	Team fsm.TeamID `json:"team"`
	At   fsm.Time   `json:"at"`
}

// Leaderboard is a page of a hunt's leaderboard.
type Leaderboard struct {
	AsOf          *fsm.Time `json:"as_of,omitempty"`
	Frozen        bool      `json:"frozen"`
	Divisions     []string  `json:"divisions,omitempty"` // of all competing teams, sorted
	Leaderboard   []Row     `json:"leaderboard"`
	NextPageToken string    `json:"next_page_token,omitempty"`
}

// Row is one team on a leaderboard.
type Row struct {
	Rank       int        `json:"rank"`
	Team       fsm.TeamID `json:"team"`
	Name       string     `json:"name"`
	Score      int64      `json:"score"`
	Solves     uint32     `json:"solves"`
	FinishedAt *fsm.Time  `json:"finished_at,omitempty"`
	LastSolve  *fsm.Time  `json:"last_solve_at,omitempty"`

	Division string `json:"division,omitempty"`
	Elapsed  string `json:"elapsed,omitempty"` // a Go duration; present once the team has finished
}

// WhoAmI describes the token of the request.
type WhoAmI struct {
	Role      string     `json:"role" enum:"admin,organizer,team"`
	Hunt      fsm.HuntID `json:"hunt,omitempty"`
	Team      fsm.TeamID `json:"team,omitempty"`
	Player    string     `json:"player,omitempty"` // the name given when joining
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"`
}

// NewToken is a request to create a token. TTL is a Go duration; the default is no expiry for
// admin and organizer tokens, and 24h for join tokens.
type NewToken struct {
	Role string     `json:"role" enum:"admin,organizer,join"`
	Hunt fsm.HuntID `json:"hunt,omitempty"`
	TTL  string     `json:"ttl,omitempty"`
	Uses uint32     `json:"uses,omitempty"`
}

// Token is a token without its secret, which only TokenCreated carries.
type Token struct {
	ID        string     `json:"id"`
	Role      string     `json:"role"`
	Hunt      fsm.HuntID `json:"hunt,omitempty"`
	Created   fsm.Time   `json:"created_at"`
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"`
	UsesLeft  *uint32    `json:"uses_left,omitempty"`
}

// TokenCreated is the response to NewToken. The secret cannot be retrieved later.
type TokenCreated struct {
	Token
	Secret string `json:"token"`
}

// Tokens is a page of tokens.
type Tokens struct {
	Tokens        []Token `json:"tokens"`
	NextPageToken string  `json:"next_page_token,omitempty"`
}
