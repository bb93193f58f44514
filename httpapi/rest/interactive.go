package rest

import (
	"encoding/json"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// PageFilesPrefix begins the paths of the files of interactive clues. What follows it is a secret.
const PageFilesPrefix = "/sandbox/"

// Endpoints for interactive clues.
var (
	GetCluePage = declare[CluePagePath, None, CluePage](Operation{
		ID: "getCluePage", Method: "GET", Path: teamPath + "/clues/{clue}/page", Access: permission.Team,
		Summary: "Get the link to an interactive clue's page, and the team's state of it",
		Doc:     "It is not found until the team has the clue's task.",
	})
	SetPageState = declare[CluePagePath, PageState, PageState](Operation{
		ID: "setPageState", Method: "PUT", Path: teamPath + "/clues/{clue}/page/state", Access: permission.Team,
		Summary: "Replace the team's state of an interactive clue, unless it has changed",
		Doc: "Send the version that was read; any other is a conflict. The keys of the last 16 writes are " +
			"remembered, and a retry of one returns the current state.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.BudgetExceeded},
		Keyed:  true, MaxBody: 2 * MaxBody,
		Sample: `{"version": 0, "state": {"angle": 90}}`,
	})
	PreviewPage = declare[MediaPath, None, PageLink](Operation{
		ID: "previewPage", Method: "GET", Path: huntPath + "/media/{media}/page", Access: permission.Organize,
		Summary: "Get a link that shows an uploaded zip archive as an interactive page",
	})
)

// CluePagePath names a team's page of an interactive clue.
type CluePagePath struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
	Clue fsm.ClueID `path:"clue"` // the clue's id
}

// PageLink is the address of an interactive clue's files.
type PageLink struct {
	URL       string    `json:"url"`        // a path for a frame; it needs no token, so keep it secret
	ExpiresAt time.Time `json:"expires_at"` // in 3 to 6 hours
}

// PageState is what a team's phones share of an interactive clue.
type PageState struct {
	Version uint64          `json:"version"` // 0 without a state; each write raises it by some amount
	State   json.RawMessage `json:"state"`   // any JSON of up to 16 KiB; at first null
}

// CluePage is an interactive clue's page for one team.
type CluePage struct {
	PageLink
	PageState
}
