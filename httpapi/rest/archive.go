package rest

import (
	"io"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Endpoints for archives and erasure.
var (
	ExportHunt = declare[ExportParams, None, Raw](Operation{
		ID: "exportHunt", Method: "GET", Path: huntPath + "/export", Access: permission.Organize,
		Summary: "Download a hunt as an archive",
		Doc: "The zip archive has the hunt file, with its answers, and the files that it refers to. With " +
			"`results=true` it also has the teams, their events and photos, even hidden ones, and the pauses, " +
			"but no tokens or join codes. Teams are read one after another, so pause or close the hunt to get the " +
			"results of one instant.",
		Media: "application/zip", Fresh: true,
		Errors: []fsm.Kind{fsm.TooLarge},
	})
	ImportArchive = declare[ImportArchiveParams, *io.SectionReader, ArchiveImport](Operation{
		ID: "importArchive", Method: "POST", Path: "/v1/archives", Access: permission.Create,
		Summary: "Create a hunt from an archive",
		Doc: "The body is an archive from `exportHunt`. With `results=true`, its results are imported too, as by " +
			"`importResults`. Repeating the request completes an interrupted one, and otherwise has no effect.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.TooLarge, fsm.BudgetExceeded},
		Statuses: createdOnce, Idempotent: true,
		Sample: "$archive",
	})
	ImportResults = declare[HuntPath, *io.SectionReader, ArchiveImport](Operation{
		ID: "importResults", Method: "POST", Path: huntPath + "/results", Access: permission.Organize,
		Summary: "Import the results of an archive",
		Doc: "The body is an archive from `exportHunt` with `results=true`. Its teams are created with their " +
			"recorded events, which are not judged again, and with new tokens and join codes. A hunt without " +
			"teams also takes the archive's state, pauses and freeze. Repeating the request completes an " +
			"interrupted one. It is a conflict if a team exists with other events.",
		Errors:     []fsm.Kind{fsm.Conflict, fsm.TooLarge, fsm.BudgetExceeded},
		Idempotent: true, Fresh: true,
		Sample: "$archive",
	})
	RestoreHunt = declare[None, *io.SectionReader, RestoredHunt](Operation{
		ID: "restoreHunt", Method: "POST", Path: "/v1/cluster/restores", Access: permission.Admin,
		Summary: "Restore one hunt from a backup",
		Doc: "`cairn backup restore-hunt` extracts the body from a backup; its format may change with any release. " +
			"The hunt cannot be used until it is complete. Repeating the request completes an interrupted one, and " +
			"otherwise has no effect. It is a conflict if another hunt has the id. What the audit log shows to have " +
			"been erased, deleted or revoked after the backup does not return.",
		Errors:     []fsm.Kind{fsm.Conflict, fsm.TooLarge},
		Idempotent: true,
		Sample:     "$extract",
	})
	EraseHunt = declare[HuntPath, NewErasure, Erasure](Operation{
		ID: "eraseHunt", Method: "POST", Path: huntPath + "/erase", Access: permission.Organize,
		Summary: "Erase the teams' personal data",
		Doc: "It is gone from the API at once, and from the data directories of running nodes within 10 minutes. " +
			"Team names and scores stay, and teams stay signed in. A timeline from which something was erased " +
			"gets the event `erased`, on which an app must discard its copy. One request works for at most half " +
			"of its timeout; repeat it with `page_token` until `done` is true. If the object store keeps old " +
			"versions of photos, the last request erases the rest and fails with `conflict`.",
		Errors:     []fsm.Kind{fsm.Invalid, fsm.Conflict},
		Idempotent: true, Fresh: true,
		Sample: `{"photos": true, "positions": true}`,
	})
	ResetHunt = declare[HuntPath, NewReset, Reset](Operation{
		ID: "resetHunt", Method: "POST", Path: huntPath + "/reset", Access: permission.Organize,
		Summary: "Discard the play of all teams of a draft",
		Doc: "Each team is reset as by `resetTeam`, and a freeze or reveal by request is undone. The teams, their " +
			"codes, announcements and won prizes stay. It is a conflict unless the hunt is a draft, so a late retry " +
			"cannot discard real play. One request works for at most half of its timeout; repeat it with " +
			"`page_token` until `done` is true. After an error, start again.",
		Errors: []fsm.Kind{fsm.Conflict},
		Keyed:  true, Fresh: true,
		Sample: "{}",
	})
	GetRetention = declare[RetentionParams, None, Retention](Operation{
		ID: "getRetention", Method: "GET", Path: huntPath + "/retention", Access: permission.Organize,
		Summary: "Get the dates on which personal data expires",
		Doc:     "They follow from `privacy.retain` in the hunt's document.",
	})
)

// RetentionParams are the parameters of GetRetention.
type RetentionParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Count only the teams whose data will expire by then. An idle hunt that has none is not loaded into memory.
	Until time.Time `query:"until"`
}

// ExportParams are the parameters of ExportHunt.
type ExportParams struct {
	Hunt    fsm.HuntID `path:"hunt"`
	Results bool       `query:"results"`
	// true: a draft for another organizer, without the hunt's id, the run's name, the registration code, generated
	// station codes and the secrets of answers by team. An import generates new codes.
	Copy bool `query:"copy"`
}

// ImportArchiveParams are the parameters of ImportArchive.
type ImportArchiveParams struct {
	Results bool `query:"results"`
	// The id of the new hunt, instead of the one in the archive.
	ID fsm.HuntID `query:"id"`
}

// NewErasure says what to erase. At least one kind must be true, except that Teams without any kind erases every kind.
type NewErasure struct {
	// Photos erases every photo, video and open answer of a team, and the judges' comments on them.
	Photos *bool `json:"photos,omitempty"`
	// Positions erases the positions that were sent with guesses, their distances, and the
	// text of guesses for clues that take typed coordinates or have been removed.
	Positions *bool `json:"positions,omitempty"`
	// Nicknames erases the names of the players who made each move.
	Nicknames *bool `json:"nicknames,omitempty"`
	// Questions erases the text of the teams' questions, and of the replies.
	Questions *bool `json:"questions,omitempty"`
	// Teams limits the erasure to 1 to 100 teams. If one does not exist, nothing is erased.
	Teams []fsm.TeamID `json:"teams,omitzero"`
	// Overdue, without any other field, ends the seven days for which an import or a restore keeps data whose date has
	// passed. That data then expires in the background, normally within a minute.
	Overdue bool `json:"overdue,omitempty"`
	// PageToken continues an erasure. The other fields must be those of the first request.
	PageToken string `json:"page_token,omitempty"`
}

// Erasure is what one request has erased.
type Erasure struct {
	Teams       int `json:"teams"`       // the number of teams that were examined
	Submissions int `json:"submissions"` // the number of guesses and other events from which something was erased
	Photos      int `json:"photos"`      // the number of photos that were deleted
	// Delayed is true if a node or the object store did not confirm the deletion of some photos.
	// They are gone from the API, and are deleted at most 30 minutes after it is available again.
	Delayed bool `json:"delayed,omitempty"`
	// Done is true if all teams have been examined.
	Done bool `json:"done"`
	// NextPageToken continues the erasure, on any node. It is absent once Done is true.
	NextPageToken string `json:"next_page_token,omitempty"`
}

// NewReset continues a reset of all play. It is empty in the first request.
type NewReset struct {
	PageToken string `json:"page_token,omitempty"` // the next_page_token of the previous response
}

// Reset is the result of one request of a reset of all play.
type Reset struct {
	Teams int  `json:"teams"` // the number of teams that were reset
	Done  bool `json:"done"`  // whether no team is left
	// NextPageToken continues the reset, on any node. It is absent once Done is true.
	NextPageToken string `json:"next_page_token,omitempty"`
}

// Retention says when the personal data of a hunt's teams expires. Play and edits move the dates.
type Retention = view.Expiries

// ArchiveImport is the result of reading an archive.
type ArchiveImport struct {
	Hunt    fsm.HuntID `json:"hunt"`    // the id of the hunt
	Created bool       `json:"created"` // whether this request created the hunt
	Files   int        `json:"files"`   // the number of the hunt's files that were read
	// HasResults is true if the archive has results, whether or not they were requested.
	HasResults bool `json:"has_results"`
	Teams      int  `json:"teams"`  // the number of teams that were read
	Events     int  `json:"events"` // the number of their timeline entries
	// Replayed counts those of Events that the hunt already had from an earlier request.
	Replayed int `json:"replayed"`
	Photos   int `json:"photos"` // the number of the teams' photos that were read
	// OverdueTeams counts the teams whose personal data was due to be erased already. It is kept for seven days, unless
	// `eraseHunt` is called with `overdue`.
	OverdueTeams int `json:"overdue_teams,omitempty"`
	// Warnings name the settings whose files say where they were made, and what the archive did not carry over, such as
	// join codes, voucher codes and the prizes by rank of version 1.
	Warnings []FieldError `json:"warnings,omitempty"`
}

// RestoredHunt is a hunt that was restored from a backup.
type RestoredHunt struct {
	Hunt      fsm.HuntID `json:"hunt"`       // the id of the hunt
	Backup    string     `json:"backup"`     // the id of the backup
	Restored  bool       `json:"restored"`   // false if an earlier request has finished the restore
	State     string     `json:"state"`      // draft, open, paused or closed
	Teams     int        `json:"teams"`      // the number of its teams in the backup
	Files     int        `json:"files"`      // the number of its files and photos in the backup
	HasPrizes bool       `json:"has_prizes"` // whether it has prizes, which a restore suspends
	// SharesCodes is true if another run has one of its voucher codes. Remove those before you resume its prizes.
	SharesCodes bool `json:"shares_codes"`
	Expires     bool `json:"expires"` // whether it has privacy.retain
	// KeptDates is true if the dates of privacy.retain are unchanged. During an upgrade, its periods start again.
	KeptDates bool `json:"kept_dates,omitempty"`
	// OverdueTeams counts the teams whose personal data was due to be erased already. It is kept for seven days, unless
	// `eraseHunt` is called with `overdue`.
	OverdueTeams int `json:"overdue_teams,omitempty"`

	Removals Removals `json:"removals"` // what staff did after the backup
}

// Removals says what a restore has done about the erasures, revocations and other acts that followed its backup.
type Removals struct {
	// Complete is false if the cluster may not know of all: the backup is of another cluster, or the audit log has
	// dropped records since. Erased data, deleted teams and revoked join codes may then be back.
	Complete bool `json:"complete"`

	ErasedTeams  int          `json:"erased_teams"`   // teams whose personal data was erased again, or has expired
	ResetTeams   int          `json:"reset_teams"`    // teams that were reset again
	DeletedTeams int          `json:"deleted_teams"`  // teams that stay deleted
	DeletedFiles int          `json:"deleted_files"`  // files and photos that stay deleted
	NewJoinCodes []fsm.TeamID `json:"new_join_codes"` // teams whose code in the backup was revoked; they need new cards
	Decisions    int          `json:"decisions"`      // repeated decisions of judges, and changes of status
	// Undone counts the acts that the restore could not repeat, by their action in the audit log, such as team.adjust.
	Undone map[string]int `json:"undone"`
}

// CTFtimeFeed is a leaderboard as the minimal standings feed of https://ctftime.org/json-scoreboard-feed.
type CTFtimeFeed struct {
	Standings []CTFtimeStanding `json:"standings"` // the rows, best first
}

// CTFtimeStanding is a row of a CTFtime feed.
type CTFtimeStanding struct {
	Pos   int    `json:"pos"`   // the rank, which tied teams share
	Team  string `json:"team"`  // the team's name
	Score int64  `json:"score"` // the team's score
}
