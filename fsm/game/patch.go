package game

import (
	"bytes"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// MaxMeta limits the bytes of a team's metadata.
const MaxMeta = 4 << 10

// PatchTeam changes the fields that are not nil; its result is a Team.
type PatchTeam struct {
	partition.Envelope
	Name     *string
	Kind     *TeamKind
	Status   *TeamStatus
	Division *string
	Meta     *string // a JSON object; not interpreted here
	Reason   string  // kept only in the Raft log

	StartsAt  *fsm.Time      // 0 removes the team's own start, so it may start its clock again
	TimeLimit *time.Duration // 0 removes its own limit
}

func (cmd *PatchTeam) code(c *codec) {
	optional(c, &cmd.Name, text)
	optional(c, &cmd.Kind, unsigned)
	optional(c, &cmd.Status, unsigned)
	optional(c, &cmd.Division, text)
	optional(c, &cmd.Meta, text)
	text(c, &cmd.Reason)
	optional(c, &cmd.StartsAt, signed)
	optional(c, &cmd.TimeLimit, signed)
}

func (cmd *PatchTeam) validate() *fsm.Error {
	switch {
	case deref(cmd.Kind) > Test:
		return fsm.Errorf(fsm.Invalid, "unknown team kind %d", *cmd.Kind)
	case deref(cmd.Status) > Disqualified:
		return fsm.Errorf(fsm.Invalid, "unknown team status %d", *cmd.Status)
	}
	if err := checkOwnClock(deref(cmd.StartsAt), deref(cmd.TimeLimit)); err != nil {
		return err
	}
	return checkLengths(field{"name", deref(cmd.Name), MaxName}, field{"division", deref(cmd.Division), MaxName},
		field{"meta", deref(cmd.Meta), MaxMeta})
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

func (*PatchTeam) result(h *hunt, t *team, rec *record) Value { return h.viewAt(t, rec.at) }

type patched struct {
	name      *string
	kind      *TeamKind
	status    *TeamStatus
	division  *string
	meta      *string
	startsAt  *fsm.Time
	timeLimit *time.Duration
}

func (e *patched) code(c *codec) {
	optional(c, &e.name, text)
	optional(c, &e.kind, unsigned)
	optional(c, &e.status, unsigned)
	c.require(deref(e.kind) <= Test && deref(e.status) <= Disqualified, "unknown team kind or status")
	optional(c, &e.division, text)
	optional(c, &e.meta, text)
	optional(c, &e.startsAt, signed)
	optional(c, &e.timeLimit, signed)
	c.require(checkOwnClock(deref(e.startsAt), deref(e.timeLimit)) == nil, "invalid start or time limit")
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

func (*patched) describe(_ *hunt, _ *team, entry *Entry) { entry.Type = "updated" }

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
