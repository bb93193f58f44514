package handlers

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/httpapi/internal/metrics"
)

// TestManyScrapes checks that the metrics are rendered at most ten times per second, and that no
// response is older than its request.
func TestManyScrapes(t *testing.T) {
	for _, encoding := range []string{"", "gzip"} {
		t.Run("encoding "+encoding, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var now, rendered atomic.Int32
				registry := prometheus.NewRegistry()
				registry.MustRegister(
					prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "now", Help: "Milliseconds."}, func() float64 {
						rendered.Add(1)
						defer time.Sleep(10 * time.Millisecond) // lets more requests arrive
						return float64(now.Load())
					}),
				)
				h := metrics.Handler(registry)
				for ms := range 1000 {
					now.Store(int32(ms))
					go func() {
						r := httptest.NewRequest("GET", "/metrics", nil)
						r.Header.Set("Accept-Encoding", encoding)
						w := httptest.NewRecorder()
						h.ServeHTTP(w, r)
						if got := gauge(t, w); got < ms || got > ms+250 {
							t.Errorf("a request at %d ms got the metrics of %d ms", ms, got)
						}
					}()
					time.Sleep(time.Millisecond)
				}
				synctest.Wait()
				time.Sleep(time.Second)
				if n := rendered.Load(); n < 5 || n > 11 {
					t.Errorf("rendered %d times in a second, want about 9", n)
				}
			})
		})
	}
}

// gauge returns the only value in a response.
func gauge(t *testing.T, w *httptest.ResponseRecorder) int {
	var body io.Reader = w.Body
	if w.Header().Get("Content-Encoding") == "gzip" {
		var err error
		if body, err = gzip.NewReader(bytes.NewReader(w.Body.Bytes())); err != nil {
			t.Error(err)
			return 0
		}
	}
	text, err := io.ReadAll(body)
	if err != nil {
		t.Error(err)
	}
	_, value, _ := strings.Cut(string(text), "\nnow ")
	n, err := strconv.Atoi(strings.TrimSpace(value))
	if err != nil {
		t.Errorf("%v in %q", err, text)
	}
	return n
}
