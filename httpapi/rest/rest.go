// Package rest defines the bodies of the REST API. The server, the Go client, the CLI and the
// OpenAPI document all use these types, so they cannot disagree. An absent value is omitted, never
// null; an empty list is [].
package rest

import (
	"encoding/json"

	"cairn/fsm"
)

// Beginnings of the details of problems for which the command line has its own advice.
const (
	DetailStarting       = "this node is starting: "
	DetailAdminElsewhere = "this node serves the administration of the cluster only at its --admin address; " +
		"use that address"
)

// Problem is an RFC 9457 problem+json body.
type Problem struct {
	Type          string       `json:"type"`                      // a URN that ends in the code
	Title         string       `json:"title"`                     // the code's meaning, in English
	Status        int          `json:"status"`                    // the response's HTTP status
	Code          string       `json:"code"`                      // the stable name of the error, which programs should test
	Detail        string       `json:"detail,omitempty"`          // what is wrong and what to do, in English
	Errors        []FieldError `json:"errors,omitempty"`          // for invalid: the fields that are wrong
	RetryAfterMS  int64        `json:"retry_after_ms,omitempty"`  // milliseconds to wait before a retry
	AvailableAt   *fsm.Time    `json:"available_at,omitempty"`    // for hint_not_available and skip_not_available: when the wait ends
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"` // for cooldown: when the wait ends
}

// FieldError is an error or a warning about one part of a request.
type FieldError struct {
	Path   string `json:"path,omitempty"` // the field, such as clues[2].points; absent for the request as a whole
	Detail string `json:"detail"`         // what is wrong and what to do
}

// Hunt is a hunt's public view. Rounds are those that every team has from the start,
// and none before it. Organizers get all rounds, and Document.
type Hunt struct {
	ID          fsm.HuntID      `json:"id"`                                       // chosen by the organizer
	Title       string          `json:"title"`                                    // the hunt's title, or else its id
	Description string          `json:"description,omitempty"`                    // Markdown
	State       string          `json:"state"`                                    // set by organizers; while it is open, the schedule decides whether teams can play
	Reason      string          `json:"reason,omitempty"`                         // for organizers: why the state was last changed
	Version     uint64          `json:"version"`                                  // increases with every edit and change of state
	Public      bool            `json:"public"`                                   // anyone may read this view and the leaderboard; false for a draft
	StartsAt    *fsm.Time       `json:"starts_at,omitempty"`                      // absent if the hunt has no scheduled start
	EndsAt      *fsm.Time       `json:"ends_at,omitempty"`                        // absent if the hunt has no scheduled end
	FreezeAt    *fsm.Time       `json:"freeze_at,omitempty"`                      // when the leaderboard is or was frozen; absent if no freeze is set, or an organizer has ended it
	Frozen      bool            `json:"frozen"`                                   // only organizers see the effect of play since freeze_at
	Dynamic     bool            `json:"dynamic,omitempty"`                        // a clue has a dynamic value or bonuses, so a score can change when another team solves it
	Ranking     []string        `json:"ranking"`                                  // the criteria that order the leaderboard, most significant first
	Rounds      []Round         `json:"rounds"`                                   // the rounds that the caller may know of
	Document    json.RawMessage `json:"document,omitempty" schema:"HuntDocument"` // for organizers: the whole hunt, with answers and generated codes
	Warnings    []FieldError    `json:"warnings,omitzero"`                        // after a create or an update: at most 100 things that the author may not expect

	URL          string     `json:"url,omitempty"`                        // the address of the player app; present if the node has a public URL
	Registration string     `json:"registration" enum:"closed,open,code"` // whether teams may register themselves; code means with a registration code
	Privacy      Privacy    `json:"privacy,omitzero"`                     // what to tell a player before joining
	Preview      bool       `json:"preview,omitempty"`                    // the hunt is private, and this view has only what its registration form needs
	FinishClue   fsm.ClueID `json:"finish_clue,omitempty"`                // for organizers: the clue whose solve is the finish
	Clock        *Clock     `json:"clock,omitempty"`                      // absent if teams have no clocks
	Map          *Map       `json:"map,omitempty"`                        // for teams and organizers
}

// Round is a round's public view.
type Round struct {
	ID    string `json:"id"`    // unique in the hunt
	Title string `json:"title"` // the round's title, or else its id

	Description string `json:"description,omitempty"` // in a clue list: Markdown
	Total       int    `json:"total,omitempty"`       // in a clue list: the round's number of clues, locked ones too
	Solved      *int   `json:"solved,omitempty"`      // in a clue list: how many of them the team has solved or skipped
	Needed      int    `json:"needed,omitempty"`      // in a clue list: the next value of Solved that an at_least condition asks for, or the last
}

// Hunts is a page of hunts.
type Hunts struct {
	Hunts         []Hunt `json:"hunts"`                     // in order of id
	NextPageToken string `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// HuntState is a request to change a hunt's state.
type HuntState struct {
	State  string `json:"state" enum:"draft,open,paused,closed"` // draft hides all clues, paused stops all clocks, and closed shows the solutions
	Reason string `json:"reason,omitempty"`                      // a note that only organizers see
}

// NewTeam registers a team.
type NewTeam struct {
	ID       fsm.TeamID `json:"id,omitempty"`                      // generated if absent; only organizers may set it
	Name     string     `json:"name"`                              // at most 200 characters; it need not be unique
	Kind     string     `json:"kind,omitempty" enum:"normal,test"` // a test team may play before the start and is never ranked; default normal
	Division string     `json:"division,omitempty"`                // teams of a division also have a leaderboard of their own
	// Position, from 1, selects the team's order in rounds with order: spread. Only organizers
	// may set it. The default is the line number in a batch, and otherwise a hash of the id.
	Position         uint32 `json:"position,omitempty"`
	RegistrationCode string `json:"registration_code,omitempty"` // required of a team that registers itself, if the hunt has one

	StartsAt  *fsm.Time `json:"starts_at,omitempty"`  // replaces the hunt's start for this team; only organizers may set it
	TimeLimit string    `json:"time_limit,omitempty"` // a duration that replaces the hunt's limit; only organizers may set it
}

// TeamCreated is the response to NewTeam and to a token rotation. Token and the join code are
// absent when a self-registration is replayed after more than 10 minutes.
type TeamCreated struct {
	Team  Team   `json:"team"`            // with its join code
	Token string `json:"token,omitempty"` // the team's bearer token
}

// TeamLine is one result line of teams:batch. Results are in the order of the request.
type TeamLine struct {
	Team   *Team    `json:"team,omitempty"`                         // absent after an error
	Token  string   `json:"token,omitempty"`                        // the team's bearer token
	Status string   `json:"status,omitempty" enum:"created,exists"` // whether this request or an earlier one created the team
	Error  *Problem `json:"error,omitempty"`                        // why the line failed
}

// Team is a team. Clues is set only in the response for a single team, and Meta only for
// organizers.
type Team struct {
	ID         fsm.TeamID      `json:"id"`                      // unique in the hunt
	Name       string          `json:"name"`                    // shown on the leaderboard
	Kind       string          `json:"kind"`                    // normal, or test for a team that is never ranked
	Status     string          `json:"status"`                  // active, hidden or disqualified; only active teams are ranked
	Division   string          `json:"division,omitempty"`      // absent if the team has none
	Meta       json.RawMessage `json:"meta,omitempty"`          // for organizers: a JSON object of their own
	Created    fsm.Time        `json:"created_at"`              // when the team registered
	Score      int64           `json:"score"`                   // points, after all costs, adjustments and penalties
	Solves     uint32          `json:"solves"`                  // the number of ranked solves
	FinishedAt *fsm.Time       `json:"finished_at,omitempty"`   // when it solved the finish clue
	LastSolve  *fsm.Time       `json:"last_solve_at,omitempty"` // the time of its latest ranked solve
	Penalty    string          `json:"penalty,omitempty"`       // the total time penalty, as a duration
	Rank       int             `json:"rank,omitempty"`          // from 1; present with ?rank=true if the team is on the leaderboard
	Clues      []TeamClue      `json:"clues,omitzero"`          // its unlocked clues; absent in lists
	Route      []fsm.ClueID    `json:"route,omitempty"`         // for organizers: the clues of all routes, in the team's order

	DivisionRank int `json:"division_rank,omitempty"` // its rank in its division; present with Rank

	JoinCode  string     `json:"join_code,omitempty"`  // for the team and organizers: signs a player in
	StartsAt  *fsm.Time  `json:"starts_at,omitempty"`  // the team's own start, assigned or taken
	TimeLimit string     `json:"time_limit,omitempty"` // the team's own limit, as a duration
	Clock     *TeamClock `json:"clock,omitempty"`      // absent in lists
}

// TeamClue is a team's state of one unlocked clue.
type TeamClue struct {
	ID            fsm.ClueID `json:"id"`                                                  // the clue's id
	State         string     `json:"state" enum:"unlocked,pending,solved,skipped,closed"` // pending means that a photo awaits a judge
	Attempts      uint32     `json:"attempts"`                                            // incorrect answers so far
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`                             // absent if attempts are unlimited
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`                                 // absent until the team has solved it
	HintsTaken    []string   `json:"hints_taken"`                                         // the ids of the hints that the team has
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"`                           // the end of a running cooldown
}

// Teams is a page of teams.
type Teams struct {
	Teams         []Team `json:"teams"`                     // in order of id
	NextPageToken string `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// TeamPatch changes the fields that are present.
type TeamPatch struct {
	Name     *string          `json:"name,omitempty"`                                     // at most 200 characters
	Kind     *string          `json:"kind,omitempty" enum:"normal,test"`                  // a test team is never ranked
	Status   *string          `json:"status,omitempty" enum:"active,hidden,disqualified"` // a hidden team plays unranked, and a disqualified one cannot play
	Division *string          `json:"division,omitempty"`                                 // an empty string removes it
	Meta     *json.RawMessage `json:"meta,omitempty"`                                     // a JSON object that only organizers see
	Reason   string           `json:"reason,omitempty"`                                   // shown in the team's timeline

	StartsAt  *string `json:"starts_at,omitempty"`  // the team's own start, in RFC 3339; an empty string removes it
	TimeLimit *string `json:"time_limit,omitempty"` // the team's own limit, as a duration; an empty string removes it
}

// Clue is an unlocked clue as a team sees it.
type Clue struct {
	ID            fsm.ClueID `json:"id"`                        // unique in the hunt
	Round         string     `json:"round,omitempty"`           // the id of its round
	Title         string     `json:"title"`                     // the clue's title, or else its id
	Prompt        string     `json:"prompt,omitempty"`          // Markdown
	Solution      string     `json:"solution,omitempty"`        // Markdown; present once the hunt is closed
	Points        int64      `json:"points"`                    // the clue's initial value
	Value         int64      `json:"value"`                     // what it is worth now, to every team that has solved it
	Solved        int        `json:"solved"`                    // the number of competing teams with a ranked solve; at most 2 s old, or as of the freeze
	Bonus         int64      `json:"bonus,omitempty"`           // what this team has earned on top of value, as one of the first to solve it
	FirstSolves   []int64    `json:"first_solves,omitempty"`    // the bonuses of the first, second and further teams to solve it
	Attempts      uint32     `json:"attempts"`                  // incorrect answers so far
	AttemptsLeft  *uint32    `json:"attempts_left,omitempty"`   // absent if attempts are unlimited
	SolvedAt      *fsm.Time  `json:"solved_at,omitempty"`       // absent until the team has solved it
	NextAttemptAt *fsm.Time  `json:"next_attempt_at,omitempty"` // the end of a running cooldown
	Hints         []Hint     `json:"hints"`                     // taken or not

	State string `json:"state" enum:"open,pending,solved,skipped,closed"` // pending means that a photo awaits a judge
	// Kinds lists the kinds of guess that the clue takes. A regex answer appears as text.
	Kinds        []string        `json:"kinds" enum:"text,number,choice,geo,coordinates,code,photo,staff"`
	Choices      []Choice        `json:"choices,omitempty"`        // the options of a multiple-choice clue
	Multiple     bool            `json:"multiple,omitempty"`       // several choices may be selected
	Location     *Location       `json:"location,omitempty"`       // absent if the clue has no place
	MaxAccuracyM float64         `json:"max_accuracy_m,omitempty"` // a position that is less accurate, in meters, gets poor_fix
	Parts        *Parts          `json:"parts,omitempty"`          // present if the clue needs several answers
	Files        []File          `json:"files,omitempty"`          // downloads
	Tags         []string        `json:"tags,omitempty"`           // labels, such as a category
	Meta         json.RawMessage `json:"meta,omitempty"`           // any JSON, for the organizer's own apps
	Finish       bool            `json:"finish,omitempty"`         // solving it ends the team's play
	UnlockedAt   *fsm.Time       `json:"unlocked_at,omitempty"`    // when the team got the clue
	ClosesAt     *fsm.Time       `json:"closes_at,omitempty"`      // from then on, guesses get clue_closed
	Skip         *SkipOffer      `json:"skip,omitempty"`           // present while the clue can be given up
	Accepted     []Guess         `json:"accepted,omitempty"`       // the team's guesses that solved the clue or a part of it
}

// Hint is a hint of an unlocked clue. Cost and Penalty, a duration, are its current
// price. Text is present once it is taken.
type Hint struct {
	ID          string    `json:"id"`                     // unique in the clue
	Cost        int64     `json:"cost"`                   // its current price in points
	Penalty     string    `json:"penalty,omitempty"`      // its current price in time, as a duration
	AvailableAt *fsm.Time `json:"available_at,omitempty"` // it cannot be taken earlier
	Taken       bool      `json:"taken"`                  // the team has it
	Text        string    `json:"text,omitempty"`         // Markdown; present once it is taken
}

// Clues lists a team's unlocked clues, and the rounds that they belong to.
type Clues struct {
	Clues  []Clue  `json:"clues"`  // in the team's order
	Rounds []Round `json:"rounds"` // those that the clues belong to

	// NextChangeAt is the earliest time at which the list changes without an event, such as a timed unlock.
	NextChangeAt *fsm.Time `json:"next_change_at,omitempty"`
}

// NewSubmission is a guess: an Answer, a Media id, or a Position alone, which is a check-in.
// Beside an answer or a photo, Position only shows that the player is at the clue's location.
type NewSubmission struct {
	Clue   fsm.ClueID `json:"clue,omitempty"`   // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"` // text, a number, coordinates, a code, or comma-separated ids of choices; at most 1,000 characters
	Player string     `json:"player,omitempty"` // who sent it; the default is the name given when joining

	Position  *Position `json:"position,omitempty"`   // where the phone is
	Media     string    `json:"media,omitempty"`      // the id of an uploaded photo
	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when a guess that was queued offline was made

	// NoFinish is for a code without a clue. If the code would end the team's play, it is rejected
	// with would_finish and not recorded, so that the client can ask the player first.
	NoFinish bool `json:"no_finish,omitempty"`
}

// Submission is the result of a submission. Answer, Player, Position and Media
// appear in the history only. Clue is absent for a code that belongs to no unlocked clue.
type Submission struct {
	Submission    string       `json:"submission"`                                                                      // its number among the team's submissions, from 1, in decimal
	Key           string       `json:"key"`                                                                             // its idempotency key
	Verdict       string       `json:"verdict" enum:"correct,incorrect,nudge,duplicate,already_solved,partial,pending"` // only incorrect spends an attempt; partial found one of several parts, and pending awaits a judge
	Clue          fsm.ClueID   `json:"clue,omitempty"`                                                                  // absent for a code that belongs to no unlocked clue
	At            fsm.Time     `json:"at"`                                                                              // when it was recorded, or the time given by an import
	HuntVersion   uint64       `json:"hunt_version"`                                                                    // the version that judged it
	Points        int64        `json:"points"`                                                                          // earned by this submission
	Score         int64        `json:"score"`                                                                           // the team's score afterwards
	Solves        uint32       `json:"solves"`                                                                          // the team's ranked solves afterwards
	Attempts      uint32       `json:"attempts"`                                                                        // the team's incorrect answers to the clue afterwards
	AttemptsLeft  *uint32      `json:"attempts_left,omitempty"`                                                         // absent if attempts are unlimited
	NextAttemptAt *fsm.Time    `json:"next_attempt_at,omitempty"`                                                       // the end of the cooldown that it started
	Reply         string       `json:"reply,omitempty"`                                                                 // the organizer's text for the answer or nudge that matched
	Unlocked      []fsm.ClueID `json:"unlocked"`                                                                        // the clues that it unlocked
	Ranked        bool         `json:"ranked"`                                                                          // false after the end, and for a test team
	Replayed      bool         `json:"replayed"`                                                                        // this is the stored response to an earlier request with the same key
	Answer        string       `json:"answer,omitempty"`                                                                // in lists: the text as sent
	Player        string       `json:"player,omitempty"`                                                                // in lists: who sent it
	ClaimedAt     *fsm.Time    `json:"claimed_at,omitempty"`                                                            // present if the guess was on time only by its claim

	DistanceM float64   `json:"distance_m,omitempty"` // meters from a missed check-in to the clue's pin, if that is shown exactly
	Parts     *Parts    `json:"parts,omitempty"`      // present if the clue needs several answers
	Position  *Position `json:"position,omitempty"`   // in lists: the position as sent
	Media     string    `json:"media,omitempty"`      // in lists: the id of the photo
}

// Submissions is a page of a team's history, newest first.
type Submissions struct {
	Submissions   []Submission `json:"submissions"`               // newest first
	NextPageToken string       `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// BatchLine is one line of submissions:batch.
type BatchLine struct {
	Key    string     `json:"key"`              // the line's idempotency key
	Team   fsm.TeamID `json:"team"`             // the team's id
	Clue   fsm.ClueID `json:"clue,omitempty"`   // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"` // as in a single submission
	At     *fsm.Time  `json:"at,omitempty"`     // the time to record: in the past, and not before the team's last event

	Position *Position `json:"position,omitempty"` // where the phone was
	Media    string    `json:"media,omitempty"`    // the id of an uploaded photo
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
	Teams       int            `json:"teams"`       // the number of competing teams
	Submissions map[string]int `json:"submissions"` // counts by verdict
	Clues       []ClueStats    `json:"clues"`       // in the hunt's order, followed by removed clues
}

// ClueStats are the counts of one clue.
type ClueStats struct {
	ID         fsm.ClueID  `json:"id"`                    // the clue's id
	Value      int64       `json:"value"`                 // what it is worth now; 0 if it has been removed from the hunt
	Solved     int         `json:"solved"`                // the number of competing teams with a ranked solve
	Attempts   int         `json:"attempts"`              // incorrect answers of all teams
	FirstSolve *FirstSolve `json:"first_solve,omitempty"` // absent until there is a ranked solve
}

// FirstSolve is the earliest ranked solve of a clue.
type FirstSolve struct {
	Team fsm.TeamID `json:"team"` // the team's id; the smaller one wins a tie
	At   fsm.Time   `json:"at"`   // the time of the solve
}

// Leaderboard is a page of a hunt's leaderboard.
type Leaderboard struct {
	AsOf          *fsm.Time `json:"as_of,omitempty"`           // the time of the newest event counted
	Frozen        bool      `json:"frozen"`                    // play after the hunt's freeze_at is left out
	Divisions     []string  `json:"divisions,omitempty"`       // those of all competing teams, sorted
	Leaderboard   []Row     `json:"leaderboard"`               // by rank, then by team id
	NextPageToken string    `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// Row is one team on a leaderboard.
type Row struct {
	Rank       int        `json:"rank"`                    // from 1; tied teams share a rank, as in 1, 1, 3
	Team       fsm.TeamID `json:"team"`                    // the team's id
	Name       string     `json:"name"`                    // the team's name
	Score      int64      `json:"score"`                   // points, after all costs, adjustments and penalties
	Solves     uint32     `json:"solves"`                  // the number of ranked solves
	FinishedAt *fsm.Time  `json:"finished_at,omitempty"`   // when it solved the finish clue
	LastSolve  *fsm.Time  `json:"last_solve_at,omitempty"` // the time of its latest ranked solve

	Division string `json:"division,omitempty"` // absent if the team has none
	Elapsed  string `json:"elapsed,omitempty"`  // a duration; present once the team has finished
}

// WhoAmI describes the token of the request.
type WhoAmI struct {
	Role      string     `json:"role" enum:"admin,organizer,judge,display,team"` // what the token may do
	Hunt      fsm.HuntID `json:"hunt,omitempty"`                                 // absent if the token is for all hunts
	Team      fsm.TeamID `json:"team,omitempty"`                                 // the id of a team token's team
	Player    string     `json:"player,omitempty"`                               // the name given when joining
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"`                           // absent if the token does not expire

	Name    string `json:"name,omitempty"`     // the name of a judge or display
	TokenID string `json:"token_id,omitempty"` // the id under which the token is listed; absent for a team
	// Proof is derived from the request's Cairn-Session-Key. As the query parameter proof, it replaces
	// that header in a link to a download. It grants nothing without the session's cookie.
	Proof string `json:"proof,omitempty"`
}

// NewToken is a request to create a token. TTL is a duration; the default is no expiry for
// admin and organizer tokens, and 24h for join tokens.
type NewToken struct {
	Role string     `json:"role" enum:"admin,organizer,judge,display,join"` // a join token admits a node to the cluster
	Hunt fsm.HuntID `json:"hunt,omitempty"`                                 // restricts the token to one hunt
	TTL  string     `json:"ttl,omitempty"`                                  // a duration; the default is 24h for a join token, and otherwise no expiry
	Uses uint32     `json:"uses,omitempty"`                                 // how many nodes a join token admits; unlimited if absent
}

// Token is a token without its secret, which only TokenCreated carries.
type Token struct {
	ID        string     `json:"id"`                   // identifies the token, to revoke it
	Role      string     `json:"role"`                 // what the token may do
	Hunt      fsm.HuntID `json:"hunt,omitempty"`       // absent if the token is for all hunts
	Created   fsm.Time   `json:"created_at"`           // when it was issued
	ExpiresAt *fsm.Time  `json:"expires_at,omitempty"` // absent if the token does not expire
	UsesLeft  *uint32    `json:"uses_left,omitempty"`  // absent if its uses are unlimited

	Name    string `json:"name,omitempty"`     // the name of a judge or display
	FromKey bool   `json:"from_key,omitempty"` // created with a node's data directory, directly or through other tokens

	CreatedBy  string      `json:"created_by,omitempty"` // of a judge or display: the id of the token that it ends with
	Dependents *Dependents `json:"dependents,omitempty"` // in the list of all tokens; absent if there are none
}

// TokenCreated is the response to NewToken. The secret cannot be retrieved later.
type TokenCreated struct {
	Token
	Secret string `json:"token"` // the bearer token itself
}

// Tokens is a page of tokens.
type Tokens struct {
	Tokens        []Token `json:"tokens"`                    // in order of id
	NextPageToken string  `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}
