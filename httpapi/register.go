package httpapi

import (
	"context"
	"maps"
	"net/http"
	"sync/atomic"
	"time"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/rest"
)

const (
	// minRegistrationKey is the length of the shortest idempotency key that a
	// self-registration may use (128 bits in base64). A replay returns the team's
	// token, so the key must not be guessable.
	minRegistrationKey = 22
	// tokenReplayWindow is how long after a self-registration its replay returns
	// the token. Keys end up in the logs of proxies and clients.
	tokenReplayWindow = 10 * time.Minute
	// teamCountTimeout bounds the linearizable read of a hunt's team count.
	teamCountTimeout = time.Second
)

var errRegistrationCode = fsm.Errorf(fsm.Forbidden, "registration_code is missing or wrong; ask the organizers for it")

func (a *api) postTeam(c *call) error {
	register := a.registerSelf
	if c.organizes() {
		register = a.registerAsOrganizer
	}
	out, created, err := register(c)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
		c.w.Header().Set("Location", "/v1/hunts/"+string(c.hunt.ID)+"/teams/"+string(out.Team.ID))
	}
	return c.write(status, out)
}

// readNewTeam reads a registration's key and body, loads the hunt, and returns the
// command and the registration code. The hunt comes last, so that neither an error
// in the request nor "100 Continue" reveals a private one.
func (a *api) readNewTeam(c *call, by string) (cmd *game.CreateTeam, code string, err error) {
	key, err := c.idempotencyKey()
	if err != nil {
		return nil, "", err
	}
	if by == byPlayer && len(key) < minRegistrationKey {
		return nil, "", invalid(keyHeader, "must have at least 22 random characters, because a replay returns the team's token; "+
			"use a UUID, or leave it out")
	}
	var in rest.NewTeam
	if err := c.decodeBody(&in); err != nil {
		return nil, "", err
	}
	if by == byPlayer && in.Kind != "" && in.Kind != kindWords[game.Normal] {
		return nil, "", fsm.Errorf(fsm.Forbidden, "only an organizer can register a %.20s team", in.Kind)
	}
	if cmd, err = newTeam(by, &in); err != nil {
		return nil, "", err
	}
	load := a.loadHunt
	if by == byPlayer { // this node may not have applied a change of the registration settings yet
		load = a.refreshHunt
	}
	if err := load(c); err != nil {
		return nil, "", err
	}
	return cmd, in.RegistrationCode, a.identify(c.ctx, cmd, c.hunt, by, key)
}

func (a *api) registerAsOrganizer(c *call) (*rest.TeamCreated, bool, error) {
	cmd, _, err := a.readNewTeam(c, byOrganizer)
	if err != nil {
		return nil, false, err
	}
	return a.createTeam(c.ctx, c.hunt, cmd)
}

// registerSelf handles a registration by anyone but the hunt's organizers. The
// replay of one that succeeded still succeeds when a new one would be rejected.
func (a *api) registerSelf(c *call) (out *rest.TeamCreated, created bool, err error) {
	cmd, code, err := a.readNewTeam(c, byPlayer)
	if err != nil {
		return nil, false, err
	}
	doc, err := a.hunts.document(c.info)
	if err != nil {
		return nil, false, err
	}
	header := c.w.Header().Clone()
	refund, rejection := a.invite(c, doc, code)
	if rejection != nil {
		out, created, err = a.replayTeam(c, cmd, rejection)
	} else if out, created, err = a.admitTeam(c, doc, cmd); !created && fsm.KindOf(err) != fsm.OutcomeUnknown {
		refund()
	}
	secret := !doc.OpenRegistration || doc.RegistrationCode != ""
	switch {
	case err == nil:
		out.Team.Meta = nil
		if !created && a.Cluster.Now().Std().Sub(out.Team.Created.Std()) > tokenReplayWindow {
			out.Token = ""
		}
		return out, created, nil
	case rejection != nil && secret && !visible(doc, c.who):
		clear(c.w.Header()) // the rate limit would reveal the hunt
		maps.Copy(c.w.Header(), header)
		return nil, false, noHunt(c.hunt.ID)
	}
	return nil, false, err
}

// invite decides whether the request may create a team, and charges it to the
// rate limit of its address. The charge comes before the code is compared, which
// limits the guessing of codes.
func (a *api) invite(c *call, doc *hunt.Document, code string) (refund func(), rejection error) {
	switch {
	case !doc.OpenRegistration && c.who != nil:
		return nil, errForbidden
	case !doc.OpenRegistration:
		return nil, errNoToken
	}
	refund, err := a.limits.register(c)
	if err == nil && !doc.AcceptsCode(code) {
		err = errRegistrationCode
	}
	return refund, err
}

// admitTeam creates the team unless the hunt is full.
func (a *api) admitTeam(c *call, doc *hunt.Document, cmd *game.CreateTeam) (*rest.TeamCreated, bool, error) {
	if state, _ := hunt.ParseState(c.info.State); state == game.Closed {
		return a.replayTeam(c, cmd, game.ErrRegistrationOver) // not "full"
	}
	count, err := a.teamCount(c.ctx, c.hunt)
	if err != nil {
		return nil, false, err
	}
	var out *rest.TeamCreated
	var created bool
	if limit := doc.TeamLimit(); count.Add(1) > int64(limit) {
		full := fsm.Errorf(fsm.Conflict, "the hunt is full (max_teams is %d); ask the organizers for a team", limit)
		out, created, err = a.replayTeam(c, cmd, full)
	} else {
		out, created, err = a.createTeam(c.ctx, c.hunt, cmd)
	}
	if !created && fsm.KindOf(err) != fsm.OutcomeUnknown {
		count.Add(-1)
	}
	return out, created, err
}

// replayTeam returns the team if this very command created it earlier, and
// otherwise rejection.
func (a *api) replayTeam(c *call, cmd *game.CreateTeam, rejection error) (*rest.TeamCreated, bool, error) {
	if c.r.Header.Get(keyHeader) == "" {
		return nil, false, rejection
	}
	_, _, err := a.Cluster.Team(c.ctx, c.hunt, cmd.Team, Default)
	var out *rest.TeamCreated
	if err == nil {
		out, _, err = a.createTeam(c.ctx, c.hunt, cmd)
	}
	if k := fsm.KindOf(err); k == fsm.NotFound || k == fsm.Conflict {
		err = rejection
	}
	return out, false, err
}

// teamCount returns the hunt's number of teams, at most recentAge old. Callers add
// the teams that they create, so max_teams is exceeded only by what other nodes
// admit in that time.
func (a *api) teamCount(ctx context.Context, h HuntRef) (*atomic.Int64, error) {
	f, _, err := a.teamCounts.get(ctx, h.Incarnation, func(ctx context.Context) (*atomic.Int64, error) {
		short, cancel := context.WithTimeout(ctx, teamCountTimeout)
		defer cancel()
		stats, _, err := a.Cluster.Stats(short, h, Default)
		if err != nil { // a partition without a leader gains no teams, and must not stop the others
			stats, _, err = a.Cluster.Stats(ctx, h, Stale)
		}
		if err != nil {
			return nil, err
		}
		count := new(atomic.Int64)
		count.Store(int64(stats.Registered))
		return count, nil
	})
	if err != nil {
		return nil, err
	}
	return f.value, nil
}
