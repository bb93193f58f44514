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
		for _, k := range firstFound(found, q.Limit) {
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
// and may have more, so the caller passes it to firstFound. oldest is the earliest time of the pages' cursors.
func (r Reader) findMilestones(q view.ListMilestones, pages []view.Milestones, oldest fsm.Time) [][]foundMilestone {
	found := make([][]foundMilestone, len(pages))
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
			if r.m.Level() < 7 { // a webhook stores its cursor, and older nodes know no Window
				k.Window.Epoch = 0
			}
			if k.Compare(worst[p]) > 0 {
				break
			}
			if k.Compare(pages[p].Next) > 0 {
				found[p] = append(found[p], k)
			}
			if len(found[p]) > 4*q.Limit {
				found[p] = firstFound(found[p], q.Limit)
				worst[p] = found[p][q.Limit-1].Cursor
			}
		}
	}
	return found
}

// foundMilestone is the position of a milestone.
type foundMilestone struct {
	view.Cursor
	voided *voidedEvent // nil if the team's journal has the record
}

// firstFound sorts list, and returns its first limit elements.
func firstFound(list []foundMilestone, limit int) []foundMilestone {
	slices.SortFunc(list, func(a, b foundMilestone) int { return a.Compare(b.Cursor) })
	return list[:min(len(list), limit)]
}

// milestonesSince yields a team's milestones from a time on. With results, it also yields the team's deletion, and
// every record except the guesses that cannot change a score.
func (h *hunt) milestonesSince(c changedTeam, since fsm.Time, results bool) iter.Seq[foundMilestone] {
	return func(yield func(foundMilestone) bool) {
		k := view.Cursor{Team: c.id, Rewind: h.Rules.Rewind.Number}
		for _, part := range h.segmentsSince(c, since) {
			for i := range part.voided {
				e := &part.voided[i]
				k.At, k.Window.Epoch, k.Seq = e.loggedAt(), e.epoch, e.entry.Seq
				isWanted := e.milestone.SolvedAt != 0 || e.milestone.Item != "" || (results && e.changes)
				if isWanted && !yield(foundMilestone{k, e}) {
					return
				}
			}

			t := c.team
			for k.Seq = part.from + 1; k.Seq <= part.to; k.Seq++ {
				mark := t.Mark(int(k.Seq - 1))
				isFreeGuess := t.IsSubmission(k.Seq) && mark&state.MarkScore == 0 && !h.Scoring.WrongPriced
				if mark&state.MarkMilestone == 0 && (!results || isFreeGuess) {
					continue
				}
				if k.At, k.Window.Epoch = loggedAt(t, k.Seq), t.Epoch; !yield(foundMilestone{Cursor: k}) {
					return
				}
			}
		}
	}
}

func (h *hunt) describeMilestone(k foundMilestone, results bool, v *index.Valuer) view.Milestone {
	t, exists := h.Teams.Get(k.Team)
	if e := k.voided; e != nil {
		m := e.milestone
		m.Cursor = k.Cursor
		if exists && e.compare(firstEpoch(t), 0) > 0 { // a deleted team's name is gone
			m.Name = t.Name
		}
		if results && e.changes {
			m.Change = &e.entry
		}
		return m
	}

	rec := recordAt(t, k.Seq)
	m := h.milestoneOf(t, rec, k.Seq)
	m.Cursor = k.Cursor
	if results {
		for entry := range timelineOf(h, t, v, k.Seq-1) {
			if rec.changesResult(entry) {
				m.Change = entry
			}
			break
		}
	}
	return m
}

// milestoneOf describes t's record at a journal position, without a Cursor and a Change.
func (h *hunt) milestoneOf(t *state.Team, rec *record, seq uint32) view.Milestone {
	m := view.Milestone{Name: t.Name, Test: t.Kind == view.Test}
	if it := t.Item(seq); it != nil {
		m.Clue = h.ClueID(it.Clue)
		m.Item = it.Kind.String()
		m.ItemID = t.ItemID(it.Seq)
	}
	if e := find[*solved](rec); e != nil && t.Mark(int(seq-1))&state.MarkMilestone != 0 {
		m.Clue = h.ClueID(e.clue)
		m.SolvedAt = rec.at - e.age
		m.Finish = m.Clue == h.Rules.FinishClue
	}
	return m
}

// changesResult reports whether rec, with its entry, changes its team's result or status.
func (rec *record) changesResult(entry *view.Entry) bool {
	if entry.Points != 0 || entry.Penalty != 0 {
		return true
	}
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
