package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A backup is restored with RestoreTeam commands. These limits keep each command small enough for a log entry.
const (
	partBytes        = 48 << 10  // a JournalPart ends once its records have this size
	historyBytes     = 160 << 10 // a larger history of the rules loses its oldest revisions
	winnersPerRecord = 128
)

// Backup is what all partitions hold of one hunt, in a form that does not depend on their slots.
type Backup struct {
	History    []byte          `cbor:"1,keyasint,omitempty"` // the clue numbers and the past rules; see RestoreTeam
	Journals   []BackupJournal `cbor:"2,keyasint,omitempty"`
	Teams      int             `cbor:"3,keyasint,omitempty"` // Journals also has tombstones and prize ledgers
	PastVisits view.Visits     `cbor:"4,keyasint,omitempty"`
}

// BackupJournal is a journal with its cells, divided into parts that each fit in one command. A cell is a value of the
// team that is overwritten instead of journaled, such as the state of an interactive clue.
type BackupJournal struct {
	Team  fsm.TeamID    `cbor:"1,keyasint,omitempty"`
	Parts []JournalPart `cbor:"2,keyasint,omitempty"`
}

// NewBackup merges the states that a hunt has in its partitions into one Backup.
//
// Events name clues by number. The partitions may have installed different versions of the rules, so the same clue can
// have a different number in each. The backup takes the longest history of the rules, adds the clues that only other
// partitions know, and renumbers all events to match. It returns TooLarge if that makes more than rules.MaxClueIDs
// clues.
func NewBackup(states []partition.Hunt) (*Backup, error) {
	b := new(Backup)
	if len(states) == 0 {
		return b, nil
	}

	merged := slices.MaxFunc(states, compareHistories).(*hunt).Durable
	merged.Dict = slices.Clone(merged.Dict)
	numbers := map[fsm.ClueID]uint32{}
	for n, id := range merged.Dict {
		numbers[id] = uint32(n)
	}

	for _, s := range states {
		h := s.(*hunt)
		for _, id := range h.Durable.Dict {
			if _, known := numbers[id]; !known {
				numbers[id] = uint32(len(merged.Dict))
				merged.Dict = append(merged.Dict, id)
			}
		}
		if len(merged.Dict) > rules.MaxClueIDs {
			return nil, fsm.Errorf(fsm.TooLarge, "the events name more than %d clues", rules.MaxClueIDs)
		}
	}

	// The history is sent in one command, so its oldest revisions are dropped until it fits.
	history := merged
	for ; ; history.Revisions = history.Revisions[1:] {
		b.History = wire.Marshal(storedState{Durable: wire.Marshal(&history)})
		if len(b.History) <= historyBytes || len(history.Revisions) == 0 {
			break
		}
	}

	for _, s := range states {
		b.addPartition(s.(*hunt), numbers, len(history.Revisions) < len(merged.Revisions))
	}
	return b, nil
}

func compareHistories(a, b partition.Hunt) int {
	x := &a.(*hunt).Durable
	y := &b.(*hunt).Durable
	return cmp.Or(
		cmp.Compare(len(x.Revisions), len(y.Revisions)),
		cmp.Compare(len(x.Prices), len(y.Prices)),
		cmp.Compare(x.Opened, y.Opened),
	)
}

// addPartition adds the teams, tombstones and prize ledgers of one partition, and gives their clues the backup's
// numbers. A revision holds the unlock conditions that an edit has replaced, and dropsRevisions means that the backup
// lacks some revisions. Each team's last record then states the clues that the team has through past conditions, so
// that the team keeps them.
func (b *Backup) addPartition(h *hunt, numbers map[fsm.ClueID]uint32, dropsRevisions bool) {
	b.Teams += h.Teams.Len()
	b.PastVisits.Add(&h.PastVisits)

	renumber := field.Walker{ClueID: h.dictionaryID, Number: func(id fsm.ClueID) uint32 { return numbers[id] }}
	for t := range h.AllTeams() {
		records := recordsOf(t.Journal)
		for i := range records {
			rec := mustDecode(records[i])
			if past := h.Durable.Revisions; dropsRevisions && i == len(records)-1 && len(past) > 0 {
				h.addPastUnlocks(t, rec, past[len(past)-1].Until) // no past gate opens later
			}
			for _, e := range rec.events {
				e.fields(&renumber)
			}
			records[i].Data = marshal(rec)
		}
		cells, _ := splitCells(t.Journal) // clients follow a restored hunt from its start, without voided events
		b.addJournal(t.ID, records, cells)
	}

	// Without its tombstone, the prize of a deleted team would go to the next team with its id.
	for id, gone := range h.deleted.Scan {
		stored := recordOfEvent(gone.deleted)
		stored.Data = marshal(new(newRecord(gone.at, gone.deleted)))
		b.addJournal(id, []partition.Record{stored}, nil)
	}

	for ledgerID, l := range h.ledgers.Scan { // a compacted ledger may not fit in an entry
		e := l.unchanged()
		records := []partition.Record{recordOfEvent(e)}
		for winners := range slices.Chunk(l.winners.Values(), winnersPerRecord) {
			e.winners = winners
			records = append(records, recordOfEvent(e))
		}
		b.addJournal(ledgerID, records, nil)
	}
}

func recordOfEvent(e event) partition.Record {
	return partition.Record{Kind: kindOf(kindOfEvent(e).command).number, Data: marshal(new(newRecord(0, e)))}
}

// addJournal appends a journal to the backup, in parts of about partBytes, followed by one part for each cell.
func (b *Backup) addJournal(id fsm.TeamID, records []partition.Record, cells []partition.Cell) {
	j := BackupJournal{Team: id}
	var first, size int
	for i := range records {
		size += len(wire.Marshal(&records[i]))
		if size >= partBytes || i == len(records)-1 {
			j.Parts = append(j.Parts, JournalPart{Offset: uint32(first), Records: records[first : i+1]})
			first = i + 1
			size = 0
		}
	}
	for _, c := range cells {
		j.Parts = append(j.Parts, JournalPart{Cell: &c})
	}
	b.Journals = append(b.Journals, j)
}

// Transfer prepares the journals for leaving or entering a cluster. Join codes are encrypted for one cluster, so it
// replaces every code, even an empty code, by the result of convert. Unless at is 0, it also restarts the teams'
// retention periods then. It fails if a record cannot be decoded.
func (b *Backup) Transfer(at fsm.Time, convert func(joincode.Sealed) joincode.Sealed) error {
	for _, j := range b.Journals {
		for _, part := range j.Parts {
			for i, stored := range part.Records {
				var rec record
				if err := unmarshal(stored.Data, &rec); err != nil {
					return err
				}

				switch e := rec.events[0].(type) {
				case *registered:
					e.joinCode = convert(e.joinCode)
					e.imported = max(e.imported, at)
				case *tokenRotated:
					e.joinCode = convert(e.joinCode)
				case *joinCodeReplaced:
					e.joinCode = convert(e.joinCode)
				}
				part.Records[i].Data = marshal(&rec)
			}
		}
	}
	return nil
}
