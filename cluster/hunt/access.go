package hunt

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
)

// Roles of a Principal.
const (
	RoleAdmin     = "admin"
	RoleOrganizer = "organizer"
	RoleJudge     = "judge"
	RoleDisplay   = "display"
	RoleTeam      = "team"
)

// Principal is the identity that a token authenticates. A nil *Principal is an
// anonymous caller.
type Principal struct {
	Role       string
	Hunt       fsm.HuntRef // zero for an admin, or an organizer of all hunts
	Team       fsm.TeamID
	Generation uint32     // of a team's token
	Player     string     // the name that a team's player joined with, if any
	Expires    fsm.Time   // 0 means never
	Token      string     // id of a stored token
	Name       string     // of a judge or display
	Node       fsm.NodeID // of a key token: the node whose data directory it was made from
	KeyHash    [32]byte   // of a browser's session: the SHA-256 of its key, or zero
}

// Access is the permission that an operation needs. An admin has all of them.
type Access uint8

const (
	// AccessOpen needs no token.
	AccessOpen Access = iota
	// AccessToken needs a valid token of any role.
	AccessToken
	// AccessList admits everyone; Hunts.ListHunts filters by caller.
	AccessList
	// AccessRead admits everyone to a public hunt, and its teams, judges and organizers to a private one.
	AccessRead
	// AccessRegister admits everyone; Teams.Register applies the hunt's settings.
	AccessRegister
	// AccessTeam admits the team itself and the hunt's organizers.
	AccessTeam
	// AccessPlay is AccessTeam for a team's commands. The token's generation is
	// checked when the command is applied, which saves a read.
	AccessPlay
	// AccessOrganize admits the hunt's organizers.
	AccessOrganize
	// AccessCreate admits any organizer; Hunts.CreateHunt checks the hunt's id.
	AccessCreate
	// AccessAdmin admits admins only.
	AccessAdmin
	// AccessMember admits the hunt's teams and organizers.
	AccessMember
	// AccessJudge admits the hunt's judges and organizers.
	AccessJudge
	// AccessPreview is AccessRead, but also admits everyone to a private hunt with open registration.
	// Hunts.Hunt shows those callers only what a registration form needs.
	AccessPreview
)

// can is the table of roles. It is false for an anonymous caller.
func (p *Principal) can(need Access, hunt fsm.HuntID, team fsm.TeamID) bool {
	if p == nil {
		return false
	}
	if p.Role == RoleAdmin {
		return true
	}
	organizer := p.Role == RoleOrganizer && (p.Hunt.ID == "" || p.Hunt.ID == hunt)
	judge := p.Role == RoleJudge && p.Hunt.ID == hunt
	switch need {
	case AccessToken:
		return true
	case AccessCreate:
		return p.Role == RoleOrganizer
	case AccessOrganize:
		return organizer
	case AccessTeam, AccessPlay:
		return organizer || p.Role == RoleTeam && p.Hunt.ID == hunt && p.Team == team
	case AccessJudge:
		return organizer || judge
	case AccessRead:
		return organizer || judge || (p.Role == RoleTeam || p.Role == RoleDisplay) && p.Hunt.ID == hunt
	case AccessMember:
		return organizer || p.Role == RoleTeam && p.Hunt.ID == hunt
	}
	return false
}

func (p *Principal) isDisplay() bool { return p != nil && p.Role == RoleDisplay }

func (p *Principal) isTeam() bool { return p != nil && p.Role == RoleTeam }

var (
	// ErrNoToken rejects an anonymous request that needs a token.
	ErrNoToken   = fsm.Errorf(fsm.Unauthenticated, "send a token: Authorization: Bearer TOKEN")
	errForbidden = fsm.Errorf(fsm.Forbidden, "the token does not allow this; see GET /v1/whoami for what it is")
)

// hiddenHunt is the error for a hunt that is missing or hidden from the caller.
func hiddenHunt(id fsm.HuntID) error {
	return fsm.Errorf(fsm.NotFound, "there is no hunt %.64q, or it is private and needs one of its tokens", id)
}

// Request says who is calling and what the call concerns.
type Request struct {
	Who    *Principal
	Access Access
	Hunt   fsm.HuntID // empty if the call concerns no hunt
	Team   fsm.TeamID // empty if it concerns no team
	// Fresh makes an authenticated caller see every acknowledged change of the
	// hunt. Otherwise this node's copy of the catalog is used.
	Fresh bool
	// BigScreen marks a call that the big screen needs. A display token allows no other.
	BigScreen bool
	// Consistency is Stale if a recently valid team token is good enough.
	Consistency engine.Consistency
}

// Session is an authorized Request, bound to one incarnation of its hunt. Its
// operations are in Hunts, Teams, Play and Standings. A session is not safe for
// concurrent use.
type Session struct {
	service *Service
	store   *Store
	req     Request
	ref     fsm.HuntRef
	hunt    *Hunt            // nil until it is needed: a team's submission does not load it
	age     engine.Staleness // of the oldest read so far
	public  bool             // see ViewAsPublic
	values  *values          // of the latest read of scores
}

// Authorize opens a session. Its errors are, in order of precedence:
//
//	Unauthenticated  a token is needed, or the team's token has been revoked
//	Forbidden        the token does not allow the request, whether or not its target exists
//	NotFound         the hunt does not exist, or is private and AccessRead was requested
func (s *Service) Authorize(ctx context.Context, req Request) (*Session, error) {
	session := &Session{service: s, store: s.Store, req: req, ref: fsm.HuntRef{ID: req.Hunt}}
	if err := session.authorize(ctx); err != nil {
		return nil, err
	}
	return session, nil
}

func (s *Session) authorize(ctx context.Context) error {
	who := s.req.Who
	if who.isDisplay() && (!s.req.BigScreen || s.ref.ID != "" && s.ref.ID != who.Hunt.ID) {
		return errForbidden
	}
	switch s.req.Access {
	case AccessOpen, AccessList, AccessRegister:
		return nil
	case AccessRead, AccessPreview:
		return s.authorizeReader(ctx)
	}
	if err := s.require(s.req.Access); err != nil {
		return err
	}
	if !who.isTeam() {
		if s.ref.ID == "" {
			return nil
		}
		return s.load(ctx)
	}
	if s.ref.ID != "" {
		s.ref = who.Hunt
	}
	if s.req.Access == AccessPlay {
		return nil
	}
	return s.checkToken(ctx, s.req.Consistency)
}

// require checks the caller's role. Operations call it again, so that an adapter
// that opens a session with too weak an Access cannot bypass the check.
func (s *Session) require(need Access) error {
	switch {
	case s.req.Who == nil:
		return ErrNoToken
	case !s.req.Who.can(need, s.ref.ID, s.req.Team):
		return errForbidden
	}
	return nil
}

// requireTeam is require for an operation on the request's team.
func (s *Session) requireTeam(need Access) error {
	if err := s.require(need); err != nil {
		return err
	}
	if !fsm.ValidID(string(s.req.Team)) {
		return s.noTeam()
	}
	return nil
}

func (s *Session) noTeam() error { return fsm.Errorf(fsm.NotFound, "there is no team %q", s.req.Team) }

// organizes reports whether the caller is an organizer of the hunt.
func (s *Session) organizes() bool { return s.req.Who.can(AccessOrganize, s.ref.ID, "") }

// judges reports whether the caller is a judge or an organizer of the hunt.
func (s *Session) judges() bool { return s.req.Who.can(AccessJudge, s.ref.ID, "") }

// visible reports whether the caller may read the loaded hunt.
func (s *Session) visible() bool {
	return s.hunt.public() || s.req.Who.can(AccessRead, s.ref.ID, "")
}

// previews reports whether the caller is admitted only because the hunt's registration is open.
func (s *Session) previews() bool {
	return s.req.Access == AccessPreview && s.hunt.Document.OpenRegistration && !s.visible()
}

// checkToken returns Unauthenticated if the caller is a team whose token has been revoked.
func (s *Session) checkToken(ctx context.Context, c engine.Consistency) error {
	who := s.req.Who
	if !who.isTeam() {
		return nil
	}
	return s.store.CheckGeneration(ctx, who.Hunt, who.Team, who.Generation, c)
}

// authorizeReader implements AccessRead. A team's token is checked only for a
// private hunt, because a public one could be read without it.
func (s *Session) authorizeReader(ctx context.Context) error {
	if err := s.load(ctx); err != nil {
		return err
	}
	// A hunt is reported missing only after the controller has been consulted. Doing
	// the same for a hidden one gives both the same latency, and the same error
	// without a quorum.
	if !s.visible() && !s.previews() && !s.fresh() {
		if err := s.refresh(ctx); err != nil {
			return err
		}
	}
	switch {
	case s.previews():
		return nil
	case !s.visible():
		return hiddenHunt(s.ref.ID)
	case !s.hunt.public():
		return s.checkToken(ctx, s.req.Consistency)
	}
	return nil
}

func (s *Session) fresh() bool { return s.req.Fresh && s.req.Who != nil }

// load sets s.hunt unless it is set already.
func (s *Session) load(ctx context.Context) error {
	switch {
	case s.hunt != nil:
		return nil
	case s.fresh():
		return s.refresh(ctx)
	}
	return s.bind(ctx, s.store.Hunt)
}

// refresh sets s.hunt to a version that includes every acknowledged change.
func (s *Session) refresh(ctx context.Context) error { return s.bind(ctx, s.store.FreshHunt) }

func (s *Session) bind(ctx context.Context, lookup func(context.Context, fsm.HuntID) (*Hunt, error)) error {
	if !fsm.ValidID(string(s.ref.ID)) {
		return hiddenHunt(s.ref.ID)
	}
	h, err := lookup(ctx, s.ref.ID)
	switch missing := fsm.KindOf(err) == fsm.NotFound; {
	case missing && s.organizes():
		return fsm.Errorf(fsm.NotFound, "there is no hunt %s", s.ref.ID)
	case missing:
		return hiddenHunt(s.ref.ID)
	case err != nil:
		return err
	}
	if who := s.req.Who; who != nil && who.Hunt.Incarnation != 0 && who.Hunt.ID == h.ID && who.Hunt != h.Ref() {
		return errForbidden // the token belongs to a deleted hunt with the same id
	}
	s.hunt = h
	s.ref = h.Ref()
	return nil
}

// Ref returns the incarnation that the session is bound to.
func (s *Session) Ref() fsm.HuntRef { return s.ref }

// Version returns the version of the hunt that the session has loaded, or 0.
func (s *Session) Version() uint64 {
	if s.hunt == nil {
		return 0
	}
	return s.hunt.Version
}

// Staleness returns the staleness of the oldest read in the session.
func (s *Session) Staleness() engine.Staleness { return s.age }

func (s *Session) observe(age engine.Staleness) { s.age = max(s.age, age) }

// Recheck must be applied to the error of an operation. It turns NotFound into
// Unavailable if the hunt was deleted and recreated, and the session was bound to
// the old incarnation because this node's catalog lagged.
func (s *Session) Recheck(ctx context.Context, err error) error {
	if err == nil || fsm.KindOf(err) != fsm.NotFound || s.hunt == nil || s.req.Fresh {
		return err
	}
	return cmp.Or(s.store.checkRecreated(ctx, s.ref), err)
}

// recheckTimeout bounds how long an error response waits for the controller.
const recheckTimeout = time.Second

// checkRecreated returns Unavailable if the catalog is known to have another incarnation of a hunt.
func (c *Catalog) checkRecreated(ctx context.Context, ref fsm.HuntRef) error {
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	if h, err := c.FreshHunt(ctx, ref.ID); err != nil || h.Ref() == ref {
		return nil
	}
	msg := fmt.Sprintf("hunt %s was just deleted and recreated; the request was not applied, retry it", ref.ID)
	return &fsm.Error{Kind: fsm.Unavailable, Msg: msg, After: time.Second}
}
