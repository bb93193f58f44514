package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// floodTeams play, each with several clients at once, of which there are floodClients at
	// first and floodMost in the end: how many are too many depends on the machine.
	floodTeams, floodClients, floodMost = 128, 256, 4096
	// floodEach is how many answers a client sends, one after the other, whatever it is told.
	floodEach = 8
)

// TestOverload has more clients than a cluster can serve send answers without a pause. Those that it
// does not take it refuses as overloaded, with the time to come back, and has done nothing for
// them; all others are remembered once and as they were judged.
func TestOverload(t *testing.T) {
	c := start(t, 3, "--team-rate", "0", "--address-rate", "0")
	hunt := quiz("flood", 1)
	teams, tokens := c.open(hunt, floodTeams)
	b := newBooks(hunt.id())
	var taken, refused atomic.Int64
	flood := func(clients int) {
		web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
		defer web.CloseIdleConnections()
		var all sync.WaitGroup
		for i := range clients {
			team := teams[i%len(teams)]
			cl := &client.Client{Addrs: c.URLs()[i%3:][:1], Token: tokens[team], HTTP: web, Attempts: 1}
			all.Go(func() {
				for n := range floodEach {
					key := fmt.Sprintf("%d-%d-%d", clients, i, n)
					err := b.submit(t.Context(), cl, team, rest.NewSubmission{Clue: "c1", Answer: "guess " + key}, key)
					e, _ := errors.AsType[*fsm.Error](err)
					switch {
					case err == nil:
						taken.Add(1)
					case fsm.KindOf(err) == fsm.Overloaded && e != nil && e.After > 0 && e.After < time.Minute:
						refused.Add(1)
					case fsm.KindOf(err) != fsm.OutcomeUnknown && fsm.KindOf(err) != fsm.Unavailable:
						t.Errorf("%s: %v", key, err)
					}
				}
			})
		}
		all.Wait()
	}
	for clients := floodClients; refused.Load() == 0 && clients <= floodMost; clients *= 2 {
		flood(clients)
	}
	if refused.Load() == 0 || taken.Load() == 0 {
		t.Errorf("%d answers were taken and %d refused: this shows nothing", taken.Load(), refused.Load())
	}
	t.Logf("%d answers were taken, %d refused", taken.Load(), refused.Load())
	b.resolve(t, c.admin())
	b.audit(t, c.admin(), client.Strong)
}
