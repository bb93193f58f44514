package game

import (
	"errors"
	"math"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[CreateTeam](commandKind{number: 16, player: true, optionalTeam: true})
	registerEvent[registered](eventKind{number: 1, name: "registered", command: new(CreateTeam), profile: true})
}

// NameTaken rejects a registration that asks for a unique name, if another team has that name. A partition knows only
// some of a hunt's teams, so the node that takes the request checks the name.
var NameTaken = fsm.DeclareKind(215, fsm.KindInfo{
	Code: "name_taken", Status: 409, Title: "Another team has this name",
	Help: "The registration asked for a name that no other team has. Join that team with its code, or choose " +
		"another name.",
})

// ErrRegistrationOver rejects a self-registration in a hunt that is closed or has ended.
var ErrRegistrationOver = fsm.Errorf(fsm.HuntOver, "the hunt is over and accepts no more teams")

var errCategorySet = fsm.Errorf(fsm.Invalid, "the set of categories is malformed")

// CreateTeam registers a team; its result is a Team. If the team exists and was created with another idempotency key,
// the command is a Conflict.
type CreateTeam struct {
	partition.Envelope `cbor:"-"`
	// Public is a self-registration. It requires open registration and a hunt that is not over.
	Public   bool          `cbor:"1,keyasint,omitempty"`
	Name     string        `cbor:"2,keyasint,omitempty"`
	Kind     view.TeamKind `cbor:"3,keyasint,omitempty"`
	Division string        `cbor:"4,keyasint,omitempty"`
	// Position, from 1, selects the team's order on spread routes; consecutive positions
	// are balanced. If it is 0, a hash of the team's id is used.
	Position uint32          `cbor:"5,keyasint,omitempty"`
	JoinCode joincode.Sealed `cbor:"6,keyasint,omitempty"`

	StartsAt  fsm.Time      `cbor:"7,keyasint,omitempty"` // overrides the hunt's clock unless it is 0
	TimeLimit time.Duration `cbor:"8,keyasint,omitempty"` // likewise

	// MinGeneration is the lowest generation that the team's token may have. A restored cluster
	// sets it, so that no token that the old cluster issued after the backup becomes valid.
	MinGeneration uint32 `cbor:"9,keyasint,omitempty"`

	// VisitDay, unless it is 0, makes the team a visitor that is counted on that day. It requires a hunt
	// that admits visitors. The sender supplies it, because time zones change between releases.
	VisitDay view.Day `cbor:"50,keyasint,omitempty"`

	Categories rules.CategorySet `cbor:"120,keyasint,omitempty"` // the hunt must have each

	Meta string `cbor:"190,keyasint,omitempty" level:"7"` // a JSON object; not interpreted here
}

func (cmd *CreateTeam) validate() *fsm.Error {
	switch {
	case !fsm.ValidID(string(cmd.Team)):
		return fsm.Errorf(fsm.Invalid, "%.64q is not a valid team id", cmd.Team)
	case cmd.Kind >= view.TeamKinds:
		return fsm.Errorf(fsm.Invalid, "unknown team kind %d", cmd.Kind)
	case !cmd.Categories.Valid():
		return errCategorySet
	}
	if err := cmd.JoinCode.Validate(); err != nil {
		return err
	}
	if err := checkOwnClock(cmd.StartsAt, cmd.TimeLimit); err != nil {
		return err
	}
	return checkLengths(
		textLimit{"name", cmd.Name, rules.MaxName},
		textLimit{"division", cmd.Division, rules.MaxName},
		textLimit{"meta", cmd.Meta, rules.MaxMeta},
	)
}

func (cmd *CreateTeam) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	switch {
	case t != nil:
		return record{}, fsm.Errorf(fsm.Conflict, "team %s already exists; choose another id", cmd.Team)
	case cmd.Public && !h.Rules.Registration, cmd.VisitDay != 0 && !h.Rules.Visitors:
		return record{}, fsm.Errorf(fsm.Forbidden, "registration is closed; ask the organizers for a team")
	case cmd.Public && h.Rules.Over(now):
		return record{}, ErrRegistrationOver
	}
	if err := h.Rules.CheckDivision(cmd.Division); err != nil {
		return record{}, err
	}
	if err := h.Rules.CheckCategories(cmd.Categories); err != nil {
		return record{}, err
	}

	// If a deleted team had the same id, the new team continues its token generations, so that the old tokens stay
	// invalid.
	replaced, recreated := h.deleted.Get(cmd.Team)
	predecessor := replaced.deleted
	if gone := deref(predecessor); gone.generation+1 < cmd.MinGeneration {
		predecessor = &deleted{cmd.MinGeneration - 1, gone.Lineage}
	}

	var deletedAt fsm.Time
	if h.level() >= 7 {
		deletedAt = replaced.at
	}

	rec := newRecord(now, &registered{
		public:      cmd.Public,
		name:        cmd.Name,
		kind:        cmd.Kind,
		division:    cmd.Division,
		joinCode:    cmd.JoinCode,
		startsAt:    cmd.StartsAt,
		timeLimit:   cmd.TimeLimit,
		position:    cmd.Position,
		predecessor: predecessor,
		deletedAt:   deletedAt,
		visitDay:    cmd.VisitDay,
		categories:  cmd.Categories,
		meta:        cmd.Meta,

		// These three fields follow from the command, but are stored all the same. An archive may have teams that
		// version 1.0 registered, for which they do not follow.
		ignoresDates: cmd.Kind == view.Test,
		divisionOnly: cmd.Division != "",
		joined:       cmd.Public,
	})
	if recreated {
		rec.rewrite = &rewrite{} // the record replaces the tombstone
	}
	return rec, nil
}

func (*CreateTeam) matches(*hunt, *record) bool { return true }

// result returns the team with the generation of its first token, from which the serving node makes a token. A token is
// valid only while its generation is the team's, which a RotateToken raises. A retry gets the first generation even
// after a RotateToken. The registration's idempotency key must not yield a valid token once the first token is revoked.
func (*CreateTeam) result(h *hunt, t *state.Team, rec *record) any {
	view := h.viewWithCode(t, find[*registered](rec).joinCode, rec.at)
	view.Generation = t.FirstGeneration
	return view
}

// registered is the event of a CreateTeam, and the first event of every team's journal.
type registered struct {
	public    bool
	name      string
	kind      view.TeamKind
	division  string
	position  uint32
	joinCode  joincode.Sealed
	startsAt  fsm.Time
	timeLimit time.Duration

	predecessor *deleted // the tombstone that this team has replaced, or nil; MinGeneration may raise or create it
	opened      fsm.Time // see state.Team.Opened
	imported    fsm.Time // when an import or a restore started the retention period again, or 0

	visitDay     view.Day
	ignoresDates bool
	divisionOnly bool // see state.Team.DivisionOnly
	categories   rules.CategorySet
	joined       bool // see state.Team.CreatorJoined

	// deletedAt is the time of the predecessor's tombstone. A client that follows the hunt may not have read it yet.
	deletedAt fsm.Time `level:"7"`

	meta string `level:"7"`
}

func (e *registered) code(c *wire.Codec) {
	wire.Bool(c, &e.public)
	wire.String(c, &e.name)
	wire.Unsigned(c, &e.kind)
	c.Require(e.kind < view.TeamKinds, "unknown team kind")
	wire.String(c, &e.division)
	wire.Unsigned(c, &e.position)
	wire.String(c, &e.joinCode)
	wire.Signed(c, &e.startsAt)
	wire.Signed(c, &e.timeLimit)
	c.Require(checkOwnClock(e.startsAt, e.timeLimit) == nil, "invalid start or time limit")
	wire.Optional(c, &e.predecessor, func(c *wire.Codec, gone *deleted) { gone.code(c) })
	wire.Signed(c, &e.opened)
	wire.Signed(c, &e.imported)
	wire.Added(c, 1, &e.visitDay, wire.Unsigned)
	wire.Added(c, 2, &e.ignoresDates, wire.Bool)
	wire.Added(c, 3, &e.divisionOnly, wire.Bool)
	wire.Added(c, 4, &e.categories, codeCategories)
	wire.Added(c, 5, &e.joined, wire.Bool)
	wire.Added(c, 6, &e.deletedAt, wire.Signed)
	wire.Added(c, 7, &e.meta, wire.String)
}

func codeCategories(c *wire.Codec, set *rules.CategorySet) {
	wire.String(c, set)
	c.Require(set.Valid(), "invalid categories")
}

func (*registered) points() int64 { return 0 }

func (e *registered) fold(h *hunt, t *state.Team, at fsm.Time) error {
	t.Retention.Extend(max(at, e.imported))
	if t.Generation != 0 {
		return errors.New("the team is already registered")
	}

	t.Name = strings.Clone(e.name)
	t.Division = strings.Clone(e.division)
	t.DivisionOnly = e.divisionOnly
	h.SetCourse(t)
	t.SetCategories(e.categories)
	if e.meta != "" { // SetMeta allocates what most teams lack
		t.SetMeta(e.meta)
	}
	t.Kind = e.kind
	t.IgnoresDates = e.ignoresDates && e.kind == view.Test
	t.Public = e.public
	t.CreatorJoined = e.joined
	t.VisitDay = e.visitDay
	t.Created = at
	t.SetOpened(e.opened)

	gone := deref(e.predecessor)
	t.Lineage = gone.Lineage
	t.Generation = gone.generation + 1
	t.FirstGeneration = gone.generation + 1

	t.StartsAt = e.startsAt
	t.TimeLimit = e.timeLimit
	h.SetJoinCode(t, e.joinCode)
	t.Position = e.position
	if t.Competes() {
		h.CountTeam(t, 1)
	}
	return nil
}

func (*registered) describe(_ *hunt, _ *state.Team, entry *view.Entry) {
	entry.Type = view.EntryRegistered
}

func (e *registered) fields(f *field.Walker) {
	f.Label("name", &e.name, rules.MaxName)
	teamKindNames.Field(f, "kind", &e.kind)
	f.Label("division", &e.division, fsm.MaxID)
	f.Visit("division_only", &e.divisionOnly)
	f.Categories("categories", &e.categories)
	field.Bounded(f, "meta", (*field.Meta)(&e.meta), rules.MaxMeta)
	f.Count("position", &e.position)
	f.Visit("self_registered", &e.public)
	f.Visit("joined", &e.joined)
	f.Time("starts_at", &e.startsAt)
	f.Duration("time_limit", &e.timeLimit)
	f.Time("opened_at", &e.opened)
	field.Ranged(f, "visit_day", &e.visitDay, 0, math.MaxUint16)
	f.Visit("ignores_dates", &e.ignoresDates)
}

func (e *registered) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	e.opened = move(e.opened)
	e.imported = move(e.imported)
	e.deletedAt = move(e.deletedAt)
}

func (e *registered) detach(h *hunt, t *state.Team) {
	e.joinCode = ""
	e.predecessor = nil
	e.deletedAt = 0
	e.opened = exportedOpening(h, t)
	e.imported = 0
}

func (e *registered) attach(h *hunt, _ *state.Team, cmd *ImportTeam, now fsm.Time) {
	e.joinCode = cmd.JoinCode
	e.imported = now
	if cmd.KeepsPeriod {
		e.imported = 0
	}
	replaced, _ := h.deleted.Get(cmd.Team)
	e.predecessor = replaced.deleted
	e.deletedAt = 0
}

func (e *registered) erase(cmd *Erase, _ *hunt, _ *state.Team) {
	if cmd.Name {
		e.name = ErasedName
	}
}
