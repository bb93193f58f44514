package game

import (
	"iter"
	"slices"
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A client follows a hunt with a view.Cursor for each range of slots. It orders a record by the log time of its
// command, even if the record was played offline, and the log time never goes back with a clock. So a client that has
// all records before some time can miss none, whichever replica or partition it reads next. No queue and no index of
// events is needed: a read visits the teams that have a later record, and ends at once if the hunt has none.
//
// This file has what the two queries share. ListEvents reads all records, and ListMilestones those for webhooks.

// rangePages returns an empty page for each cursor whose slots overlap the given slots.
func rangePages(cursors []view.RangeCursor, slots fsm.Range) (pages []view.RangePage) {
	for _, c := range cursors {
		if shared, ok := c.Slots.Intersect(slots); ok {
			pages = append(pages, view.RangePage{Slots: shared, Next: c.After})
		}
	}
	return pages
}

// HasEventsAfter reports whether the partition may have events that follow the cursors, including those that are
// withheld at the log time. It takes no time in proportion to the teams, and is false for an unloaded hunt.
func (r Reader) HasEventsAfter(cursors []view.RangeCursor) bool {
	if r.hunt == nil || r.hunt.lastRecord == 0 {
		return false
	}
	slots := r.m.Info().Range
	if layout, _ := r.m.Layout(r.scope.Hunt); layout.Small { // the other slots are not read
		slots = fsm.Range{First: layout.Home, Last: layout.Home}
	}

	for _, page := range rangePages(cursors, slots) {
		if rewindCursor(page.Next, r.hunt.Rules.Rewind).At <= r.hunt.lastRecord {
			return true
		}
	}
	return false
}

// rewindCursor returns the position that corresponds to k after r, the hunt's latest rewind, has moved recorded times
// back. It returns k itself if k already reflects r.
func rewindCursor(k view.Cursor, r fsm.Rewind) view.Cursor {
	if k.Rewind >= r.Number {
		return k
	}
	if r.Affects(k.At) {
		k.At = r.Apply(k.At)
	}
	// If the cursor has missed an earlier rewind too, its exact position is unknown. It then goes back, and repeats
	// milestones rather than skipping them.
	if end := r.Moves[len(r.Moves)-1].To; k.At > end && k.Rewind+1 < r.Number {
		k = view.Cursor{At: end}
	}
	k.Rewind = r.Number
	return k
}

// slotOf returns a function that finds the slot of a team.
func (r Reader) slotOf() func(fsm.TeamID) fsm.Slot {
	layout, _ := r.m.Layout(r.scope.Hunt)
	return func(team fsm.TeamID) fsm.Slot { return layout.Slot(fsm.SlotOf(r.scope.Hunt.ID, team)) }
}

// anyTeam returns an id by which a Tick reaches this partition, or "" if it has neither teams nor tombstones.
func (h *hunt) anyTeam() fsm.TeamID {
	if id, _, ok := h.Teams.Max(); ok {
		return id
	}
	id, _, _ := h.deleted.Max()
	return id
}

// findLastRecord returns the time of the latest record of a team or a tombstone.
func (h *hunt) findLastRecord() (last fsm.Time) {
	for t := range h.AllTeams() {
		last = max(last, t.LastRecord)
	}
	for _, gone := range h.deleted.Scan {
		last = max(last, gone.at)
	}
	return last
}

// importedAt returns when a guess was recorded that an import has dated in the past, and 0 for any other record.
func (rec *record) importedAt() fsm.Time {
	if guess, ok := rec.events[0].(*submitted); ok {
		return guess.importedAt
	}
	return 0
}

// loggedAt returns the log time of the command that added t's record at a journal position, from 1.
//
// The records from an archive do not have that time. They all precede hunt.rewrittenAt, and so precede every cursor
// that has not started again.
func loggedAt(t *state.Team, seq uint32) fsm.Time {
	if !t.HasImportedGuess {
		return t.RecordTime(seq)
	}
	rec := recordAt(t, seq)
	return max(rec.at, rec.importedAt())
}

// loggedBefore returns the number of t's records that were added before a log time.
func loggedBefore(t *state.Team, at fsm.Time) uint32 {
	return uint32(sort.Search(t.Journal.Len(), func(i int) bool { return loggedAt(t, uint32(i+1)) >= at }))
}

// changedTeam is a team's id with the sources of its events.
type changedTeam struct {
	id        fsm.TeamID
	team      *state.Team // nil if it has been deleted
	deletedAt fsm.Time    // of the team or of its predecessor, unless that is too early; or 0

	firstEpoch uint32           // the epoch that the latest deletion began, or 0
	voided     []partition.Cell // see rule_voided.go
}

func changeOf(t *state.Team, since fsm.Time) changedTeam {
	_, voided := splitCells(t.Journal)
	return changedTeam{t.ID, t, predecessorDeletedAt(t, since), firstEpoch(t), voided}
}

// segment is a part of a team's events: voided events, and then the journal's records after from, up to to.
type segment struct {
	voided   []voidedEvent
	from, to uint32
}

// segmentsSince returns a team's events from a log time on, in order and each once:
//
//  1. The voided events of deleted teams with its id, and the last deletion.
//  2. The records that resets have kept, as far as their voided events have expired.
//  3. The team's own voided events.
//  4. The records of its current epoch.
func (h *hunt) segmentsSince(c changedTeam, since fsm.Time) [2]segment {
	voided := h.voidedSince(c, since)
	t := c.team
	if t == nil {
		return [2]segment{{voided: voided}}
	}

	earlier := keptFromEarlierEpochs(t)
	predecessors, own, expired := voided, []voidedEvent(nil), earlier
	if i := slices.IndexFunc(voided, func(e voidedEvent) bool { return e.compare(c.firstEpoch, 0) > 0 }); i >= 0 {
		predecessors, own, expired = voided[:i], voided[i:], voided[i].keptBefore
	}

	before := loggedBefore(t, since)
	return [2]segment{{predecessors, before, expired}, {own, max(before, earlier), uint32(t.Journal.Len())}}
}

// changedSince yields the teams and tombstones that have a record at or after since, in the order of their ids,
// beginning with the id from.
func (h *hunt) changedSince(since fsm.Time, from fsm.TeamID) iter.Seq[changedTeam] {
	return func(yield func(changedTeam) bool) {
		more := h.lastRecord >= since

		// tombstonesBefore continues through the tombstones up to an id, or to their end if the id is empty.
		tombstonesBefore := func(end fsm.TeamID) {
			h.deleted.Ascend(from, func(id fsm.TeamID, gone tombstone) bool {
				state.CountSteps(1)
				if end != "" && id > end {
					return false
				}
				if gone.at != 0 && gone.at >= since {
					more = yield(changedTeam{id: id, deletedAt: gone.at, firstEpoch: gone.Epoch, voided: gone.voided})
				}
				return more
			})
			from = end
		}

		if more {
			h.Teams.Ascend(from, func(id fsm.TeamID, t *state.Team) bool {
				state.CountSteps(1)
				if t.LastRecord >= since {
					tombstonesBefore(id)
					more = more && yield(changeOf(t, since))
				}
				return more
			})
		}
		if more {
			tombstonesBefore("")
		}
	}
}

// predecessorDeletedAt returns when an earlier team with t's id was deleted, or 0 unless that was at or after since.
func predecessorDeletedAt(t *state.Team, since fsm.Time) fsm.Time {
	if t.Epoch == 0 || t.Created < since {
		return 0
	}
	if at := find[*registered](recordAt(t, 1)).deletedAt; at >= since {
		return at
	}
	return 0
}

// reschedules reports whether e changes the team's division or clock, on which the value of its earlier play depends.
func (e *patched) reschedules() bool {
	return e.division != nil || e.startsAt != nil || e.timeLimit != nil
}
