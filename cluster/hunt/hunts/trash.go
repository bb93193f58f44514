package hunts

import (
	"context"
	"iter"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// Trashed describes a hunt in the trash.
type Trashed struct {
	ID        fsm.HuntID
	Title     string
	Run       int // 0 for a first run
	TrashedAt fsm.Time
	DeleteAt  fsm.Time
}

func (s *Service) describeTrashed(st *controller.State, entry *catalog.Hunt, title string) Trashed {
	return Trashed{
		ID:        entry.ID,
		Title:     title,
		Run:       entry.Run.Number,
		TrashedAt: entry.Trashed,
		DeleteAt:  st.TrashExpiry(entry, s.meta.Now()),
	}
}

// Trash moves the hunt to the trash; see catalog.TrashHunt. Repeating it has no effect. It needs
// permission.Organize.
func (s *Service) Trash(ctx context.Context, session *access.Session) (Trashed, error) {
	if err := session.Require(permission.Organize); err != nil {
		return Trashed{}, err
	}
	h, err := s.editor.Trash(ctx, session.Act(), session.Hunt(), false)
	if err != nil {
		return Trashed{}, err
	}
	return s.describeTrashed(s.meta.State(), &h.Hunt, h.Summary.Title), nil
}

// Untrash takes the hunt out of the trash. Repeating it has no effect. It needs permission.Organize.
func (s *Service) Untrash(ctx context.Context, session *access.Session) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	h, err := s.editor.Trash(ctx, session.Act(), session.Hunt(), true)
	if err != nil {
		return nil, err
	}
	return s.fullView(session, h), nil
}

// ListTrash returns up to limit of the caller's hunts in the trash, with ids greater than after, and whether more
// follow. It needs permission.Create.
func (s *Service) ListTrash(
	ctx context.Context, session *access.Session, after fsm.HuntID, limit int,
) (page []Trashed, more bool, _ error) {
	if err := session.Require(permission.Create); err != nil {
		return nil, false, err
	}
	if err := s.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	st := s.meta.State()
	for entry := range trashOf(session, st, after) {
		if len(page) == limit {
			return page, true, nil
		}

		title := string(entry.ID) // a hunt with an unreadable document can still be deleted
		if sum, err := s.huntCache.Summary(ctx, st, entry); err == nil {
			title = sum.Title
		} else if ctx.Err() != nil {
			return nil, false, errListTimeout
		}
		page = append(page, s.describeTrashed(st, &entry, title))
	}
	return page, false, nil
}

// trashOf yields the hunts in the trash that a caller organizes, without visiting those of other organizers.
func trashOf(session *access.Session, st *controller.State, after fsm.HuntID) iter.Seq[catalog.Hunt] {
	who := session.Who()
	if who.IsCreator() {
		return func(yield func(catalog.Hunt) bool) {
			for h := range session.CreatorHunts(st, compiled.ByID, fsm.HuntRef{ID: after}) {
				if h.InTrash() && session.WhoIn(h.ID).Can(permission.Organize, h.ID, "") && !yield(h) {
					return
				}
			}
		}
	}
	if who.Can(permission.Organize, "", "") { // an admin, or an organizer of all hunts
		return st.TrashAfter(after)
	}
	return func(yield func(catalog.Hunt) bool) {
		if h, _ := st.Hunt(who.Hunt.ID); h.InTrash() && h.ID > after {
			yield(h)
		}
	}
}
