//go:build !race

package costs

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
)

// TestChargesAreEnforced complements TestCosts, whose limits are never reached. A team reads an expensive
// checkpoint as often as it may send requests.
func TestChargesAreEnforced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		h := n.create("small", object{"offline": "all", "clues": []object{}})
		rival := n.field(n.must("POST", h.path("/teams"), apitest.Organizer, `{"id":"rival","name":"Rival"}`), "token")
		for range 6000 {
			n.guess(h, object{"clue": "won", "answer": "yes"})
		}
		const rate, seconds = 50, 20
		n.api.SetLimits(pipeline.Limits{Team: rate})

		read := request{"GET", h.path("/teams/heavy/checkpoint"), h.tokens["team"], ""}
		served := 0
		for range seconds * rate {
			if n.do(read).Code == http.StatusOK {
				served++
			}
			time.Sleep(time.Second / rate)
		}
		if served == 0 || served > seconds*rate/20 {
			t.Errorf("%d of %d reads were served", served, seconds*rate)
		}

		n.guess(h, object{"clue": "text", "answer": "yes"}) // the team can still play
		n.must("GET", h.path("/teams/rival/checkpoint"), rival, "")
	})
}
