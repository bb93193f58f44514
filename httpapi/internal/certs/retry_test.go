package certs

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/acme"

	"cairn/fsm"
)

// member is a fakeNode that exchanges its state with the other members.
type member struct {
	fakeNode
	id     fsm.NodeID
	shared *sync.Map // by fsm.NodeID
}

func newMembers() []*member {
	shared := new(sync.Map)
	return []*member{{id: "a", shared: shared}, {id: "b", shared: shared}, {id: "c", shared: shared}}
}

func (m *member) ID() fsm.NodeID     { return m.id }
func (m *member) Share(value []byte) { m.shared.Store(m.id, value) }

func (m *member) Shared(context.Context) map[fsm.NodeID][]byte {
	out := map[fsm.NodeID][]byte{}
	for id, value := range m.shared.Range {
		if id != m.id {
			out[id.(fsm.NodeID)] = value.([]byte)
		}
	}
	return out
}

func (m *member) open(t *testing.T, conf ACMEConfig) *ACME {
	store, _ := newStore(t)
	a, err := OpenACME(conf, store, m, m)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// start runs a until the test ends, or until stop is called.
func start(t *testing.T, a *ACME) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// Let's Encrypt's "Rate Limits" allow an account five failures at once, and another every 12 minutes.
func TestMembersShareTheirAttempts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		members := newMembers()
		open := func(m *member) *ACME {
			a := m.open(t, ACMEConfig{Domains: []string{"localhost"}, Directory: LetsEncrypt})
			a.http.Transport = m
			return a
		}
		orders := func() string {
			return fmt.Sprint(members[0].requests.Load(), members[1].requests.Load(), members[2].requests.Load())
		}
		a, b, c := open(members[0]), open(members[1]), open(members[2])
		stop := start(t, b)
		start(t, c)
		start(t, a)

		// The attempts are after 0, 15, 75 and 315 seconds, and after 21, 53 and 117 minutes.
		time.Sleep(20 * time.Minute)
		if got := orders(); got != "2 1 1" {
			t.Errorf("the members' orders after 20 minutes: %s", got)
		}
		time.Sleep(100 * time.Minute)
		if got := orders(); got != "3 2 2" {
			t.Errorf("the members' orders after two hours: %s", got)
		}

		stop()
		start(t, open(members[1]))
		time.Sleep(time.Hour)
		if got := orders(); got != "3 3 2" {
			t.Errorf("a restart must cause one order: %s", got)
		}
	})
}

// Let's Encrypt's "Integration Guide" asks for retries that slow to one a day, and that respect Retry-After.
func TestRetryDelay(t *testing.T) {
	limited := fmt.Errorf("create an order: %w", &acme.Error{
		ProblemType: "urn:ietf:params:acme:error:rateLimited", Header: http.Header{"Retry-After": {"7200"}},
	})
	for _, tt := range []struct {
		earlier int
		err     error
		want    time.Duration
	}{
		{0, errors.New("closed"), minRetry},
		{10, nil, 24 * time.Hour},
		{5000, nil, 24 * time.Hour},
		{0, limited, 2 * time.Hour},
	} {
		if got := retryDelay(tt.earlier, tt.err); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
