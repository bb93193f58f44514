package cluster

import (
	"testing"
	"testing/synctest"

	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// TestNoPoison: what no replica could apply does not get into the controller's log, whoever
// sends it: it would stop every node, and stop it again at every start.
func TestNoPoison(t *testing.T) {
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
			_, err := far.link.Call(t.Context(), s.nodes[lead].id, uint8(rpc.IDPropose), rpc.ControllerGroup, entry)
			if fsm.KindOf(err) != fsm.Invalid {
				t.Errorf("%s: %v", name, err)
			}
		}
		s.create(1)
	})
}
