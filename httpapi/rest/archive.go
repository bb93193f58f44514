package rest

import "cairn/fsm"

// NewErasure says what to erase. At least one of Photos and Positions must be true.
type NewErasure struct {
	// Photos erases every photo that a team has uploaded, whether or not it was submitted.
	Photos bool `json:"photos,omitempty"`
	// Positions erases the positions that were sent with guesses, their distances, and the
	// text of guesses for clues that take typed coordinates or have been removed.
	Positions bool `json:"positions,omitempty"`
	// PageToken continues an erasure. The other fields must be those of the first request.
	PageToken string `json:"page_token,omitempty"`
}

// Erasure is what one request has erased.
type Erasure struct {
	Teams       int `json:"teams"`       // the number of teams that were examined
	Submissions int `json:"submissions"` // the number of submissions from which something was erased
	Photos      int `json:"photos"`      // the number of photos that were deleted
	// Delayed is true if a node or the object store did not confirm the deletion of some photos.
	// They are gone from the API, and are deleted at most 30 minutes after it is available again.
	Delayed bool `json:"delayed,omitempty"`
	// Done is true if all teams have been examined.
	Done bool `json:"done"`
	// NextPageToken continues the erasure, on any node. It is absent once Done is true.
	NextPageToken string `json:"next_page_token,omitempty"`
}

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
