package archive

import (
	"context"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

// Players were promised a date on which their data is erased, so an import or a restore leaves the retention periods as
// they were. Data whose date has passed is overdue. It is kept for seven days, because the organizer may have brought
// the hunt back in order to save it.

// keepPeriods must precede the import of teams whose periods stay unchanged, or overdue data would be erased at once.
// closed is when the archive's hunt was closed, or 0 if the hunt keeps its own end.
func (s *Service) keepPeriods(ctx context.Context, session *access.Session, closed fsm.Time) error {
	return retry(ctx, func(ctx context.Context) error {
		now := s.meta.Now()
		cmd := &catalog.AdvanceHunt{Hunt: session.Ref(), Returned: now, Closed: min(closed, now)}
		_, err := s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
		return err
	})
}

// readExpiries returns when the personal data of a hunt's teams expires. It reads nothing if the hunt keeps everything.
func (s *Service) readExpiries(ctx context.Context, h *compiled.Hunt) (total view.Expiries, _ error) {
	if h.Document.Privacy.Retain.Period == 0 {
		return total, nil
	}

	var parts []view.Expiries
	err := retry(ctx, func(ctx context.Context) (err error) {
		query := view.GetExpiries{Restored: s.meta.State().RetentionStart(h.ID, s.meta.Now())}
		parts, _, err = call.ReadAll(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Default, query)
		return err
	})
	for _, part := range parts {
		total.Add(part)
	}
	return total, err
}
