//go:build full

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestOverload floods one node while its peers are paused, so that requests queue until they
// are rejected however fast the machine is. A rejection must carry a retry delay and have no
// effect. Every other submission must be recorded exactly once.
func TestOverload(t *testing.T) {
	// More clients than the node's initial concurrency limit.
	const teamCount, clients, perClient = 128, 1024, 4
	c := start(t, 3, "--team-rate", "0", "--address-rate", "0")
	hunt := quiz("flood", 1)
	teams, tokens := c.open(hunt, teamCount)
	b := newLedger(hunt.id())
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
	defer web.CloseIdleConnections()

	c.pause(1)
	c.pause(2)
	var accepted, rejected atomic.Int64
	var all sync.WaitGroup
	resumed := make(chan struct{})
	for i := range clients {
		team := teams[i%len(teams)]
		cl := &client.Client{Addrs: c.URLs()[:1], Token: tokens[team], HTTP: web, Attempts: 1}
		all.Go(func() {
			for n := range perClient {
				key := fmt.Sprintf("%d-%d", i, n)
				err := b.submit(t.Context(), cl, team, rest.NewSubmission{Clue: "c1", Answer: "guess " + key}, key)
				e, _ := errors.AsType[*fsm.Error](err)
				switch {
				case err == nil:
					accepted.Add(1)
				case fsm.KindOf(err) == fsm.Overloaded && e != nil && e.After > 0 && e.After < time.Minute:
					rejected.Add(1)
				case fsm.KindOf(err) != fsm.OutcomeUnknown && fsm.KindOf(err) != fsm.Unavailable:
					t.Errorf("%s: %v", key, err)
				}
				<-resumed
			}
		})
	}
	for deadline := time.Now().Add(time.Minute); rejected.Load() == 0 && time.Now().Before(deadline); {
		delay.Sleep(t.Context(), 10*time.Millisecond)
	}
	c.resume(1)
	c.resume(2)
	close(resumed)
	all.Wait()
	if rejected.Load() == 0 || accepted.Load() == 0 {
		t.Errorf("%d submissions were accepted and %d rejected, want some of each", accepted.Load(), rejected.Load())
	}
	b.resolve(t, c.admin())
	b.audit(t, c.admin(), rest.Strong)
}
