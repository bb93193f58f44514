package site

import (
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"cairn/httpapi/internal/pipeline"
)

// HostCheck finds out whether a proxy replaces the Host header of a node that has no public URL. A browser's socket is
// then rejected, because its origin seems to be another site. HostCheck is safe for concurrent use.
//
// One request proves nothing: through a proxy that passes the header on, a client can send any Host and any Origin.
// But a proxy that replaces it sends the same value for everyone. So the first request that arrives with a public Host
// settles the question for good, and no visitor can raise the warning after that.
type HostCheck struct {
	site   *Site
	report func(replaced bool)

	mu     sync.Mutex
	passed bool // a proxy has passed a public Host on
}

// NewHostCheck returns a check that calls report with its conclusions. report must not block.
func NewHostCheck(s *Site, report func(replaced bool)) *HostCheck {
	return &HostCheck{site: s, report: report}
}

// Observe records a browser's request. rejected means that it is the handshake of a socket that has a valid cookie, and
// was rejected for its origin.
func (h *HostCheck) Observe(r *http.Request, rejected bool) {
	if h.site.url != "" || !h.site.proxied(r) {
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.passed:
	case !namesUpstream(r):
		h.passed = true
		h.report(false)
	case rejected:
		h.report(true)
	}
}

// proxied reports whether r comes from a configured proxy, or from one on this machine.
func (s *Site) proxied(r *http.Request) bool {
	peer := pipeline.ClientAddr(r.RemoteAddr, nil, nil)
	localProxy := peer.IsLoopback() && HasSignOfProxy(r)
	return pipeline.Trusted(peer, s.proxies) || localProxy
}

// namesUpstream reports whether the Host of r is what a proxy calls this node: an address with the node's own port, or
// a single word, as the name of an upstream block of nginx is.
func namesUpstream(r *http.Request) bool {
	port := (&url.URL{Host: r.Host}).Port()
	if port == "" {
		return !strings.ContainsAny(r.Host, ".:")
	}
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return ok && strings.HasSuffix(local.String(), ":"+port)
}
