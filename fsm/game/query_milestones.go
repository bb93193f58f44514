package game

import (
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (r Reader) ListMilestones(q view.ListMilestones) (pages []view.Milestones, _ error) {
	for _, page := range rangePages(q.Cursors, r.m.Info().Range) {
		pages = append(pages, view.Milestones{RangePage: page})
	}
	h := r.hunt
	if h == nil || len(pages) == 0 || q.Limit <= 0 {
		return pages, nil
	}

	rewind := h.Rules.Rewind
	oldest := fsm.Never
	for i := range pages {
		if pages[i].Next.Rewind > rewind.Number { // this replica has yet to apply the cursor's rewind
			return pages, nil
		}
		pages[i].Next = rewindCursor(pages[i].Next, rewind)
		oldest = min(oldest, pages[i].Next.At)
	}

	now, valuer := r.logTime(), r.valuer()
	if h.lastRecord >= max(now, oldest) {
		pages[0].Waiting = h.anyTeam()
	}
	for i, found := range r.findMilestones(q, pages, oldest) {
		page := &pages[i]
		for _, k := range firstCursors(found, q.Limit) {
			page.List = append(page.List, h.describeMilestone(k, q.Results, valuer))
		}
		if len(page.List) == q.Limit {
			page.Next = page.List[q.Limit-1].Cursor
		} else if now > page.Next.At {
			page.Next = view.Cursor{At: now, Rewind: rewind.Number}
		}
	}
	return pages, nil
}

// findMilestones finds the next milestones of each page, in one visit of the teams. Element i of the result has at
// least the first q.Limit milestones of page i's slots that follow its Next and precede the log time. It is unsorted
// and may have more, so the caller passes it to firstCursors. oldest is the earliest time of the pages' cursors.
func (r Reader) findMilestones(q view.ListMilestones, pages []view.Milestones, oldest fsm.Time) [][]view.Cursor {
	found := make([][]view.Cursor, len(pages))
	if oldest >= r.logTime() {
		return found
	}

	// A milestone that follows worst[p] is withheld, or cannot be among the first of page p.
	worst := slices.Repeat([]view.Cursor{{At: r.logTime()}}, len(pages))
	slotOf := r.slotOf()
	for changed := range r.hunt.changedSince(oldest, "") {
		slot := slotOf(changed.id)
		p := slices.IndexFunc(pages, func(p view.Milestones) bool { return p.Slots.Contains(slot) })
		if p < 0 {
			continue
		}

		for k := range r.hunt.milestonesSince(changed, pages[p].Next.At, q.Results) {
			if k.Compare(worst[p]) > 0 {
				break
			}
			if k.Compare(pages[p].Next) > 0 {
				found[p] = append(found[p], k)
			}
			if len(found[p]) > 4*q.Limit {
				found[p] = firstCursors(found[p], q.Limit)
				worst[p] = found[p][q.Limit-1]
			}
		}
	}
	return found
}

// firstCursors sorts list, and returns its first limit cursors.
func firstCursors(list []view.Cursor, limit int) []view.Cursor {
	slices.SortFunc(list, view.Cursor.Compare)
	return list[:min(len(list), limit)]
}

// milestonesSince yields the positions of a team's milestones from a time on. With results, it also yields the team's
// deletion, and every record except the guesses that cannot change a score.
func (h *hunt) milestonesSince(c changedTeam, since fsm.Time, results bool) iter.Seq[view.Cursor] {
	return func(yield func(view.Cursor) bool) {
		k := view.Cursor{At: c.deletedAt, Team: c.id, Rewind: h.Rules.Rewind.Number}
		t := c.team
		if (results && c.deletedAt != 0 && !yield(k)) || t == nil {
			return
		}

		for k.Seq = loggedBefore(t, since) + 1; int(k.Seq) <= t.Journal.Len(); k.Seq++ {
			mark := t.Mark(int(k.Seq - 1))
			isFreeGuess := t.IsSubmission(k.Seq) && mark&state.MarkScore == 0 && !h.Scoring.WrongPriced
			if mark&state.MarkMilestone == 0 && (!results || isFreeGuess) {
				continue
			}
			if k.At = loggedAt(t, k.Seq); !yield(k) {
				return
			}
		}
	}
}

func (h *hunt) describeMilestone(k view.Cursor, results bool, v *index.Valuer) view.Milestone {
	if k.Seq == 0 {
		return view.Milestone{Cursor: k, Change: new(deletionEntry(k.At))}
	}

	t, _ := h.Teams.Get(k.Team)
	rec := recordAt(t, k.Seq)
	m := view.Milestone{Cursor: k, Name: t.Name, Test: t.Kind == view.Test}
	if it := t.Item(k.Seq); it != nil {
		m.Clue = h.ClueID(it.Clue)
		m.Item = it.Kind.String()
		m.ItemID = t.ItemID(it.Seq)
	}
	if e := find[*solved](rec); e != nil && t.Mark(int(k.Seq-1))&state.MarkMilestone != 0 {
		m.Clue = h.ClueID(e.clue)
		m.SolvedAt = rec.at - e.age
		m.Finish = m.Clue == h.Rules.FinishClue
	}

	if results {
		for entry := range timelineOf(h, t, v, k.Seq-1) {
			if entry.Points != 0 || entry.Penalty != 0 || rec.changesResult() {
				m.Change = entry
			}
			break
		}
	}
	return m
}

// changesResult reports whether rec changes its team's result or status even if it adds neither points nor time.
func (rec *record) changesResult() bool {
	return slices.ContainsFunc(rec.events, func(e event) bool {
		switch e := e.(type) {
		case *solved, *unsolved, *hintTaken, *adjusted, *undone, *reset:
			return true
		case *patched:
			return e.status != nil || e.kind != nil || e.reschedules()
		}
		return false
	})
}
