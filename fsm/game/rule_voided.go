package game

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A reset or a deletion voids a team's records, which a webhook or another client that follows the hunt may not have
// read yet. The partition does not know those clients, so it keeps the events of the voided records for VoidedPeriod.
// They have nothing that an erasure removes: no text, name or photo. No rule reads them.
//
// Each reset or deletion adds one cell to the team or its tombstone, with the events of the epoch that it ends. The
// cell's Version is the command's log time. Cells are removed oldest first, so the remaining events have no gap.
func init() {
	registerCommand[ExpireVoided](commandKind{
		number: 200, optionalKey: true, optionalTeam: true, essential: true, unbudgeted: true,
	})
}

// VoidedPeriod is how long voided events are kept, unless the hunt's retention period is shorter.
const VoidedPeriod = 7 * 24 * time.Hour

// voidedPrefix begins the name of a cell with voided events, which the epoch completes. No clue has such an id.
const voidedPrefix = "~voided/"

func isVoided(c partition.Cell) bool { return strings.HasPrefix(c.Name, voidedPrefix) }

// splitCells divides a journal's cells into those of play, and those with voided events, oldest first. The prefix of
// the latter sorts after all other names.
func splitCells(j *partition.Journal) (play, voided []partition.Cell) {
	cells := j.Cells()
	first := len(cells)
	for first > 0 && isVoided(cells[first-1]) {
		first--
	}
	if first == len(cells) {
		return cells, nil
	}
	return cells[:first], cells[first:]
}

func sizeOfCells(cells []partition.Cell) (size int) {
	for _, c := range cells {
		size += c.Size()
	}
	return size
}

// playCellsSize returns the bytes that count toward a team's quota of cells. Voided events have a limit of their own.
func playCellsSize(j *partition.Journal) int {
	_, voided := splitCells(j)
	return j.CellsSize() - sizeOfCells(voided)
}

// keepVoided makes w, which resets or deletes t, keep the events of t's current epoch. The oldest events give way if
// the team's exceed partition.MaxCells. If the hunt's budget is used up, all do, because the command must free memory.
func (h *hunt) keepVoided(w *rewrite, t *state.Team, now fsm.Time) {
	if h.level() < 7 {
		return
	}
	_, older := splitCells(t.Journal)
	if h.scratch.usage.Percent() >= 100 {
		w.removeVoided = older
		return
	}

	events := voidedEvents{rewind: h.Rules.Rewind.Number, list: h.eventsOfEpoch(t)}
	cell := partition.Cell{Name: fmt.Sprintf("%s%08x", voidedPrefix, t.Epoch), Version: uint64(max(now, 0))}
	for cell.Data = marshal(&events); cell.Size() > partition.MaxCells; cell.Data = marshal(&events) {
		events.list = events.list[len(events.list)/2:]
		w.removeVoided = older
	}
	w.addVoided = &cell

	size := cell.Size() + sizeOfCells(older[len(w.removeVoided):])
	for n := len(w.removeVoided); size > partition.MaxCells; n++ {
		size -= older[n].Size()
		w.removeVoided = older[:n+1]
	}
}

// eventsOfEpoch returns the events that t has had since its last reset, or else since its predecessor's deletion.
func (h *hunt) eventsOfEpoch(t *state.Team) []voidedEvent {
	earlier := keptFromEarlierEpochs(t)
	list := make([]voidedEvent, 0, t.Journal.Len()-int(earlier)+1)
	if at := predecessorDeletedAt(t, 0); at != 0 && earlier == 0 {
		list = append(list, deletionEvent(t.Epoch, at))
	}

	kept := earlier
	for rec, entry := range scoredRecords(h, t, nil, earlier) {
		e := voidedEvent{
			epoch:      t.Epoch,
			entry:      *entry,
			importedAt: rec.importedAt(),
			keptBefore: kept,
			kept:       t.IsKept(entry.Seq),
			revises:    h.revisesEntries(rec, entry),
			changes:    rec.changesResult(entry),
			milestone:  h.milestoneOf(t, rec, entry.Seq),
		}
		if e.kept {
			kept++
		}
		list = append(list, e)
	}
	return list
}

// firstEpoch returns the epoch in which t was registered. Earlier epochs are those of deleted teams with its id.
func firstEpoch(t *state.Team) uint32 {
	if t.Epoch == 0 {
		return 0
	}
	return deref(find[*registered](recordAt(t, 1)).predecessor).Epoch
}

// keptFromEarlierEpochs returns the number of t's records that precede the event of its last reset.
func keptFromEarlierEpochs(t *state.Team) (n uint32) {
	if t.Epoch == firstEpoch(t) {
		return 0
	}
	for int(n) < t.Journal.Len() && t.IsKept(n+1) {
		n++
	}
	return n
}

// voidedSince returns the voided events of a team from a log time on, in order, with the team's latest deletion. That
// deletion is known from the tombstone or the successor, and so outlasts VoidedPeriod.
func (h *hunt) voidedSince(c changedTeam, since fsm.Time) (list []voidedEvent) {
	for _, cell := range c.voided {
		if fsm.Time(cell.Version) >= since && !h.predatesRewind(cell) {
			list = append(list, mustDecodeVoided(cell)...)
		}
	}
	state.CountSteps(len(list))
	list = slices.DeleteFunc(list, func(e voidedEvent) bool { return e.loggedAt() < since })

	if c.deletedAt != 0 {
		deletion := deletionEvent(c.firstEpoch, c.deletedAt)
		byPosition := func(a, b voidedEvent) int { return a.compare(b.epoch, b.entry.Seq) }
		if i, found := slices.BinarySearchFunc(list, deletion, byPosition); !found {
			list = slices.Insert(list, i, deletion)
		}
	}
	return list
}

// predatesRewind reports whether a rewind has repaired the hunt's times since a cell of voided events was written. A
// rewind does not change cells, so its events are then no longer read.
func (h *hunt) predatesRewind(cell partition.Cell) bool {
	return rewindOfVoided(cell) != h.Rules.Rewind.Number
}

// voidedExpireAt returns when a cell of voided events is due for removal.
func (h *hunt) voidedExpireAt(cell partition.Cell) fsm.Time {
	if h.predatesRewind(cell) {
		return 0
	}
	return fsm.Time(cell.Version) + state.Micros(h.voidedPeriod())
}

func (h *hunt) voidedPeriod() time.Duration {
	return min(cmp.Or(h.Rules.Retain, VoidedPeriod), VoidedPeriod)
}

// voidedExpiries yields each team and tombstone that has voided events, with the time at which the oldest expire.
func (h *hunt) voidedExpiries(yield func(fsm.TeamID, fsm.Time) bool) {
	if !h.mayHaveVoided {
		return
	}
	for t := range h.AllTeams() {
		if _, voided := splitCells(t.Journal); voided != nil && !yield(t.ID, h.voidedExpireAt(voided[0])) {
			return
		}
	}
	for id, gone := range h.deleted.Scan {
		if gone.voided != nil && !yield(id, h.voidedExpireAt(gone.voided[0])) {
			return
		}
	}
}

// ExpireVoided removes the voided events of a team or a tombstone whose period is over; its result is a Rewritten.
type ExpireVoided struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Now                fsm.Time `cbor:"1,keyasint,omitempty"` // see Expire
}

// FeatureLevel implements feature.Leveled.
func (*ExpireVoided) FeatureLevel() feature.Level { return 7 }

func (*ExpireVoided) validate() *fsm.Error { return nil }

func (cmd *ExpireVoided) decide(h *hunt, _ *state.Team, _ fsm.Time) (record, *fsm.Error) {
	_, voided := splitCells(h.scratch.journal)
	due := 0
	for due < len(voided) && h.voidedExpireAt(voided[due]) <= cmd.Now {
		due++
	}
	if due == 0 {
		return record{}, nil
	}
	return record{rewrite: &rewrite{removeVoided: voided[:due]}}, nil
}

func deletionEvent(epoch uint32, at fsm.Time) voidedEvent {
	return voidedEvent{epoch: epoch, entry: view.Entry{At: at, Type: view.EntryDeleted}, changes: true}
}
