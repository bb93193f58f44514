package game

import (
	"slices"
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// rewindCursor returns the same position after r.
func rewindCursor(k view.Cursor, r fsm.Rewind) view.Cursor {
	if k.Rewind >= r.Number {
		return k
	}
	if r.Affects(k.At) {
		k.At = r.Apply(k.At)
	}
	// A cursor that has missed a rewind repeats milestones rather than skipping them.
	if end := r.Moves[len(r.Moves)-1].To; k.At > end && k.Rewind+1 < r.Number {
		k = view.Cursor{At: end}
	}
	k.Rewind = r.Number
	return k
}

// indexMilestone is called once the team's last record is folded. A record that only moves a solve
// in time is no milestone. The times of a team's milestones never decrease.
func (t *team) indexMilestone(rec *record) {
	seq := uint32(t.journal.Len())
	if find[*solved](rec) != nil && find[*unsolved](rec) == nil || t.item(seq) != nil {
		t.markLast(markMilestone)
		t.lastMilestone = rec.at
	}
}

func (r Reader) ListMilestones(q view.ListMilestones) (pages []view.Milestones, _ error) {
	owned := r.m.Info().Range
	now := r.logTime()
	for _, c := range q.Cursors {
		first := max(c.Slots.First, owned.First)
		last := min(c.Slots.Last, owned.Last)
		if first <= last {
			pages = append(pages, view.Milestones{Slots: fsm.Range{First: first, Last: last}, Next: c.After})
		}
	}
	h := r.hunt
	if h == nil || len(pages) == 0 || q.Limit <= 0 {
		return pages, nil
	}
	rewind := h.rules.Rewind
	for i := range pages {
		if pages[i].Next.Rewind > rewind.Number { // this replica has yet to apply it
			return pages, nil
		}
		pages[i].Next = rewindCursor(pages[i].Next, rewind)
	}
	for i, found := range h.findMilestones(r.scope.Hunt.ID, pages, now, q.Limit) {
		page := &pages[i]
		for _, k := range firstCursors(found, q.Limit) {
			page.List = append(page.List, h.describeMilestone(k))
		}
		if len(page.List) == q.Limit {
			page.Next = page.List[q.Limit-1].Cursor
		} else if now > page.Next.At {
			page.Next = view.Cursor{At: now, Rewind: rewind.Number}
		}
	}
	return pages, nil
}

// findMilestones returns for each page a superset of the first limit milestones between its Next
// and now, and sets Waiting. It visits every team once.
func (h *hunt) findMilestones(hunt fsm.HuntID, pages []view.Milestones, now fsm.Time, limit int) [][]view.Cursor {
	found := make([][]view.Cursor, len(pages))
	// A milestone that follows it cannot be among the first limit.
	worst := slices.Repeat([]view.Cursor{{At: never}}, len(pages))
	oldest := slices.MinFunc(pages, func(a, b view.Milestones) int { return a.Next.Compare(b.Next) }).Next
	var seqs []uint32
	h.teams.Scan(func(id fsm.TeamID, t *team) bool {
		if t.lastMilestone < oldest.At {
			return true
		}
		slot := fsm.SlotOf(hunt, id)
		p := slices.IndexFunc(pages, func(p view.Milestones) bool { return p.Slots.Contains(slot) })
		if p < 0 || t.lastMilestone < pages[p].Next.At {
			return true
		}
		seqs = t.marked(markMilestone, seqs[:0])
		cursor := func(i int) view.Cursor {
			return view.Cursor{At: t.recordTime(seqs[i]), Team: id, Seq: seqs[i], Rewind: h.rules.Rewind.Number}
		}
		first := sort.Search(len(seqs), func(i int) bool { return cursor(i).Compare(pages[p].Next) > 0 })
		end := min(len(seqs), first+limit)
		if first < end && t.lastMilestone >= now && cursor(end-1).At >= now {
			pages[0].Waiting = id
		}
		for i := first; i < end; i++ {
			k := cursor(i)
			if k.At >= now || k.Compare(worst[p]) > 0 {
				break
			}
			found[p] = append(found[p], k)
		}
		if len(found[p]) > 4*limit {
			found[p] = firstCursors(found[p], limit)
			worst[p] = found[p][limit-1]
		}
		return true
	})
	return found
}

func firstCursors(list []view.Cursor, limit int) []view.Cursor {
	slices.SortFunc(list, view.Cursor.Compare)
	return list[:min(len(list), limit)]
}

func (h *hunt) describeMilestone(k view.Cursor) view.Milestone {
	t, _ := h.teams.Get(k.Team)
	rec := mustDecode(t.journal.At(int(k.Seq - 1)))
	m := view.Milestone{Cursor: k, Name: t.name, Test: t.kind == view.Test}
	if it := t.item(k.Seq); it != nil {
		m.Clue = h.clueID(it.clue)
		m.Item = it.kind.String()
		m.ItemID = t.itemID(it.seq)
	}
	if e := find[*solved](rec); e != nil {
		m.Clue = h.clueID(e.clue)
		m.SolvedAt = rec.at - e.age
		m.Finish = m.Clue == h.rules.Finish
	}
	return m
}
