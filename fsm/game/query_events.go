package game

import (
	"cmp"
	"iter"

	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/view"
)

// maxEventRanges limits the pages that one ListEvents fills, because each visits the teams. A client's cursors divide a
// partition only at the hunt's home slot, so only a forged token has more. Their pages stay empty, and have More.
const maxEventRanges = 8

func (r Reader) ListEvents(q view.ListEvents) (pages []view.Events, _ error) {
	for _, page := range rangePages(q.Cursors, r.m.Info().Range) {
		pages = append(pages, view.Events{RangePage: page})
	}
	h := r.hunt
	if h == nil || len(pages) == 0 {
		return pages, nil
	}
	pages[0].Departed = h.PastVisits.Visitors

	now := r.logTime()
	for i := range pages {
		page := &pages[i]
		// A split can leave a window to a partition without teams. A client reads nothing else until it has ended.
		if h.anyTeam() == "" && page.Next.Window.Until == 0 {
			continue
		}

		page.Version = h.Version
		readUntil := cmp.Or(page.Next.Window.Until, page.Next.At)
		switch rewind := h.Rules.Rewind.Number; {
		case readUntil != 0 && (page.Next.Rewind < rewind || h.rewrittenAt >= readUntil):
			page.Rewritten = true
		case page.Next.Rewind > rewind || readUntil > now: // this replica is behind the cursor
		case h.rewrittenAt >= now:
			// A cursor at this time could not tell whether it has seen the rewrite.
			pages[0].Waiting = h.anyTeam()
		case i >= maxEventRanges:
			page.More = true
		default:
			r.readWindow(page, q)
			q.Limit -= len(page.List)
			if !page.More && h.lastRecord >= now {
				pages[0].Waiting = h.anyTeam()
			}
		}
	}
	return pages, nil
}

// readWindow adds up to q.Limit events to a page, and advances its cursor. It continues the cursor's window, or else
// begins a window that ends at the log time.
//
// Reading in the order of time would take quadratic time: every page would search all teams, and value each team's
// earlier records again to find its score.
func (r Reader) readWindow(page *view.Events, q view.ListEvents) {
	h, now := r.hunt, r.logTime()
	start := page.Next
	start.Rewind = h.Rules.Rewind.Number
	start.Window.Until = cmp.Or(start.Window.Until, now)
	end := start.Window.Until

	slotOf, valuer := r.slotOf(), r.valuer()
	for changed := range h.changedSince(start.At, max(start.Team, q.Team)) {
		if end == start.At || (q.Team != "" && changed.id != q.Team) {
			break
		}
		if !page.Slots.Contains(slotOf(changed.id)) {
			continue
		}
		for event, next := range h.eventsInWindow(changed, start, valuer) {
			if len(page.List) == q.Limit {
				page.More = true
				return
			}
			page.List = append(page.List, event)
			page.Next = next
		}
	}

	page.Next = view.Cursor{At: end, Rewind: start.Rewind}
	page.More = end < now && h.lastRecord >= end
}

// eventsInWindow yields the events of a team that follow a cursor within its window, each with the cursor after it.
func (h *hunt) eventsInWindow(c changedTeam, after view.Cursor, v *index.Valuer) iter.Seq2[view.Event, view.Cursor] {
	return func(yield func(view.Event, view.Cursor) bool) {
		next := after
		if resumes := c.id == after.Team; !resumes {
			next.Team, next.Seq, next.Window = c.id, 0, view.Window{Until: after.Window.Until}
		}

		for i, part := range h.segmentsSince(c, after.At) {
			isOwn := i == 1 // and not a deleted team's
			for n := range part.voided {
				e := &part.voided[n]
				if e.loggedAt() >= after.Window.Until {
					return
				}
				if e.compare(next.Window.Epoch, next.Seq) <= 0 {
					continue
				}

				event := view.Event{Team: c.id, Entry: e.entry, ImportedAt: e.importedAt}
				event.Revises = e.revises && after.At != 0
				next.Seq, next.Window.Epoch, next.Window.Kept = e.entry.Seq, e.epoch, e.keptBefore
				if e.kept {
					next.Window.Kept++
					event.Kept = next.Window.Kept
				}
				if e.kept && isOwn { // the journal still has the record, and its texts
					stored := entryOf(h, c.team, recordAt(c.team, event.Kept), event.Kept)
					event.Entry.Text, event.Entry.Player = stored.Text, stored.Player
				}
				if !yield(event, next) {
					return
				}
			}

			if part.from < part.to && !h.yieldRecords(c, part, &next, v, yield) {
				return
			}
		}
	}
}

// yieldRecords is the part of eventsInWindow that reads the records of a segment. It advances next, and returns false
// if yield has.
func (h *hunt) yieldRecords(
	c changedTeam, part segment, next *view.Cursor, v *index.Valuer, yield func(view.Event, view.Cursor) bool,
) bool {
	t := c.team
	read := part.from
	switch {
	case next.Window.Epoch == t.Epoch:
		read = max(read, next.Seq)
	case next.Window.Epoch >= c.firstEpoch: // a reset has numbered the records that it has kept again
		read = max(read, next.Window.Kept)
	}
	last := min(part.to, loggedBefore(t, next.Window.Until))
	if read >= last {
		return true
	}

	earlier, hasReadSome := keptFromEarlierEpochs(t), loggedBefore(t, next.At) > 0
	next.Window.Kept = t.CountKept(read)
	for rec, entry := range scoredRecords(h, t, v, read) {
		event := view.Event{Team: c.id, Entry: *entry, ImportedAt: rec.importedAt()}
		event.Revises = hasReadSome && h.revisesEntries(rec, entry)
		if t.IsKept(entry.Seq) {
			next.Window.Kept++
			event.Kept = next.Window.Kept
		}

		// A record from an earlier epoch precedes the team's voided events, so the cursor must not pass those.
		next.Window.Epoch, next.Seq = t.Epoch, entry.Seq
		if entry.Seq <= earlier {
			next.Window.Epoch, next.Seq = c.firstEpoch, 0
		}
		if !yield(event, *next) {
			return false
		}
		if entry.Seq == last {
			break
		}
	}
	return true
}

// revisesEntries reports whether a record, with its entry, may have changed earlier entries of its team's timeline: by
// erasing their texts, or by changing their points as scoreLedger describes.
func (h *hunt) revisesEntries(rec *record, entry *view.Entry) bool {
	erases := entry.Type == view.EntryErased || entry.Type == view.EntryExpired ||
		entry.Type == view.EntryPhotoWithdrawn
	patch := find[*patched](rec)
	return erases || (patch != nil && patch.reschedules()) || (h.HasTimeDecay && movesRelease(rec))
}
