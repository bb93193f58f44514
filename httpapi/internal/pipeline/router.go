package pipeline

import (
	"cmp"
	"net/http"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Router returns the handler of routes. It serves HEAD with the route for GET.
func (p *Pipeline) Router(routes []Route) *chi.Mux {
	mux := chi.NewRouter()
	for i := range routes {
		rt := &routes[i]
		serve := p.serve(rt)
		mux.Method(rt.Method, rt.Path, serve)
		if rt.Method == http.MethodGet {
			mux.Head(rt.Path, serve)
		}
	}

	other := p.serve(&Route{
		Operation: &rest.Operation{Path: "other", Access: permission.Open},
		Begin:     func(c *Call) Handler { return unrouted{c, mux} },
	})
	mux.NotFound(other)
	mux.MethodNotAllowed(other)
	return mux
}

// ErrNoRoute is the error for an unknown path.
var ErrNoRoute = fsm.Errorf(fsm.NotFound, "no route matches this path; see /docs")

// unrouted is the Handler of a request that matches no route.
type unrouted struct {
	c   *Call
	mux *chi.Mux
}

func (u unrouted) Authorize() error    { return u.c.Charge(nil) }
func (u unrouted) Handle() error       { return reject(u.c, u.mux) }
func (unrouted) Reauthenticate() error { return nil }
func (unrouted) Failed(error)          {}

// reject handles a request that matches no route. It sets the status for a known path with the
// wrong method itself, because 405 has no error kind.
func reject(c *Call, mux *chi.Mux) error {
	for _, m := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if mux.Match(chi.NewRouteContext(), m, cmp.Or(c.R.URL.RawPath, c.R.URL.Path, "/")) {
			c.W.Header().Add("Allow", m)
		}
	}
	if c.W.Header().Get("Allow") == "" {
		return ErrNoRoute
	}

	p := problem.Of(fsm.Errorf(fsm.Invalid, "this path does not allow %s; see /docs", c.R.Method))
	p.Status = http.StatusMethodNotAllowed
	problem.Write(c.W, p)
	return nil
}
