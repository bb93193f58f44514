package state

// rareState is the part of a team that most teams do not need. It keeps Team within its size class.
type rareState struct {
	queued      []QueuedRecord
	packVersion uint64
	purchases   map[uint32]Purchase // by clue number
	suspended   []Progress          // see Team.Suspended
	outcomes    []Outcome           // of prizes
}

// editRare replaces t.rare with a copy, which it returns, because copies of t share the original.
func (t *Team) editRare() *rareState {
	edited := new(rareState)
	if t.rare != nil {
		*edited = *t.rare
	}
	t.rare = edited
	return edited
}
