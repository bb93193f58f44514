package editor

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// keptOpening returns the time of opening that a hunt must keep when it gets a new state, or 0. Times are measured from
// when a hunt left draft. If teams have played and the hunt leaves draft again, all their play would precede that.
func (e *Editor) keptOpening(ctx context.Context, id fsm.HuntID, state string) (fsm.Time, error) {
	if state == "draft" {
		return 0, nil
	}
	h, err := e.cache.Fresh(ctx, id)
	if err != nil {
		return 0, err
	}

	// The first opening asks no partition. An imported hunt was opened before it was created.
	neverOpen := h.Transitioned == h.Created && h.Opened == h.Created
	if h.State != "draft" || neverOpen {
		return 0, nil
	}

	// Only play from when the hunt was open counts, and not a solve that staff have granted in the draft.
	query := view.WasPlayed{By: h.Transitioned}
	played, _, err := call.ReadAll(ctx, e.engine, view.Scope{Hunt: h.Ref()}, engine.Strong, query)
	if err != nil || !slices.Contains(played, true) {
		return 0, err
	}
	return h.Opened, nil
}
