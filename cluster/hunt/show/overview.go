package show

import (
	"encoding/json"

	"cairn/fsm"
)

// Overview is a hunt as one caller may see it. Package compiled fills in what every reader may see of the document, and
// the hunts service adds what depends on the hunt's state and on the caller.
type Overview struct {
	ID          fsm.HuntID      `json:"id"`                                       // chosen by the organizer
	Title       string          `json:"title"`                                    // the hunt's title, or else its id
	Description string          `json:"description,omitempty"`                    // Markdown
	State       string          `json:"state"`                                    // set by organizers; while it is open, the schedule decides whether teams can play
	Reason      string          `json:"reason,omitempty"`                         // for organizers: why the state was last changed
	Version     uint64          `json:"version"`                                  // increases with every edit and change of state
	Public      bool            `json:"public"`                                   // anyone may read this view and the leaderboard; false for a draft
	StartsAt    fsm.Time        `json:"starts_at,omitzero"`                       // absent if the hunt has no scheduled start
	EndsAt      fsm.Time        `json:"ends_at,omitzero"`                         // absent if the hunt has no scheduled end
	FreezeAt    fsm.Time        `json:"freeze_at,omitzero"`                       // when the leaderboard is or was frozen; absent if no freeze is set, or an organizer has ended it
	Frozen      bool            `json:"frozen"`                                   // only organizers see the effect of play since freeze_at
	Dynamic     bool            `json:"dynamic,omitempty"`                        // a clue has a dynamic value or bonuses, so a score can change when another team solves it
	Ranking     []string        `json:"ranking"`                                  // the criteria that order the leaderboard, most significant first
	Rounds      []Round         `json:"rounds"`                                   // the rounds that the caller may know of
	Document    json.RawMessage `json:"document,omitempty" schema:"HuntDocument"` // for organizers: the whole hunt, with answers and generated codes
	Defaults    json.RawMessage `json:"defaults,omitempty"`                       // for organizers: the values in force for the fields that the document omits, in its form; clues and prizes are listed by id
	Warnings    []FieldError    `json:"warnings,omitzero"`                        // after a create, an update or a change of state: at most 100 things that the author may not expect

	URL          string     `json:"url,omitempty"`                                 // the address of the player app; present if the node knows one
	Registration string     `json:"registration" enum:"closed,open,code,visitors"` // whether teams may register themselves; code means with a registration code
	Privacy      Privacy    `json:"privacy,omitzero"`                              // what to tell a player before joining
	Preview      bool       `json:"preview,omitempty"`                             // the hunt is private, and this view has only what its registration form needs
	FinishClue   fsm.ClueID `json:"finish_clue,omitempty"`                         // for organizers: the clue whose solve is the finish
	Clock        *Clock     `json:"clock,omitempty"`                               // absent if teams have no clocks
	Map          *Map       `json:"map,omitempty"`                                 // for teams and organizers

	Series      fsm.HuntID `json:"series,omitempty"`                    // of a later run: the id of the first, to which all sheets link
	Run         int        `json:"run,omitempty"`                       // of a later run: its number, from 2
	RunName     string     `json:"run_name,omitempty"`                  // for organizers and readers: what they call this run
	Leaderboard string     `json:"leaderboard,omitempty" enum:"none"`   // present if only organizers get ranks; others get empty leaderboards
	Offline     string     `json:"offline,omitempty" enum:"sealed,all"` // present if teams get packs, with which they play without a connection

	// Meta is for organizers and readers: a JSON object of their own.
	Meta json.RawMessage `json:"meta,omitempty"`

	// Rejudge is only in the response to an edit. With revoke, it has the changes that the edit has made to past
	// verdicts. Otherwise it is present if the edit has added answers that rejudgeHunt would count.
	Rejudge *Rejudged `json:"rejudge,omitempty"`

	// Occasion chooses the words and the navigation of the pages. For example, a lesson has pupils and questions.
	Occasion string `json:"occasion,omitempty" enum:"party,lesson,photos,walk"`

	// Verdicts is present if teams learn only after the hunt's end whether their answers are right.
	Verdicts string `json:"verdicts,omitempty" enum:"after_end"`

	// PhotoSize is present if phones should keep 2,560 pixels on a photo's long side, and not 1,600.
	PhotoSize string `json:"photo_size,omitempty" enum:"print"`

	// Solo means that each team is one person.
	Solo bool `json:"solo,omitempty"`
	// RegistrationEndsAt is when teams can no longer register themselves. It is absent if only closing ends that.
	RegistrationEndsAt fsm.Time `json:"registration_ends_at,omitzero"`

	// EndsWithClues means that a team is done once it is complete, even without a finish clue: the hunt has a fixed
	// order, or is a quiz. In other hunts, more clues may be on their way.
	EndsWithClues bool `json:"ends_with_clues,omitempty"`
	// OrderedClues is the number of clues that are in no round, locked ones too. It is present if they have an order.
	OrderedClues int `json:"ordered_clues,omitempty"`

	TimeZone      string     `json:"time_zone,omitempty"`                    // the IANA name of the hunt's zone
	TimePrecision string     `json:"time_precision,omitempty"`               // ranked times are multiples of this duration; absent if they are exact
	PlaceRequires string     `json:"place_requires,omitempty" enum:"finish"` // present if a team without a finish has no place at the end
	Divisions     []Division `json:"divisions,omitempty"`                    // those that a team can be in; absent if it can name any
	Categories    []Category `json:"categories,omitempty"`                   // further lists of teams with ranks of their own
	Pauses        []Pause    `json:"pauses,omitempty"`                       // for organizers: when the clocks stood still, oldest first

	Languages []string `json:"languages,omitempty"` // those that the hunt is written in; the first is the default
	Language  string   `json:"language,omitempty"`  // the one that was chosen for this response
	Brand     Brand    `json:"brand,omitzero"`      // absent if the hunt has Cairn's look

	Owner string `json:"owner,omitempty"` // for organizers: the id of its owner; absent if it belongs to the admin
	// In a list, the name of that owner.
	OwnerName string `json:"owner_name,omitempty"`

	HasPrizes bool `json:"has_prizes,omitempty"` // see listPrizes

	UsesLocation bool `json:"uses_location,omitempty"` // a clue takes the phone's position, or shows the way to a place
	UsesCamera   bool `json:"uses_camera,omitempty"`   // a clue has a code to scan, or takes a video

	StoppedAt  fsm.Time `json:"stopped_at,omitzero"`  // for organizers of a closed hunt: when it was last open
	RestoredAt fsm.Time `json:"restored_at,omitzero"` // when it last may have lost play: by a restore from a backup, or at lost_at
	LostAt     fsm.Time `json:"lost_at,omitzero"`     // for organizers: when a failure of the server last may have lost play or edits
}

// Division is a declared group of teams.
type Division struct {
	ID    string `json:"id"`              // a team's division
	Title string `json:"title"`           // the division's title, or else its id
	Limit string `json:"limit,omitempty"` // the time limit of its teams, if it has one of its own
}

// Category is a list of teams with ranks of its own. A team can be in several.
type Category struct {
	ID    string `json:"id"`    // an element of a team's categories
	Title string `json:"title"` // the category's title, or else its id
}

// Pause is an interval that no team's clock counts.
type Pause struct {
	From  fsm.Time `json:"from"`            // its start
	Until fsm.Time `json:"until,omitempty"` // its end; required in a request, and absent while the pause lasts
}

// Clock is a hunt's time limit for each team. Durations have Go syntax.
type Clock struct {
	Start       string       `json:"start" enum:"hunt,team"` // with team, each team starts its own clock
	Limit       string       `json:"limit,omitempty"`        // a duration from the team's start
	Grace       string       `json:"grace,omitempty"`        // how long after a deadline a guess that was queued offline is accepted
	LatePenalty *LatePenalty `json:"late_penalty,omitempty"` // if present, teams may play on past the limit
}

// LatePenalty is the cost of each Per, or part of one, that a team plays past its limit.
type LatePenalty struct {
	Points int64  `json:"points"`        // deducted for each period
	Per    string `json:"per"`           // the period, as a duration
	Max    string `json:"max,omitempty"` // a team that is later than this duration has no place
}

// Privacy is what a player is told before joining.
type Privacy struct {
	Notice   string `json:"notice,omitempty"`    // the organizer's text, in Markdown
	Retain   string `json:"retain,omitempty"`    // how long personal data is kept, such as 90d or 36h; forever or absent if it does not expire
	Public   bool   `json:"public,omitempty"`    // anyone can read team names and scores once the hunt is not a draft
	TileHost string `json:"tile_host,omitempty"` // the server from which phones load the map

	Slideshow bool `json:"slideshow,omitempty"` // accepted photos and videos that are sent with shared are shown on the big screen
	Feed      bool `json:"feed,omitempty"`      // they are shown to the teams that have solved the same clue
	Album     bool `json:"album,omitempty"`     // if they are sent with album, all teams can see and download them
	AtOnce    bool `json:"at_once,omitempty"`   // they count and are shared without waiting for a judge

	Withdrawals bool `json:"withdrawals,omitempty"` // a team can take back its photos; see withdrawPhoto

	Address bool `json:"address,omitempty"` // a prize has a limit per address, so a keyed hash of the address is stored
}

// Brand replaces Cairn's look.
type Brand struct {
	Logo     string `json:"logo,omitempty"`      // a media id
	Cover    string `json:"cover,omitempty"`     // a media id
	Color    string `json:"color,omitempty"`     // as in #0057b8
	LogoURL  string `json:"logo_url,omitempty"`  // the logo's path on this server, which needs no token
	CoverURL string `json:"cover_url,omitempty"` // the same for the cover
}

// Map is the background of a hunt's map. At most one of Tiles, PMTiles and Image is set.
type Map struct {
	Tiles       string    `json:"tiles,omitempty"`       // a URL template with {z}, {x} and {y}
	PMTiles     string    `json:"pmtiles,omitempty"`     // the id of an uploaded PMTiles archive
	Image       string    `json:"image,omitempty"`       // the id of an uploaded picture; without Bounds or Corners, a plan
	Bounds      []float64 `json:"bounds,omitempty"`      // west, south, east and north, in degrees
	Corners     []Point   `json:"corners,omitempty"`     // of the picture: top left, top right and bottom left
	Attribution string    `json:"attribution,omitempty"` // the credit that the map's source requires
}

// Point is a place on WGS84.
type Point struct {
	Lat float64 `json:"lat"` // degrees north
	Lon float64 `json:"lon"` // degrees east
}
