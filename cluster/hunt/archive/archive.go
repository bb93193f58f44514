// Package archive reads and writes the zip archives in which a hunt leaves and enters a cluster.
// docs/reference/archive-format.md specifies the format:
//
//	manifest.json        the format's version; with results, the hunt's state, pauses and freeze
//	hunt.yaml            the hunt file, or hunt.json if it exceeds document.MaxRemoteYAML
//	media/ID.EXT         the files that it refers to
//	events.ndjson        with results: one line per timeline entry, grouped by team
//	photos/TEAM/ID.EXT   with results: the teams' photos
//
// An archive is untrusted. Every error in reading one is Invalid or TooLarge.
package archive

import (
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/view"
)

const (
	format  = "cairn-archive"
	version = 2 // version 1 lacks the prices that were in force, and when teams got their clues

	manifestName = "manifest.json"
	yamlName     = "hunt.yaml"
	jsonName     = "hunt.json"
	eventsName   = "events.ndjson"
	mediaDir     = "media"
	photosDir    = "photos"
)

// Limits of an archive, in bytes.
const (
	// MaxSize applies before and after decompression. It exceeds the default quotas of a hunt's files and photos.
	MaxSize     = 16 << 30
	maxManifest = 4 << 20
	maxLine     = 512 << 10 // of events.ndjson
)

var limits = zipfs.Limits{Files: 200_000, Depth: 4, FileBytes: MaxSize, Bytes: MaxSize}

// manifest is the content of manifest.json.
type manifest struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	Origin
	Results *results `json:"results,omitempty"`
}

// Origin says when and by which build an archive was written.
type Origin struct {
	ExportedAt fsm.Time      `json:"exported_at"`
	WrittenBy  string        `json:"written_by"`    // the build's version
	Level      feature.Level `json:"feature_level"` // of the cluster
}

// results is the part of the manifest that only an archive with results has.
type results struct {
	State      string   `json:"state"`
	Pauses     []pause  `json:"pauses"`
	OpenedAt   fsm.Time `json:"opened_at,omitempty"`
	ClosedAt   fsm.Time `json:"closed_at,omitempty"`
	FreezeAt   fsm.Time `json:"freeze_at,omitempty"`
	Revealed   bool     `json:"revealed,omitempty"`
	PastVisits *visits  `json:"deleted_visitors,omitempty"`

	// These describe the clues that events name and the hunt file lacks, even as deleted clues. Up to version 1.2,
	// that was every deleted clue, with a fixed value.
	RemovedClues map[fsm.ClueID]int64 `json:"removed_clues,omitempty"`
	NoTieBreak   map[fsm.ClueID]bool  `json:"removed_without_tie_break,omitempty"`
}

type pause struct {
	From  fsm.Time `json:"from"`
	Until fsm.Time `json:"until,omitempty"` // absent while it lasts
}

// Schedule is the part of a hunt's results that belongs to no team.
type Schedule struct {
	State  string // draft, open, paused or closed
	Pauses fsm.Pauses
	Opened fsm.Time // see catalog.Hunt; 0 if it is not known
	Closed fsm.Time // from which the retention period of a closed hunt counts; 0 if it is not known
	// FreezeAt, if not nil, overrides the hunt file's freeze_at. It is 0 after a reveal.
	FreezeAt *fsm.Time
	// PastVisits are the counts of deleted visitors. It may be nil.
	PastVisits *view.Visits
}
