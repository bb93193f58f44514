package payload

import (
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
)

// Section is the plaintext of a node of the key graph, in JSON.
type Section[T any] struct {
	Body  T
	Files []File `json:",omitempty"` // those that Body links to
}

// File is what a phone needs to read a file of the pack.
type File struct {
	Media string `json:"media"`
	Name  string `json:"name"` // see seal.File
	Type  string `json:"type"`
	Key   []byte `json:"key"`
}

// Decrypt returns the plaintext of the file, or an error if data is damaged.
func (f *File) Decrypt(data []byte) ([]byte, error) {
	var key seal.Key
	copy(key[:], f.Key)
	return seal.DecryptFile(key, data)
}

// Public is what a team may know before its start.
type Public struct {
	Hunt      match.Hunt
	Clues     int
	All       bool   // the mode is all, so the phone also decides hints and skips
	Solutions string // see content.Hunt
	Timed     bool   // likewise

	OnlySealedCodes bool // so a code with a wrong checksum belongs to no clue
}

// Heading is the body of seal.Unlocked. Those of seal.Intro and seal.Ending are strings.
type Heading struct {
	ID         fsm.ClueID
	Content    content.Heading
	Round      content.Round // zero if the clue is in none
	RoundIndex int           // in the document
}

// Task is the body of seal.Task.
type Task struct {
	Content  content.Task // in sealed mode, without the texts of hints
	Solution string       // empty in sealed mode
	Match    Match
}

// Match is what a phone may know of a clue's answers without their codes. Each answer that is withheld is a code
// without a value. Parts are numbered as in a game.Fork.
type Match struct {
	Clue match.Matchable
	// Complete means that only sealed codes are missing, so the phone can also tell that a guess is wrong.
	Complete bool
	// AllCodes is Complete for guesses that name no clue.
	AllCodes bool
	// Uses is Code.Uses for each of Clue.Codes.
	Uses map[string][]Use
}

// Solved is the body of seal.Solved.
type Solved struct {
	After    string
	Solution string // if the solve reveals it
}

// Code is the body of seal.Arrival and seal.Answer.
type Code struct {
	Key   string // the answer.CodeKey
	Reply string
	// Uses has an element for each clue that the code is for. The rules choose among them, and may choose a clue
	// that the phone cannot read.
	Uses []Use
}

// Use is the effect of a code on one clue.
type Use struct {
	Clue    int // its index in the document
	Arrives bool
	Part    uint32 `json:",omitempty"` // the part that it answers, numbered as in Match; 0 if the clue has none
}
