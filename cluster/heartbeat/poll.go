package heartbeat

import (
	"time"

	"cairn/cluster/raftgroup"
	"cairn/fsm"
)

// PeerStatus is a node's response to a poll.
type PeerStatus struct {
	Message    Message       `json:"message"`
	Controller Replica       `json:"controller"` // the node's replica of the controller group
	Silence    time.Duration `json:"silence"`    // since that replica's last contact with a leader
}

// CountVoters returns how many of the controller's voters responded to a poll and
// satisfy match, and how many voters there are.
func CountVoters(conf raftgroup.Configuration, peers map[fsm.NodeID]PeerStatus, match func(PeerStatus) bool) (matching, voters int) {
	for _, s := range conf.Servers {
		if !s.Voter {
			continue
		}
		voters++
		if p, ok := peers[s.Replica.Node]; ok && p.Controller.Replica == s.Replica && match(p) {
			matching++
		}
	}
	return matching, voters
}
