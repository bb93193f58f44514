package httpapi

import (
	"context"
	"strings"
	"time"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/hunt"
	"cairn/fsm"
)

// The roles of a Principal.
const (
	roleAdmin     = "admin"
	roleOrganizer = "organizer"
	roleTeam      = "team"
)

var (
	errNoToken   = fsm.Errorf(fsm.Unauthenticated, "send a token: Authorization: Bearer TOKEN")
	errForbidden = fsm.Errorf(fsm.Forbidden, "the token does not allow this; see GET /v1/whoami for what it is")
)

// authorize decides by the row and the token whether the request goes on, and
// fills in who, hunt and team. Answers, in this order:
//
//	RateLimited      more than its Limits were sent with the token, or without
//	Unauthenticated  a token was sent and is not valid; or none, and one is needed
//	Forbidden        the token is valid and not for this, whether it exists or not
//	NotFound         the token would allow it, but there is no such hunt
//
// A caller that may not see something does not learn whether it exists: a private
// hunt is NotFound on the routes that need no token.
func (a *api) authorize(c *call) error {
	if c.route.access == open {
		if c.route.exempt {
			return nil
		}
		return a.limits.count(c, nil)
	}
	var err error
	c.who, err = a.authenticate(c)
	if err := a.limits.count(c, err); err != nil {
		return err
	}
	if err != nil {
		return err
	}
	c.hunt.ID = fsm.HuntID(chi.URLParam(c.r, "hunt"))
	c.team = fsm.TeamID(chi.URLParam(c.r, "team"))
	switch c.route.access {
	case listHunts, register: // their handlers decide
		return nil
	case readHunt:
		return a.authorizeReader(c)
	}
	if c.who == nil {
		return errNoToken
	}
	if !allowed(c.route.access, c.who, c.hunt.ID, c.team) {
		return errForbidden
	}
	return a.resolve(c)
}

func (a *api) authenticate(c *call) (*Principal, error) {
	header := c.r.Header.Get("Authorization")
	if header == "" {
		return nil, nil
	}
	scheme, token, _ := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return nil, errNoToken
	}
	c.token = token
	if c.route.localView && c.consistency() == Stale {
		return a.Cluster.AuthenticateStale(c.ctx, token)
	}
	return a.Cluster.Authenticate(c.ctx, token)
}

// stillValid returns what tells whether a token is good at a later moment: a stream may
// outlive its own.
func (a *api) stillValid(token string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := a.Cluster.Authenticate(ctx, token)
		return err
	}
}

// allowed is the table of roles, for rows that need a token.
func allowed(need access, p *Principal, hunt fsm.HuntID, team fsm.TeamID) bool {
	if p.Role == roleAdmin {
		return true
	}
	organizer := p.Role == roleOrganizer && (p.Hunt.ID == "" || p.Hunt.ID == hunt)
	switch need {
	case anyToken:
		return true
	case createHunt:
		return p.Role == roleOrganizer // of which hunts is checked with the document's id
	case organize:
		return organizer
	case ownTeam, submit:
		return organizer || p.Role == roleTeam && p.Hunt.ID == hunt && p.Team == team
	case readHunt:
		return organizer || p.Role == roleTeam && p.Hunt.ID == hunt
	}
	return false
}

// resolve binds an allowed request to one life of its hunt, and makes sure that
// a team's token is still the team's.
func (a *api) resolve(c *call) error {
	if c.who.Role == roleTeam {
		if c.hunt.ID != "" {
			c.hunt = c.who.Hunt
		}
		if c.route.access == submit {
			return nil
		}
		return a.Cluster.CheckTeam(c.ctx, c.who, c.consistency())
	}
	if c.hunt.ID == "" {
		return nil
	}
	return a.loadHunt(c)
}

// loadHunt fetches the catalog's entry of the path's hunt. A token of an
// earlier life of the id is not a token of this hunt.
func (a *api) loadHunt(c *call) error {
	if c.info != nil {
		return nil
	}
	if c.needsFresh() {
		return a.refreshHunt(c)
	}
	return c.bindHunt(a.Cluster.Hunt)
}

// needsFresh reports whether the request must see the controller's current state.
// Anonymous reads are served from this node's copy.
func (c *call) needsFresh() bool { return c.route.fresh && c.who != nil }

// refreshHunt is loadHunt with every change that was acknowledged before the request.
func (a *api) refreshHunt(c *call) error { return c.bindHunt(a.Cluster.FreshHunt) }

// noHunt is the error for a hunt that is missing, or hidden from the caller.
func noHunt(id fsm.HuntID) error {
	return fsm.Errorf(fsm.NotFound, "there is no hunt %.64q, or it is private and needs one of its tokens", id)
}

func (c *call) bindHunt(load func(context.Context, fsm.HuntID) (*HuntInfo, error)) error {
	if !fsm.ValidID(string(c.hunt.ID)) {
		return noHunt(c.hunt.ID)
	}
	info, err := load(c.ctx, c.hunt.ID)
	if fsm.KindOf(err) == fsm.NotFound && c.organizes() {
		return fsm.Errorf(fsm.NotFound, "there is no hunt %s", c.hunt.ID)
	} else if fsm.KindOf(err) == fsm.NotFound {
		return noHunt(c.hunt.ID)
	} else if err != nil {
		return err
	}
	if c.who != nil && c.who.Hunt.Incarnation != 0 && c.who.Hunt.ID == info.ID && c.who.Hunt.Incarnation != info.Incarnation {
		return errForbidden
	}
	c.info = info
	c.hunt.Incarnation = info.Incarnation
	return nil
}

// lookAgainFor bounds how long a refusal waits for the controller.
const lookAgainFor = time.Second

// lookAgain returns a handler's error, but for a NotFound of a hunt that was deleted and
// made again: this node had not heard of it, and asked for what the hunt was before.
func (a *api) lookAgain(ctx context.Context, h HuntRef, err error) error {
	if err == nil || fsm.KindOf(err) != fsm.NotFound {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, lookAgainFor)
	defer cancel()
	if now, unknown := a.Cluster.FreshHunt(ctx, h.ID); unknown != nil || now.Incarnation == h.Incarnation {
		return err
	}
	again := fsm.Errorf(fsm.Unavailable, "hunt %s was deleted and made again a moment ago; nothing was done, send it again", h.ID)
	again.After = time.Second
	return again
}

// visible reports whether a caller (nil: anonymous) may know of a hunt.
func visible(doc *hunt.Document, who *Principal) bool {
	return doc.Public || who != nil && allowed(readHunt, who, doc.ID, "")
}

// authorizeReader lets everybody read a public hunt. Only for a hunt that is
// not public must a team's token still be valid: the others may as well send
// none.
func (a *api) authorizeReader(c *call) error {
	// The controller is asked before a hunt is reported missing. Asking it for a
	// hidden one too gives both the same latency, and the same error without a quorum.
	for _, load := range []func(*call) error{a.loadHunt, a.refreshHunt} {
		if err := load(c); err != nil {
			return err
		}
		doc, err := a.hunts.document(c.info)
		switch {
		case err != nil:
			return err
		case !doc.Public && visible(doc, c.who) && c.who.Role == roleTeam:
			return a.Cluster.CheckTeam(c.ctx, c.who, c.consistency())
		case visible(doc, c.who):
			return nil
		case c.needsFresh():
			return noHunt(c.hunt.ID)
		}
	}
	return noHunt(c.hunt.ID)
}

// organizes reports whether the request speaks for an organizer of the hunt.
func (c *call) organizes() bool {
	return c.who != nil && allowed(organize, c.who, c.hunt.ID, "")
}
