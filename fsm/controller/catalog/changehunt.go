package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/feature"
)

// ChangeHunt applies several commands on one hunt in one log entry: all of them, or none if one is rejected. For
// example, a hunt is closed and its leaderboard frozen, so that no team sees the results in between. Each part may be
// nil, and increments the version as it would alone. The result has the hunt after the last part.
type ChangeHunt struct {
	Put    *PutHunt      `cbor:"1,keyasint,omitempty"`
	Freeze *SetFreeze    `cbor:"2,keyasint,omitempty"`
	Pauses *EditPauses   `cbor:"3,keyasint,omitempty"`
	State  *SetHuntState `cbor:"4,keyasint,omitempty"`
}

// Kind implements Command.
func (*ChangeHunt) Kind() command.Kind { return command.Kind{Number: 168} }

// FeatureLevel implements feature.Leveled.
func (*ChangeHunt) FeatureLevel() feature.Level { return 7 }

// Parts returns the parts that are not nil, in the order in which they are applied. The state comes last, because it
// decides what players see.
func (c *ChangeHunt) Parts() (parts []Command) {
	if c.Put != nil {
		parts = append(parts, c.Put)
	}
	if c.Freeze != nil {
		parts = append(parts, c.Freeze)
	}
	if c.Pauses != nil {
		parts = append(parts, c.Pauses)
	}
	if c.State != nil {
		parts = append(parts, c.State)
	}
	return parts
}

func (c *ChangeHunt) apply(t *Tx) Result {
	all := reject(fsm.Invalid, "the change is empty")
	for _, part := range c.Parts() {
		res := part.apply(t)
		if res.Err != nil {
			return res
		}
		res.Changed = res.Changed || all.Changed
		all = res
	}
	return all
}
