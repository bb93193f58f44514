package handlers

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const sitePath = "/v1/cluster/site"

// throughTunnel requests the home page from a peer, with the headers of a tunnel.
func (s *server) throughTunnel(peer, host string) {
	r := httptest.NewRequest("GET", "/", nil)
	r.RemoteAddr = peer + ":4000"
	r.Host = host
	r.Header.Set("X-Forwarded-Proto", "https")
	r.Header.Set("X-Forwarded-Host", "forwarded.example")
	s.ServeHTTP(httptest.NewRecorder(), r)
}

func (s *server) site(t *testing.T) (site rest.Site) {
	t.Helper()
	s.must(t, &site, "GET", sitePath, apitest.Admin, "")
	return site
}

func TestTunnelNeedsConfirmation(t *testing.T) {
	const network, tunnel = "http://192.168.1.9:8080", "https://laptop.example"
	s := newServer(t, func(c *httpapi.Config) { c.Site.NetworkURL = func() string { return network } })
	tag := s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze).header.Get("ETag")
	wantLinks := func(base string) {
		t.Helper()
		var hunt rest.Hunt
		s.must(t, &hunt, "GET", "/v1/hunts/maze", apitest.Organizer, "")
		if site := s.site(t); hunt.URL != base+"/h/maze" || site.URL != base {
			t.Errorf("links lead to %s and %s, want %s", hunt.URL, site.URL, base)
		}
	}

	s.throughTunnel("192.168.1.66", "stranger.example")
	s.throughTunnel("127.0.0.1", "localhost:8080")
	s.throughTunnel("127.0.0.1", "lаptop.example") // with a Cyrillic letter
	s.throughTunnel("127.0.0.1", "Laptop.example")
	if site := s.site(t); len(site.Noticed) != 1 || site.Noticed[0].URL != tunnel || site.NoticedMore {
		t.Errorf("got %+v, want only the tunnel", site)
	}
	wantLinks(network)

	s.must(t, nil, "PATCH", sitePath, apitest.Admin, `{"public_url": "https://laptop.example/"}`)
	wantLinks(tunnel)
	if noticed := s.site(t).Noticed; len(noticed) != 0 {
		t.Errorf("still offers %+v", noticed)
	}

	// A browser must not keep the old address, but an editor's version is still current.
	if a := s.do(t, "GET", "/v1/hunts/maze", apitest.Organizer, "", "If-None-Match", tag); a.status != http.StatusOK {
		t.Errorf("the hunt with its old address is still valid: %d", a.status)
	} else if a.header.Get("Strict-Transport-Security") != "" {
		t.Error("a request over plain HTTP counts as HTTPS")
	}
	s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, maze, "If-Match", tag)

	s.must(t, nil, "PATCH", sitePath, apitest.Admin, `{"public_url": ""}`)
	wantLinks(network)
}

func TestFloodOfTunnels(t *testing.T) {
	s := newServer(t)
	s.throughTunnel("127.0.0.1", "laptop.example")
	for i := range 100 {
		s.throughTunnel("127.0.0.1", fmt.Sprintf("laptop%d.example", i))
	}
	site := s.site(t)
	if len(site.Noticed) != 5 || site.Noticed[0].URL != "https://laptop.example" || !site.NoticedMore {
		t.Errorf("got %+v, want the first five and a warning", site)
	}

	later := s.cluster.Clock() + fsm.Time((61 * time.Minute).Microseconds())
	s.cluster.Clock = func() fsm.Time { return later }
	s.cluster.Tick()
	if site := s.site(t); len(site.Noticed) != 0 || site.NoticedMore {
		t.Errorf("after an hour: %+v", site)
	}
}

func TestRejectedSiteChanges(t *testing.T) {
	s := newServer(t)
	for _, url := range []string{
		"http://a.example", "a.example", "https://a.example/cairn", "https://localhost", "https://me@a.example",
		"https://" + strings.Repeat("a", 300),
	} {
		a := s.do(t, "PATCH", sitePath, apitest.Admin, fmt.Sprintf(`{"public_url": %q}`, url))
		if a.status < 400 || a.code(t) != "invalid" {
			t.Errorf("%s: %d %s", url, a.status, a.body)
		}
	}

	s = newServer(t, func(c *httpapi.Config) {
		c.Site.PublicURL = "https://flag.example"
		c.Geocoder = "https://geo.example/?q={query}"
	})
	for _, patch := range []string{`{"public_url": "https://a.example"}`, `{"address_search": false}`} {
		if a := s.do(t, "PATCH", sitePath, apitest.Admin, patch); a.status != http.StatusConflict {
			t.Errorf("%s in spite of a flag: %d", patch, a.status)
		}
	}
}

func TestAddressSearchNeedsConsent(t *testing.T) {
	s := newServer(t)
	var found rest.Addresses
	s.must(t, &found, "GET", "/v1/addresses?q=Ulm", apitest.Organizer, "")
	if found.Enabled || found.Service != "nominatim.openstreetmap.org" {
		t.Errorf("at first: %+v", found)
	}

	for _, on := range []bool{true, false} {
		s.must(t, nil, "PATCH", sitePath, apitest.Admin, fmt.Sprintf(`{"address_search": %t}`, on))
		if s.must(t, &found, "GET", "/v1/addresses", apitest.Organizer, ""); found.Enabled != on {
			t.Errorf("after setting %t: %+v", on, found)
		}
	}
}

func TestSingleUseSecretNeedsItsNode(t *testing.T) {
	a := newServer(t).do(t, "POST", "/v1/session", "", `{"token": "`+rest.SingleUsePrefix+`"}`)
	if a.status != http.StatusUnauthorized {
		t.Errorf("a node with flags responded %d", a.status)
	}
}
