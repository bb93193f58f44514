package local

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"

	"cairn/httpapi/rest"
)

// URLsByName returns the base URLs of the nodes by their names, which are the values of rest.NodeCookie.
func (c *Cluster) URLsByName() map[string]string {
	byName := map[string]string{}
	for i, url := range c.URLs() {
		byName[c.Name(i)] = url
	}
	return byName
}

// Proxy returns a reverse proxy, so that a browser can use one address while nodes restart. Like the load balancers in
// docs/deploy, it prefers the node that rest.NodeCookie names. It then tries all nodes in turn.
func (c *Cluster) Proxy() http.Handler {
	const anyNode = "cluster"
	dial := func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		urls := c.URLs()
		name, _, _ := strings.Cut(address, ":")
		if preferred, known := c.URLsByName()[name]; known {
			urls = slices.Insert(urls, 0, preferred)
		}

		for _, url := range urls {
			if conn, err = new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(url, "http://")); err == nil {
				break
			}
		}
		return conn, err
	}

	return &httputil.ReverseProxy{
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true, DisableCompression: true},
		ErrorLog:  log.New(io.Discard, "", 0), // killed nodes are expected, and clients retry after a 502
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "http"
			r.Out.URL.Host = anyNode
			if cookie, err := r.In.Cookie(rest.NodeCookie); err == nil && c.URLsByName()[cookie.Value] != "" {
				r.Out.URL.Host = cookie.Value
			}
			r.SetXForwarded()
		},
	}
}
