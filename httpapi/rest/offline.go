package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for offline play.
var (
	GetPack = declare[TeamPath, None, Pack](Operation{
		ID: "getPack", Method: "GET", Path: teamPath + "/pack", Access: permission.Team,
		Summary: "Download the encrypted clues with which a team plays offline",
		Doc: "A team can get its pack before the start, but not while the hunt is a draft. A hunt without " +
			"`offline` has no packs. While the hunt is being prepared the error is `overloaded`, and each retry " +
			"continues the work.",
		Errors:   []fsm.Kind{fsm.HuntNotOpen, fsm.TooLarge},
		Statuses: cacheable, Headers: []string{"If-None-Match"},
		Localized: true,
	})
	GetCheckpoint = declare[TeamPath, None, Checkpoint](Operation{
		ID: "getCheckpoint", Method: "GET", Path: teamPath + "/checkpoint", Access: permission.Team,
		Summary:   "Get the state from which a team's offline play continues",
		Doc:       "It has the keys of what the team may see, so before the start it opens no clue.",
		Errors:    []fsm.Kind{fsm.HuntNotOpen, fsm.TooLarge},
		Localized: true,
	})
	DownloadPackFile = declare[PackFilePath, None, Raw](Operation{
		ID: "downloadPackFile", Method: "GET", Path: teamPath + "/pack/files/{file}", Access: permission.Team,
		Summary:  "Download an encrypted file of a pack",
		Errors:   []fsm.Kind{fsm.HuntNotOpen, fsm.TooLarge},
		Statuses: ranged, Headers: []string{"Range", "If-None-Match"}, Media: "application/octet-stream",
	})
	ConfirmPack = declare[TeamPath, PackReceipt, None](Operation{
		ID: "confirmPack", Method: "PUT", Path: teamPath + "/pack/receipt", Access: permission.Team,
		Summary:    "Report that a phone has stored a pack and its files; repeating it has no effect",
		Doc:        "Organizers see it as the team's `pack`. A pack that has been replaced is a conflict.",
		Errors:     []fsm.Kind{fsm.HuntNotOpen, fsm.Conflict, fsm.BudgetExceeded},
		Idempotent: true,
		Sample:     `{"pack": "$pack"}`,
	})
)

// PackFilePath names a file of a pack.
type PackFilePath struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
	// The name of a file in the pack.
	File string `path:"file"`
}

// Pack is a hunt's content in one language, encrypted for one team.
type Pack struct {
	ID    string     `json:"id"`    // opaque, and also the ETag; an edit changes it, but a pause does not
	Data  string     `json:"data"`  // in base64; in an internal format of the player app
	Files []PackFile `json:"files"` // in order of name
}

// PackFile is an encrypted picture, recording or other file.
type PackFile struct {
	Name string `json:"name"` // opaque; the same name always has the same bytes, also in later packs
	Size int64  `json:"size"` // bytes to download
}

// Checkpoint is a team's state with the keys that it has earned.
type Checkpoint struct {
	Pack    string `json:"pack"`    // the id of the pack that it belongs to
	Data    string `json:"data"`    // in base64; in an internal format of the player app
	Contact string `json:"contact"` // proves when the phone was last online; send it with the actions that it queues
}

// PackReceipt reports a complete download.
type PackReceipt struct {
	Pack string `json:"pack"` // the pack's id
}
