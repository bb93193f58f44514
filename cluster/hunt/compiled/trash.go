package compiled

import (
	"context"

	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// Trash moves a hunt that still has the version of h to the trash, or with undo takes it out again.
func (c *Catalog) Trash(ctx context.Context, act audit.Act, h *Hunt, undo bool) (*Hunt, error) {
	if undo {
		if err := c.checkSchedule(ctx, act, h.ID, "", nil); err != nil {
			return nil, err
		}
	}
	cmd := &catalog.TrashHunt{Now: c.meta.Now(), Hunt: h.Ref(), IfVersion: h.Version, Undo: undo}
	return c.Change(ctx, act, h.ID, cmd)
}

// DeleteExpired deletes a hunt whose time in the trash is over. It is PreconditionFailed if the hunt has been taken
// out since entry was read. It does not wait for the partitions; Maintain removes the teams.
func (c *Catalog) DeleteExpired(ctx context.Context, act audit.Act, entry *catalog.Hunt) error {
	_, err := c.commit(ctx, act, entry.ID, &catalog.DeleteHunt{
		Now:         c.meta.Now(),
		Hunt:        entry.ID,
		Incarnation: entry.Incarnation,
		IfTrashed:   entry.Trashed,
	})
	return err
}
