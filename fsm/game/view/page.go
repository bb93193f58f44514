package view

import "cairn/fsm"

// PageState is what a team's phones share of an interactive clue. It is zero until the first write.
type PageState struct {
	Version uint64 `cbor:"1,keyasint,omitempty"`
	Data    []byte `cbor:"2,keyasint,omitempty"`
}

// GetPageState returns a team's state of an interactive clue, even if the clue is locked.
type GetPageState struct {
	Team fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Clue fsm.ClueID `cbor:"2,keyasint,omitempty"`
}

func (GetPageState) Number() Number[PageState] { return 105 }
