package local

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
)

// Proxy returns a reverse proxy to the first node that accepts a connection, so that a
// browser can use one address while nodes restart.
func (c *Cluster) Proxy() http.Handler {
	urls := c.URLs()
	dial := func(ctx context.Context, network, _ string) (conn net.Conn, err error) {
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
			r.Out.URL.Host = "cluster" // any name will do, because dial ignores it
			r.SetXForwarded()
		},
	}
}
