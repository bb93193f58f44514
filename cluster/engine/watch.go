package engine

import (
	"context"

	"cairn/fsm"
)

var errSuspended = fsm.Errorf(fsm.Unavailable, "the organizer was suspended during the request")

// Watch is the admission.Checker of work on a hunt or for an owner. It reports only a change, so that work on a hunt
// that is in the trash already, such as restoring it, can run. The zero value watches nothing.
type Watch struct {
	meta  Metadata
	hunt  fsm.HuntRef // zero if no hunt is watched
	owner string      // empty if no owner is watched
}

// NewWatch returns a watch of a hunt and its owner. If there is no such hunt, it watches caller, which is an owner or
// empty.
func NewWatch(meta Metadata, hunt fsm.HuntID, caller string) Watch {
	w := Watch{meta: meta, owner: caller}
	st := meta.State()
	if entry, exists := st.Hunt(hunt); exists && !entry.InTrash() {
		w.hunt = fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
		w.owner = entry.Owner
	}
	if st.Suspended(w.owner) {
		w.owner = ""
	}
	return w
}

// IgnoreSuspension is for an admin, who may work on the hunts of a suspended owner.
func (w *Watch) IgnoreSuspension() { w.owner = "" }

// Check returns NotFound once the hunt is deleted or in the trash, and Unavailable once the owner is suspended.
func (w *Watch) Check(context.Context) error {
	if w.hunt.ID != "" {
		entry, exists := w.meta.State().HuntByIncarnation(w.hunt.Incarnation)
		if !exists || entry.InTrash() {
			return fsm.Errorf(fsm.NotFound, "hunt %s was deleted during the request", w.hunt.ID)
		}
	}
	if w.owner != "" && w.meta.State().Suspended(w.owner) {
		return errSuspended
	}
	return nil
}
