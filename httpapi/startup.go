package httpapi

import (
	"net/http"
	"sync/atomic"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Startup handles requests while a node opens its data or waits for its peers, which can take
// indefinitely. /livez passes, so that a supervisor does not restart the node. /readyz fails
// with the reason, and any other request with Unavailable. The zero value is ready to use.
type Startup struct{ reason atomic.Value }

// SetReason records what the node is waiting for. Anonymous clients can read it.
func (s *Startup) SetReason(reason string) { s.reason.Store(reason) }

func (s *Startup) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reason, ok := s.reason.Load().(string)
	if !ok {
		reason = "opening the data directory"
	}
	w.Header().Set("Cache-Control", "no-store")
	switch r.URL.Path {
	case rest.CheckLiveness.Path:
		_ = writeChecks(w, r, nil) // fails only if the client has gone
	case rest.CheckReadiness.Path:
		_ = writeChecks(w, r, []rest.Check{{Name: "started", Detail: reason}})
	default:
		problem.Write(w, problem.Of(&fsm.Error{
			Kind:   fsm.Unavailable,
			Reason: fsm.ReasonStarting,
			Msg:    "this node is starting: " + reason,
			After:  time.Second,
		}))
	}
}

// Switch is a handler that can be replaced while it serves.
type Switch struct{ current atomic.Pointer[http.Handler] }

// NewSwitch returns a Switch that serves h.
func NewSwitch(h http.Handler) *Switch {
	s := new(Switch)
	s.Set(h)
	return s
}

// Set makes h serve all further requests.
func (s *Switch) Set(h http.Handler) { s.current.Store(&h) }

func (s *Switch) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(*s.current.Load()).ServeHTTP(w, r)
}
