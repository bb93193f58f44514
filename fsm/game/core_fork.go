package game

import (
	"cmp"
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Fork continues one team from a Checkpoint, outside any partition. A phone uses it to play without a signal. It
// decides and folds moves with the same code that partitions run. It is not safe for concurrent use.
type Fork struct {
	hunt   *hunt
	team   *state.Team
	values []view.ClueValue
	now    fsm.Time
	level  feature.Level
}

// ClueNames are the ids of one clue and of its hints, which a Checkpoint omits. An id that the phone does not know
// stays empty. A Fork then uses a placeholder, which is not a valid id.
type ClueNames struct {
	ID    fsm.ClueID
	Hints []string
}

var errForkNames = errors.New("the checkpoint belongs to another version of the hunt")

// NewFork builds a Fork from an encoded Checkpoint.State, which must be intact. names has an entry for each clue, in
// the hunt's order, and NewFork fails if they do not fit the checkpoint's rules. The error wraps wire.ErrUnknownField
// if the state has fields of a later release.
func NewFork(encoded []byte, names []ClueNames) (*Fork, error) {
	var s checkpointState
	if err := wire.UnmarshalStrict(encoded, &s); err != nil {
		return nil, err
	}
	if s.Rules == nil || len(s.Records) == 0 {
		return nil, wire.ErrMalformed
	}
	if err := s.restoreNames(names); err != nil {
		return nil, err
	}

	h := emptyHunt()
	h.Durable = s.Rules.History
	for n, id := range h.Durable.Dict {
		h.Number[id] = uint32(n)
	}
	if err := h.SetRules(s.LogTime, s.Rules.Version, &s.Rules.Rules); err != nil {
		return nil, err
	}
	copy(h.Gates.Current.Routes, s.Rules.Routes)
	h.Gates = h.IndexGates(h.Durable.Revisions, h.Gates.Current) // the stops are now in the team's order

	journal := new(partition.Journal)
	for i, rec := range s.Records {
		if err := journal.AppendReserved(rec.Kind, rec.Key, rec.Data); err != nil {
			return nil, err
		}
		if err := h.fold(s.LogTime, s.Team, journal, i < len(s.Records)-1); err != nil {
			return nil, err
		}
	}

	t, _ := h.Teams.Get(s.Team)
	return &Fork{hunt: h, team: t, values: s.Values, now: s.LogTime, level: min(s.Level, feature.Latest)}, nil
}

// restoreNames replaces the placeholders in s by the ids that names supplies.
func (s *checkpointState) restoreNames(names []ClueNames) error {
	clues := s.Rules.Rules.Clues
	if len(names) != len(clues) {
		return errForkNames
	}

	ids := map[fsm.ClueID]fsm.ClueID{}
	for i, name := range names {
		if len(name.Hints) > len(clues[i].Hints) {
			return errForkNames
		}
		ids[clues[i].ID] = name.ID
		for j, id := range name.Hints {
			state.RenameHint(&clues[i], j, id)
		}
	}

	rename := func(id fsm.ClueID) fsm.ClueID { return cmp.Or(ids[id], id) }
	s.Rules.RenameClues(rename)
	for i := range s.Values {
		s.Values[i].ID = rename(s.Values[i].ID)
	}
	return nil
}

// ClueID returns the id or the placeholder of clue i of the hunt.
func (f *Fork) ClueID(i int) fsm.ClueID { return f.hunt.Rules.Clues[i].ID }

// ClueSettings returns the settings of a clue that Team lists.
func (f *Fork) ClueSettings(id fsm.ClueID) rules.ClueSettings {
	return f.hunt.Rules.Clues[f.hunt.Index[id]].ClueSettings
}

// Advance moves the fork's time forward to now, and never back. A new fork has the time of its checkpoint.
func (f *Fork) Advance(now fsm.Time) { f.now = max(f.now, now) }

// Now returns the time at which the fork applies moves.
func (f *Fork) Now() fsm.Time { return f.now }

// Contains reports whether the team already has a record with the kind and the idempotency key of cmd. The move is then
// already part of the fork's state, as when the server had applied it before the checkpoint was taken.
func (f *Fork) Contains(cmd Command) bool {
	_, found := f.team.Journal.Find(kindOf(cmd).number, cmd.Header().Key)
	return found
}

// Resolve returns the clue that a matched guess would count for. A scanned code names no clue, and may match several.
// The result is "" if the code belongs to no unlocked clue. It changes nothing. A phone calls it before Apply, to find
// out whether it can judge the guess without the server.
func (f *Fork) Resolve(cmd Submit) fsm.ClueID {
	cmd.Others = slices.Clone(cmd.Others)
	clue, _ := cmd.resolveClue(f.hunt, f.team, f.now)
	return clue
}

// Apply applies a Submit, TakeHint or SkipClue for which Contains is false. It returns the encoded response, for
// DecodeResult, or the rules' rejection. Of the command's envelope it uses only the idempotency key. It does not check
// uploads or the hunt's budget.
func (f *Fork) Apply(cmd Command) ([]byte, error) {
	h := f.hunt
	t := f.team
	c := Encode(cmd)
	c.Envelope = partition.Envelope{Team: t.ID, Generation: t.Generation, Version: h.Version, Key: c.Key}

	// These are the steps of Execute that need no partition.
	result, err := h.handle(c, t, func(cmd Command) (any, *fsm.Error) {
		if err := h.checkRetired(t, cmd); err != nil {
			return nil, err
		}
		h.scratch.level = f.level
		rec, err := f.decide(cmd)
		if err != nil {
			return nil, err
		}

		h.completeRecord(t, &rec)
		if err := f.append(c, &rec); err != nil {
			return nil, err
		}
		return cmd.result(h, t, &rec), nil
	})
	if result.Err != nil {
		return nil, result.Err
	}
	return result.Body, err
}

// decide calls cmd.decide for the commands that work offline, and rejects all other commands. A call through the
// interface would link the rules of all commands into the build for phones.
func (f *Fork) decide(cmd Command) (record, *fsm.Error) {
	switch cmd := cmd.(type) {
	case *Submit:
		return cmd.decide(f.hunt, f.team, f.now)
	case *TakeHint:
		return cmd.decide(f.hunt, f.team, f.now)
	case *SkipClue:
		return cmd.decide(f.hunt, f.team, f.now)
	}
	return record{}, fsm.Errorf(fsm.Invalid, "%T needs a connection", cmd)
}

func (f *Fork) append(c *partition.Command, rec *record) *fsm.Error {
	if len(rec.events) == 0 {
		return nil
	}
	if err := f.team.Journal.Append(c.Kind, c.Key, marshal(rec)); err != nil {
		return err
	}
	if err := f.hunt.Fold(f.now, c.Team, f.team.Journal); err != nil {
		panic("game: folding a decided record: " + err.Error())
	}
	return nil
}

// Team returns what GetTeam would, except for the rank and what only staff see.
func (f *Fork) Team() *view.Team {
	return viewTeam(f.hunt, f.team, f.valuer(), f.now, f.now)
}

// Timeline returns the team's whole history, with one entry for each record.
func (f *Fork) Timeline() (entries []view.Entry) {
	for entry := range timelineOf(f.hunt, f.team, f.valuer(), 0) {
		entries = append(entries, *entry)
	}
	return entries
}

func (f *Fork) valuer() *index.Valuer {
	if len(f.values) == 0 {
		return f.hunt.Valuer(nil, f.now)
	}
	return f.hunt.Valuer(&view.Valuation{Clues: f.values}, f.now)
}
