package editor

import (
	"context"

	"cairn/cluster/hunt/compiled"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// Trash moves a hunt that still has the version of h to the trash, or with undo takes it out again.
func (e *Editor) Trash(ctx context.Context, act audit.Act, h *compiled.Hunt, undo bool) (*compiled.Hunt, error) {
	if undo {
		if err := e.checkSchedule(ctx, act, h.ID, "", nil); err != nil {
			return nil, err
		}
	}
	cmd := &catalog.TrashHunt{Now: e.meta.Now(), Hunt: h.Ref(), IfVersion: h.Version, Undo: undo}
	return e.Change(ctx, act, h.ID, cmd)
}

// DeleteExpired deletes a hunt whose time in the trash is over. It is PreconditionFailed if the hunt has been taken
// out since entry was read. It does not wait for the partitions; their leaders remove the teams later.
func (e *Editor) DeleteExpired(ctx context.Context, act audit.Act, entry *catalog.Hunt) error {
	_, err := e.commit(ctx, act, entry.ID, &catalog.DeleteHunt{
		Now:         e.meta.Now(),
		Hunt:        entry.ID,
		Incarnation: entry.Incarnation,
		IfTrashed:   entry.Trashed,
	})
	return err
}
