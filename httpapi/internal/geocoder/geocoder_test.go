package geocoder

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

const places = `{"licence": "Example", "features": [
	{"geometry": {"coordinates": [8, 47]}, "properties": {"display_name": "School, Zug", "name": "School"}},
	{"geometry": {"coordinates": [8, 147]}},
	{"geometry": null},
	{"geometry": {"coordinates": [9, 48]}, "properties": {"street": "Ringweg", "housenumber": "4", "city": "Ulm"}}]}`

// service responds with a status and a body. The status 0 is a network error.
type service func(*http.Request) (int, string)

func (s service) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := s(r)
	if status == 0 {
		return nil, errors.New("no route")
	}
	header := http.Header{"Location": {"http://10.0.0.1/"}}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func newClient(s service) *Client {
	c := New("https://geo.example/search?key=secret&q={query}", "test", func() string { return "https://hunt.example" })
	c.http.Transport = s
	return c
}

func TestSearch(t *testing.T) {
	var queries []string
	c := newClient(func(r *http.Request) (int, string) {
		queries = append(queries, r.URL.Query().Get("q"))
		return http.StatusOK, places
	})
	want := []rest.Address{{Name: "School, Zug", Lat: 47, Lon: 8}, {Name: "Ringweg 4, Ulm", Lat: 48, Lon: 9}}
	for range 2 {
		got, err := c.Search(t.Context(), "a&key=b #c")
		if err != nil || !slices.Equal(got.Addresses, want) || got.Attribution != "Example" {
			t.Fatalf("got %+v, %v", got, err)
		}
	}
	if !slices.Equal(queries, []string{"a&key=b #c"}) {
		t.Errorf("the service received %q, want the text once", queries)
	}
}

func TestFailures(t *testing.T) {
	for _, tt := range []struct {
		status int
		body   string
	}{{0, ""}, {302, places}, {200, "[]"}, {200, "{}"}, {200, strings.Repeat(" ", maxResponse) + places}} {
		c := newClient(func(r *http.Request) (int, string) {
			if r.URL.Host != "geo.example" {
				t.Error("followed a redirect")
			}
			return tt.status, tt.body
		})
		_, err := c.Search(t.Context(), "school")
		if fsm.KindOf(err) != fsm.Unavailable || strings.Contains(err.Error(), "secret") {
			t.Errorf("%d %.10q: got %v", tt.status, tt.body, err)
		}
	}
}

func TestBurstIsShed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		c := newClient(func(*http.Request) (int, string) {
			requests.Add(1)
			return http.StatusOK, places
		})
		var wg sync.WaitGroup
		for i := range 50 {
			wg.Go(func() { c.Search(t.Context(), fmt.Sprint(i)) })
		}
		wg.Wait()
		if n := requests.Load(); n < 2 || n > 3 {
			t.Errorf("the service received %d requests, want one for each second of the queue", n)
		}
	})
}

// Nominatim's usage policy demands a User-Agent that identifies the application, and blocks clients that do not slow
// down.
func TestPauseAfterTooManyRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var agents []string
		c := newClient(func(r *http.Request) (int, string) {
			agents = append(agents, r.UserAgent())
			return http.StatusTooManyRequests, ""
		})
		for began := time.Now(); time.Since(began) < minPause+10*time.Second; time.Sleep(5 * time.Second) {
			c.Search(t.Context(), "school")
		}

		const agent = "Cairn/test (+https://hunt.example)"
		if !slices.Equal(agents, []string{agent, agent}) {
			t.Errorf("the service received %q, want one request before the pause and one after it", agents)
		}
	})
}

func TestURL(t *testing.T) {
	for text, valid := range map[string]bool{
		"":                             true,
		"https://a.example/?q={query}": true,
		"https://a.example/{query}":    false,
		"https://{query}/?q={query}":   false,
		"file:///?q={query}":           false,
	} {
		if err := new(URL).Set(text); (err == nil) != valid {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(places)
	f.Fuzz(func(t *testing.T, body string) {
		if got, err := decode(strings.NewReader(body)); err == nil && len(got.Addresses) > maxResults {
			t.Errorf("got %d results", len(got.Addresses))
		}
	})
}
