package organize

import (
	"cmp"
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/fsm/game/view"
)

// Gallery returns a page of the photos, videos and open answers in any state. It needs permission.Judge.
func (s *Inbox) Gallery(ctx context.Context, session *access.Session, q view.ListGallery) (items []InboxItem, _ error) {
	if err := session.Require(permission.Judge); err != nil {
		return nil, err
	}
	merged, err := ReadGallery(ctx, s.engine, session.ScopeNow(), q)
	if err == nil && len(merged) == 0 && q.AfterTeam == "" {
		err = session.CheckFilters(ctx, q.Team, q.Clue)
	}
	for i := range merged {
		items = append(items, *inboxItemOf(session, &merged[i]))
	}
	return items, err
}

// ReadGallery merges the results of q from all partitions.
func ReadGallery(ctx context.Context, e engine.Engine, scope view.Scope, q view.ListGallery) ([]view.Item, error) {
	items, _, err := call.Paginate(q.Limit, func(last *view.Item, limit int) ([]view.Item, engine.Staleness, error) {
		q.Limit = limit
		if last != nil {
			q.AfterTeam = last.Key.Team
			q.AfterSeq = last.Key.Seq
		}
		pages, age, err := call.ReadAll(ctx, e, scope, engine.Default, q)
		all := slices.Concat(pages...)
		slices.SortStableFunc(all, func(a, b view.Item) int { return cmp.Compare(a.Key.Team, b.Key.Team) })
		return all[:min(len(all), limit)], age, err
	})
	return items, err
}
