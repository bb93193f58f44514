// Package planted makes a game panic, for the tests of quarantines. The program does not import it.
package planted

import (
	"sync/atomic"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Message is the value of every planted panic.
const Message = "a planted bug"

// Site is the place of a panic. Except for BeforeCommand and Read, the game has done its work by then.
type Site string

// The sites.
const (
	Nowhere       Site = ""
	BeforeCommand Site = "before a command"
	AfterCommand  Site = "after a command"
	Fold          Site = "in Fold" // in the middle of a command, and at every start, restore and load
	Install       Site = "in Install"
	Split         Site = "in Split"
	Unload        Site = "in LookupKeys"
	Read          Site = "in a read" // of a query, of Hooks.Prepare or of periodic work
)

// CommandSites are the sites that every guess passes.
var CommandSites = []Site{BeforeCommand, Fold, AfterCommand}

// Bug is a panic that can be moved and removed while its game runs. The zero value is Nowhere.
type Bug struct {
	// Team, if set, restricts the bug to the hunts that have a team with this id.
	Team fsm.TeamID

	site atomic.Value
}

// Set moves the panic to the site s. Nowhere removes it.
func (b *Bug) Set(s Site) { b.site.Store(s) }

// In returns a game that behaves like g, but panics at the bug's current site.
func (b *Bug) In(g partition.Game) partition.Game {
	return func(state []byte) (partition.Hunt, error) {
		h, err := g(state)
		return &hunt{Hunt: h, bug: b, affected: b.Team == ""}, err
	}
}

type hunt struct {
	partition.Hunt
	bug      *Bug
	affected bool
}

func (h *hunt) pass(s Site) {
	if h.affected && h.bug.site.Load() == s {
		panic(Message)
	}
}

func (h *hunt) Execute(now fsm.Time, c *partition.Command, tx *partition.Tx) (partition.Result, error) {
	h.pass(BeforeCommand)
	defer h.pass(AfterCommand)
	return h.Hunt.Execute(now, c, tx)
}

func (h *hunt) Fold(now fsm.Time, team fsm.TeamID, j *partition.Journal) error {
	h.affected = h.affected || team == h.bug.Team
	defer h.pass(Fold)
	return h.Hunt.Fold(now, team, j)
}

func (h *hunt) Install(now fsm.Time, version uint64, rules []byte) (*fsm.Error, error) {
	defer h.pass(Install)
	return h.Hunt.Install(now, version, rules)
}

func (h *hunt) Split(moves func(fsm.TeamID) bool) partition.Hunt {
	defer h.pass(Split)
	return &hunt{Hunt: h.Hunt.Split(moves), bug: h.bug, affected: h.affected}
}

func (h *hunt) LookupKeys() []uint64 {
	defer h.pass(Unload)
	return h.Hunt.LookupKeys()
}

func (h *hunt) ForQueries() partition.Hunt {
	h.pass(Read)
	return h.Hunt.ForQueries()
}
