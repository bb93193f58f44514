// Package geocoder searches addresses at a service that responds in GeoJSON, such as Nominatim, Photon or Pelias.
//
// The node makes the requests, so the service sees no organizer's IP address, and no organizer sees its API key.
package geocoder

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	placeholder = "{query}"

	maxChars    = 200       // a longer query is invalid, and a longer name is cut off
	maxResults  = 5         // the rest is dropped
	maxResponse = 256 << 10 // bytes; a longer one is an error
	maxCached   = 256       // searches; the least recently used is dropped

	// interval separates requests, as the usage policy of the public Nominatim requires.
	interval = time.Second
	// maxWait bounds the wait for that interval, and so the queue.
	maxWait = 2 * time.Second
	timeout = 4 * time.Second
	// After status 429, no request is sent for as long as the service asks, within these bounds.
	minPause, maxPause = time.Minute, time.Hour
)

// OpenStreetMap is the public Nominatim, which needs no key. The client keeps to its usage policy,
// https://operations.osmfoundation.org/policies/nominatim/, and so must callers: no search as the user types.
const (
	OpenStreetMapHost     = "nominatim.openstreetmap.org"
	OpenStreetMap     URL = "https://" + OpenStreetMapHost + "/search?format=geojson&limit=5&q=" + placeholder
)

// URL is the address of a search, with {query} in place of the text. It is the value of a flag.
type URL string

// Set accepts "" and HTTP URLs in which the text cannot change the host or the path.
func (u *URL) Set(text string) error {
	parsed, err := url.Parse(text)
	isHTTP := err == nil && (parsed.Scheme == "https" || parsed.Scheme == "http") && parsed.Host != ""
	valid := isHTTP && strings.Count(text, placeholder) == 1 && strings.Contains(parsed.RawQuery, placeholder)
	if text != "" && !valid {
		return errors.New("must be a URL such as https://nominatim.example.org/search?format=geojson&q={query}")
	}
	*u = URL(text)
	return nil
}

func (u *URL) String() string { return string(*u) }

// Type names the flag's value.
func (*URL) Type() string { return "URL" }

// Client searches at one service. It is safe for concurrent use.
type Client struct {
	url     URL
	version string
	site    func() string
	http    http.Client
	limiter *rate.Limiter
	cache   *lru.Cache[string, *rest.Addresses]

	pausedUntil atomic.Int64 // in Unix milliseconds
}

// New returns a client that identifies itself with the program's version and the URL that site returns, if any.
// Nominatim counts and bans by application, so installations must be told apart. With an empty u, it finds nothing.
func New(u URL, version string, site func() string) *Client {
	cache, _ := lru.New[string, *rest.Addresses](maxCached) // fails only for a size below 1
	return &Client{
		url:     u,
		version: version,
		site:    site,
		http: http.Client{
			Timeout: timeout,
			// A redirect could lead into the node's own network.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
		limiter: rate.NewLimiter(rate.Every(interval), 1),
		cache:   cache,
	}
}

// Search returns the places that match a text. The result must not be modified. The errors are Invalid,
// Overloaded and Unavailable; they never contain the URL, which may hold an API key.
func (c *Client) Search(ctx context.Context, query string) (*rest.Addresses, error) {
	defer admission.Pause(ctx).Resume() // the geocoder decides how long this takes

	query = strings.TrimSpace(query)
	if utf8.RuneCountInString(query) > maxChars {
		return nil, fsm.Errorf(fsm.Invalid, "an address has at most %d characters", maxChars)
	}
	if c.url == "" || query == "" {
		return &rest.Addresses{Enabled: c.url != "", Addresses: []rest.Address{}}, nil
	}
	if found, ok := c.cache.Get(query); ok {
		return found, nil
	}

	queued, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if c.limiter.Wait(queued) != nil || time.Now().UnixMilli() < c.pausedUntil.Load() {
		return nil, fsm.Errorf(fsm.Overloaded, "too many addresses are being searched; try again in a moment")
	}

	found, err := c.fetch(ctx, query)
	if err != nil {
		return nil, err
	}
	// The query may be a substring of a much longer text, which the cache must not keep in memory.
	c.cache.Add(strings.Clone(query), found)
	return found, nil
}

func (c *Client) fetch(ctx context.Context, query string) (*rest.Addresses, error) {
	target := strings.Replace(string(c.url), placeholder, url.QueryEscape(query), 1)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable, "the geocoder's URL is invalid; check --geocoder")
	}
	agent := "Cairn/" + c.version
	if site := c.site(); site != "" {
		agent += " (+" + site + ")"
	}
	req.Header.Set("User-Agent", agent)
	req.Close = true // searches are rare

	resp, err := c.http.Do(req)
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable, "the geocoder did not respond; try again, or enter coordinates")
	}
	defer resp.Body.Close()

	if resp.StatusCode == http.StatusTooManyRequests {
		seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // without a number, minPause applies
		pause := min(max(time.Duration(seconds)*time.Second, minPause), maxPause)
		c.pausedUntil.Store(time.Now().Add(pause).UnixMilli())
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fsm.Errorf(fsm.Unavailable, "the geocoder responded with status %d", resp.StatusCode)
	}
	return decode(io.LimitReader(resp.Body, maxResponse))
}

// feature is a GeoJSON Feature (RFC 7946), with the properties that name it.
type feature struct {
	Geometry   struct{ Coordinates []float64 }
	Properties struct {
		DisplayName string `json:"display_name"` // Nominatim
		Label       string // Pelias

		Name, Street, HouseNumber, City, Country string // Photon
	}
}

func (f *feature) name() string {
	p := &f.Properties
	parts := []string{p.Name, strings.TrimSpace(p.Street + " " + p.HouseNumber), p.City, p.Country}
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	return clip(cmp.Or(p.DisplayName, p.Label, strings.Join(parts, ", ")))
}

func decode(body io.Reader) (*rest.Addresses, error) {
	var collection struct {
		Features []feature
		License  string `json:"licence"`
	}
	if err := json.NewDecoder(body).Decode(&collection); err != nil || collection.Features == nil {
		return nil, fsm.Errorf(fsm.Unavailable, "the geocoder did not respond with GeoJSON points; check --geocoder")
	}

	out := &rest.Addresses{Enabled: true, Addresses: []rest.Address{}, Attribution: clip(collection.License)}
	for _, f := range collection.Features {
		position := f.Geometry.Coordinates // longitude first
		if len(position) < 2 || len(out.Addresses) == maxResults {
			continue
		}
		if p := (geo.Point{Lat: position[1], Lon: position[0]}); p.Valid() {
			found := rest.Address{Name: cmp.Or(f.name(), p.String()), Lat: p.Lat, Lon: p.Lon}
			out.Addresses = append(out.Addresses, found)
		}
	}
	return out, nil
}

func clip(s string) string {
	chars := []rune(s)
	return string(chars[:min(len(chars), maxChars)])
}
