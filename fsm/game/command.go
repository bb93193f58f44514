package game

import (
	"errors"
	"fmt"
	"reflect"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Command is an operation on one team. Every command embeds a partition.Envelope.
type Command interface {
	Header() *partition.Envelope

	// validate checks the fields without regard to the state.
	validate() *fsm.Error
	// decide returns the command's events, or none if it has no effect. It must
	// not change the state.
	decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error)
	// matches reports whether rec, which has the command's kind and key, was
	// produced by the same request.
	matches(h *hunt, rec *record) bool
	// result builds the response once rec is folded, and again for each retry.
	result(h *hunt, t *team, rec *record) any
}

// unjournaled is a command that changes the hunt's State instead of a team's journal.
type unjournaled interface {
	// apply runs if decide has accepted the command. It returns the tags of the change, or 0 if
	// subscribers need not learn of it.
	apply(h *hunt, t *team, now fsm.Time) partition.Tags
}

// commandSpec is a row of the registry.
type commandSpec struct {
	new          func() Command
	player       bool // allowed without an organizer's credentials; counts against the team's quota
	optionalKey  bool // allowed without an idempotency key
	optionalTeam bool // decide is called with a nil team if it does not exist
	essential    bool // allowed on a full disk: it deletes data, revokes a credential or is part of a read
}

// commands is the registry. A row's index plus partition.FirstGameKind is the
// command's kind in the log, so rows are only ever appended.
var commands = []commandSpec{
	{new: func() Command { return new(CreateTeam) }, player: true, optionalTeam: true},
	{new: func() Command { return new(PatchTeam) }, optionalKey: true},
	{new: func() Command { return new(RotateToken) }, optionalKey: true, essential: true},
	{new: func() Command { return new(Submit) }, player: true},
	{new: func() Command { return new(TakeHint) }, player: true},
	{new: func() Command { return new(Adjust) }},
	{new: func() Command { return new(Undo) }},
	{new: func() Command { return new(ReplaceJoinCode) }, essential: true},
	{new: func() Command { return new(Start) }, player: true},
	{new: func() Command { return new(SkipClue) }, player: true},
	{new: func() Command { return new(Tick) }, player: true, optionalKey: true, essential: true},
	{new: func() Command { return new(Ask) }, player: true},
	{new: func() Command { return new(Claim) }},
	{new: func() Command { return new(Decide) }},
	{new: func() Command { return new(Rejudge) }},
	{new: func() Command { return new(DeleteTeam) }, optionalTeam: true, essential: true},
	{new: func() Command { return new(ResetTeam) }, essential: true},
	{new: func() Command { return new(Erase) }, optionalKey: true, essential: true},
	{new: func() Command { return new(ImportTeam) }, optionalKey: true, optionalTeam: true},
	{new: func() Command { return new(Expire) }, optionalKey: true, essential: true},
}

var commandIndex = indexTypes(commands, func(s commandSpec) any { return s.new() })

// AddsData reports whether commands of a kind must stop when the disk is full.
func AddsData(kind partition.Kind) bool {
	if kind < partition.FirstGameKind {
		return kind == partition.KindAddBlob
	}
	i := int(kind - partition.FirstGameKind)
	return i >= len(commands) || !commands[i].essential
}

// typeIndex maps the types in a registry to their rows.
type typeIndex map[reflect.Type]uint8

func indexTypes[T any](rows []T, instance func(T) any) typeIndex {
	index := typeIndex{}
	for i, row := range rows {
		index[reflect.TypeOf(instance(row))] = uint8(i)
	}
	return index
}

func (x typeIndex) of(v any) uint8 {
	i, ok := x[reflect.TypeOf(v)]
	if !ok {
		panic(fmt.Sprintf("game: %T is not registered", v))
	}
	return i
}

func kindOf(cmd Command) partition.Kind {
	return partition.FirstGameKind + partition.Kind(commandIndex.of(cmd))
}

var errUnknownKind = errors.New("unknown command kind")

func specOf(kind partition.Kind) (*commandSpec, error) {
	i := int(kind) - int(partition.FirstGameKind)
	if i < 0 || i >= len(commands) {
		return nil, fmt.Errorf("%w %d", errUnknownKind, kind)
	}
	return &commands[i], nil
}

// Encode converts cmd to the form that is routed and replicated.
func Encode(cmd Command) *partition.Command {
	return &partition.Command{Kind: kindOf(cmd), Envelope: *cmd.Header(), Body: marshal(cmd)}
}

// Decode is the inverse of Encode. A leader must decode a forwarded command
// before proposing it, because a replica stops at a kind that it does not know.
func Decode(c *partition.Command) (Command, error) {
	spec, err := specOf(c.Kind)
	if err != nil {
		return nil, err
	}
	cmd := spec.new()
	*cmd.Header() = c.Envelope
	if err := unmarshal(c.Body, cmd); err != nil {
		return nil, err
	}
	return cmd, nil
}

// Execute implements partition.Hunt.
func (h *hunt) Execute(now fsm.Time, c *partition.Command, tx *partition.Tx) (partition.Result, error) {
	t, _ := tx.Derived().(*team)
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
		h.scratch.level = tx.Level()
		rec := &h.scratch.record
		if *rec, err = cmd.decide(h, t, now); err != nil {
			return nil, err
		}
		if err := checkBudget(h.scratch.usage, cmd, t, rec); err != nil {
			return nil, err
		}
		if rec.rewrite != nil {
			err = h.commitRewrite(tx, c, rec)
		} else {
			err = h.commit(tx, cmd, t, rec, now)
		}
		if err != nil {
			return nil, err
		}
		tx.KeepBlob(upload)
		t, _ = tx.Derived().(*team) // the command may have created, replaced or deleted it
		return cmd.result(h, t, rec), nil
	})
}

// commit appends the events that cmd has decided on. t is nil for a new team.
func (h *hunt) commit(tx *partition.Tx, cmd Command, t *team, rec *record, now fsm.Time) *fsm.Error {
	tags := rec.tags()
	if t != nil && len(rec.events) > 0 {
		if err := t.checkWork(); err != nil {
			return err
		}
	}
	if t != nil {
		h.settle(t, rec)
		tags |= t.inboxTag(rec, tags)
	}
	if u, ok := cmd.(unjournaled); ok {
		if tags := u.apply(h, t, now); tags != 0 {
			tx.Notify(tags)
		}
	}
	if len(rec.events) == 0 {
		return nil
	}
	rec.checkLevel(h.level())
	return tx.Append(h.scratch.encode(rec), tags)
}

// Replay implements partition.Hunt.
func (h *hunt) Replay(c *partition.Command, stored partition.Record) (partition.Result, error) {
	t, _ := h.teams.Get(c.Team)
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

// handle decodes and authorizes a command for t, which is nil if the team does not exist, and
// encodes the result of run. An unknown kind or field is fatal, because a later release may accept
// it. A body that is malformed in another way is rejected, as it is by every release.
func (h *hunt) handle(c *partition.Command, t *team, run func(Command) (any, *fsm.Error)) (partition.Result, error) {
	spec, fatal := specOf(c.Kind)
	if fatal != nil {
		return partition.Result{}, fatal
	}
	defer func() { h.scratch = scratch{} }()
	cmd, malformed := h.scratch.decodeCommand(c)
	if errors.Is(malformed, wire.ErrUnknownField) {
		return partition.Result{}, malformed
	}
	if malformed != nil {
		return partition.Result{Err: fsm.Errorf(fsm.Invalid, "malformed command")}, nil //nolint:nilerr // see above
	}
	if err := h.authorize(spec, cmd, t); err != nil {
		return partition.Result{Err: err}, nil
	}
	v, err := run(cmd)
	if err != nil {
		return partition.Result{Err: err}, nil
	}
	return partition.Result{Body: h.scratch.encodeResult(v)}, nil
}

// authorize validates cmd and its token.
func (h *hunt) authorize(spec *commandSpec, cmd Command, t *team) *fsm.Error {
	e := cmd.Header()
	switch {
	case e.Key == "" && !spec.optionalKey:
		return fsm.Errorf(fsm.Invalid, "Idempotency-Key must have 1 to %d characters", partition.MaxKey)
	case e.Generation != 0 && !spec.player:
		return fsm.Errorf(fsm.Forbidden, "only an organizer may do this")
	}
	if err := cmd.validate(); err != nil || spec.optionalTeam {
		return err
	}
	return h.checkToken(t, e.Team, e.Generation)
}

// field is a string of a command with its limit in bytes.
type field struct {
	name, value string
	limit       int
}

func checkLengths(fields ...field) *fsm.Error {
	for _, f := range fields {
		if len(f.value) > f.limit {
			return fsm.Errorf(fsm.TooLarge, "%s has %d bytes; at most %d are allowed", f.name, len(f.value), f.limit)
		}
	}
	return nil
}
