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
	next *scraped // the rendering that has not begun yet, or nil

	turn chan struct{} // a semaphore of size one, held during the gap and the rendering
	last time.Time     // when the last rendering ended; guarded by turn
}

func newScrapes(render http.Handler, encoding string) *scrapes {
	request := &http.Request{Method: http.MethodGet, Header: http.Header{"Accept-Encoding": {encoding}}}
	return &scrapes{render: render, request: request, turn: make(chan struct{}, 1)}
}

// scraped is a recorded response.
type scraped struct {
	done   chan struct{} // closed when the other fields are complete
	status int
	header http.Header
	body   bytes.Buffer
}

func (p *scraped) Header() http.Header         { return p.header }
func (p *scraped) WriteHeader(status int)      { p.status = status }
func (p *scraped) Write(b []byte) (int, error) { return p.body.Write(b) }

func (s *scrapes) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	p := s.next
	first := s.next == nil
	if first {
		p = &scraped{done: make(chan struct{}), status: http.StatusOK, header: http.Header{}}
		s.next = p
	}
	s.mu.Unlock()
	if first {
		s.fill(p)
	}
	select {
	case <-p.done:
	case <-r.Context().Done():
		return
	}
	maps.Copy(w.Header(), p.header)
	w.WriteHeader(p.status)
	w.Write(p.body.Bytes())
}

// fill waits for the gap to pass and renders p.
func (s *scrapes) fill(p *scraped) {
	defer close(p.done)
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	time.Sleep(time.Until(s.last.Add(scrapeGap)))
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()
	s.render.ServeHTTP(p, s.request)
	s.last = time.Now()
}
