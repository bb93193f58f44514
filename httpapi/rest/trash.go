package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the trash.
var (
	TrashHunt = declare[HuntPath, None, TrashedHunt](Operation{
		ID: "trashHunt", Method: "POST", Path: huntPath + "/trash", Access: permission.Organize,
		Summary: "Move a hunt to the trash, from which it is deleted after seven days",
		Doc: "Until then it keeps its id, data and tokens. Its organizers can only restore, erase or delete it, and " +
			"read its retention. Its teams get `hunt_paused` for every request, and anyone else `not_found`. An " +
			"open hunt is paused. Repeating it has no effect.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.PreconditionFailed}, Fresh: true,
	})
	UntrashHunt = declare[HuntPath, None, Hunt](Operation{
		ID: "untrashHunt", Method: "POST", Path: huntPath + "/untrash", Access: permission.Organize,
		Summary: "Restore a hunt from the trash",
		Doc: "The hunt has its earlier state again. If that is open, its time in the trash is one of its pauses. " +
			"Repeating it has no effect.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.PreconditionFailed}, Fresh: true,
	})
	ListTrash = declare[Page, None, Trash](Operation{
		ID: "listTrash", Method: "GET", Path: "/v1/trash", Access: permission.Create,
		Summary: "List the hunts in the trash that the token organizes",
	})
)

// TrashedHunt is a hunt in the trash.
type TrashedHunt struct {
	ID        fsm.HuntID `json:"id"`            // no other hunt can take it meanwhile
	Title     string     `json:"title"`         // in the hunt's first language
	Run       int        `json:"run,omitempty"` // its number in its series; absent for a first run
	TrashedAt fsm.Time   `json:"trashed_at"`    // when it was moved to the trash
	DeleteAt  fsm.Time   `json:"delete_at"`     // the earliest time at which it is deleted
}

// Trash is a page of the hunts in the trash.
type Trash struct {
	Hunts []TrashedHunt `json:"hunts"` // in order of id
	// Pass it as page_token for the next page. It is absent on the last.
	NextPageToken string `json:"next_page_token,omitempty"`
}
