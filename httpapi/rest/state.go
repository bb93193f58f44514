package rest

import (
	"encoding/json"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
)

// Endpoints that keep a client's copy of a team's state current.
var (
	OpenSocket = declare[StateParams, None, Raw](Operation{
		ID: "openSocket", Method: "GET", Path: teamPath + "/socket", Access: permission.Team,
		Summary: "Follow a team's state and submit guesses on a WebSocket",
		Doc: "The server sends a ServerMessage as soon as it has read the state, after each change, and at least " +
			"every 15 s. The client may send ClientMessages of up to 20 KiB, which are handled in order and count " +
			"as requests. A browser's cookie is accepted only from the server's own origin.",
		Statuses: []int{101}, Media: "application/json",
		Sends: ServerMessage{}, Receives: ClientMessage{},
		Localized: true,
	})
	AwaitChanges = declare[StateParams, None, Changes](Operation{
		ID: "awaitChanges", Method: "GET", Path: teamPath + "/changes", Access: permission.Play,
		Summary: "Wait for the changes of a team's state",
		Doc: "For clients that cannot open a WebSocket. It responds once the state differs from `version`, or " +
			"after 20 s with that version alone.",
		Localized: true,
	})
)

// MaxMessage is the size of the largest ClientMessage, in bytes. A larger one closes the socket.
const MaxMessage = MaxBody + 4<<10

// MaxWatched is the largest Watch.Size.
const MaxWatched = 1000

// StateParams are the parameters of OpenSocket and AwaitChanges.
type StateParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
	// The version of the client's copy, from any node. Without a usable one, the first changes have everything.
	Version string `query:"version"`
}

// Changes turn a client's copy of a team's state into a later one. An absent field has not changed.
type Changes struct {
	Version string `json:"version,omitempty"` // opaque; identifies the copy afterwards. It may be absent with More
	More    bool   `json:"more,omitempty"`    // further changes follow; do not show the copy until they have

	Hunt *Hunt `json:"hunt,omitempty"` // replaces the hunt
	Team *Team `json:"team,omitempty"` // replaces the team; it has no clues and no rank
	Sections
	Clues     []Clue       `json:"clues,omitempty"`     // adds or replaces these clues; solved is 0 unless the hunt is dynamic
	Values    []ClueValue  `json:"values,omitempty"`    // replaces two fields of these clues
	ClueIDs   []fsm.ClueID `json:"clue_ids,omitzero"`   // all clues, in the team's order; drop the others
	Notices   []Notice     `json:"notices,omitempty"`   // adds or replaces these notices
	NoticeIDs []string     `json:"notice_ids,omitzero"` // all notices, oldest first; drop the others
	Timeline  []Event      `json:"timeline,omitempty"`  // replaces the entries from the seq of its first one on

	Intro  *string `json:"intro,omitempty"`  // replaces the intro, as in Clues; empty if there is none
	Ending *string `json:"ending,omitempty"` // replaces the ending likewise
}

// ClueValue is what the solves of other teams change of a clue.
type ClueValue = show.ClueValue

// ServerMessage is a text message from the server. It has at most one field: an empty one shows that the
// connection works. Ignore fields that you do not know.
type ServerMessage struct {
	State       *Changes            `json:"state,omitempty"`       // changes of the team's state
	Leaderboard *LeaderboardChanges `json:"leaderboard,omitempty"` // changes of the leaderboard that is watched
	Outdated    *OutdatedEvent      `json:"outdated,omitempty"`    // it is unavailable until the next changes
	Result      *SubmitResult       `json:"result,omitempty"`      // the response to a submit
	Error       *Problem            `json:"error,omitempty"`       // why the server now closes the socket
	// Another node leads the team, and this value of the cookie cairn_node selects it. It is only advice: a new socket
	// with that cookie saves each guess a hop, if a load balancer follows the cookie. It is repeated while it holds.
	Leader string `json:"leader,omitempty"`
}

// ClientMessage is a text message from the client, with one of these fields.
type ClientMessage struct {
	Submit *Submit `json:"submit,omitempty"` // submits a guess, as submitGuess does
	Watch  *Watch  `json:"watch,omitempty"`  // replaces the leaderboard that is watched; at first none is
}

// Submit is a guess on a socket. It may be retried with the same key on any socket, or by submitGuess.
type Submit struct {
	Key   string          `json:"key"`   // the Idempotency-Key
	Guess json.RawMessage `json:"guess"` // a NewSubmission
}

// SubmitResult is the response to a Submit, with a submission or a problem.
type SubmitResult struct {
	Key        string      `json:"key"`                  // of the Submit
	Submission *Submission `json:"submission,omitempty"` // the verdict
	Problem    *Problem    `json:"problem,omitempty"`    // the error
}

// LeaderboardChanges are the changes of a watched leaderboard. The first ones after a Watch have all rows.
type LeaderboardChanges struct {
	Watch        Watch        `json:"watch"`                   // which leaderboard this is
	Frozen       bool         `json:"frozen,omitempty"`        // as in Leaderboard
	Divisions    []string     `json:"divisions,omitempty"`     // as in Leaderboard
	Truncated    bool         `json:"truncated,omitempty"`     // it has further rows
	Rank         int          `json:"rank,omitempty"`          // of the socket's team, if it is listed
	DivisionRank int          `json:"division_rank,omitempty"` // its rank in its division
	Rows         []Row        `json:"rows,omitempty"`          // adds or replaces these rows
	Teams        []fsm.TeamID `json:"teams,omitzero"`          // all rows in order, if that or a rank has changed; drop the others
	Ranks        []int        `json:"ranks,omitzero"`          // the rank of each of Teams; 0 for a row with a status
}
