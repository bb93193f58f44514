package site

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/reach"
	"cairn/httpapi/rest"
)

const (
	// maxNoticed bounds the addresses that Tunnels lists. It reports that there were more.
	maxNoticed = 5
	// noticedFor is how long an address is listed after its latest request.
	noticedFor = time.Hour
)

// publicHost matches a host and port of at most 206 bytes in ASCII, so that no letter of another script can imitate
// a name.
var publicHost = lazyregexp.New(`^[a-z0-9][a-z0-9.-]{0,199}(:\d{1,5})?$`)

// ParsePublicOrigin returns an address that an admin may confirm, in the form in which browsers write an origin.
func ParsePublicOrigin(raw string) (string, error) {
	origin, path, err := splitURL(strings.TrimSpace(raw))
	host, isHTTPS := strings.CutPrefix(origin, "https://")
	switch {
	case err != nil || !isHTTPS || !publicHost.MatchString(host):
		return "", errors.New("must be https:// and a name, such as https://hunt.example.org")
	case path != "":
		return "", errors.New("must end after the name; a path needs the flag --public-url")
	case reach.Of(origin) == reach.Computer:
		return "", errors.New("works only on this computer")
	}
	return origin, nil
}

// TunnelOrigin returns the address that r was sent to, if a tunnel or a proxy seems to serve it over HTTPS and links
// do not lead there yet. Otherwise it returns "".
//
// A tunnel's program runs on this machine, so other peers count only if they are configured proxies. Tunnel services
// route by the Host header, which a visitor therefore cannot choose, unlike X-Forwarded-Host. The result still proves
// nothing: any program on this machine can send these headers, and so can a page in its browser.
func (s *Site) TunnelOrigin(r *http.Request) string {
	if s.url != "" || !strings.HasPrefix(r.Header.Get("X-Forwarded-Proto"), "https") {
		return ""
	}
	if peer := pipeline.ClientAddr(r.RemoteAddr, nil, nil); !peer.IsLoopback() && !pipeline.Trusted(peer, s.proxies) {
		return ""
	}

	origin, err := ParsePublicOrigin("https://" + r.Host)
	if err != nil || origin == s.confirmed() {
		return ""
	}
	return origin
}

// distrustUnconfirmed removes X-Forwarded-For from requests that have not come through the confirmed tunnel.
//
// A web page that is open on this computer can point its own name at loopback (DNS rebinding). It could then send any
// X-Forwarded-For, and get a new rate limit with each. But its Host is always its own name, whereas a tunnel sends the
// confirmed name, or replaces that by localhost.
func (s *Site) distrustUnconfirmed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header["X-Forwarded-For"] != nil && !s.throughConfirmed(r) {
			r = r.Clone(r.Context())
			r.Header.Del("X-Forwarded-For")
		}
		next.ServeHTTP(w, r)
	})
}

func (s *Site) throughConfirmed(r *http.Request) bool {
	confirmed := s.confirmed()
	origin, _, _ := splitURL("https://" + r.Host) // empty if the Host is malformed
	return confirmed != "" && (origin == confirmed || LoopbackHost(r))
}

// Tunnels remembers the results of TunnelOrigin for an admin to choose from. The zero value is empty. It is safe for
// concurrent use.
type Tunnels struct {
	mu         sync.Mutex
	noticed    []rest.NoticedAddress // in the order of their first requests
	overflowed fsm.Time              // when an address was last left out, or 0
}

// Notice records a request for an origin.
//
// A full list takes no further address. Evicting one would let a stranger replace the organizer's tunnel with a
// name that resembles it.
func (t *Tunnels) Notice(origin string, now fsm.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire(now)

	switch i := slices.IndexFunc(t.noticed, func(a rest.NoticedAddress) bool { return a.URL == origin }); {
	case i >= 0:
		t.noticed[i].Last = now
	case len(t.noticed) < maxNoticed:
		t.noticed = append(t.noticed, rest.NoticedAddress{URL: origin, Reach: reach.Of(origin), Last: now})
	default:
		t.overflowed = now
	}
}

// List returns the addresses of the last hour, and whether there were more.
func (t *Tunnels) List(now fsm.Time) (noticed []rest.NoticedAddress, more bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire(now)
	return append([]rest.NoticedAddress{}, t.noticed...), t.overflowed != 0
}

func (t *Tunnels) expire(now fsm.Time) {
	oldest := now - fsm.Time(noticedFor.Microseconds())
	t.noticed = slices.DeleteFunc(t.noticed, func(a rest.NoticedAddress) bool { return a.Last < oldest })
	if t.overflowed < oldest {
		t.overflowed = 0
	}
}
