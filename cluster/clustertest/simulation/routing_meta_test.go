package simulation

import (
	"testing"
	"testing/synctest"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// TestMalformedProposal checks that an undecodable entry never enters the controller's log, where
// it would stop every node at every start.
func TestMalformedProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		lead := s.controllerLeader()
		far := s.nodes[(lead+1)%3].node
		good := controller.Encode(&controller.SetFeatureLevel{Level: 1})
		for name, entry := range map[string][]byte{
			"of a later release": {good[0], 0xff, 1},
			"cut off":            good[:2],
			"empty":              nil,
		} {
			_, err := far.Link.Call(t.Context(), s.nodes[lead].id, uint8(rpc.IDPropose), rpc.ControllerGroup, entry)
			if fsm.KindOf(err) != fsm.Invalid {
				t.Errorf("%s: %v", name, err)
			}
		}
		s.create(1)
	})
}
