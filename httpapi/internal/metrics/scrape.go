package metrics

import (
	"bytes"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cairn/httpapi/web"
)

// scrapeGap is the minimum interval between two renderings of the metrics. A rendering takes
// milliseconds of CPU time.
const scrapeGap = 100 * time.Millisecond

// Handler serves a registry in the Prometheus text format. Concurrent requests share one
// rendering, which begins after they have arrived.
func Handler(registry prometheus.Gatherer) http.Handler {
	render := promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
	plain := newScrapes(render, "")
	gzipped := newScrapes(render, "gzip")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if web.Accepts(r.Header.Get("Accept-Encoding"), "gzip") {
			gzipped.serve(w, r)
			return
		}
		plain.serve(w, r)
	})
}

// scrapes coalesces the scrapes of one content encoding.
type scrapes struct {
	render  http.Handler
	request *http.Request

	mu   sync.Mutex
	next *rendering // the rendering that has not begun yet, or nil

	turn chan struct{} // a semaphore of size one, held during the gap and the rendering
	last time.Time     // when the last rendering ended; guarded by turn
}

func newScrapes(render http.Handler, encoding string) *scrapes {
	request := &http.Request{Method: http.MethodGet, Header: http.Header{"Accept-Encoding": {encoding}}}
	return &scrapes{render: render, request: request, turn: make(chan struct{}, 1)}
}

// rendering is a recorded response.
type rendering struct {
	done   chan struct{} // closed when the other fields are complete
	status int
	header http.Header
	body   bytes.Buffer
}

func (p *rendering) Header() http.Header         { return p.header }
func (p *rendering) WriteHeader(status int)      { p.status = status }
func (p *rendering) Write(b []byte) (int, error) { return p.body.Write(b) }

func (s *scrapes) serve(w http.ResponseWriter, r *http.Request) {
	// Join the rendering that has not begun yet. The request that finds none starts it.
	s.mu.Lock()
	page := s.next
	first := s.next == nil
	if first {
		page = &rendering{done: make(chan struct{}), status: http.StatusOK, header: http.Header{}}
		s.next = page
	}
	s.mu.Unlock()

	if first {
		s.fill(page)
	}
	select {
	case <-page.done:
	case <-r.Context().Done():
		return
	}

	maps.Copy(w.Header(), page.header)
	w.WriteHeader(page.status)
	w.Write(page.body.Bytes())
}

// fill waits for the gap to pass and renders page.
func (s *scrapes) fill(page *rendering) {
	defer close(page.done)

	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	time.Sleep(time.Until(s.last.Add(scrapeGap)))

	// A request that arrives from now on must not get values that were read before it, so it starts the next page.
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()

	s.render.ServeHTTP(page, s.request)
	s.last = time.Now()
}
