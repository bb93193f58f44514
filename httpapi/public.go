package httpapi

import (
	"net/http"
	"strings"
	"sync"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

var publicRoutes = []route{
	bindWriter(rest.CheckLiveness, checkLiveness),
	bindWriter(rest.CheckReadiness, checkReadiness),
	bindWriter(rest.GetMetrics, getMetrics),
	bindWriter(rest.GetOpenAPI, getOpenAPI),
	bindWriter(rest.GetHuntSchema, getHuntSchema),
}

// Health is the state of this node.
type Health interface {
	// Live and Ready return all checks.
	Live() []rest.Check
	Ready() []rest.Check
	// Serving returns an error if clients should move their event streams to another node.
	Serving() error
	// SetHostReplaced sets or clears this node's warning that a proxy replaces the Host header. It does not block.
	SetHostReplaced(replaced bool)
}

func checkLiveness(c *call, _ rest.CheckParams, _ rest.None) error {
	return writeChecks(c.W, c.R, c.api.health.Live())
}

func checkReadiness(c *call, _ rest.CheckParams, _ rest.None) error {
	return writeChecks(c.W, c.R, c.api.health.Ready())
}

// writeChecks responds with 200 if all checks pass, and otherwise with 503. Failures and
// warnings are always listed, the others only with ?verbose.
func writeChecks(w http.ResponseWriter, r *http.Request, checks []rest.Check) error {
	_, verbose := r.URL.Query()["verbose"]
	var b strings.Builder
	failed := 0
	for _, check := range checks {
		switch {
		case !check.OK:
			failed++
			b.WriteString("[-]" + check.Name + " failed: " + check.Detail + "\n")
		case check.Detail != "":
			b.WriteString("[!]" + check.Name + " warning: " + check.Detail + "\n")
		case verbose:
			b.WriteString("[+]" + check.Name + " ok\n")
		}
	}

	status := http.StatusOK
	if failed > 0 {
		status = http.StatusServiceUnavailable
		b.WriteString("failed\n")
	} else {
		b.WriteString("ok\n")
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, err := w.Write([]byte(b.String()))
	return err
}

var errMetricsToken = fsm.Errorf(fsm.Unauthenticated,
	"on this port /metrics needs an admin token; for Prometheus, start the node with --metrics HOST:PORT")

// authorizeMetrics protects the metrics, because their counts reveal play during a freeze. It needs no quorum.
//
// A tunnel connects from loopback and may add no header, so no request to the client port is known to be local. The
// administration port is private, unless a proxy publishes it.
func (a *api) authorizeMetrics(c *call) error {
	if a.SeparateAdmin && !site.HasSignOfProxy(c.R) {
		return nil
	}

	token := c.bearerToken()
	if token == "" || auth.IsSession(token) || access.IsTeamToken(token) {
		return errMetricsToken
	}

	// The route is exempt from limits, but looking up an unknown token involves the controller.
	if err := c.Charge(nil); err != nil {
		return err
	}
	who, err := a.authenticator.AuthenticateStale(c.Ctx, token)
	if err != nil {
		return err
	}
	if who.Role != access.RoleAdmin {
		return errMetricsToken
	}
	return nil
}

func getMetrics(c *call, _, _ rest.None) error {
	if err := c.api.authorizeMetrics(c); err != nil {
		return err
	}
	c.api.scrape.ServeHTTP(c.W, c.R)
	return nil
}

func getOpenAPI(c *call, _, _ rest.None) error {
	return c.WriteBody(http.StatusOK, c.api.document())
}

var huntSchema = sync.OnceValue(document.Schema)

func getHuntSchema(c *call, _, _ rest.None) error {
	return c.WriteBody(http.StatusOK, huntSchema())
}
