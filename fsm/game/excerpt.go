package game

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Excerpt is a range of a team's journal, in a form that does not depend on its hunt or cluster.
// It has no join codes, and its events name clues by their position in Clues.
type Excerpt struct {
	Offset  uint32          `cbor:"1,keyasint,omitempty"` // the number of records that precede it
	Clues   []ExcerptClue   `cbor:"2,keyasint,omitempty"`
	Records []ExcerptRecord `cbor:"3,keyasint,omitempty"`

	numbers map[fsm.ClueID]uint32 `cbor:"-"` // the inverse of Clues; built by number
}

// ExcerptClue is a clue that the events of an Excerpt name.
type ExcerptClue struct {
	ID      fsm.ClueID `cbor:"1,keyasint,omitempty"`
	Removed bool       `cbor:"2,keyasint,omitempty"` // from the hunt
	Points  int64      `cbor:"3,keyasint,omitempty"` // what a solve of a removed clue is still worth
}

// ExcerptRecord holds the events of one command.
type ExcerptRecord struct {
	Key    string   `cbor:"1,keyasint,omitempty"`
	At     fsm.Time `cbor:"2,keyasint,omitempty"`
	Score  int64    `cbor:"3,keyasint,omitempty"` // as the response reported it
	Events []Event  `cbor:"4,keyasint,omitempty"`
}

// Size returns the bytes that r takes in a command.
func (r *ExcerptRecord) Size() int { return len(marshal(r)) }

// MaxRecordEvents limits the events of an imported record.
const MaxRecordEvents = 8

// number returns the position of a clue in x.Clues, and adds it if it is missing.
func (x *Excerpt) number(id fsm.ClueID) uint32 {
	if x.numbers == nil {
		x.numbers = map[fsm.ClueID]uint32{}
		for n, clue := range x.Clues {
			x.numbers[clue.ID] = uint32(n)
		}
	}
	n, known := x.numbers[id]
	if !known {
		n = uint32(len(x.Clues))
		x.numbers[id] = n
		x.Clues = append(x.Clues, ExcerptClue{ID: id})
	}
	return n
}

func (x *Excerpt) clueID(n uint32) fsm.ClueID {
	if int64(n) >= int64(len(x.Clues)) {
		return ""
	}
	return x.Clues[n].ID
}

// Export is a page of a team's journal.
type Export struct {
	Excerpt `cbor:"1,keyasint,omitempty"`
	Len     uint32           `cbor:"2,keyasint,omitempty"` // of the whole journal
	Epoch   uint32           `cbor:"3,keyasint,omitempty"` // pages of different epochs do not belong together
	Files   []partition.Blob `cbor:"4,keyasint,omitempty"` // the team's photos; in the first page only
}

// exportBytes is the size of the records after which a page of an export ends.
const exportBytes = 128 << 10

// ExportTeam is the query for the page of a team's journal that follows Offset records.
type ExportTeam struct {
	Team   fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Offset uint32     `cbor:"2,keyasint,omitempty"`
}

func (ExportTeam) Number() view.Number[*Export] { return 34 }

func (r Reader) ExportTeam(q ExportTeam) (*Export, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	x := &Export{Excerpt: Excerpt{Offset: q.Offset}, Len: uint32(t.journal.Len()), Epoch: t.epoch}
	if q.Offset == 0 {
		x.Files = slices.DeleteFunc(r.m.BlobsOwnedBy(r.scope.Hunt, q.Team), func(b partition.Blob) bool {
			return b.Expires != 0
		})
	}
	renumber := fields{clueID: h.dictionaryID, number: x.number}
	for i, size := int(q.Offset), 0; i < t.journal.Len() && size < exportBytes; i++ {
		stored := t.journal.At(i)
		rec := mustDecode(stored)
		out := ExcerptRecord{Key: string(stored.Key), At: rec.at, Score: rec.score}
		for _, e := range rec.events {
			h.detach(t, e)
			_ = renumber.of(e) // an import reports what is out of range
			out.Events = append(out.Events, Event{e})
		}
		x.Records = append(x.Records, out)
		size = size + len(stored.Key) + len(stored.Data)
	}
	for i := range x.Clues {
		clue := &x.Clues[i]
		if _, present := h.index[clue.ID]; !present {
			clue.Removed = true
			clue.Points = h.durable.Kept[h.number[clue.ID]]
		}
	}
	return x, nil
}

func (h *hunt) dictionaryID(n uint32) fsm.ClueID {
	if h.checkClues(n) != nil {
		return ""
	}
	return h.durable.Dict[n]
}

// detach clears the fields of an event that belong to this hunt; attach is its counterpart. A hunt
// without a start begins when it is opened, so that time travels with the teams.
func (h *hunt) detach(t *team, e event) {
	var opened fsm.Time
	if h.rules.State != rules.Draft || t.lastEvent != 0 {
		opened = t.admitted(&h.ruleset)
	}
	switch e := e.(type) {
	case *registered:
		e.joinCode = ""
		e.predecessor = nil
		e.opened = opened
		e.imported = 0
	case *tokenRotated:
		*e = tokenRotated{}
	case *joinCodeReplaced:
		*e = joinCodeReplaced{}
	case *reset:
		*e = reset{opened: opened}
	case *decided:
		e.judge.Token = ""
	}
}

// attach sets the fields that detach has cleared. t is nil for the first record.
func (h *hunt) attach(t *team, e event, cmd *ImportTeam, now fsm.Time) {
	switch e := e.(type) {
	case *registered:
		e.joinCode = cmd.JoinCode
		e.imported = now
		e.predecessor, _ = h.deleted.Get(cmd.Team)
	case *tokenRotated:
		*e = tokenRotated{generation: deref(t).generation + 1, joinCode: cmd.JoinCode}
	case *joinCodeReplaced:
		e.joinCode = cmd.JoinCode
	case *reset:
		e.lineage = deref(t).lineage
	}
}

// ImportTeam appends recorded events to a team's journal, without judging them; its result is a
// Rewritten. The first record creates the team. Records that the journal already has are skipped, so
// the command needs no key, and it is a Conflict if the journal has others in their place.
//
// The records are untrusted. They are Invalid unless their fields are in range, commands could have
// produced them (see checkImported), and a scratch copy of the hunt can fold the whole journal.
type ImportTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Excerpt            `cbor:"1,keyasint,omitempty"`
	JoinCode           joincode.Sealed `cbor:"2,keyasint,omitempty"` // for the records that issue one
}

func (cmd *ImportTeam) validate() *fsm.Error {
	if !fsm.ValidID(string(cmd.Team)) {
		return fsm.Errorf(fsm.Invalid, "%.64q is not a valid team id", cmd.Team)
	}
	if len(cmd.Clues) > rules.MaxClueIDs || len(cmd.Records) > partition.MaxRecords {
		return fsm.Errorf(fsm.Invalid, "the import has too many clues or events")
	}
	for _, clue := range cmd.Clues {
		if !fsm.ValidID(string(clue.ID)) || clue.Points < 0 || clue.Points > rules.MaxPoints {
			return fsm.Errorf(fsm.Invalid, "the id or the points of clue %.64q are not valid", clue.ID)
		}
	}
	return cmd.JoinCode.Validate()
}

func (cmd *ImportTeam) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	existing := cmp.Or(deref(t).journal, new(partition.Journal))
	fresh, err := cmd.newRecords(existing)
	if err != nil || len(fresh) == 0 {
		return record{}, err
	}
	w := &rewrite{changed: len(fresh)}
	if w.rules, err = withClues(&h.ruleset, cmd.Clues); err != nil {
		return record{}, err
	}
	scratch := emptyHunt()
	scratch.ruleset = *cmp.Or(w.rules, &h.ruleset)
	for i := range existing.Len() + len(fresh) {
		var stored partition.Record
		if i < existing.Len() {
			stored = existing.At(i)
		} else {
			t, _ := scratch.teams.Get(cmd.Team)
			stored, err = cmd.encode(h, &scratch.ruleset, t, &fresh[i-existing.Len()], now)
		}
		if err == nil {
			err = w.keep(stored)
		}
		if err != nil {
			return record{}, fsm.Errorf(err.Kind, "event %d of team %s: %s", i+1, cmd.Team, err.Msg)
		}
		if err := scratch.fold(now, cmd.Team, &w.journal, true); err != nil {
			return record{}, fsm.Errorf(fsm.Invalid, "event %d of team %s: %v", i+1, cmd.Team, err)
		}
	}
	w.growth = scratch.teamsMemory - deref(t).memory + scratch.rulesMemory - h.rulesMemory
	return record{rewrite: w}, w.journal.Validate()
}

// newRecords returns the records that follow the team's journal.
func (cmd *ImportTeam) newRecords(j *partition.Journal) ([]ExcerptRecord, *fsm.Error) {
	if int64(cmd.Offset) > int64(j.Len()) {
		return nil, fsm.Errorf(fsm.Conflict, "team %s was deleted or reset during the import; repeat it", cmd.Team)
	}
	known := min(j.Len()-int(cmd.Offset), len(cmd.Records))
	for i, r := range cmd.Records[:known] {
		stored := j.At(int(cmd.Offset) + i)
		if !bytes.Equal(stored.Key, []byte(r.Key)) || mustDecode(stored).at != r.At {
			return nil, fsm.Errorf(fsm.Conflict,
				"team %s exists with other events; delete it, or import into a new hunt", cmd.Team)
		}
	}
	return cmd.Records[known:], nil
}

// encode validates a record, and returns it as the given rules store it.
func (cmd *ImportTeam) encode(
	h *hunt, rules *ruleset, t *team, r *ExcerptRecord, now fsm.Time,
) (partition.Record, *fsm.Error) {
	kind, err := r.kind()
	if err != nil {
		return partition.Record{}, err
	}
	rec := record{at: r.At, score: r.Score}
	renumber := fields{clueID: cmd.clueID, number: func(id fsm.ClueID) uint32 { return rules.number[id] }}
	for _, e := range r.Events {
		if err := renumber.of(e.event); err != nil {
			return partition.Record{}, err
		}
		if solve, ok := e.event.(*solved); r.At <= 0 || ok && solve.age >= r.At {
			return partition.Record{}, fsm.Errorf(fsm.Invalid, "the time must be after 1970")
		}
		h.attach(t, e.event, cmd, now)
		rec.events = append(rec.events, e.event)
	}
	if err := checkImported(t, &rec); err != nil {
		return partition.Record{}, err
	}
	return partition.Record{Kind: kind, Key: []byte(r.Key), Data: marshal(&rec)}, nil
}

// withClues returns a copy of h whose dictionary also has the removed clues of an excerpt, or nil if
// it has them all. Imports may fill only half of the dictionary, so that they cannot prevent edits.
func withClues(h *ruleset, clues []ExcerptClue) (*ruleset, *fsm.Error) {
	var missing []ExcerptClue
	for _, clue := range clues {
		if _, known := h.number[clue.ID]; !known && !clue.Removed {
			return nil, fsm.Errorf(fsm.Conflict, "the hunt has no clue %s; create it from the same archive", clue.ID)
		} else if !known {
			missing = append(missing, clue)
		}
	}
	if len(missing) == 0 {
		return nil, nil
	}
	if len(h.durable.Dict)+len(missing) > rules.MaxClueIDs/2 {
		return nil, fsm.Errorf(fsm.TooLarge, "the events name more than %d clues", rules.MaxClueIDs/2)
	}
	next := *h
	next.durable.Dict = slices.Clone(h.durable.Dict)
	next.durable.Kept = slices.Clone(h.durable.Kept)
	next.number = map[fsm.ClueID]uint32{}
	for n, id := range h.durable.Dict {
		next.number[id] = uint32(n)
	}
	for _, clue := range missing {
		if _, repeated := next.number[clue.ID]; !repeated {
			id := fsm.ClueID(strings.Clone(string(clue.ID)))
			next.number[id] = uint32(len(next.durable.Dict))
			next.durable.Dict = append(next.durable.Dict, id)
			next.durable.Kept = append(next.durable.Kept, clue.Points)
		}
	}
	next.indexRules()
	next.rulesMemory = estimateRules(next.rules, &next.durable)
	next.gates = indexGates(next.durable.Revisions, next.compileGates(), len(next.durable.Dict))
	return &next, nil
}
