package rest

import "cairn/fsm"

// The types of server-sent events, each with the type of its data.
const (
	EventHunt        = "hunt"        // HuntEvent
	EventLeaderboard = "leaderboard" // Leaderboard, with the top ten rows
	EventNotice      = "notice"      // Notice
	EventTeam        = "team"        // Event
	EventSubmission  = "submission"  // SubmissionEvent
	EventReset       = "reset"       // an empty object: events were omitted, so read everything again
)

// HuntEvent reports the current version of a hunt.
type HuntEvent struct {
	Version uint64 `json:"version"`
	State   string `json:"state" enum:"draft,open,paused,closed"`
}

// SubmissionEvent reports any team's submission to an organizer.
type SubmissionEvent struct {
	Team fsm.TeamID `json:"team"`
	Event
}

// NewNotice is an organizer's message. With Clue, it reaches the teams that have unlocked the
// clue, now or later. With Teams, it reaches only those.
type NewNotice struct {
	Text  string       `json:"text" doc:"Markdown."`
	Clue  fsm.ClueID   `json:"clue,omitempty"`
	Teams []fsm.TeamID `json:"teams,omitempty"`
}

// Notice is a message from the organizers. Only organizers see Teams.
type Notice struct {
	ID    string       `json:"id"`
	At    fsm.Time     `json:"at"`
	Text  string       `json:"text" doc:"Markdown."`
	Clue  fsm.ClueID   `json:"clue,omitempty"`
	Teams []fsm.TeamID `json:"teams,omitempty"`
}

// Notices lists the notices that the caller may see, oldest first.
type Notices struct {
	Notices []Notice `json:"notices"`
}

// History has the scores of the leading teams over time, in the order of the leaderboard.
type History struct {
	AsOf    *fsm.Time     `json:"as_of,omitempty"`
	History []TeamHistory `json:"history"`
}

// TeamHistory lists the changes of a team's score, oldest first. The score is 0 before the first
// point, and the last point has the score of the team's row.
type TeamHistory struct {
	Team   fsm.TeamID   `json:"team"`
	Name   string       `json:"name"`
	Points []ScorePoint `json:"points"`
}

// ScorePoint is a team's score from a point in time on.
type ScorePoint struct {
	At    fsm.Time `json:"at"`
	Score int64    `json:"score"`
}
