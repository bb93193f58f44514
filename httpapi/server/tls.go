package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/mail"
	"net/url"
	"regexp"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/httpapi"
	"cairn/httpapi/certs"
)

// maxRedirectConns limits the open connections of the redirect port.
const maxRedirectConns = 1024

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
	for _, name := range t.ACME.Domains {
		if !domainName.MatchString(name) {
			return fmt.Errorf("--acme-domain %q must be a DNS name in lower-case ASCII, such as hunt.example.org, without a scheme, port or wildcard", name)
		}
	}
	if u, err := url.Parse(t.ACME.Directory); err != nil || u.Scheme != "https" || u.Host == "" {
		return fmt.Errorf("--acme-directory %q must be an https:// URL", t.ACME.Directory)
	}
	if addr, err := mail.ParseAddress(t.ACME.Email); t.ACME.Email != "" && (err != nil || addr.Address != t.ACME.Email) {
		return fmt.Errorf("--acme-email %q is not an email address", t.ACME.Email)
	}
	return nil
}

// clientPort is the listener for clients. It is opened before the node, so that a wrong
// certificate file or an occupied port is reported before a cluster is bootstrapped or joined.
type clientPort struct {
	net.Listener // speaks TLS after start, if that is enabled

	conf     Config
	store    *certs.Store
	files    *certs.Files // nil unless the certificate comes from files
	redirect net.Listener // nil without a redirect port
	stop     func()       // ends what start began
}

func openClientPort(conf Config, registry prometheus.Registerer, log *slog.Logger) (p *clientPort, err error) {
	p = &clientPort{conf: conf, store: certs.NewStore(registry, log), stop: func() {}}
	if conf.TLS.CertFile != "" {
		if p.files, err = certs.OpenFiles(p.store, conf.TLS.CertFile, conf.TLS.KeyFile); err != nil {
			return nil, err
		}
	}
	if p.Listener, err = net.Listen("tcp", conf.HTTP); err != nil {
		return nil, fmt.Errorf("listen for clients: %w", explainListen(err))
	}
	if conf.TLS.Redirect != "" {
		if p.redirect, err = net.Listen("tcp", conf.TLS.Redirect); err != nil {
			p.Close()
			return nil, fmt.Errorf("listen for plain HTTP (--redirect-http): %w", explainListen(err))
		}
	}
	return p, nil
}

// Close closes the port and the redirect port.
func (p *clientPort) Close() error {
	if p.redirect != nil {
		p.redirect.Close()
	}
	return p.Listener.Close()
}

// member adapts a node to certs.Cluster.
type member struct {
	*cluster.Node
	*cluster.Exchange
	*auth.Service
}

// start switches the port to TLS, keeps its certificate current and serves the redirect port.
// Without TLS it does nothing.
func (p *clientPort) start(node *cluster.Node, disk certs.Disk, api http.Handler) error {
	if !p.conf.TLS.Enabled() {
		return nil
	}
	_, port, _ := net.SplitHostPort(p.Addr().String())
	plain := http.NewServeMux()
	plain.Handle("/", httpapi.RedirectToHTTPS(p.conf.Site, port))
	// These carry no secrets, and monitoring reaches a node by an address that its certificate lacks.
	for _, path := range []string{"/livez", "/readyz", "/metrics"} {
		plain.Handle("GET "+path, api)
	}
	renew := p.files.Run
	if p.files == nil {
		acme, err := certs.OpenACME(p.conf.TLS.ACME, p.store, member{node, node.Exchange(), node.Auth()}, disk)
		if err != nil {
			return err
		}
		plain.HandleFunc("GET "+certs.ChallengePath, acme.ServeChallenge)
		renew = acme.Run
	}
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	running.Go(func() { renew(ctx) })
	redirects := httpapi.Server(p.conf.TLS.Redirect, plain)
	if p.redirect != nil {
		httpapi.NewConns(prometheus.NewRegistry(), maxRedirectConns).Bound(redirects)
		running.Go(func() { _ = redirects.Serve(p.redirect) }) // it returns when it is closed
	}
	p.stop = func() { cancel(); redirects.Close(); running.Wait() }
	p.Listener = httpapi.ListenTLS(p.Listener, p.store.GetCertificate, plain)
	return nil
}

// httpLog receives the messages of net/http. Any host can cause a failed handshake, so those are
// logged at debug level.
type httpLog struct{ *slog.Logger }

func (l httpLog) Write(b []byte) (int, error) {
	level, message := slog.LevelWarn, strings.TrimSpace(string(b))
	if strings.HasPrefix(message, "http: TLS handshake error") || strings.HasPrefix(message, "http2: ") && !strings.Contains(message, "panic") {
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
