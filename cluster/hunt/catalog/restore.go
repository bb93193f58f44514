package catalog

import (
	"context"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
)

// BeginRestore stores a backup's entry with its document, as controller.RestoreHunt describes.
func (c *Catalog) BeginRestore(ctx context.Context, act audit.Act, entry controller.Hunt, doc []byte) (*Hunt, error) {
	if _, err := compile(entry, doc); err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "this node cannot read the hunt's document: %v", err)
	}
	res, err := c.store(ctx, act, entry.ID, doc, func(hash [32]byte) controller.Command {
		entry.Hash = hash
		return &controller.RestoreHunt{Hunt: entry}
	})
	if err != nil {
		return nil, err
	}
	return c.Load(ctx, fsm.HuntRef{ID: entry.ID, Incarnation: res.Hunt.Incarnation})
}
