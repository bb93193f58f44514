package httpapi

import (
	"cmp"
	"net/http"
	"sync"

	"github.com/go-chi/chi/v5"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// routeHandler serves a request whose path parameters are in match.
type routeHandler func(w http.ResponseWriter, r *http.Request, match *chi.Context)

// router dispatches requests to routes, and serves HEAD with the route for GET. It uses chi only to
// match paths, because chi's own dispatch copies each request and builds a map of its parameters.
type router struct {
	paths    *chi.Mux
	handlers map[routeKey]routeHandler
	noRoute  routeHandler
	matches  sync.Pool // of *chi.Context
}

type routeKey struct{ method, pattern string }

func newRouter(p *pipeline, h handlers, table []route) *router {
	r := &router{paths: chi.NewRouter(), handlers: map[routeKey]routeHandler{}}
	r.matches.New = func() any { return chi.NewRouteContext() }
	for i := range table {
		rt := &table[i]
		r.paths.Method(rt.Method, rt.Path, http.NotFoundHandler()) // never called
		r.handlers[routeKey{rt.Method, rt.Path}] = p.serve(rt, h)
	}
	r.noRoute = p.serve(&route{Operation: &rest.Operation{Path: "other", Access: rest.AccessOpen}, handle: r.reject}, h)
	return r
}

func (r *router) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	method := req.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	match := r.matches.Get().(*chi.Context)
	serve, ok := r.handlers[routeKey{method, r.paths.Find(match, method, routedPath(req))}]
	if !ok {
		serve = r.noRoute
	}
	serve(w, req, match)
	match.Reset()
	r.matches.Put(match)
}

// routedPath keeps an escaped slash from separating segments.
func routedPath(r *http.Request) string { return cmp.Or(r.URL.RawPath, r.URL.Path, "/") }

var errNoRoute = fsm.Errorf(fsm.NotFound, "no route matches this path; see /docs")

// reject handles a request that matches no route. It sets the status for a known path with the
// wrong method itself, because 405 has no error kind.
func (r *router) reject(c *call) error {
	for _, m := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		if r.paths.Match(chi.NewRouteContext(), m, routedPath(c.r)) {
			c.w.Header().Add("Allow", m)
		}
	}
	if c.w.Header().Get("Allow") == "" {
		return errNoRoute
	}
	p := problem(fsm.Errorf(fsm.Invalid, "this path does not allow %s; see /docs", c.r.Method))
	p.Status = http.StatusMethodNotAllowed
	writeProblem(c.w, p)
	return nil
}

// param returns a parameter of the route's path, or "". It is valid until the handler returns.
func (c *call) param(name string) string { return c.match.URLParam(name) }
