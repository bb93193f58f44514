package hunttest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	standard "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// WebhookReceiver is an HTTP server that receives webhooks. It verifies each request with the reference library of
// Standard Webhooks, and keeps each event that it has acknowledged.
type WebhookReceiver struct {
	URL string

	mu       sync.Mutex
	verifier *standard.Webhook
	status   int
	bodies   map[string]string // by the event's id
	order    []string          // the bodies, in the order of their first delivery
	repeats  int
}

// StartWebhookReceiver returns a receiver on loopback, which stops with the test. It responds with 503 until
// Accept is called.
func StartWebhookReceiver(t *testing.T) *WebhookReceiver {
	r := &WebhookReceiver{status: http.StatusServiceUnavailable, bodies: map[string]string{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(req.Body)
		if err != nil {
			return // the sender was stopped
		}

		r.mu.Lock()
		defer r.mu.Unlock()
		w.WriteHeader(r.status)
		if r.status != http.StatusOK {
			return
		}
		if err := r.verifier.Verify(body, req.Header); err != nil {
			t.Errorf("%v: %s", err, body)
		}

		// An event may be delivered more than once, but always with the same body.
		id := req.Header.Get("Webhook-Id")
		first, repeated := r.bodies[id]
		if !repeated {
			r.bodies[id] = string(body)
			r.order = append(r.order, string(body))
			return
		}
		r.repeats++
		if first != string(body) {
			t.Errorf("%s was %s, and is now %s", id, first, body)
		}
	}))

	t.Cleanup(server.Close)
	r.URL = server.URL + "/hook?key=private"
	return r
}

// Accept makes the receiver acknowledge requests. A request that is not signed with the secret fails the test.
func (r *WebhookReceiver) Accept(t *testing.T, secret string) {
	verifier, err := standard.NewWebhook(secret)
	if err != nil {
		t.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verifier = verifier
	r.status = http.StatusOK
}

// Await waits for at least n distinct events. It returns their bodies, and the number of requests that have repeated an
// earlier event.
func (r *WebhookReceiver) Await(t *testing.T, n int) (bodies []string, repeats int) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		r.mu.Lock()
		bodies = slices.Clone(r.order)
		repeats = r.repeats
		r.mu.Unlock()
		if len(bodies) >= n {
			return bodies, repeats
		}
	}
	t.Fatalf("received %d events, want %d", len(bodies), n)
	return nil, 0
}
