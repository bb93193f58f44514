package timeline

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Milestones evaluates q on all partitions of a hunt, and returns a page for each intersection of a cursor's range with
// a partition's. The cursors have reached the end if no page has a List or a Waiting team. It authorizes nothing.
func (s *Service) Milestones(
	ctx context.Context, hunt fsm.HuntRef, q view.ListMilestones, c engine.Consistency,
) ([]view.Milestones, error) {
	read := rangeRead[view.Milestones]{
		engine: s.engine,
		scope:  view.Scope{Hunt: hunt},
		after:  q.Cursors,
		query: func(_ fsm.Range, after Cursors) view.Query[[]view.Milestones] {
			part := q
			part.Cursors = after
			return part
		},
	}
	pages, _, err := read.run(ctx, c)
	if err != nil || !slices.ContainsFunc(pages, hasChange) {
		return pages, err
	}

	// The score after a solve can depend on that solve's place among all teams. The values of the clues are therefore
	// read after the changes were found, and the same changes are then read again with those values.
	h, err := s.huntCache.Load(ctx, hunt)
	if err != nil {
		return nil, err
	}
	if read.scope.Valuation, err = s.values.Current(ctx, h, engine.Default); err != nil {
		return nil, err
	}
	if read.scope.Valuation == nil {
		return pages, nil
	}

	found := read.after
	for _, p := range pages {
		found = found.Advance(p.Slots, p.Next)
	}
	pages, _, err = read.scatter(ctx, engine.Default)
	for i := range pages {
		endAt(&pages[i], found.At(pages[i].Slots.First))
	}
	return pages, err
}

func hasChange(p view.Milestones) bool {
	return slices.ContainsFunc(p.List, func(m view.Milestone) bool { return m.Change != nil })
}

// endAt drops the milestones of a page that follow a cursor, and leaves them to the next read.
func endAt(p *view.Milestones, end view.Cursor) {
	i := slices.IndexFunc(p.List, func(m view.Milestone) bool { return m.Compare(end) > 0 })
	if i >= 0 && p.Next.Rewind == end.Rewind {
		p.List, p.Next = p.List[:i], end
	}
}
