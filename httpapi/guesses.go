package httpapi

import (
	"cairn/cluster/game"
	fsmgame "cairn/fsm/game"
	"cairn/httpapi/rest"
)

func restPosition(p fsmgame.Position) *rest.Position { return (*rest.Position)(game.PositionOf(p)) }

// restParts returns nil for a clue that any answer solves.
func restParts(found, needed uint32) *rest.Parts {
	if needed == 0 {
		return nil
	}
	return &rest.Parts{Found: int(min(found, needed)), Needed: int(needed)}
}
