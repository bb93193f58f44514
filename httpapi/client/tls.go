package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
)

// TrustOnly makes a client that New returned verify servers with the PEM certificates in roots
// instead of the system's. Call it before the first request.
func (c *Client) TrustOnly(roots []byte) error {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(roots) {
		return errors.New("client: no PEM certificate found")
	}
	c.HTTP.Transport.(*http.Transport).TLSClientConfig.RootCAs = pool
	return nil
}

// dialTLS returns the TLS dialer of a client of the base URLs addrs. Nodes advertise IP addresses
// that the cluster's certificate does not name, so one that is not in addrs must prove the host of
// addrs[0] instead. If that is an IP address too, the node may have a certificate of its own.
//
// The client speaks HTTP/1.1: one connection per request in flight spreads the load behind a
// balancer, and a broken connection leaves only one outcome unknown.
func dialTLS(conf *tls.Config, addrs []string) func(ctx context.Context, network, addr string) (net.Conn, error) {
	hosts := make([]string, len(addrs))
	for i, a := range addrs {
		u, _ := url.Parse(a) // New has validated it
		hosts[i] = u.Hostname()
	}

	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		// The timeout includes the handshake.
		d := tls.Dialer{NetDialer: &net.Dialer{Timeout: 2 * dialTimeout}, Config: conf.Clone()}
		host, _, _ := net.SplitHostPort(addr)
		if isIP(host) && !slices.Contains(hosts, host) {
			d.Config.ServerName = hosts[0]
			conn, err := d.DialContext(ctx, network, addr)
			if !isIP(hosts[0]) || !errors.As(err, new(x509.HostnameError)) {
				return conn, err
			}
			// The certificate is not that of addrs[0], so verify it for the node's own address.
			d.Config = conf
		}
		return d.DialContext(ctx, network, addr)
	}
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}
