// Package site adapts a node to the address at which browsers reach it: a path prefix, HSTS, CORS, checks of
// the origin, and redirects to HTTPS.
package site

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/rs/cors"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Config describes how browsers reach the node. The zero value is a node at the root of
// whatever host it is reached by.
type Config struct {
	// PublicURL is the address at which players reach the cluster, such as
	// https://example.org/cairn. Its path is the prefix: requests are served with and
	// without it, so a proxy may strip it or not.
	PublicURL string
	// CORS lists the origins, such as https://app.example.org, whose pages may call the
	// API, with tokens or cookies. The single entry "*" admits any origin, with tokens only.
	CORS []string
	// NetworkURL, if set, returns the node's base URL on the local network, or "" while it has none. Links lead there
	// unless there is a public URL, because the organizer's own browser is at localhost.
	NetworkURL func() string `json:"-"`
	// AssumedProxies means that no operator has named the trusted proxies: they are where a tunnel would connect from.
	// Their X-Forwarded-For then counts only for a tunnel that an admin has confirmed.
	AssumedProxies bool
}

// reservedSegments are the first segments of the node's own paths. Requests are served with and without
// the prefix, so a prefix that began with one of these would make paths ambiguous.
var reservedSegments = []string{
	"v1", "h", "admin", "assets", "icons", "sw.js", "docs", "livez", "readyz", "metrics", "openapi.json",
	"hunt.schema.json",
}

// validPrefix admits only characters that need no escaping in URLs, cookies and HTML.
var validPrefix = lazyregexp.New(`^(/[\w~-][\w.~-]*)*$`)

// Validate returns an error if s is not usable.
func (s Config) Validate() error {
	if s.PublicURL != "" {
		_, prefix, err := splitURL(s.PublicURL)
		if err != nil {
			return fmt.Errorf("public URL %q: %w", s.PublicURL, err)
		}
		if first, _, _ := strings.Cut(strings.TrimPrefix(prefix, "/"), "/"); slices.Contains(reservedSegments, first) {
			return fmt.Errorf("public URL %q: the node has paths that begin with /%s; choose another prefix",
				s.PublicURL, first)
		}
	}

	if s.allowsAnyOrigin() {
		return nil
	}
	for _, origin := range s.CORS {
		if _, path, err := splitURL(origin); err != nil || path != "" {
			return fmt.Errorf("CORS origin %q: must be a scheme and host such as https://app.example.org, or * alone",
				origin)
		}
	}
	return nil
}

func (s Config) allowsAnyOrigin() bool { return slices.Equal(s.CORS, []string{"*"}) }

// splitURL returns a URL's origin as browsers serialize it, and its path without a trailing slash.
func splitURL(raw string) (origin, path string, err error) {
	u, err := url.Parse(raw)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != ""
	if !isHTTP || u.User != nil || strings.ContainsAny(raw, "?#*") {
		return "", "", errors.New(
			"must be http:// or https://, a host and an optional path, such as https://example.org/cairn",
		)
	}

	path = strings.TrimSuffix(u.EscapedPath(), "/")
	if !validPrefix.MatchString(path) {
		return "", "", errors.New("the path may contain only letters, digits and - . _ ~")
	}

	defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), defaultPort), path, nil
}

// Site is a validated Config.
type Site struct {
	url    string // the public URL without a trailing slash, or ""
	Prefix string // its path: "" or "/cairn"

	// Confirmed, if set, returns the origin that an admin has confirmed, or "". Only links depend on it. Unlike a
	// public URL it does not make requests Secure, because phones on the local network go on using plain HTTP.
	Confirmed  func() string
	networkURL func() string // may be nil

	corsOrigins    []string
	AnyOrigin      bool // pages of any origin may call the API with a token
	origins        *http.CrossOriginProtection
	proxies        []netip.Prefix
	assumedProxies bool
}

// New returns the site of a valid Config. proxies are the peers whose headers are trusted.
func New(conf Config, proxies []netip.Prefix) *Site {
	s := &Site{
		AnyOrigin:      conf.allowsAnyOrigin(),
		networkURL:     conf.NetworkURL,
		origins:        http.NewCrossOriginProtection(),
		proxies:        proxies,
		assumedProxies: conf.AssumedProxies,
	}
	if origin, prefix, err := splitURL(conf.PublicURL); err == nil {
		s.url = origin + prefix
		s.Prefix = prefix
		_ = s.origins.AddTrustedOrigin(origin) // a proxy may replace the Host header
	}

	for _, raw := range conf.CORS {
		if origin, _, err := splitURL(raw); err == nil {
			s.corsOrigins = append(s.corsOrigins, origin)
			_ = s.origins.AddTrustedOrigin(origin) // splitURL returns only valid origins
		}
	}
	return s
}

func (s *Site) confirmed() string {
	if s.Confirmed == nil {
		return ""
	}
	return s.Confirmed()
}

// NetworkURL returns the result of Config.NetworkURL, or "".
func (s *Site) NetworkURL() string {
	if s.networkURL == nil {
		return ""
	}
	return s.networkURL()
}

// LinkURL returns the base URL of links and printed codes: the public URL, or else the confirmed one, or else that on
// the local network. It returns "" if there is none of these.
func (s *Site) LinkURL() string {
	if url := cmp.Or(s.url, s.confirmed()); url != "" {
		return url
	}
	return s.NetworkURL()
}

// BaseURL returns LinkURL, or else the origin that r was sent to.
func (s *Site) BaseURL(r *http.Request) string {
	switch url := s.LinkURL(); {
	case url != "":
		return url
	case s.Secure(r):
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// HuntURL returns the address of a hunt's player app, or "" without a LinkURL.
func (s *Site) HuntURL(id fsm.HuntID) string {
	url := s.LinkURL()
	if url == "" {
		return ""
	}
	return url + "/h/" + string(id)
}

// Wrap adds the removal of the prefix, HSTS and CORS to h.
func (s *Site) Wrap(h http.Handler) http.Handler {
	h = hstsHandler{s, s.stripPrefix(h)}
	if s.assumedProxies {
		h = s.distrustUnconfirmed(h)
	}

	options := cors.Options{
		AllowedOrigins:   s.corsOrigins,
		AllowCredentials: true,
		MaxAge:           7200, // Chromium's limit, in seconds
		AllowedMethods:   []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"},
		AllowedHeaders: []string{
			"Authorization", "Cache-Control", "Cairn-Timeout", "Content-Type", "Idempotency-Key", "If-Match",
			"If-None-Match", "If-Range", "Last-Event-ID", "Range", "Traceparent", "Tracestate", "X-Request-Id",
			rest.LanguageHeader, rest.RestoredHeader, rest.SessionKeyHeader, rest.StateHeader, rest.JoinHeader,
			rest.StartHeader,
		},
		ExposedHeaders: []string{
			"Accept-Ranges", "Cairn-Staleness", "Content-Disposition", "Content-Range", "Date", "ETag",
			"Idempotency-Key", "Location", "RateLimit", "RateLimit-Policy", "Repr-Digest", "Retry-After",
			"WWW-Authenticate", "X-Request-Id",
		},
	}

	switch {
	case s.AnyOrigin:
		// With credentials, any site could act with the cookies of its visitors.
		options.AllowedOrigins = []string{"*"}
		options.AllowCredentials = false
	case len(s.corsOrigins) == 0:
		// The library would take an empty list to mean every origin.
		return h
	}
	return cors.New(options).Handler(h)
}

// strictTransport is valid for a year. It omits includeSubDomains, because other hosts are not Cairn's.
var strictTransport = []string{"max-age=31536000"}

// hstsHandler makes a browser that has used HTTPS keep to it (RFC 6797).
type hstsHandler struct {
	site *Site
	next http.Handler
}

func (h hstsHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if h.site.Secure(r) {
		w.Header()["Strict-Transport-Security"] = strictTransport
	}
	h.next.ServeHTTP(w, r)
}

// StripPrefix makes h serve its paths under the public URL's prefix too.
func (s Config) StripPrefix(h http.Handler) http.Handler { return New(s, nil).stripPrefix(h) }

func (s *Site) stripPrefix(h http.Handler) http.Handler {
	if s.Prefix == "" {
		return h
	}
	stripped := http.StripPrefix(s.Prefix, h)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == s.Prefix:
			http.Redirect(w, r, s.Prefix+"/", http.StatusFound)
		case strings.HasPrefix(r.URL.Path, s.Prefix+"/"):
			stripped.ServeHTTP(w, r)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// ErrCrossOrigin is the error of CheckOrigin.
var ErrCrossOrigin = fsm.Errorf(fsm.Forbidden,
	"a page of another origin may not use or change this browser's session; "+
		"send a bearer token, or add the origin to --cors. Behind a proxy, set --public-url")

// CheckOrigin returns Forbidden for a write that a browser sent for a page of an untrusted origin.
func (s *Site) CheckOrigin(r *http.Request) error {
	if s.origins.Check(r) != nil {
		return ErrCrossOrigin
	}
	return nil
}

// Foreign reports whether a browser's headers show that a link, an image or a script of an untrusted origin
// caused a request, of any method.
func (s *Site) Foreign(r *http.Request) bool {
	// CheckOrigin lets every GET pass, so it is given a POST with the same headers.
	asWrite := &http.Request{Method: http.MethodPost, Host: r.Host, URL: r.URL, Header: r.Header}
	return s.CheckOrigin(asWrite) != nil
}

// policyOrigin matches the origins that a Content-Security-Policy can name.
var policyOrigin = lazyregexp.New(`^https?://[\w.-]+(:\d+)?$`)

// Sources returns a path, for a Content-Security-Policy, under each origin to which a browser may have sent r. A
// proxy that is not configured may have changed the scheme.
func (s *Site) Sources(r *http.Request, path string) (sources []string) {
	public := cmp.Or(strings.TrimSuffix(s.url, s.Prefix), s.confirmed())
	for _, origin := range []string{"http://" + r.Host, "https://" + r.Host, public} {
		if policyOrigin.MatchString(origin) && !slices.Contains(sources, origin+path) {
			sources = append(sources, origin+path)
		}
	}
	return sources
}

// LoopbackHost reports whether a request is addressed to localhost or a loopback address.
func LoopbackHost(r *http.Request) bool { return isLoopback((&url.URL{Host: r.Host}).Hostname()) }

func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	isLoopbackIP := err == nil && addr.IsLoopback()
	return host == "localhost" || isLoopbackIP
}

// proxyHeaders are added by reverse proxies and tunnels.
var proxyHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}

// HasSignOfProxy reports whether a request shows that it has passed a proxy. A plain tunnel leaves no sign.
func HasSignOfProxy(r *http.Request) bool {
	if !r.ProtoAtLeast(1, 1) { // nginx without any settings sends HTTP/1.0, and adds no header
		return true
	}
	return slices.ContainsFunc(proxyHeaders, func(name string) bool { return r.Header[name] != nil })
}

// Secure reports whether the client uses HTTPS, to this node or to a configured proxy.
func (s *Site) Secure(r *http.Request) bool {
	if r.TLS != nil || strings.HasPrefix(s.url, "https:") {
		return true
	}

	// Any client can send this header, so it counts only if the peer is a trusted proxy.
	proto, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Proto"), ",")
	return strings.EqualFold(strings.TrimSpace(proto), "https") &&
		pipeline.Trusted(pipeline.ClientAddr(r.RemoteAddr, nil, nil), s.proxies)
}

// LacksHTTPS reports whether players' browsers will not be in a secure context, because the address in links and QR
// codes is plain HTTP and not loopback (W3C Secure Contexts, section 3.1). It is for warnings only: without a
// LinkURL it believes any sign in r of a proxy that serves HTTPS.
func (s *Site) LacksHTTPS(r *http.Request) bool {
	behindHTTPS := strings.HasPrefix(r.Header.Get("Origin"), "https:") ||
		strings.HasPrefix(r.Header.Get("X-Forwarded-Proto"), "https")
	base, err := url.Parse(s.BaseURL(r))
	if err != nil || (s.LinkURL() == "" && behindHTTPS) {
		return false
	}
	host := base.Hostname()
	return base.Scheme == "http" && !isLoopback(host) && !strings.HasSuffix(host, ".localhost")
}

// RedirectToHTTPS handles plain HTTP for a node that serves HTTPS on port. It redirects browsers
// to the site's public URL or, without one, to the host that they asked for. A write, or a request
// with a token, gets an error instead: a client that followed the redirect would keep sending its
// token unencrypted without noticing.
func RedirectToHTTPS(conf Config, port string) http.Handler {
	public, _, _ := splitURL(conf.PublicURL)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := public
		if !strings.HasPrefix(origin, "https:") {
			host, _, err := net.SplitHostPort(r.Host)
			if err != nil {
				host = strings.Trim(r.Host, "[]")
			}
			origin = "https://" + strings.TrimSuffix(net.JoinHostPort(host, port), ":443")
		}

		read := r.Method == http.MethodGet || r.Method == http.MethodHead
		if !read || r.Header.Get("Authorization") != "" || !strings.HasPrefix(r.URL.Path, "/") {
			problem.Write(w, problem.Of(
				fsm.Errorf(fsm.Invalid, "this node serves HTTPS only, so the request was not applied: use %s", origin),
			))
			return
		}

		// Temporary, because a browser would remember a permanent redirect after TLS is turned off.
		http.Redirect(w, r, origin+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	})
}
