package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Endpoints for events and notices.
var (
	StreamEvents = declare[EventsParams, None, Raw](Operation{
		ID: "streamEvents", Method: "GET", Path: huntPath + "/events", Access: permission.Read,
		Summary: "Stream server-sent events",
		Doc: `A comment is sent at once and every 15 s.

| event | data | sent to |
|---|---|---|
| hunt | HuntEvent | everyone |
| leaderboard | Leaderboard, with the top ten rows | everyone |
| outdated | OutdatedEvent | everyone |
| notice | Notice | its recipients |
| reset | ResetEvent: events were omitted, so read the state again | everyone |
| team | Event, for each entry of the timeline | the team |
| submission | SubmissionEvent | organizers |
| progress | ProgressEvent | organizers; for a prize also judges, except during a freeze |
| inbox | InboxEvent | judges and organizers |`,
		Headers: []string{"Last-Event-ID"}, Media: "text/event-stream",
		Events: map[string]any{
			EventHunt:        HuntEvent{},
			EventLeaderboard: Leaderboard{},
			EventOutdated:    OutdatedEvent{},
			EventNotice:      Notice{},
			EventReset:       ResetEvent{},
			EventTeam:        Event{},
			EventSubmission:  SubmissionEvent{},
			EventProgress:    ProgressEvent{},
			EventInbox:       InboxEvent{},
		},
		BigScreen: true,
	})
	SendNotice = declare[HuntPath, NewNotice, Notice](Operation{
		ID: "sendNotice", Method: "POST", Path: huntPath + "/notices", Access: permission.Organize,
		Summary:  "Send a notice to all teams, to some, or to those that have a clue",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.BudgetExceeded},
		Statuses: createdOnce, Keyed: true, MaxBody: maxNoticeBody, Fresh: true,
		Sample: `{"text": "Lunch is at the **harbor** at noon."}`,
	})
	ListNotices = declare[HuntPath, None, Notices](Operation{
		ID: "listNotices", Method: "GET", Path: huntPath + "/notices", Access: permission.Read,
		Summary: "List the notices that the caller may see, oldest first",
		Fresh:   true,
	})
)

// EventsParams are the parameters of StreamEvents.
type EventsParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Used if the header Last-Event-ID is absent.
	LastEventID string `query:"last_event_id"`
	View        string `query:"view"`
}

// The types of server-sent events, each with the type of its data.
const (
	EventHunt        = "hunt"        // HuntEvent
	EventLeaderboard = "leaderboard" // Leaderboard, with the top ten rows
	EventOutdated    = "outdated"    // OutdatedEvent
	EventNotice      = "notice"      // Notice
	EventTeam        = "team"        // Event
	EventSubmission  = "submission"  // SubmissionEvent
	EventProgress    = "progress"    // ProgressEvent
	EventInbox       = "inbox"       // InboxEvent
	EventReset       = "reset"       // ResetEvent
)

// HuntEvent reports the current version of a hunt.
type HuntEvent struct {
	Version uint64 `json:"version"`                               // read the hunt again if this is new
	State   string `json:"state" enum:"draft,open,paused,closed"` // the hunt's state
	Frozen  bool   `json:"frozen,omitempty"`                      // as in Hunt; it can change without a new version
}

// OutdatedEvent reports that the leaderboard cannot be computed, because a partition of the hunt is down. A
// leaderboard event follows once it can.
type OutdatedEvent struct {
	Since fsm.Time `json:"since"` // the last leaderboard lacks what has happened since this time
}

// ResetEvent reports that events were omitted, so that the client must read the state again. While a hunt with over
// 64 teams has more than 200 changes a second, staff get a reset every few seconds instead of an event for each change.
type ResetEvent struct {
	Types []string `json:"types,omitempty"` // it stands only for events of these types; absent if it stands for any
}

// SubmissionEvent reports any team's submission to an organizer.
type SubmissionEvent struct {
	Team fsm.TeamID `json:"team"` // the team's id
	Event
}

// ProgressEvent reports to an organizer that a team has changed: it has registered, joined, started or played, or
// staff have changed it. In a burst, one event may stand for the changes of several teams.
type ProgressEvent struct {
	Team fsm.TeamID `json:"team,omitempty"` // the team's id; absent if several teams or a prize have changed
	// Clue is present if the change is a guess that has left this clue open. The team's progress then differs only in
	// attempts.
	Clue     fsm.ClueID `json:"clue,omitempty"`
	Attempts uint32     `json:"attempts,omitempty"` // with clue: the team's incorrect answers to it so far
}

// NewNotice is an organizer's message. With Clue, it reaches the teams that have unlocked the
// clue, now or later. With Teams, it reaches only those.
type NewNotice struct {
	Text  string       `json:"text"`            // Markdown
	Clue  fsm.ClueID   `json:"clue,omitempty"`  // send it only to teams that have this clue, now or later
	Teams []fsm.TeamID `json:"teams,omitempty"` // send it only to these teams
}

// Notice is a message from the organizers. Only organizers see Teams.
type Notice struct {
	ID    string       `json:"id"`              // unique in the hunt
	At    fsm.Time     `json:"at"`              // when it was sent
	Text  string       `json:"text"`            // Markdown
	Clue  fsm.ClueID   `json:"clue,omitempty"`  // the clue that it is about
	Teams []fsm.TeamID `json:"teams,omitempty"` // for organizers: its recipients, unless it is for all teams
}

// Notices lists the notices that the caller may see, oldest first.
type Notices struct {
	Notices []Notice `json:"notices"` // oldest first
}

// History has the scores of the leading teams over time, in the order of the leaderboard.
type History struct {
	AsOf    *fsm.Time     `json:"as_of,omitempty"` // the time of the newest event counted
	Frozen  bool          `json:"frozen"`          // play after the hunt's freeze_at is left out
	History []TeamHistory `json:"history"`         // in the order of the leaderboard
	// Approximate is set if the teams' scores could not be read in time. A team's last point then stands for all of its
	// recent changes.
	Approximate bool `json:"approximate,omitempty"`
}

// TeamHistory lists the changes of a team's score, oldest first. The score is 0 before the first
// point, and the last point has the score of the team's row.
type TeamHistory struct {
	Team   fsm.TeamID   `json:"team"`   // the team's id
	Name   string       `json:"name"`   // the team's name
	Points []ScorePoint `json:"points"` // oldest first
}

// ScorePoint is a team's score from a point in time on.
type ScorePoint = view.ScorePoint
