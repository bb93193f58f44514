package httpapi

import (
	"net/http"
	"strings"
	"sync"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func (a *api) getLive(c *call) error  { return writeChecks(c.w, c.r, a.Cluster.Live()) }
func (a *api) getReady(c *call) error { return writeChecks(c.w, c.r, a.Cluster.Ready()) }

// writeChecks responds with 200 if all checks pass, and otherwise with 503. Failures and
// warnings are always listed, the others only with ?verbose.
func writeChecks(w http.ResponseWriter, r *http.Request, checks []rest.Check) error {
	_, verbose := r.URL.Query()["verbose"]
	var b strings.Builder
	failed := 0
	for _, k := range checks {
		switch {
		case !k.OK:
			failed++
			b.WriteString("[-]" + k.Name + " failed: " + k.Detail + "\n")
		case k.Detail != "":
			b.WriteString("[!]" + k.Name + " warning: " + k.Detail + "\n")
		case verbose:
			b.WriteString("[+]" + k.Name + " ok\n")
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

// authorizeMetrics protects the metrics on the client port, because their counts reveal play during a
// freeze. It needs no quorum.
func (a *api) authorizeMetrics(c *call) error {
	if a.SeparateAdmin || a.site.local(c.r) {
		return nil
	}
	token := c.bearerToken()
	if token == "" || auth.IsSession(token) || access.IsTeamToken(token) {
		return errMetricsToken
	}
	// The route is exempt from limits, but looking up an unknown token involves the controller.
	if err := a.limits.Load().count(c, nil); err != nil {
		return err
	}
	who, err := a.Cluster.AuthenticateStale(c.ctx, token)
	if err != nil {
		return err
	}
	if who.Role != access.RoleAdmin {
		return errMetricsToken
	}
	return nil
}

func (a *api) getMetrics(c *call) error {
	if err := a.authorizeMetrics(c); err != nil {
		return err
	}
	a.scrape.ServeHTTP(c.w, c.r)
	return nil
}

func (a *api) getOpenAPI(c *call) error { return c.writeBody(http.StatusOK, a.openAPI()) }

var huntSchema = sync.OnceValue(document.Schema)

func getHuntSchema(c *call) error { return c.writeBody(http.StatusOK, huntSchema()) }
