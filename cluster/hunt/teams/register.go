package teams

import (
	"context"
	"encoding/base32"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

const (
	// minRegistrationKey is the length of the shortest idempotency key that a
	// self-registration may use (128 bits in base64). A replay returns the team's
	// token, so the key must not be guessable.
	minRegistrationKey = 22
	// tokenReplayWindow is how long after a self-registration its replay returns
	// the token and the join code. Idempotency keys end up in the logs of proxies and clients.
	tokenReplayWindow = 10 * time.Minute
	// An address may send maxWrongCodes in wrongCodeWindow for a registration code that an organizer
	// chose. Four digits then take 100 days on average through one node.
	maxWrongCodes   = 50
	wrongCodeWindow = 24 * time.Hour
	// Codes of at least longCode characters are counted separately, up to maxWrongLongCodes. They are harder to guess
	// and easier to mistype. Ten digits take 13,000 years on average.
	longCode          = 10
	maxWrongLongCodes = 1000
	// teamCountTimeout bounds the linearizable read of a hunt's team count, and the wait for its aggregator.
	teamCountTimeout = time.Second

	// maxNameCheckTeams is the number of teams beyond which names are not checked, because a check visits them all.
	// In so large a hunt, a team with the same name is probably another one.
	maxNameCheckTeams = 1000
)

// The creator of a team. It is hashed into the stored idempotency key, so that a
// player who guesses an organizer's key gets a conflict, not the team's token.
const (
	byPlayer    = "player"
	byOrganizer = "organizer"
	byImport    = "import"
)

var errRegistrationCode = fsm.Errorf(fsm.Forbidden, "registration_code is missing or wrong; ask the organizers for it")

// NewTeam describes a team to create.
type NewTeam struct {
	ID       fsm.TeamID // generated if empty
	Name     string
	Kind     view.TeamKind
	Division string // optional

	Categories rules.CategorySet // optional
	Meta       string            // optional: a JSON object

	// StartsAt and TimeLimit override the hunt's clock unless they are zero.
	StartsAt  fsm.Time
	TimeLimit time.Duration
	Position  uint32 // optional; see game.CreateTeam
}

// Registration is a request to create a team.
type Registration struct {
	NewTeam
	Code string // the hunt's registration code, if it has one
	Key  string // idempotency key
	// CheckName rejects a self-registration with game.NameTaken if another team has its name; see nameIsTaken.
	CheckName bool
	// Address identifies the client for the limit of wrong codes.
	Address string
	// Replayable is true if the client chose the key, so the request may be a retry.
	Replayable bool
	// Charge counts a self-registration against the client's rate limit. The
	// charge is refunded if no team is created.
	Charge func() (refund func(), err error)
}

// TeamWithToken is a team and its token.
type TeamWithToken struct {
	*view.Team
	Token string
	New   bool // this call created the team
}

// Register creates a team, or returns the one that an earlier call with the same
// key created. Callers other than organizers are subject to the hunt's
// registration settings. In a hunt with visitors they create a visitor, and so does an
// organizer who describes no team. It needs permission.Register.
func (s *Service) Register(ctx context.Context, session *access.Session, r Registration) (*TeamWithToken, error) {
	// Only an organizer may set more than a name and a division. A player is subject to the hunt's current
	// settings, so the hunt is refreshed.
	by := byPlayer
	load := func(ctx context.Context) error { return s.loadForPlayer(ctx, session, &r) }
	switch {
	case session.Organizes():
		by = byOrganizer
		load = session.Load
	case len(r.Key) < minRegistrationKey:
		return nil, input.Invalid("Idempotency-Key",
			"must have at least 22 random characters, because a replay returns the team's token; "+
				"use a UUID, or leave it out")
	case r.ID != "": // it selects the partition
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can choose a team's id; leave it out")
	case r.Position != 0:
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can set a team's position")
	case r.Kind != view.Normal:
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can register a test team or a guest")
	case r.Categories != "": // nothing checks a claim to an age class, and it can win a prize
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can set a team's categories")
	case r.Meta != "":
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can set a team's meta")
	case r.StartsAt != 0 || r.TimeLimit != 0:
		return nil, fsm.Errorf(fsm.Forbidden, "only an organizer can set a team's starts_at or time_limit")
	}

	// The team is validated before the hunt is loaded, so that the error does not reveal whether a private hunt
	// exists. An empty team is the exception: it is how a visitor registers, which only the hunt can tell.
	invalid := r.clean()
	empty := r.NewTeam == (NewTeam{})
	if invalid != nil && !empty {
		return nil, invalid
	}

	// An empty team gets the same error from a missing hunt as from one without visitors.
	err := load(ctx)
	switch {
	case err != nil && (invalid == nil || fsm.KindOf(err) != fsm.NotFound):
		return nil, err
	case err == nil && session.Hunt().Document.HasVisitors() && (by == byPlayer || invalid != nil):
		return s.registerVisitor(ctx, session, by, r)
	case invalid != nil:
		return nil, invalid
	}

	release, err := s.spellDivisions(ctx, session, &r.Division)
	if err != nil {
		return nil, err
	}
	defer release()

	cmd := s.createCommand(session.Ref(), by, r.Key, r.Key, r.NewTeam)
	if by == byOrganizer {
		warnings := warnOwnClock(session.Hunt(), r.Kind, r.StartsAt, r.TimeLimit)
		if warnings != nil && !session.Act().Confirmed {
			return nil, standings.WithWarnings(nil, warnings)
		}
		cmd.Act = new(session.Act().Describe("team.create", "team/"+string(cmd.Team), ""))
		return s.createTeam(ctx, session.Ref(), cmd)
	}
	return (&selfRegistration{service: s, session: session, in: r, cmd: cmd}).run(ctx)
}

// loadForPlayer loads the current version of the hunt for a self-registration. A hunt that is hidden from the caller
// is loaded only for the retry of a registration that has succeeded. Otherwise it causes the same reads and the same
// error as a missing hunt.
func (s *Service) loadForPlayer(ctx context.Context, session *access.Session, r *Registration) error {
	id := session.Ref().ID
	if session.Who().Can(permission.Read, id, "") || !fsm.ValidID(string(id)) {
		return session.Refresh(ctx)
	}

	ref, err := s.huntCache.Locate(ctx, id)
	if err != nil {
		return err
	}
	previewable, err := s.huntCache.Previewable(ctx, id)
	if err != nil {
		return err
	}
	if !previewable {
		isRetry := r.Replayable && s.findCreated(ctx, s.createCommand(ref, byPlayer, r.Key, r.Key, r.NewTeam)) == nil
		if !isRetry {
			return access.HiddenHunt(id)
		}
	}
	return session.Load(ctx)
}

// findCreated returns NotFound unless a team has the join code that a command issues. Unlike a read of the team, this
// loads no idle hunt in vain. It misses a team whose code has been replaced since.
func (s *Service) findCreated(ctx context.Context, cmd *game.CreateTeam) error {
	ref := fsm.HuntRef{ID: cmd.Hunt, Incarnation: cmd.Incarnation}
	_, err := bySealedCode(ctx, s.engine, ref, fsm.SlotOf(cmd.Hunt, cmd.Team), cmd.JoinCode)
	return err
}

// visitorNameLength is the number of characters of its id by which staff can tell a visitor from the others.
const visitorNameLength = 6

// registerVisitor ignores the team that r describes, so a visitor stores no name.
func (s *Service) registerVisitor(
	ctx context.Context, session *access.Session, by string, r Registration,
) (*TeamWithToken, error) {
	cmd := s.createCommand(session.Ref(), by, r.Key, r.Key, NewTeam{})
	cmd.Name = strings.ToUpper(string(cmd.Team[len(cmd.Team)-visitorNameLength:]))
	cmd.Public = true
	cmd.VisitDay = session.Hunt().Document.Day(s.meta.Now())
	cmd.MinGeneration = s.access.VisitorGeneration()
	return (&selfRegistration{service: s, session: session, in: r, cmd: cmd}).run(ctx)
}

func (t *NewTeam) clean() error {
	if err := input.CleanName("name", &t.Name); err != nil {
		return err
	}
	if err := input.CleanDivision(&t.Division); err != nil {
		return err
	}
	if t.ID != "" && !fsm.ValidID(string(t.ID)) {
		return input.Invalid("id", "must be 1 to 64 of a-z, 0-9, '.', '_' and '-', and begin with a letter or digit")
	}
	if t.Meta != "" {
		return input.CompactMeta(&t.Meta)
	}
	return nil
}

// Lengths of digests, in characters of 5 bits.
const (
	keyDigestLength = 25
	idDigestLength  = 16
)

// createCommand returns the command for a validated team. by is its creator, and key the idempotency key. request
// identifies the request if the key does not; a team that is deleted and imported again thus gets another join code.
func (s *Service) createCommand(h fsm.HuntRef, by, key, request string, t NewTeam) *game.CreateTeam {
	storedKey := s.digest(keyDigestLength, "key", by, key)

	// The id selects the partition, so a retry must generate the same one. The hash is keyed, because ids are public
	// and must not allow offline guessing of the idempotency key.
	if t.ID == "" {
		id := s.digest(idDigestLength, "id", by, strconv.FormatUint(uint64(h.Incarnation), 10), key, t.Name)
		t.ID = fsm.TeamID("t-" + id)
	}

	cmd := &game.CreateTeam{
		Envelope:      partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: t.ID, Key: storedKey},
		Public:        by == byPlayer,
		Name:          t.Name,
		Kind:          t.Kind,
		Division:      t.Division,
		Categories:    t.Categories,
		Meta:          t.Meta,
		Position:      t.Position,
		StartsAt:      t.StartsAt,
		TimeLimit:     t.TimeLimit,
		MinGeneration: s.access.MinGeneration(),
	}
	cmd.JoinCode = NewJoinCode(s.engine, "create "+request, cmd.Envelope)
	return cmd
}

var digestEncoding = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// digest returns n characters, at most 25, of a keyed hash of parts.
func (s *Service) digest(n int, parts ...string) string {
	var w wire.Writer
	for _, p := range parts {
		w.String(p)
	}
	sum := s.engine.Keyring().KeyedHash(w.B)
	return digestEncoding.EncodeToString(sum)[:n]
}

func (s *Service) createTeam(
	ctx context.Context, h fsm.HuntRef, cmd *game.CreateTeam,
) (*TeamWithToken, error) {
	t, replayed, err := Propose(ctx, s.engine, admission.Player, cmd)
	if err != nil {
		return nil, err
	}
	return s.withToken(h, t, !replayed), nil
}

func (s *Service) withToken(h fsm.HuntRef, t *view.Team, created bool) *TeamWithToken {
	token := s.access.TeamToken(h, t.ID, t.Generation)
	return &TeamWithToken{Team: t, Token: token, New: created}
}

// selfRegistration is a registration by anyone but the hunt's organizers. The
// replay of one that succeeded still succeeds when a new one would be rejected.
type selfRegistration struct {
	service *Service
	session *access.Session
	in      Registration
	cmd     *game.CreateTeam
}

// run creates the team, or finds the one that an earlier attempt has created.
func (r *selfRegistration) run(ctx context.Context) (out *TeamWithToken, err error) {
	refund, rejection := r.checkAndCharge()
	if rejection != nil {
		out, err = r.replay(ctx, rejection)
	} else {
		// A name that is taken stays charged, so that a stranger cannot try names faster than it can register.
		out, err = r.createIfRoom(ctx)
		if createdNothing(out, err) && fsm.KindOf(err) != game.NameTaken {
			refund()
		}
		if err == nil && out.New {
			r.service.forgiveWrongCode(r.session, r.in.Code, r.in.Address)
		}
	}

	switch {
	case err == nil:
		if !out.New && r.service.meta.Now().Std().Sub(out.Created.Std()) > tokenReplayWindow {
			out.Token = ""
			out.JoinCode = 0
		}
		return out, nil
	case rejection != nil && !r.session.Hunt().Document.OpenRegistration() && !r.session.Visible():
		// "Registration is closed" would reveal that the private hunt exists.
		return nil, access.HiddenHunt(r.session.Ref().ID)
	}
	return nil, err
}

// createdNothing reports whether it is certain that an attempt created no team.
func createdNothing(out *TeamWithToken, err error) bool {
	if err != nil {
		return fsm.KindOf(err) != fsm.OutcomeUnknown
	}
	return !out.New
}

// checkAndCharge decides whether the request may create a team, and charges it to the rate limit.
func (r *selfRegistration) checkAndCharge() (refund func(), rejection error) {
	const closed = "registration is closed: only an organizer can add teams"
	doc := r.session.Hunt().Document
	switch {
	case !doc.OpenRegistration() && r.session.Who() != nil:
		return nil, fsm.Errorf(fsm.Forbidden, closed)
	case !doc.OpenRegistration():
		return nil, fsm.Errorf(fsm.Unauthenticated, closed)
	}

	if err := r.service.checkCode(r.session, r.in.Code, r.in.Address); err != nil {
		return nil, err
	}

	// The rules check the divisions that are declared. Without any, they accept every name, which is meant for
	// organizers: a stranger could create a leaderboard of its own, and win it.
	if r.cmd.Division != "" && len(doc.Divisions) == 0 {
		return nil, input.Invalid("division", "must be left out, because the hunt declares no divisions")
	}
	return r.in.Charge()
}

// IsRegistrationCode reports whether players can register with a code. It is false for a hunt that is missing or needs
// no code. The error is RateLimited after too many wrong codes from the address. It must follow a call of Join, which
// has brought this node's catalog up to date.
func (s *Service) IsRegistrationCode(ctx context.Context, session *access.Session, code, address string) (bool, error) {
	if previewable, err := s.huntCache.Previewable(ctx, session.Ref().ID); !previewable {
		return false, err
	}
	if err := session.Load(ctx); err != nil {
		return false, call.IgnoreNotFound(err)
	}
	if doc := session.Hunt().Document; !doc.OpenRegistration() || doc.RegistrationCode == "" {
		return false, nil
	}

	err := s.checkCode(session, code, address)
	if fsm.KindOf(err) == fsm.Forbidden {
		return false, nil
	}
	return err == nil, err
}

// checkCode compares the registration code, subject to the limit of wrongCodeLimit.
func (s *Service) checkCode(session *access.Session, code, address string) error {
	correct := session.Hunt().Document.AcceptsCode(code)

	// Every attempt is counted first, and a correct one is refunded. Beyond the limit even a correct code is rejected.
	if limiter, key := s.wrongCodeLimit(session, code, address); limiter != nil {
		if d := limiter.Take(key); !d.Allowed {
			const msg = "too many wrong registration codes came from this network; " +
				"use another one, or ask the organizers to change the code"
			return &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: d.Reset}
		}
		if correct {
			limiter.Refund(key)
		}
	}
	if !correct {
		return errRegistrationCode
	}
	return nil
}

// forgiveWrongCode takes back one wrong code of an address, at which a team has just registered with the correct code.
// The typos of a school thus do not add up. A stranger cannot earn further guesses that way, because it lacks the code.
func (s *Service) forgiveWrongCode(session *access.Session, code, address string) {
	if limiter, key := s.wrongCodeLimit(session, code, address); limiter != nil {
		limiter.Refund(key)
	}
}

// wrongCodeLimit returns the limiter that counts a code which a player has typed, and the key in it. A generated code
// cannot be guessed, so it has no limiter that could lock anyone out. The limit of any other code is for one address,
// hunt and code: a stranger elsewhere cannot spend it, and a new code resets it.
//
// The length of the typed code selects the limiter, and not the length of the hunt's code. A short code is protected
// all the same, because a long guess cannot match it. And mistyped join codes, which are long and are entered in the
// same field, do not use up its limit.
func (s *Service) wrongCodeLimit(session *access.Session, typed, address string) (*admission.RateLimiter, string) {
	doc := session.Hunt().Document
	if doc.RegistrationCode == "" || typed == "" || doc.HasGeneratedCode() {
		return nil, ""
	}

	key := fmt.Sprintf("%d %q %s", session.Ref().Incarnation, address, doc.RegistrationCode)
	if utf8.RuneCountInString(strings.TrimSpace(typed)) >= longCode { // AcceptsCode ignores the same spaces
		return s.wrongLongCodes, key
	}
	return s.wrongCodes, key
}

// createIfRoom creates the team unless the hunt is closed or full.
func (r *selfRegistration) createIfRoom(ctx context.Context) (out *TeamWithToken, err error) {
	if state, _ := document.ParseState(r.session.Hunt().State); state == rules.Closed {
		return r.replay(ctx, game.ErrRegistrationOver)
	}
	if r.cmd.VisitDay != 0 { // this count does not limit visitors
		return r.service.createTeam(ctx, r.session.Ref(), r.cmd)
	}

	// The team is counted before it is created, so that concurrent registrations on this node see each other.
	count, err := r.service.teamCounts.Get(ctx, r.session.Hunt(), struct{}{})
	if err != nil {
		return nil, err
	}
	teams := count.add(1)
	if limit := r.session.Hunt().Document.TeamLimit(); teams > int64(limit) {
		out, err = r.replay(ctx,
			fsm.Errorf(fsm.Conflict, "the hunt is full (max_teams is %d); ask the organizers for a team", limit))
	} else if r.in.CheckName && teams-1 <= maxNameCheckTeams && r.nameIsTaken(ctx) {
		out, err = r.replay(ctx, errNameTaken) // the team that has the name may be this request's own
	} else {
		out, err = r.service.createTeam(ctx, r.session.Ref(), r.cmd)
	}
	if createdNothing(out, err) {
		count.add(-1)
	}
	return out, err
}

var errNameTaken = fsm.Errorf(game.NameTaken, "another team has this name; join it with its code, or choose another")

// nameIsTaken reports whether a team of the hunt is known to have the new team's name. Names need not be unique, so
// a partition that cannot be read does not stop the registration.
func (r *selfRegistration) nameIsTaken(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, teamCountTimeout)
	defer cancel()
	query := view.ListTeams{Search: r.cmd.Name, WholeName: true, Limit: 1}
	lists, _, _ := call.ReadAll(ctx, r.service.engine, r.session.Scope(), engine.Default, query)
	return len(slices.Concat(lists...)) > 0
}

// replay returns the team if this very command created it earlier, and otherwise rejection.
func (r *selfRegistration) replay(ctx context.Context, rejection error) (out *TeamWithToken, err error) {
	if !r.in.Replayable {
		return nil, rejection
	}

	// The command may be proposed only if its team exists, or it would create what was just rejected. It then returns
	// its stored result, or Conflict if another request has created that team.
	if err = r.service.findCreated(ctx, r.cmd); err == nil {
		out, err = r.service.createTeam(ctx, r.session.Ref(), r.cmd)
	}
	if k := fsm.KindOf(err); k == fsm.NotFound || k == fsm.Conflict {
		err = rejection
	}
	return out, err
}

// teamCount is a hunt's number of teams, at most cache.MaxAge old. Callers add
// the teams that they create, so max_teams is exceeded only by what other nodes
// admit in that time.
type teamCount struct {
	Teams int64 `cbor:"1,keyasint,omitempty"`
}

func (c *teamCount) add(n int64) int64 { return atomic.AddInt64(&c.Teams, n) }

func (s *Service) countTeams(ctx context.Context, h *compiled.Hunt, _ struct{}) (*teamCount, error) {
	short, cancel := context.WithTimeout(ctx, teamCountTimeout)
	defer cancel()
	stats, _, err := standings.ReadStats(short, s.engine, s.huntCache, h.Ref(), engine.Default)
	if err != nil { // a partition without a leader gains no teams, and must not block the others
		stats, _, err = standings.ReadStats(ctx, s.engine, s.huntCache, h.Ref(), engine.Stale)
	}
	if err != nil {
		return nil, err
	}
	return &teamCount{int64(stats.Registered)}, nil
}
