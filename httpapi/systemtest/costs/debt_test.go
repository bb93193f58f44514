//go:build full && !race

package costs

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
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
		const rate, seconds = 50, 120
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

// largeHunt is as large as a real event's hunt gets: 250 clues of 3 kB.
func (n *node) largeHunt() *hunt {
	var clues []object
	for i := range 250 {
		clues = append(clues, object{"id": fmt.Sprint("c", i), "prompt": prose(3000), "answers": []string{"yes"}})
	}
	h := n.create("large", object{"offline": "all", "clues": clues})
	n.api.SetLimits(pipeline.Limits{Team: 50, Staff: 1000}) // the defaults
	return h
}

func TestPhonesCanJoinTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		h := n.largeHunt()
		for range 6 {
			for _, path := range []string{"/changes", "/checkpoint", "/pack"} {
				n.must("GET", h.path("/teams/heavy"+path), h.tokens["team"], "")
			}
		}
	})
}

func TestChecksOfDraftsStopFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		h := n.largeHunt()
		validate := request{"POST", "/v1/hunts:validate", apitest.Organizer, h.document}
		for i := 0; n.do(validate).Code != http.StatusTooManyRequests; i++ {
			if i == 100 {
				t.Fatal("the checks are not limited")
			}
		}
		n.must("GET", h.path(""), apitest.Organizer, "")
		n.must("PUT", h.path(""), apitest.Organizer, h.document)
	})
}

// TestMatchingIsCharged has a regular expression whose cost no count of bytes or steps shows.
func TestMatchingIsCharged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		slow := object{"id": "slow", "answers": []object{{"kind": "regex", "value": "(?:a*){1000}b"}}}
		h := n.create("slow", object{"clues": []object{slow}})
		n.api.SetLimits(pipeline.Limits{Team: 50})

		guess := request{
			"POST", h.path("/teams/heavy/submissions"), h.tokens["team"],
			encode(object{"clue": "slow", "answer": strings.Repeat("a", 1000)}),
		}
		for i := 0; n.do(guess).Code != http.StatusTooManyRequests; i++ {
			if i == 50 {
				t.Fatal("each guess counts as one request")
			}
		}
	})
}

// TestFramesAreCharged sends pongs, which the node does not count as messages.
func TestFramesAreCharged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		h := n.create("small", object{"clues": []object{}})
		n.api.SetLimits(pipeline.Limits{Team: 1})

		socket := n.openAll(request{"GET", h.path("/teams/heavy/socket"), h.tokens["team"], ""}, 1, true)[0]
		defer socket.conn.Close()
		if _, err := socket.conn.Write(bytes.Repeat([]byte{0x8a, 0x80, 0, 0, 0, 0}, 50_000)); err == nil {
			t.Error("the node has read them all")
		}
	})
}
