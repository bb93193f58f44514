package client

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// routesTTL is how long the routing table is cached. A stale entry costs only one extra hop.
const routesTTL = 5 * time.Second

// routes caches the routing table for Client.Direct.
type routes struct {
	mu      sync.Mutex
	table   *rest.Routing
	fetched time.Time // time of the last fetch; zero forces a refresh
}

// leader returns the base URL of the leader of the team's partition, or "" if it is unknown or
// Direct is off. One caller refreshes an expired table while the others keep using it.
func (c *Client) leader(ctx context.Context, hunt fsm.HuntID, team fsm.TeamID) string {
	if !c.Direct {
		return ""
	}
	r := &c.routes
	r.mu.Lock()
	table := r.table
	refresh := time.Since(r.fetched) > routesTTL
	if refresh {
		r.fetched = time.Now()
	}
	r.mu.Unlock()
	if refresh {
		fresh := new(rest.Routing)
		k := call{method: http.MethodGet, path: path("routing"), safe: true, out: fresh}
		at := c.preferred.Load()
		if _, err := c.once(ctx, c.addr(at), k); err != nil {
			c.preferred.CompareAndSwap(at, at+1) // try another node next time
		} else {
			table = fresh
			r.mu.Lock()
			r.table = fresh
			r.mu.Unlock()
		}
	}
	if table == nil {
		return ""
	}
	return c.Base(table.Leader(hunt, team))
}

// Base returns the base URL for a node's advertised HTTP address, with the scheme of Addrs[0]. It
// returns "" for an empty address.
func (c *Client) Base(address string) string {
	if address == "" {
		return ""
	}
	scheme, _, _ := strings.Cut(c.Addrs[0], "://")
	return scheme + "://" + address
}

// invalidate discards the table after a request to a leader failed.
func (r *routes) invalidate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.table = nil
	r.fetched = time.Time{}
}
