package game

import (
	"bytes"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// PatchTeam changes the fields that are not nil; its result is a Team.
type PatchTeam struct {
	partition.Envelope `cbor:"-"`
	Name               *string          `cbor:"1,keyasint,omitempty"`
	Kind               *view.TeamKind   `cbor:"2,keyasint,omitempty"`
	Status             *view.TeamStatus `cbor:"3,keyasint,omitempty"`
	Division           *string          `cbor:"4,keyasint,omitempty"`
	Meta               *string          `cbor:"5,keyasint,omitempty"` // a JSON object; not interpreted here
	Reason             string           `cbor:"6,keyasint,omitempty"` // kept only in the Raft log

	// StartsAt: 0 removes the team's own start, so it may start its clock again.
	StartsAt  *fsm.Time      `cbor:"7,keyasint,omitempty"`
	TimeLimit *time.Duration `cbor:"8,keyasint,omitempty"` // 0 removes its own limit
}

func (cmd *PatchTeam) validate() *fsm.Error {
	switch {
	case deref(cmd.Kind) > view.Test:
		return fsm.Errorf(fsm.Invalid, "unknown team kind %d", *cmd.Kind)
	case deref(cmd.Status) > view.Disqualified:
		return fsm.Errorf(fsm.Invalid, "unknown team status %d", *cmd.Status)
	}
	if err := checkOwnClock(deref(cmd.StartsAt), deref(cmd.TimeLimit)); err != nil {
		return err
	}
	return checkLengths(field{"name", deref(cmd.Name), rules.MaxName}, field{
		"division", deref(cmd.Division), rules.MaxName,
	},
		field{"meta", deref(cmd.Meta), rules.MaxMeta})
}

func (cmd *PatchTeam) event() *patched {
	return &patched{
		name: cmd.Name, kind: cmd.Kind, status: cmd.Status, division: cmd.Division, meta: cmd.Meta,
		startsAt: cmd.StartsAt, timeLimit: cmd.TimeLimit,
	}
}

func (cmd *PatchTeam) decide(_ *hunt, _ *team, now fsm.Time) (record, *fsm.Error) {
	return newRecord(now, cmd.event()), nil
}

func (cmd *PatchTeam) matches(_ *hunt, rec *record) bool {
	return bytes.Equal(marshal(cmd.event()), marshal(rec.events[0]))
}

func (*PatchTeam) result(h *hunt, t *team, rec *record) any { return h.viewAt(t, rec.at) }

type patched struct {
	name      *string
	kind      *view.TeamKind
	status    *view.TeamStatus
	division  *string
	meta      *string
	startsAt  *fsm.Time
	timeLimit *time.Duration
}

func (e *patched) code(c *wire.Codec) {
	wire.Optional(c, &e.name, wire.String)
	wire.Optional(c, &e.kind, wire.Unsigned)
	wire.Optional(c, &e.status, wire.Unsigned)
	c.Require(deref(e.kind) <= view.Test && deref(e.status) <= view.Disqualified, "unknown team kind or status")
	wire.Optional(c, &e.division, wire.String)
	wire.Optional(c, &e.meta, wire.String)
	wire.Optional(c, &e.startsAt, wire.Signed)
	wire.Optional(c, &e.timeLimit, wire.Signed)
	c.Require(checkOwnClock(deref(e.startsAt), deref(e.timeLimit)) == nil, "invalid start or time limit")
}

func (*patched) points() int64 { return 0 }

func (e *patched) fold(h *hunt, t *team, at fsm.Time) error {
	competed := t.competes()
	setString(&t.name, e.name)
	setString(&t.division, e.division)
	setString(&t.meta, e.meta)
	if e.kind != nil {
		t.kind = *e.kind
	}
	if e.status != nil {
		t.status = *e.status
	}
	if e.timeLimit != nil {
		t.timeLimit = *e.timeLimit
	}
	switch {
	case t.competes() && !competed:
		h.countTeam(t, 1)
	case !t.competes() && competed:
		h.countTeam(t, -1)
	}
	if e.startsAt != nil {
		t.startsAt = *e.startsAt
		t.startedAt = 0
		t.correctedAt = at
		h.revalue(t)
	}
	return nil
}

func (*patched) describe(_ *hunt, _ *team, entry *view.Entry) { entry.Type = "updated" }

func setString(field, value *string) {
	if value != nil {
		*field = strings.Clone(*value)
	}
}

func deref[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
