package game

import (
	"bytes"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[PatchTeam](commandKind{number: 17, optionalKey: true})
	registerEvent[patched](eventKind{number: 2, name: "updated", command: new(PatchTeam), repair: true, profile: true})
}

// PatchTeam changes the fields that are not nil; its result is a Team. Another division may change the team's solves;
// see rule_team_move.go.
type PatchTeam struct {
	partition.Envelope `cbor:"-"`
	Name               *string          `cbor:"1,keyasint,omitempty"`
	Kind               *view.TeamKind   `cbor:"2,keyasint,omitempty"`
	Status             *view.TeamStatus `cbor:"3,keyasint,omitempty"`
	Division           *string          `cbor:"4,keyasint,omitempty"`
	Meta               *string          `cbor:"5,keyasint,omitempty"` // a JSON object; not interpreted here
	Reason             string           `cbor:"6,keyasint,omitempty"` // shown to the team; see decide

	// A StartsAt of 0 removes the team's own start, so it may start its clock again unless it has played.
	StartsAt  *fsm.Time      `cbor:"7,keyasint,omitempty"`
	TimeLimit *time.Duration `cbor:"8,keyasint,omitempty"` // 0 removes its own limit

	Categories *rules.CategorySet `cbor:"120,keyasint,omitempty"` // replaces all that the team has
}

func (cmd *PatchTeam) validate() *fsm.Error {
	switch {
	case deref(cmd.Kind) >= view.TeamKinds:
		return fsm.Errorf(fsm.Invalid, "unknown team kind %d", *cmd.Kind)
	case deref(cmd.Status) > view.Disqualified:
		return fsm.Errorf(fsm.Invalid, "unknown team status %d", *cmd.Status)
	case !deref(cmd.Categories).Valid():
		return errCategorySet
	}
	if err := checkOwnClock(deref(cmd.StartsAt), deref(cmd.TimeLimit)); err != nil {
		return err
	}
	return checkLengths(
		textLimit{"name", deref(cmd.Name), rules.MaxName},
		textLimit{"division", deref(cmd.Division), rules.MaxName},
		textLimit{"meta", deref(cmd.Meta), rules.MaxMeta},
	)
}

func (cmd *PatchTeam) event() *patched {
	return &patched{
		name:      cmd.Name,
		kind:      cmd.Kind,
		status:    cmd.Status,
		division:  cmd.Division,
		meta:      cmd.Meta,
		startsAt:  cmd.StartsAt,
		timeLimit: cmd.TimeLimit,

		categories: cmd.Categories,
	}
}

func (cmd *PatchTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	if err := h.Rules.CheckCategories(deref(cmd.Categories)); err != nil {
		return record{}, err
	}

	e := cmd.event()
	e.ignoresDates = deref(cmd.Kind) == view.Test

	// A reason that comes with the organizers' notes may repeat them, and the team must not learn those. With a status,
	// such as a disqualification, it is the reason for that status.
	isPrivate := cmd.Meta != nil && cmd.Status == nil
	if h.level() >= 7 && !isPrivate {
		// validate must not reject a longer reason, because version 2.1 accepts that command.
		if err := checkLengths(textLimit{"reason", cmd.Reason, MaxReason}); err != nil {
			return record{}, err
		}
		e.reason = cmd.Reason
	}

	rec := newRecord(now, e)
	if cmd.Division == nil || *cmd.Division == t.Division {
		return rec, nil
	}

	err := h.Rules.CheckDivision(*cmd.Division)
	if err == nil {
		e.divisionOnly = true
		rec.moved, err = h.planMove(t, e)
	}
	return rec, err
}

func (cmd *PatchTeam) matches(_ *hunt, rec *record) bool {
	e := cmd.event()
	// These two fields are set by decide, and are not part of the request.
	recorded := deref(find[*patched](rec))
	e.ignoresDates = recorded.ignoresDates
	e.divisionOnly = recorded.divisionOnly
	if recorded.reason != "" { // decide may have left it out, or an erasure removed it
		e.reason = cmd.Reason
	}
	return bytes.Equal(marshal(e), marshal(rec.events[0]))
}

func (*PatchTeam) result(h *hunt, t *state.Team, rec *record) any { return h.ViewAt(t, rec.at) }

// patched is the event of a PatchTeam. A nil field is unchanged.
type patched struct {
	name      *string
	kind      *view.TeamKind
	status    *view.TeamStatus
	division  *string
	meta      *string
	startsAt  *fsm.Time
	timeLimit *time.Duration

	ignoresDates bool // applies if kind is set
	divisionOnly bool // the team moves to another division; see state.Team.DivisionOnly
	categories   *rules.CategorySet

	reason string `level:"7"`
}

func (e *patched) code(c *wire.Codec) {
	wire.Optional(c, &e.name, wire.String)
	wire.Optional(c, &e.kind, wire.Unsigned)
	wire.Optional(c, &e.status, wire.Unsigned)
	c.Require(deref(e.kind) < view.TeamKinds && deref(e.status) <= view.Disqualified, "unknown team kind or status")
	wire.Optional(c, &e.division, wire.String)
	wire.Optional(c, &e.meta, wire.String)
	wire.Optional(c, &e.startsAt, wire.Signed)
	wire.Optional(c, &e.timeLimit, wire.Signed)
	c.Require(checkOwnClock(deref(e.startsAt), deref(e.timeLimit)) == nil, "invalid start or time limit")
	wire.Added(c, 1, &e.ignoresDates, wire.Bool)
	wire.Added(c, 2, &e.divisionOnly, wire.Bool)
	wire.Added(c, 3, &e.categories, func(c *wire.Codec, set **rules.CategorySet) {
		wire.Optional(c, set, codeCategories)
	})
	wire.Added(c, 4, &e.reason, wire.String)
}

func (*patched) points() int64 { return 0 }

func (e *patched) fold(h *hunt, t *state.Team, at fsm.Time) error {
	competed := t.Competes()
	e.applyTo(h, t)

	switch {
	case t.Competes() && !competed:
		h.CountTeam(t, 1)
	case !t.Competes() && competed:
		h.CountTeam(t, -1)
	}

	if e.startsAt != nil {
		h.assignStart(t, *e.startsAt, at)
	}
	if e.divisionOnly {
		t.CorrectedAt = at
		h.RescoreSolves(t)
	}
	return nil
}

// applyTo copies the fields that are not nil to t, and sets t's course from its division. It updates nothing that is
// derived from t's solves.
func (e *patched) applyTo(h *hunt, t *state.Team) {
	setString(&t.Name, e.name)
	if e.meta != nil {
		t.SetMeta(*e.meta)
	}
	if e.categories != nil {
		t.SetCategories(*e.categories)
	}
	if e.kind != nil {
		t.Kind = *e.kind
		t.IgnoresDates = e.ignoresDates && t.Kind == view.Test
	}
	if e.status != nil {
		t.Status = *e.status
	}
	if e.startsAt != nil {
		t.StartsAt = *e.startsAt
	}
	if e.timeLimit != nil {
		t.TimeLimit = *e.timeLimit
	}

	setString(&t.Division, e.division)
	t.DivisionOnly = t.DivisionOnly || e.divisionOnly
	h.SetCourse(t)
}

// assignStart sets t's own start to the time that an organizer has given, and scores t's solves again. A startsAt of 0
// removes the team's own start. at is the time of the record.
func (h *hunt) assignStart(t *state.Team, startsAt, at fsm.Time) {
	t.StartsAt = startsAt
	t.StartedAt = 0
	t.CorrectedAt = at
	h.RescoreSolves(t)
}

func (e *patched) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntryUpdated
	entry.Text = e.reason
	if e.status != nil {
		entry.Detail = e.status.Name()
	}
}

func (e *patched) fields(f *field.Walker) {
	field.ChangedText[field.Label](f, "name", &e.name, rules.MaxName)
	field.Changed(f, "kind", &e.kind, teamKindNames.Name, teamKindNames.Parse)
	field.Changed(f, "status", &e.status, teamStatusNames.Name, teamStatusNames.Parse)
	field.ChangedText[field.Label](f, "division", &e.division, fsm.MaxID)
	f.Visit("division_only", &e.divisionOnly)
	field.Changed(f, "categories", &e.categories, rules.CategorySet.IDs, rules.NewCategorySet)
	field.ChangedText[field.Meta](f, "meta", &e.meta, rules.MaxMeta)
	field.ChangedRange(f, "starts_at", &e.startsAt, rules.MaxTime)
	field.ChangedRange(f, "time_limit", &e.timeLimit, rules.MaxDuration)
	f.Visit("ignores_dates", &e.ignoresDates)
	field.Bounded(f, "reason", &e.reason, MaxReason)
}

func setString(field, value *string) {
	if value != nil {
		*field = strings.Clone(*value)
	}
}

func (e *patched) erase(cmd *Erase, _ *hunt, _ *state.Team) {
	if cmd.Name && e.name != nil {
		e.name = new(ErasedName)
	}
	if cmd.Nicknames { // the reason for a disqualification often names a player
		e.reason = ""
	}
}
