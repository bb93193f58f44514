package organize

import (
	"context"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// trashStep is the most hunts that one call of EmptyTrash deletes.
const trashStep = 16

// EmptyTrash deletes the hunts whose time in the trash is over, if this node leads the controller. The next call
// retries what fails.
func (s *Privacy) EmptyTrash(ctx context.Context) {
	// A deletion cannot be undone, so it must not follow from a clock that is briefly ahead.
	now := s.meta.ConfirmedNow(engine.LongestConfirmation)

	var overdue fsm.HuntID
	if late := s.meta.State().ExpiredTrash(s.meta.Now()-overdueAfter, 1); len(late) > 0 && s.meta.Leads() {
		overdue = late[0].ID
	}
	s.overdueTrash.Store(overdue)
	if !s.meta.Leads() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	for _, entry := range s.meta.State().ExpiredTrash(now, trashStep) {
		act := audit.Act{
			Key:    audit.Key{At: s.meta.Now(), ID: ulid.Make().String()},
			Actor:  audit.Actor{Role: audit.RoleNode},
			Hunt:   fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation},
			Detail: "trash",
		}
		err := s.editor.DeleteExpired(ctx, act, &entry)
		if restored := fsm.KindOf(err) == fsm.PreconditionFailed; err != nil && !restored {
			s.log.Warn("failed to delete a hunt from the trash; will retry", "hunt", entry.ID, "err", err)
			return
		}
	}
}
