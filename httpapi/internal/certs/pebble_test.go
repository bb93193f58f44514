//go:build full

package certs

import (
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
)

// TestRestartAfterARepair runs three members against Pebble, Let's Encrypt's test server. They have been failing for
// days, and port 80 is repaired after their next failure.
func TestRestartAfterARepair(t *testing.T) {
	t.Setenv("PEBBLE_VA_NOSLEEP", "1")
	t.Setenv("PEBBLE_WFE_NONCEREJECT", "0")
	var responder atomic.Pointer[ACME]
	port80 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a := responder.Load(); a != nil {
			a.ServeChallenge(w, r)
		}
	}))
	t.Cleanup(port80.Close)

	logger, store := log.New(io.Discard, "", 0), db.NewMemoryStore()
	issuer := ca.New(logger, store, "", "ecdsa", 0, 1, map[string]ca.Profile{"classic": {ValidityPeriod: 90 * 86400}})
	validator := va.New(logger, port80.Listener.Addr().(*net.TCPAddr).Port, 0, true, "", store)
	frontEnd := wfe.New(logger, store, validator, issuer, nil, true, false, 1, 1)
	pebble := frontEnd.Handler()
	var orders atomic.Int32
	directory := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/order-plz" {
			orders.Add(1)
		}
		pebble.ServeHTTP(w, r)
	}))
	t.Cleanup(directory.Close)

	conf := ACMEConfig{Domains: []string{"127.0.0.1"}, Directory: directory.URL + wfe.DirectoryPath}
	open := func(m *member) *ACME {
		a := m.open(t, conf)
		a.http = directory.Client()
		return a
	}
	members := newMembers()
	awaitAll := func(what string, done func(state) bool) {
		poll, began := time.Tick(50*time.Millisecond), time.Now()
		for _, m := range members {
			for s := (state{}); !done(s); {
				if now := <-poll; now.Sub(began) > 2*time.Minute {
					t.Fatalf("%s lacks %s: %+v", m.id, what, s)
				}
				data, _ := m.ReadFile(stateFile)
				json.Unmarshal(data, &s)
			}
		}
	}

	a, b, c := open(members[0]), open(members[1]), open(members[2])
	a.state.Attempts = 20
	start(t, a)
	stop := start(t, b)
	start(t, c)
	awaitAll("the time of the next attempt", func(s state) bool { return time.Until(s.RetryAt) > 23*time.Hour })

	failed := orders.Load()
	responder.Store(a)
	stop()
	start(t, open(members[1]))
	awaitAll("the certificate", func(s state) bool { return s.PEM != "" })
	if failed != 1 || orders.Load() != 2 {
		t.Errorf("%d orders failed, and there were %d in all", failed, orders.Load())
	}
}
