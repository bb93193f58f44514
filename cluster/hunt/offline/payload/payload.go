// Package payload defines what a server sends to the offline engine of a phone: the pack, the plaintext of its
// sections, and the checkpoint. It does not depend on package document, which phones do not load.
//
// A phone may run an older or a newer release than the node that it reaches. Both sides therefore ignore unknown
// fields, and a phone rejects data only if it cannot play by it; see Header.
package payload

import (
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/feature"
)

// Format changes if a field is renamed, retyped or given another meaning. That includes the fields of other
// packages' types in sections. TestStoredPack in package phone plays by a pack of this format.
const Format = 2

// Header begins a pack and a checkpoint of every format.
type Header struct {
	Format int `cbor:"1,keyasint,omitempty"`
	// Level is the lowest that has all features of the hunt. It does not rise with that of the cluster.
	Level feature.Level `cbor:"2,keyasint,omitempty"`
	Pack  string        `cbor:"3,keyasint,omitempty"` // the id
}

// Supported reports whether this build can play by the data.
func (h Header) Supported() bool { return h.Format == Format && h.Level <= feature.Latest }

// Pack is the part of a team's data that changes only with the hunt. It has the tagged encoding.
type Pack struct {
	Header Header     `cbor:"1,keyasint,omitempty"`
	Public []byte     `cbor:"2,keyasint,omitempty"` // the section of that type, which is not encrypted
	Sealed *seal.Pack `cbor:"3,keyasint,omitempty"`
}

// Checkpoint is the part that changes with the team's play. It has the tagged encoding.
type Checkpoint struct {
	Header Header                 `cbor:"1,keyasint,omitempty"`
	State  []byte                 `cbor:"2,keyasint,omitempty"` // the input of game.NewFork
	Keys   map[seal.Node]seal.Key `cbor:"3,keyasint,omitempty"`
	Closed bool                   `cbor:"4,keyasint,omitempty"` // see show.Hunt
	Clues  map[fsm.ClueID]Shown   `cbor:"5,keyasint,omitempty"` // the unlocked ones
	Ending string                 `cbor:"6,keyasint,omitempty"` // once the closing has revealed it
}

// Shown is what the server shows of a clue and a pack may lack. See show.Clue for the fields.
type Shown struct {
	Value    int64             `cbor:"1,keyasint,omitempty"`
	Solved   int               `cbor:"2,keyasint,omitempty"`
	Bonus    int64             `cbor:"3,keyasint,omitempty"`
	Solution string            `cbor:"4,keyasint,omitempty"`
	Hints    map[string]string `cbor:"5,keyasint,omitempty"` // the texts of those taken, by id
}
