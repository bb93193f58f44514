package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/mail"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"sync"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/hunt/webhook"
	"cairn/httpapi/internal/certs"
	"cairn/httpapi/internal/debug"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

// TLS configures HTTPS on the client port. The zero value serves plain HTTP.
type TLS struct {
	// CertFile and KeyFile are a PEM certificate chain and its key. They are reloaded when they change.
	CertFile, KeyFile string
	// ACME obtains the certificate automatically if it has Domains.
	ACME certs.ACMEConfig
	// Redirect, if set, is the listen address for plain HTTP: ACME challenges and redirects to HTTPS.
	Redirect string
}

// DefaultACMEDirectory is the default of TLS.ACME.Directory.
const DefaultACMEDirectory = certs.LetsEncrypt

// Enabled reports whether the client port serves HTTPS.
func (t TLS) Enabled() bool { return t.CertFile != "" || len(t.ACME.Domains) > 0 }

// domainName matches a DNS name in lower-case ASCII, and no IP address.
var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)*[a-z]([a-z0-9-]*[a-z0-9])?$`)

// Validate checks the configuration without accessing the system. Its errors name flags.
func (t TLS) Validate() error {
	automatic := len(t.ACME.Domains) > 0
	switch {
	case (t.CertFile == "") != (t.KeyFile == ""):
		return errors.New("--tls-cert and --tls-key must be given together")
	case t.CertFile != "" && automatic:
		return errors.New("give either --tls-cert or --acme-domain, not both")
	case t.Redirect != "" && !t.Enabled():
		return errors.New("--redirect-http needs --tls-cert or --acme-domain")
	case !automatic && (t.ACME.Email != "" || t.ACME.CACert != ""):
		return errors.New("--acme-email and --acme-ca-cert need --acme-domain")
	case !automatic:
		return nil
	}

	directory, err := url.Parse(t.ACME.Directory)
	if err != nil || directory.Scheme != "https" || directory.Host == "" {
		return fmt.Errorf("--acme-directory %q must be an https:// URL", t.ACME.Directory)
	}

	// An organization's own authority may certify private addresses.
	publicOnly := strings.HasSuffix(directory.Hostname(), ".letsencrypt.org")
	for _, name := range t.ACME.Domains {
		ip, err := netip.ParseAddr(name)
		if (err != nil && !domainName.MatchString(name)) || ip.Zone() != "" {
			return fmt.Errorf("--acme-domain %q must be a DNS name in lower-case ASCII, such as hunt.example.org, "+
				"or this server's public IP address, without a scheme, port or wildcard", name)
		}
		if err == nil && publicOnly && !webhook.IsPublic(ip) {
			return fmt.Errorf("--acme-domain %s is not a public address, so Let's Encrypt cannot certify it. "+
				"On a rented server, use the public address that its provider shows. "+
				"At home or at school, use a tunnel or a proxy with --public-url", name)
		}
	}

	addr, err := mail.ParseAddress(t.ACME.Email)
	if t.ACME.Email != "" && (err != nil || addr.Address != t.ACME.Email) {
		return fmt.Errorf("--acme-email %q is not an email address", t.ACME.Email)
	}
	return nil
}

// adminTLS reports whether the administration port serves HTTPS.
func (c Config) adminTLS() bool { return c.TLS.Enabled() && !debug.Loopback(c.Admin) }

func (p *ports) loadCertificate() (err error) {
	if p.conf.TLS.CertFile != "" {
		p.files, err = certs.OpenFiles(p.store, p.conf.TLS.CertFile, p.conf.TLS.KeyFile)
	}
	return err
}

// plainHandler handles plain HTTP for the TLS port at addr, whose handler is api.
func plainHandler(conf site.Config, addr net.Addr, api http.Handler) *http.ServeMux {
	_, port, _ := net.SplitHostPort(addr.String())
	plain := http.NewServeMux()
	plain.Handle("/", site.RedirectToHTTPS(conf, port))
	// Monitoring reaches a node by an address that its certificate lacks.
	for _, path := range []string{rest.CheckLiveness.Path, rest.CheckReadiness.Path, rest.GetMetrics.Path} {
		plain.Handle("GET "+path, api)
	}
	return plain
}

// member adapts a node to certs.Cluster.
type member struct {
	*cluster.Node
	*cluster.Exchange
	*auth.Service
}

// renewCertificate keeps the TLS certificate current until stop is called. Without TLS it does nothing.
func (p *ports) renewCertificate(node *cluster.Node, disk certs.Disk) (stop func(), err error) {
	if !p.conf.TLS.Enabled() {
		return func() {}, nil
	}
	renew := p.files.Run
	if p.files == nil {
		acme, err := certs.OpenACME(p.conf.TLS.ACME, p.store, member{node, node.Exchange(), node.Auth()}, disk)
		if err != nil {
			return nil, err
		}
		p.plain.HandleFunc("GET "+certs.ChallengePath, acme.ServeChallenge)
		renew = acme.Run
	}

	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	running.Go(func() { renew(ctx) })
	return func() {
		cancel()
		running.Wait()
	}, nil
}

// httpLog receives the messages of net/http. Any host can cause a failed handshake, so those are
// logged at debug level.
type httpLog struct{ *slog.Logger }

func (l httpLog) Write(b []byte) (int, error) {
	level := slog.LevelWarn
	message := strings.TrimSpace(string(b))
	isHTTP2Error := strings.HasPrefix(message, "http2: ") && !strings.Contains(message, "panic")
	if strings.HasPrefix(message, "http: TLS handshake error") || isHTTP2Error {
		level = slog.LevelDebug
	}
	l.Log(context.Background(), level, message)
	return len(b), nil
}

// Scheme returns the URL scheme of the client port.
func (c Config) Scheme() string {
	if c.TLS.Enabled() {
		return "https"
	}
	return "http"
}

// PlayerURL returns the address at which players reach a node whose client port is bound to
// addr: the public URL, or else one with the bound address or this host's.
func (c Config) PlayerURL(addr string) string {
	if c.Site.PublicURL != "" {
		return strings.TrimSuffix(c.Site.PublicURL, "/")
	}
	host, port, _ := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = externalIP()
	}
	return c.Scheme() + "://" + net.JoinHostPort(host, port)
}

// AdminURL returns the address for the command line of a node whose client port is advertised as addr.
func (c Config) AdminURL(addr string) string {
	host, port, _ := net.SplitHostPort(c.Admin)
	switch ip := net.ParseIP(host); {
	case c.Admin == "" && c.TLS.Enabled(): // the certificate is unlikely to name the node's address
		return c.PlayerURL(addr)
	case c.Admin == "":
		return "http://" + addr
	case c.adminTLS():
		u, _ := url.Parse(c.PlayerURL(addr)) // validated
		return "https://" + net.JoinHostPort(u.Hostname(), port)
	case host == "" || ip.IsUnspecified():
		host, _, _ = net.SplitHostPort(addr)
	}
	return "http://" + net.JoinHostPort(host, port)
}
