package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// call is one request as a handler sees it: the pipeline's state of it, the caller's credentials, and the
// services. It implements pipeline.Handler, whose methods the pipeline calls in this order: Authorize (auth.go),
// Handle, and after an error Failed (metrics.go).
type call struct {
	*pipeline.Call
	api    *api
	game   *hunt.Service
	handle func(*call) error // of the route; it parses the request, runs the handler, and responds

	// Authorize sets these.
	token   string          // from the Authorization header or a cookie
	cookie  bool            // the token came from a cookie
	session *access.Session // nil on open routes

	endReservation func() // see reserveHunt; may be nil

	addressLimited error // the RateLimited of a sign-in from an address that is beyond its limit, or nil

	// Authorize sets these for Check, and they do not change afterwards.
	watch      engine.Watch
	checkStaff func(context.Context) error // or nil

	// parse sets these.
	key         string      // the idempotency key, if the endpoint is Keyed
	consistency Consistency // from the parameter of that name

	existed  bool // a handler sets it if an earlier request created the object, which turns 201 into 200
	hasState bool // a handler sets it if the response has a team's state, which is compressed for the sake of phones
	counted  bool // the submission metrics have counted this request
}

// Handle implements pipeline.Handler.
func (c *call) Handle() error {
	defer c.releaseHunt()
	if c.Route.Localized && c.IsRead() {
		c.vary("Accept-Language")
	}

	// Only the team's own routes give advice. A response about the whole hunt may be stored by a shared cache.
	if c.Principal.IsTeam() && c.Param("team") != "" {
		c.adviseNode(c.Principal.Hunt, c.Principal.Team)
	}

	err := c.handle(c)

	// Authorize does not always check whether a team's token is revoked, so the handler may be the first to find
	// out. A browser sends its cookies unasked, and a revoked one must not keep it from reading a public hunt.
	// The read is therefore repeated without the cookie.
	revokedCookie := err != nil && c.cookie && fsm.KindOf(err) == fsm.Unauthenticated
	if revokedCookie && c.IsRead() && !c.W.Begun() {
		if err = c.dropCookie(); err == nil {
			err = c.handle(c)
		}
	}

	// NotFound may only mean that this node had not yet seen the hunt being deleted and created again.
	if c.session != nil {
		err = c.session.Recheck(c.Ctx, err)
	}
	return err
}

// parse reads the idempotency key, the parameters and the body.
func (c *call) parse(params, body any) (err error) {
	if c.Route.Keyed {
		c.key, err = c.IdempotencyKey()
		if err != nil {
			return err
		}
	}

	if err := c.checkRestored(); err != nil {
		return err
	}

	if err := c.DecodeParams(params); err != nil {
		return err
	}

	// Many endpoints have these two parameters, so they are applied here and not by each handler.
	for i := range c.Route.Params {
		switch name := c.Route.Params[i].Name; name {
		case "consistency":
			c.consistency, err = parseConsistency(c.R.URL.Query().Get(name))
		case "view":
			err = c.setView(c.R.URL.Query().Get(name))
		}
		if err != nil {
			return err
		}
	}

	if c.Route.Confirmable {
		err = c.onFlag(rest.ConfirmParam, c.session.Confirm)
	}
	if c.Route.Revocable && err == nil {
		err = c.onFlag(rest.RevokeParam, c.session.Revoke)
	}
	if err != nil {
		return err
	}

	if err := c.DecodeBody(body); err != nil {
		return err
	}
	if c.Route.Stepwise { // only now, so that a slow body gets no more time
		c.Extend(rest.MaxStepwise + pipeline.TransferIdle)
	}
	if c.Route.GrantsAccess && c.Route.Keyed {
		c.identifyGrant(body)
	}
	return nil
}

// identifyGrant lets a retry get the token or the invitation that the request creates; see auth.WithRequest.
func (c *call) identifyGrant(body any) {
	c.Ctx = auth.WithRequest(c.Ctx, appendJSON(nil, []any{c.token, c.key, c.R.URL.Path, body}))
}

// onFlag calls set if a parameter of the query is true.
func (c *call) onFlag(name string, set func()) error {
	switch c.R.URL.Query().Get(name) {
	case "", "false":
	case "true":
		set()
	default:
		return problem.Invalid(name, "must be true or false")
	}
	return nil
}

// checkRestored rejects a team's action if its client does not know of the hunt's last restore. A phone sends its
// queue as soon as it has a signal, and that must not overtake the actions that the restore has lost.
func (c *call) checkRestored() error {
	header := c.R.Header.Get(rest.RestoredHeader)
	if header == "" || !slices.Contains(c.Route.Headers, rest.RestoredHeader) {
		return nil
	}

	var known fsm.Time
	if header != "never" {
		at, err := time.Parse(time.RFC3339Nano, header)
		if err != nil {
			return problem.Invalid(rest.RestoredHeader, "must be the hunt's restored_at, or never")
		}
		known = fsm.Time(at.UnixMicro())
	}

	if restored := c.session.RestoredAt(); known < restored {
		return fsm.Errorf(fsm.PreconditionFailed, "the hunt was restored from a backup at %v; read the team's state, "+
			"send again what it lacks, and then repeat this request with the new restored_at", restored)
	}
	return nil
}

// language returns the languages that the caller prefers for a hunt's texts, in the form of Accept-Language.
func (c *call) language() string {
	if !c.Route.Localized {
		return ""
	}
	return c.preferredLanguage()
}

// preferredLanguage is language for any route.
func (c *call) preferredLanguage() string {
	header := c.R.Header.Get("Accept-Language")
	if c.R.URL.RawQuery == "" {
		return header
	}
	return cmp.Or(c.R.URL.Query().Get(rest.LanguageParam), header)
}

// vary adds to the Vary header. It keeps it on one line, because some caches read only one.
func (c *call) vary(headers string) {
	h := c.W.Header()
	h.Set("Vary", strings.Join(append(slices.Clip(h["Vary"]), headers), ", "))
}

func parseConsistency(text string) (Consistency, error) {
	switch rest.Consistency(text) {
	case rest.Default:
		return Default, nil
	case rest.Strong:
		return Strong, nil
	case rest.Stale:
		return Stale, nil
	}
	return 0, problem.Invalid("consistency", "must be strong or stale, or left out")
}

// setView applies the parameter view, with which staff see what the public sees.
func (c *call) setView(view string) error {
	switch view {
	case "":
	case "public":
		c.session.ViewAsPublic()
	default:
		return problem.Invalid("view", "must be public, or left out")
	}
	return nil
}

// respond writes the result of a handler.
func (c *call) respond(out any) error {
	status := c.Route.Statuses[0]
	if c.existed {
		status = http.StatusOK
	}
	if c.Route.Out == nil {
		c.W.WriteHeader(status)
		return nil
	}

	if c.Principal.IsReader() {
		var allowed bool
		if out, allowed = forReader(out); !allowed {
			return fmt.Errorf("%s is for readers, but forReader lacks its response", c.Route.ID)
		}
	}

	c.setStaleness()
	c.localizeBody(out)
	c.unload()
	if c.hasState {
		return c.writeState(status, out)
	}
	return c.Write(status, out)
}

// unload drops the session's hunt. It must be called before a response that may have to wait for its client, so that
// slow clients do not keep old versions of a large hunt in memory.
func (c *call) unload() {
	if c.session != nil {
		c.session.Unload()
	}
	c.releaseHunt()
}

// setStaleness reports the maximum age of a stale read of a partition.
func (c *call) setStaleness() {
	if c.consistency == Stale && !c.Route.LocalView {
		c.W.Header().Set("Cairn-Staleness", time.Duration(c.session.Staleness()).String())
	}
}
