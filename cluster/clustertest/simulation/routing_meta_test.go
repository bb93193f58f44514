//go:build full

package simulation

import (
	"testing"
	"testing/synctest"

	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

// TestMalformedProposal checks that an undecodable entry never enters the controller's log, where
// it would stop every node at every start.
func TestMalformedProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		lead := s.controllerLeader()
		far := s.nodes[(lead+1)%3].node
		good := controller.Encode(&table.SetFeatureLevel{Level: 1})
		for name, entry := range map[string][]byte{
			"of a later release": wire.Marshal(map[int]int{1: 255}),
			"cut off":            good[:2],
			"empty":              nil,
		} {
			_, err := far.Link.Call(t.Context(), s.nodes[lead].id, uint8(rpc.IDPropose), rpc.ControllerGroup,
				wire.Marshal(meta.Proposal{Entry: entry}))
			if fsm.KindOf(err) != fsm.Internal {
				t.Errorf("%s: %v", name, err)
			}
		}
		s.create(1)
	})
}
