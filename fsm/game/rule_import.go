package game

import (
	"bytes"
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const kindImportTeam = 34

func init() {
	registerCommand[ImportTeam](commandKind{number: kindImportTeam, optionalKey: true, optionalTeam: true})
}

// ImportTeam appends recorded events from an archive to a team's journal, without judging them; its result is a
// Rewritten. The first record creates the team. Records that the journal already has are skipped, so the command needs
// no idempotency key. It is a Conflict if the journal has different records at their positions.
//
// The records are untrusted. They are Invalid unless their fields are in range, commands could have
// produced them (see checkImported), and a scratch copy of the hunt can fold the whole journal. The few events
// that are costly to fold have the same limit as in play; see state.MaxWork.
type ImportTeam struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	Excerpt            `cbor:"1,keyasint,omitempty"`
	JoinCode           joincode.Sealed `cbor:"2,keyasint,omitempty"` // for the records that issue a join code

	// WithoutPrices is set in every command from an archive of version 1, which has no prices; see convertPrice.
	WithoutPrices bool `cbor:"4,keyasint,omitempty"`
	// AddReleases is set in a team's last command, if the archive has no releases; see convertReleases.
	AddReleases bool `cbor:"3,keyasint,omitempty"`
	// KeepsPeriod leaves the team's retention period as it was. Otherwise the period starts again.
	KeepsPeriod bool `cbor:"170,keyasint,omitempty" level:"7"`
}

func (cmd *ImportTeam) validate() *fsm.Error {
	if !fsm.ValidID(string(cmd.Team)) {
		return fsm.Errorf(fsm.Invalid, "%.64q is not a valid team id", cmd.Team)
	}
	if len(cmd.Clues) > rules.MaxClueIDs || len(cmd.Records) > partition.MaxRecords {
		return fsm.Errorf(fsm.Invalid, "the import has too many clues or events")
	}
	for _, clue := range cmd.Clues {
		if !fsm.ValidID(string(clue.ID)) {
			return fsm.Errorf(fsm.Invalid, "%.64q is not a valid clue id", clue.ID)
		}
	}
	return cmd.JoinCode.Validate()
}

func (cmd *ImportTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	existing := cmp.Or(deref(t).Journal, new(partition.Journal))
	fresh, err := cmd.newRecords(existing)
	if err != nil || len(fresh) == 0 {
		return record{}, err
	}

	for _, clue := range cmd.Clues {
		if _, known := h.Number[clue.ID]; !known {
			return record{}, fsm.Errorf(fsm.Conflict,
				"the hunt has no clue %s; create it from the same archive", clue.ID)
		}
	}

	// A record that Fold rejects after the commit would stop every replica, so a scratch hunt folds all records first.
	// Each new record is checked against the team as the earlier records have left it.
	w := &rewrite{changed: len(fresh), unannounced: true}
	if replaced, isDeleted := h.deleted.Get(cmd.Team); isDeleted {
		w.removeVoided = replaced.voided // the archive may bring the same events back
	}
	scratch := emptyHunt()
	scratch.Ruleset = h.Ruleset
	for i := range existing.Len() + len(fresh) {
		var stored partition.Record
		if i < existing.Len() {
			stored = existing.At(i)
		} else {
			t, _ := scratch.Teams.Get(cmd.Team)
			stored, err = cmd.encode(h, t, &fresh[i-existing.Len()], now)
		}
		if err == nil {
			err = w.keep(stored)
		}
		if err != nil {
			return record{}, fsm.Errorf(err.Kind, "event %d of team %s: %s", i+1, cmd.Team, err)
		}
		if err := scratch.fold(now, cmd.Team, &w.journal, true); err != nil {
			return record{}, fsm.Errorf(fsm.Invalid, "event %d of team %s: %v", i+1, cmd.Team, err)
		}
	}

	imported, _ := scratch.Teams.Get(cmd.Team)
	if cmd.AddReleases {
		if err := scratch.convertReleases(imported, w, now); err != nil {
			return record{}, err
		}
	}

	w.growth = scratch.teamsMemory - deref(t).Memory
	return record{rewrite: w}, w.journal.Validate()
}

// newRecords returns the command's records that the journal j does not have yet. It returns Conflict if the journal
// ends before cmd.Offset, or if a record that both have differs in its key or time. cmd.Offset is the number of the
// team's records that precede this command's, since a long journal takes several commands.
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

// encode validates a record from the archive, and returns it in the form in which h's journals store it, with h's
// numbers for the clues. t is the team after the preceding records, or nil for the first record.
func (cmd *ImportTeam) encode(
	h *hunt, t *state.Team, r *ExcerptRecord, now fsm.Time,
) (partition.Record, *fsm.Error) {
	kind, err := r.kind()
	if err != nil {
		return partition.Record{}, err
	}

	rec := record{at: r.At, score: r.Score}
	renumber := field.Walker{ClueID: cmd.clueID, Number: func(id fsm.ClueID) uint32 { return h.Number[id] }}
	for _, e := range r.Events {
		if err := walkEvent(&renumber, e.event); err != nil {
			return partition.Record{}, err
		}
		solve, isSolve := e.event.(*solved)
		solvedTooEarly := isSolve && solve.age >= r.At
		if r.At <= 0 || solvedTooEarly {
			return partition.Record{}, fsm.Errorf(fsm.Invalid, "the time must be after 1970")
		}
		if cmd.WithoutPrices {
			convertPrice(&h.Ruleset, e.event)
		}
		if local, ok := e.event.(localEvent); ok {
			local.attach(h, t, cmd, now)
		}
		rec.events = append(rec.events, e.event)
	}

	if err := checkImported(t, &rec); err != nil {
		return partition.Record{}, err
	}
	return partition.Record{Kind: kind, Key: []byte(r.Key), Data: marshal(&rec)}, nil
}

// kind returns the kind of the command that produces r's events. It returns Invalid unless the first event is the only
// event that can begin a record. The kind is derived rather than taken from the archive, because a retry is answered
// from the record with its kind and key, and relies on that record's events.
func (r *ExcerptRecord) kind() (kind partition.Kind, _ *fsm.Error) {
	if len(r.Events) == 0 || len(r.Events) > MaxRecordEvents {
		return 0, fsm.Errorf(fsm.Invalid, "a line must have 1 to %d events", MaxRecordEvents)
	}
	for i, e := range r.Events {
		if e.event == nil {
			return 0, fsm.Errorf(fsm.Invalid, "an event of the line is empty")
		}
		row := kindOfEvent(e.event)
		switch {
		case row.name == "" || (row.command != nil) != (i == 0):
			return 0, fsm.Errorf(fsm.Invalid, "the events of the line are not in a possible order")
		case i == 0:
			kind = kindOf(row.command).number
		}
	}
	return kind, nil
}

// checkImported returns an error unless a command could have appended rec to t's journal under some
// version of the rules. It repeats what the decide methods guarantee and Fold relies on: the limits of
// a team, and the consequences that an event can have. t is nil for the first record.
func checkImported(t *state.Team, rec *record) *fsm.Error {
	if t == nil {
		t = new(state.Team) // Fold requires a registration
		if _, registers := rec.events[0].(*registered); !registers {
			return impossible("the first event must register the team")
		}
	}
	if err := t.CheckWork(); err != nil {
		return err
	}
	c, err := consequencesOf(t, rec)
	if err != nil {
		return err
	}
	if e, ok := rec.events[0].(checkedEvent); ok {
		return e.checkImported(t, c)
	}
	return c.requireNone()
}

func impossible(why string) *fsm.Error { return fsm.Errorf(fsm.Invalid, "%s", why) }

func tooMany(limit int, what string) *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "a team can have at most %d %s", limit, what)
}

// consequences are the changes of a solve that follow the first event of a record. Either field may be nil.
type consequences struct {
	unsolve *unsolved
	solve   *solved
}

// consequencesOf returns the unsolved and solved events of rec. It returns Invalid unless the events after the first
// are unsolved, solved, spent, arrived and released, each optional and in that order. It also checks that the first
// event can cause a spent or an arrived, and that a granted solve names a matching adjustment of t.
func consequencesOf(t *state.Team, rec *record) (consequences, *fsm.Error) {
	c := consequences{find[*unsolved](rec), find[*solved](rec)}
	rest := rec.events[1:]
	if e := find[*released](rec); e != nil && rest[len(rest)-1] == event(e) {
		rest = rest[:len(rest)-1]
	}
	if e := find[*arrived](rec); e != nil {
		if find[*submitted](rec) == nil || rest[len(rest)-1] != event(e) || len(e.clues) > rules.MaxTargets {
			return c, impossible("an arrival is the last event of a submission, for the clues of one station")
		}
		rest = rest[:len(rest)-1]
	}
	if e := find[*spent](rec); e != nil {
		if len(rest) == 0 || rest[len(rest)-1] != event(e) || !e.canFollow(rec.events[0]) {
			return c, impossible("only a wrong answer or a rejudge can spend a clue")
		}
		rest = rest[:len(rest)-1]
	}
	hasOther := slices.ContainsFunc(rest, func(e event) bool { return e != event(c.unsolve) && e != event(c.solve) })
	wrongOrder := len(rest) == 2 && (rest[0] != event(c.unsolve) || rest[1] != event(c.solve))
	if hasOther || len(rest) > 2 || wrongOrder {
		return c, impossible("a line can revoke one solve, and then add one")
	}

	if c.solve != nil && c.solve.adjustment == 0 && c.solve.grant != state.GrantPlay {
		return c, impossible("a solve without an adjustment is play")
	}
	if c.solve == nil || c.solve.adjustment == 0 || find[*adjusted](rec) != nil {
		return c, nil
	}
	if a := t.Adjustment(c.solve.adjustment); a == nil || a.Kind != view.AdjustSolve || a.Clue != c.solve.clue {
		return c, impossible("the solve names an adjustment that did not grant it")
	}
	return c, nil
}

// require returns Invalid unless c has an unsolved event exactly if unsolve is set, has a solved event exactly if solve
// is set, and each of these events is for the given clue. An imported event calls it with the consequences that its
// command would have recorded.
func (c consequences) require(clue uint32, unsolve, solve bool) *fsm.Error {
	if unsolve != (c.unsolve != nil) || solve != (c.solve != nil) {
		return impossible("the events solved and unsolved do not match the first event of the line")
	}
	return c.requireClue(clue)
}

func (c consequences) requireNone() *fsm.Error { return c.require(state.NoClue, false, false) }

func (c consequences) requireClue(clue uint32) *fsm.Error {
	unsolvesOther := c.unsolve != nil && c.unsolve.clue != clue
	solvesOther := c.solve != nil && c.solve.clue != clue
	if unsolvesOther || solvesOther {
		return impossible("the events of the line name different clues")
	}
	return nil
}
