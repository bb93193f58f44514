//go:build full && !race

package costs

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
)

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

// An editor checks its draft after every pause in typing.
func TestChecksOfLargeDraftAreNotRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, pipeline.Limits{})
		h := n.largeHunt()
		for range 25 {
			n.must("POST", "/v1/hunts:validate", apitest.Organizer, h.document)
		}
		n.must("GET", h.path(""), apitest.Organizer, "")
		n.must("PUT", h.path(""), apitest.Organizer, h.document)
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
