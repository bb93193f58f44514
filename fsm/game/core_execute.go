package game

import (
	"errors"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Encode converts cmd to the form that is routed and replicated.
func Encode(cmd Command) *partition.Command {
	return &partition.Command{Kind: kindOf(cmd).number, Envelope: *cmd.Header(), Body: marshal(cmd)}
}

// Decode is the inverse of Encode. A leader must decode a forwarded command
// before proposing it, because a replica stops at a kind that it does not know.
func Decode(c *partition.Command) (Command, error) {
	kind, err := commandByNumber(c.Kind)
	if err != nil {
		return nil, err
	}
	cmd := kind.new()
	*cmd.Header() = c.Envelope
	if err := unmarshal(c.Body, cmd); err != nil {
		return nil, err
	}
	return cmd, nil
}

// Execute implements partition.Hunt. It runs a command whose idempotency key is new: it lets the command decide on its
// events, stores them, and returns the response. A command that breaks a rule is rejected in Result.Err. The error is
// only for a command that this release cannot understand, and stops the replica.
func (h *hunt) Execute(now fsm.Time, c *partition.Command, tx *partition.Tx) (partition.Result, error) {
	t, _ := tx.Derived().(*state.Team)
	return h.handle(c, t, func(cmd Command) (any, *fsm.Error) {
		err := h.checkRetired(t, cmd)
		if err != nil {
			return nil, err
		}
		upload, err := namedUpload(tx, cmd)
		if err != nil {
			return nil, err
		}

		h.scratch.usage = tx.Usage()
		h.scratch.journal = tx.Journal()
		h.scratch.level = tx.Level()
		h.scratch.unusedUpload = withdrawsUnusedUpload(tx, cmd)
		rec := &h.scratch.record
		if *rec, err = cmd.decide(h, t, now); err != nil {
			return nil, err
		}

		// A hunt with visitors makes room by deleting idle visitors. While it has a visitor to delete, its budget
		// therefore rejects nothing.
		evicts := h.canEvict(c.Team, rec, now)
		if err := checkBudget(h.scratch.usage, cmd, t, rec); err != nil && !evicts {
			return nil, err
		}

		var before state.Totals
		if t != nil {
			before = t.Totals
		}
		records := tx.Journal().Len()

		switch teamless, isTeamless := cmd.(teamlessCommand); {
		case rec.rewrite != nil:
			err = h.commitRewrite(tx, c, rec, now)
		case isTeamless && len(rec.events) > 0:
			err = teamless.commit(h, tx, c, rec)
		default:
			err = h.commit(tx, cmd, t, rec, now)
		}
		if err != nil {
			return nil, err
		}

		if len(rec.events) > 0 { // RecordLate may store nothing
			tx.KeepBlob(upload)
		}
		if evicts {
			h.evict(tx, c.Team, now)
		}

		t, _ = tx.Derived().(*state.Team) // the command may have created, replaced or deleted it
		result := cmd.result(h, t, rec)

		// A delta tells subscribers what exactly one appended record has changed. If the journal was replaced, or
		// records about prizes followed that of a guess, there is no delta, and subscribers read the team again.
		if t != nil && rec.rewrite == nil && tx.Journal().Len() == records+1 {
			delta := tx.Publish(func() []byte { return encodeDelta(h.deltaOf(t, rec, &before, now)) })
			if guess, isGuess := result.(*view.Submission); isGuess && len(delta) <= maxDeltaInResult {
				guess.Delta = string(delta)
			}
		}
		return result, nil
	})
}

// commit stores the effect that cmd has decided on: it appends rec to the team's journal if rec has events, and makes
// the command's changes outside the journal. t is nil for a new team. commit fails if the team has no room for another
// record.
func (h *hunt) commit(tx *partition.Tx, cmd Command, t *state.Team, rec *record, now fsm.Time) *fsm.Error {
	tags := h.tags(rec)
	if t != nil && len(rec.events) > 0 {
		if err := t.CheckRoom(kindOf(cmd).essential); err != nil {
			return err
		}
		if h.MayForgetPastScores(t) {
			h.addPastUnlocks(t, rec, now)
		}
	}
	if t != nil {
		h.completeRecord(t, rec)
		if effect := rec.sideEffect(); effect != nil {
			effect.otherPoints = rec.score - h.Score(t) - rec.points()
		}
		tags |= inboxTag(t, rec, tags)
	}

	// Some commands change state outside the journal, with or without events.
	if u, ok := cmd.(unjournaled); ok {
		tx.SaveState()
		if tags := u.apply(h, t, now); tags != 0 {
			tx.Notify(tags)
		}
	}
	if rec.cell != nil {
		tx.SetCell(*rec.cell, rec.cellTags)
		h.chargeCells(tx, cmd.Header().Team)
	}
	if len(rec.events) == 0 {
		return nil
	}

	var followUp func(*partition.Tx)
	if followed, ok := cmd.(followedCommand); ok {
		followUp = followed.planFollowUp(h, t, rec, now)
	}

	// Append calls Fold, which changes t.
	rec.checkLevel(h.level())
	if err := tx.Append(h.scratch.encode(rec), tags); err != nil {
		return err
	}
	if followUp != nil {
		followUp(tx)
	}
	return nil
}

// Replay implements partition.Hunt. It responds to a retry from stored, the record of the first attempt, whatever has
// happened to the hunt since. The token must still be valid. A different request under the same idempotency key is
// rejected as KeyReused.
func (h *hunt) Replay(c *partition.Command, stored partition.Record) (partition.Result, error) {
	t, _ := h.Teams.Get(c.Team)
	return h.handle(c, t, func(cmd Command) (any, *fsm.Error) {
		rec := mustDecode(stored)
		if !cmd.matches(h, rec) {
			return nil, fsm.Errorf(fsm.KeyReused,
				"the Idempotency-Key was used for a different request; choose a new one")
		}
		rec.replayed = true
		return cmd.result(h, t, rec), nil
	})
}

// handle has the steps that a new command and a retry share. It decodes and authorizes c, calls run, and encodes the
// response or returns the rejection in Result.Err. t is the command's team, or nil if the team does not exist.
//
// An unknown kind or field is returned as a fatal error. A later release may accept such a command, so a replica that
// merely rejected it would diverge. A body that is malformed in another way is rejected, as it is by every release.
func (h *hunt) handle(
	c *partition.Command, t *state.Team, run func(Command) (any, *fsm.Error),
) (partition.Result, error) {
	kind, fatal := commandByNumber(c.Kind)
	if fatal != nil {
		return partition.Result{}, fatal
	}

	defer func() { h.scratch = scratch{} }()

	cmd, malformed := h.scratch.decodeCommand(c)
	if errors.Is(malformed, wire.ErrUnknownField) {
		return partition.Result{}, malformed
	}
	if malformed != nil {
		return partition.Result{Err: fsm.Errorf(fsm.Internal, "malformed command")}, nil //nolint:nilerr // see above
	}
	if err := h.authorize(kind, cmd, t); err != nil {
		return partition.Result{Err: err}, nil
	}

	v, err := run(cmd)
	if err != nil {
		return partition.Result{Err: err}, nil
	}
	return partition.Result{Body: h.scratch.encodeResult(v)}, nil
}

// authorize rejects a command if it lacks a required idempotency key, if a team sends it although only staff may, if
// its fields are invalid, or if its team or its token is not valid. The envelope's Generation numbers the team's token,
// and only the latest token is valid. A Generation of 0 stands for staff.
func (h *hunt) authorize(kind *commandKind, cmd Command, t *state.Team) *fsm.Error {
	e := cmd.Header()
	switch {
	case e.Key == "" && !kind.optionalKey:
		return fsm.Errorf(fsm.Invalid, "Idempotency-Key must have 1 to %d characters", partition.MaxKey)
	case e.Generation != 0 && !kind.player:
		return fsm.Errorf(fsm.Forbidden, "only an organizer may do this")
	}
	if err := cmd.validate(); err != nil || kind.optionalTeam {
		return err
	}
	return h.checkToken(t, e.Team, e.Generation)
}

// textLimit is a string of a command with its limit in bytes.
type textLimit struct {
	name, value string
	limit       int
}

func checkLengths(fields ...textLimit) *fsm.Error {
	for _, f := range fields {
		if len(f.value) > f.limit {
			return fsm.Errorf(fsm.TooLarge, "%s has %d bytes; at most %d are allowed", f.name, len(f.value), f.limit)
		}
	}
	return nil
}

func deref[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func blank(s string) bool { return strings.Trim(s, " \t\r\n") == "" }
