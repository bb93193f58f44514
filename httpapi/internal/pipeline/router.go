package pipeline

import (
	"cmp"
	"context"
	"net/http"
	"sync"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// router passes each request to its route.
//
// It uses chi only to match paths. To pass the parameters on, chi's own handler would copy each request and build a
// map for it.
type router struct {
	patterns *chi.Mux
	routes   map[routeKey]routeFunc
	other    routeFunc // for a request that matches no route
	params   sync.Pool // of *chi.Context
}

type routeKey struct{ method, pattern string }

// routeFunc serves a request, given the parameters of its path.
type routeFunc func(http.ResponseWriter, *http.Request, *chi.Context)

// Router returns the handler of routes. It serves HEAD with the route for GET.
func (p *Pipeline) Router(routes []Route) http.Handler {
	mux := &router{patterns: chi.NewRouter(), routes: map[routeKey]routeFunc{}}
	mux.params.New = func() any { return chi.NewRouteContext() }

	for i := range routes {
		rt := &routes[i]
		serve := p.serve(rt)
		mux.add(rt.Method, rt.Path, serve)
		if rt.Method == http.MethodGet {
			mux.add(http.MethodHead, rt.Path, serve)
		}
	}

	mux.other = p.serve(&Route{
		Operation: &rest.Operation{Path: "other", Access: permission.Open},
		Begin:     func(c *Call) Handler { return unrouted{c, mux.patterns} },
	})
	return mux
}

func (mux *router) add(method, pattern string, serve routeFunc) {
	mux.patterns.Method(method, pattern, http.NotFoundHandler()) // chi needs a handler, which is never called
	mux.routes[routeKey{method, pattern}] = serve
}

func (mux *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	params := mux.params.Get().(*chi.Context)
	params.Reset()

	pattern := mux.patterns.Find(params, r.Method, routedPath(r))
	serve, found := mux.routes[routeKey{r.Method, pattern}]
	if !found {
		serve = mux.other
	}

	serve(w, r, params)
	mux.params.Put(params)
}

// routedPath returns the path by which a request is routed. An escaped slash in it does not end a segment.
func routedPath(r *http.Request) string { return cmp.Or(r.URL.RawPath, r.URL.Path, "/") }

// ErrNoRoute is the error for an unknown path.
var ErrNoRoute = fsm.Errorf(fsm.NotFound, "no route matches this path; see /docs")

// unrouted is the Handler of a request that matches no route.
type unrouted struct {
	c   *Call
	mux *chi.Mux
}

func (u unrouted) Authorize() error          { return u.c.Charge(nil) }
func (u unrouted) Handle() error             { return reject(u.c, u.mux) }
func (unrouted) Reauthenticate() error       { return nil }
func (unrouted) Check(context.Context) error { return nil }
func (unrouted) Failed(error)                {}

// reject handles a request that matches no route. It sets the status for a known path with the
// wrong method itself, because 405 has no error kind.
func reject(c *Call, mux *chi.Mux) error {
	for _, m := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if mux.Match(chi.NewRouteContext(), m, routedPath(c.R)) {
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
