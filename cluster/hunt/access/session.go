package access

import (
	"context"
	"errors"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

var (
	// ErrNoToken rejects an anonymous request that needs a token.
	ErrNoToken   = fsm.Errorf(fsm.Unauthenticated, "send a token: Authorization: Bearer TOKEN")
	errForbidden = fsm.Errorf(fsm.Forbidden, "the token does not allow this; see GET /v1/whoami for what it is")
)

// HiddenHunt is the error for a hunt that is missing or hidden from the caller.
func HiddenHunt(id fsm.HuntID) error {
	return fsm.Errorf(fsm.NotFound, "there is no hunt %.64q, or it is private and needs one of its tokens", id)
}

// Request says who is calling and what the call concerns.
type Request struct {
	Who   *Principal
	Level permission.Level
	Hunt  fsm.HuntID // empty if the call concerns no hunt
	Team  fsm.TeamID // empty if it concerns no team
	// Fresh makes an authenticated caller see every acknowledged change of the
	// hunt. Otherwise this node's copy of the catalog is used.
	Fresh bool
	// BigScreen marks a call that the big screen needs. A display token allows no other.
	BigScreen bool
	// ForReaders marks a call that reads results. A reader's token allows no other.
	ForReaders bool
	// Deletes marks the deletion of the hunt, which is the only call that a hunt admits while it is being restored.
	// The session's hunt then has no document.
	Deletes bool
	// Replaces marks the replacement of the hunt's document. If that is lost, the session's hunt has no document.
	Replaces bool
	// InTrash marks one of the few calls of an organizer that a hunt admits while it is in the trash.
	InTrash bool
	// Consistency is Stale if a recently valid team token is good enough.
	Consistency engine.Consistency
	// Language is the caller's Accept-Language header. The session's hunt has the texts that suit it.
	Language string
}

// Authorizer opens sessions and verifies teams' tokens. It is safe for concurrent use.
type Authorizer struct {
	engine    engine.Engine
	meta      engine.Metadata
	keys      engine.Keyring
	huntCache *compiled.Cache
	bulk      bulkActs
}

// New returns the authorizer of a node.
func New(e engine.Engine, huntCache *compiled.Cache) *Authorizer {
	return &Authorizer{engine: e, meta: e.Metadata(), keys: e.Keyring(), huntCache: huntCache}
}

// Session is an authorized Request, bound to one incarnation of its hunt. It is not safe for
// concurrent use.
type Session struct {
	authorizer *Authorizer
	req        Request
	creator    *Principal // the caller, if it is a creator; req.Who may be one of its invitations
	ref        fsm.HuntRef
	hunt       *compiled.Hunt   // nil until it is needed: a team's submission does not load it
	age        engine.Staleness // of the oldest read so far
	public     bool             // see ViewAsPublic
	confirmed  bool             // see Confirm
	revokes    bool             // see Revoke
}

// Authorize opens a session. Its errors are, in order of precedence:
//
//	Unauthenticated  a token is needed, or the team's token has been revoked
//	Forbidden        the token does not allow the request, whether or not its target exists
//	NotFound         the hunt does not exist, is in the trash, or is private and Read was requested
//
// A team whose hunt is in the trash or suspended gets HuntPaused in place of any of them.
func (a *Authorizer) Authorize(ctx context.Context, req Request) (*Session, error) {
	session := &Session{authorizer: a, req: req, ref: fsm.HuntRef{ID: req.Hunt}}
	if err := session.enterHunt(ctx); err != nil {
		return nil, err
	}
	if err := session.authorize(ctx); err != nil {
		return nil, err
	}
	return session, nil
}

func (s *Session) authorize(ctx context.Context) error {
	// A display token is left on a public screen, so it allows only that screen's calls, and only for its own hunt.
	who := s.req.Who
	if who.IsDisplay() {
		otherHunt := s.ref.ID != "" && s.ref.ID != who.Hunt.ID
		if !s.req.BigScreen || otherHunt {
			return errForbidden
		}
	}

	// Readers could otherwise make every call that is open to strangers, such as registering a team.
	if who.IsReader() && !s.req.ForReaders {
		return errForbidden
	}

	if err := s.checkTeamsHunt(); err != nil {
		return err
	}

	switch s.req.Level {
	case permission.Open, permission.List, permission.Register: // the operation decides what its caller gets
		return nil
	case permission.Read, permission.Preview:
		return s.AuthorizeReader(ctx)
	}
	if err := s.Require(s.req.Level); err != nil {
		return err
	}

	// The operations of staff expect the hunt to be loaded.
	if !who.IsTeam() {
		if s.ref.ID == "" {
			return nil
		}
		return s.Load(ctx)
	}

	// A team's token names the hunt's incarnation, so the catalog is not needed.
	if s.ref.ID != "" {
		s.ref = who.Hunt
	}

	// Whether the token was revoked is known only to the team's partition. With Play, the operation's own command or
	// query checks that, so a submission needs no read.
	if s.req.Level == permission.Play {
		return nil
	}
	return s.CheckToken(ctx, s.req.Consistency)
}

// Require checks the caller's role. Operations call it again, so that an adapter
// that opens a session with too weak a Level cannot bypass the check.
func (s *Session) Require(need permission.Level) error {
	switch {
	case s.req.Who == nil:
		return ErrNoToken
	case !s.req.Who.Can(need, s.ref.ID, s.req.Team):
		return errForbidden
	}
	return nil
}

// RequireTeam is Require for an operation on the request's team.
func (s *Session) RequireTeam(need permission.Level) error {
	if err := s.Require(need); err != nil {
		return err
	}
	if !fsm.ValidID(string(s.req.Team)) {
		return s.NoTeam()
	}
	return nil
}

// RequireReader checks that the session has loaded a hunt that the caller may read.
func (s *Session) RequireReader() error {
	if s.hunt == nil || !s.Visible() {
		return HiddenHunt(s.ref.ID)
	}
	return nil
}

// NoTeam returns the error for a request whose team does not exist.
func (s *Session) NoTeam() error { return fsm.Errorf(fsm.NotFound, "there is no team %q", s.req.Team) }

// Organizes reports whether the caller is an organizer of the hunt.
func (s *Session) Organizes() bool { return s.req.Who.Can(permission.Organize, s.ref.ID, "") }

// SeesResults reports whether the caller is an organizer or a reader of the hunt.
func (s *Session) SeesResults() bool { return s.req.Who.Can(permission.Results, s.ref.ID, "") }

// Judges reports whether the caller is a judge or an organizer of the hunt.
func (s *Session) Judges() bool { return s.req.Who.Can(permission.Judge, s.ref.ID, "") }

// Visible reports whether the caller may read the loaded hunt.
func (s *Session) Visible() bool {
	return s.hunt.Public() || s.req.Who.Can(permission.Read, s.ref.ID, "")
}

// Previews reports whether the caller is admitted only because the hunt's registration is open.
func (s *Session) Previews() bool {
	return s.req.Level == permission.Preview && s.hunt.Document.OpenRegistration() && !s.Visible()
}

// CheckToken returns Unauthenticated if the caller is a team whose token has been revoked.
func (s *Session) CheckToken(ctx context.Context, c engine.Consistency) error {
	who := s.req.Who
	if !who.IsTeam() {
		return nil
	}
	return CheckGeneration(ctx, s.authorizer.engine, who.Hunt, who.Team, who.Generation, c)
}

// AuthorizeReader implements permission.Read and Preview. A team's token is checked only for a
// private hunt, because a public one could be read without it.
func (s *Session) AuthorizeReader(ctx context.Context) error {
	// A stranger must not make the node compile a hunt only to be rejected.
	if s.hunt == nil && !s.req.Who.Can(permission.Read, s.ref.ID, "") {
		hidden, err := s.authorizer.huntCache.Hides(ctx, s.ref.ID, s.req.Level == permission.Preview)
		if err != nil {
			return err
		}
		if hidden {
			return HiddenHunt(s.ref.ID)
		}
	}

	if err := s.Load(ctx); err != nil {
		return err
	}

	// A hunt is reported missing only after the controller has been consulted. Doing
	// the same for a hidden one gives both the same latency, and the same error
	// without a quorum.
	if !s.Visible() && !s.Previews() && !s.fresh() {
		if err := s.Refresh(ctx); err != nil {
			return err
		}
	}

	switch {
	case s.Previews():
		return nil
	case !s.Visible():
		return HiddenHunt(s.ref.ID)
	case !s.hunt.Public():
		return s.CheckToken(ctx, s.req.Consistency)
	}
	return nil
}

// fresh reports whether Request.Fresh applies, which it does only for an authenticated caller.
func (s *Session) fresh() bool { return s.req.Fresh && s.req.Who != nil }

// Load reads the hunt from the catalog unless the session has it already.
func (s *Session) Load(ctx context.Context) error {
	switch {
	case s.hunt != nil:
		return nil
	case s.req.Deletes:
		return s.bind(ctx, s.authorizer.huntCache.Uncompiled)
	case s.fresh():
		return s.Refresh(ctx)
	}
	return s.bind(ctx, s.authorizer.huntCache.Get)
}

// Unload drops the session's hunt until the next Load. A request calls it before it waits for its client, which
// can take hours. Each request could otherwise keep another old version of a large hunt in memory.
func (s *Session) Unload() { s.hunt = nil }

// Refresh loads a version of the hunt that includes every acknowledged change.
func (s *Session) Refresh(ctx context.Context) error {
	return s.bind(ctx, s.authorizer.huntCache.Fresh)
}

// bind looks the hunt up and makes it the session's. Only its organizers learn why that fails.
func (s *Session) bind(ctx context.Context, lookup func(context.Context, fsm.HuntID) (*compiled.Hunt, error)) error {
	if !fsm.ValidID(string(s.ref.ID)) {
		return HiddenHunt(s.ref.ID)
	}

	// This node's catalog may lag: a restore may have finished, or the hunt may be a newer one than it knows. The
	// request must not be rejected for that.
	h, err := lookup(ctx, s.ref.ID)
	if err == nil && !s.req.Deletes && (h.Restoring || h.InTrash() || h.Incarnation < s.ref.Incarnation) {
		h, err = s.authorizer.huntCache.Fresh(ctx, s.ref.ID)
	}
	if s.req.Replaces && errors.Is(err, engine.ErrDocumentLost) {
		h, err = s.authorizer.huntCache.Uncompiled(ctx, s.ref.ID)
	}

	switch missing := fsm.KindOf(err) == fsm.NotFound; {
	case missing && s.Organizes():
		return fsm.Errorf(fsm.NotFound, "there is no hunt %s", s.ref.ID)
	case missing, errors.Is(err, engine.ErrDocumentLost) && !s.req.Who.Can(permission.Read, s.ref.ID, ""):
		return HiddenHunt(s.ref.ID)
	case err != nil:
		return err
	case !s.Organizes() && s.authorizer.meta.State().Suspended(h.Owner): // its own staff cannot sign in
		return HiddenHunt(s.ref.ID)
	case h.Restoring && !s.Organizes():
		return HiddenHunt(s.ref.ID)
	case h.Restoring && !s.req.Deletes:
		return fsm.Errorf(fsm.NotFound, "hunt %s is being restored from backup %s; if that was interrupted, "+
			`repeat "cairn backup restore-hunt", or delete the hunt`, h.ID, h.Backup)
	case h.InTrash() && !(s.req.InTrash && s.Organizes()):
		return s.InTrash()
	}

	// Roles are checked by the hunt's id, so a token of a deleted hunt would otherwise open a new one with that id.
	if who := s.req.Who; who != nil && who.Hunt.Incarnation != 0 && who.Hunt.ID == h.ID && who.Hunt != h.Ref() {
		return errForbidden
	}
	s.SetHunt(h)
	return nil
}

// SetHunt binds the session to a version of the hunt that the operation has stored or read.
func (s *Session) SetHunt(h *compiled.Hunt) {
	s.hunt = h.In(s.req.Language)
	s.ref = h.Ref()
}

// BindCreated binds the session to a hunt that its caller has just created.
func (s *Session) BindCreated(ctx context.Context, ref fsm.HuntRef) error {
	s.ref = ref
	if err := s.enterHunt(ctx); err != nil {
		return err
	}
	return s.Refresh(ctx)
}

// ForTeam returns a copy of the session whose request concerns a team. It grants nothing.
func (s *Session) ForTeam(team fsm.TeamID) *Session {
	other := *s
	other.req.Team = team
	return &other
}

// AsPlayer returns a copy of the session whose caller is a player who has presented a team's join code.
func (s *Session) AsPlayer(team fsm.TeamID, player string) *Session {
	other := s.ForTeam(team)
	other.req.Who = &Principal{Role: RoleTeam, Hunt: s.ref, Team: team, Player: player}
	return other
}

// Who returns the caller, or nil if it is anonymous.
func (s *Session) Who() *Principal { return s.req.Who }

// Team returns the team that the request concerns, or "".
func (s *Session) Team() fsm.TeamID { return s.req.Team }

// Language returns that of the request.
func (s *Session) Language() string { return s.req.Language }

// Consistency returns that of the request.
func (s *Session) Consistency() engine.Consistency { return s.req.Consistency }

// Hunt returns the loaded version of the hunt. Authorize loads it for staff, and for the levels Read
// and Preview. Otherwise it is nil until Load or Refresh.
func (s *Session) Hunt() *compiled.Hunt { return s.hunt }

// Scope returns the scope of a query that depends neither on scores nor on the time.
func (s *Session) Scope() view.Scope { return view.Scope{Hunt: s.ref} }

// ScopeNow is Scope for a query that depends on the current time.
func (s *Session) ScopeNow() view.Scope { return view.Scope{Hunt: s.ref, Now: s.authorizer.meta.Now()} }

// Ref returns the incarnation that the session is bound to.
func (s *Session) Ref() fsm.HuntRef { return s.ref }

// RestoredAt is controller.State.RestoredAt for the session's hunt. It does not load the hunt.
func (s *Session) RestoredAt() fsm.Time {
	st := s.authorizer.meta.State()
	h, exists := st.Hunt(s.ref.ID)
	if !exists || h.Incarnation != s.ref.Incarnation {
		return 0
	}
	return st.RestoredAt(&h)
}

// Version returns the version of the hunt that the session has loaded, or 0.
func (s *Session) Version() uint64 {
	if s.hunt == nil {
		return 0
	}
	return s.hunt.Version
}

// Staleness returns the staleness of the oldest read in the session.
func (s *Session) Staleness() engine.Staleness { return s.age }

// Observe records the staleness of a read.
func (s *Session) Observe(age engine.Staleness) { s.age = max(s.age, age) }

// Recheck must be applied to the error of an operation. It turns NotFound into
// Unavailable if the hunt was deleted and recreated, and the session was bound to
// the old incarnation because this node's catalog lagged.
func (s *Session) Recheck(ctx context.Context, err error) error {
	if err == nil || fsm.KindOf(err) != fsm.NotFound || s.hunt == nil || s.req.Fresh {
		return err
	}
	if recreated := s.authorizer.huntCache.CheckRecreated(ctx, s.ref); recreated != nil {
		return recreated
	}
	return err
}

// SkipRecheck keeps Recheck from consulting the controller. It is for use after Refresh.
func (s *Session) SkipRecheck() { s.req.Fresh = true }

// OwnTeam returns the caller's team in the session's hunt, or "".
func (s *Session) OwnTeam() fsm.TeamID {
	if who := s.req.Who; who.IsTeam() && who.Hunt == s.ref {
		return who.Team
	}
	return ""
}

// Generation returns the token generation that the caller's commands must match; 0 matches any.
func (s *Session) Generation() uint32 {
	if s.req.Who.IsTeam() {
		return s.req.Who.Generation
	}
	return 0
}

// ResolvePlayer validates the optional name of a move's player. It defaults to the
// name with which the caller joined.
func (s *Session) ResolvePlayer(name *string) error {
	if *name == "" && s.req.Who != nil {
		*name = s.req.Who.Player
		return nil
	}
	return input.CleanPlayer(name)
}

// ViewAsPublic subjects the session's reads of scores to the freeze, even if its caller is an organizer.
func (s *Session) ViewAsPublic() { s.public = true }

// SeesLive reports whether the freeze does not apply to the session.
func (s *Session) SeesLive() bool { return s.SeesResults() && !s.public }

// SeesRanks reports whether the loaded hunt shows its leaderboard to the caller.
func (s *Session) SeesRanks() bool { return !s.hunt.Document.NoLeaderboard || s.SeesLive() }

// Frozen reports whether the loaded hunt is frozen.
func (s *Session) Frozen() bool { return s.hunt.FreezeInterval().At(s.authorizer.meta.Now()).Frozen }

// Visibility returns the part of the loaded hunt's play that the caller may see.
func (s *Session) Visibility() compiled.Visibility {
	if s.SeesLive() {
		return compiled.Visibility{}
	}
	return s.hunt.FreezeInterval().At(s.authorizer.meta.Now())
}

// adminTenant is the tenant of all admins' requests. No hunt's id contains a slash.
const adminTenant = "role/admin"

// Holder returns the share of the node's pools that the caller uses, without its address.
//
// The tenant follows from the token and never from the request, so a caller can neither spend
// another hunt's share nor gain one by naming other hunts. All anonymous callers are one tenant,
// which is divided by address first. It includes the teams of deleted hunts.
func (s *Session) Holder() admission.Holder {
	who := s.req.Who
	switch {
	case who == nil && s.hunt == nil:
		return admission.Holder{}
	case who == nil:
		return admission.Holder{Principal: string(s.hunt.ID)}
	case who.Role == RoleAdmin:
		return admission.Holder{Tenant: adminTenant, Hunt: s.ref.ID, Principal: who.Token}
	}

	h, exists := s.authorizer.meta.State().Hunt(who.Hunt.ID)
	switch {
	case who.IsTeam() && h.Incarnation != who.Hunt.Incarnation: // its hunt was deleted
		return admission.Holder{}
	case who.IsTeam():
		return admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Principal: string(who.Team)}
	case exists: // staff of one hunt
		return admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Principal: who.Token}
	case who.OfOwner():
		return admission.Holder{Tenant: catalog.OwnerTenant(who.Owner), Principal: who.Token}
	}
	return admission.Holder{Tenant: compiled.OrganizerTenant(who.Token), Hunt: s.ref.ID, Principal: who.Token}
}
