package admin

import (
	"context"

	"cairn/cluster/internal/history"
)

type (
	// HistoryPoint is one second of the cluster's history.
	HistoryPoint = history.Point
	// Event is a change of the cluster, such as an election.
	Event = history.Event
)

// History returns this node's copy of the cluster's last minutes, oldest first. It calls no other node.
func (s *Service) History() []HistoryPoint { return s.history.Points() }

// Outage returns StaleView's Local, which is nil unless the controller's leader is out of reach. While this node
// hears from that leader, it calls no other node.
func (s *Service) Outage(ctx context.Context) (*LocalView, error) {
	if s.meta.Raft().SinceLeaderContact() < ViewTimeout {
		return nil, nil
	}
	v, err := s.StaleView(ctx)
	if err != nil {
		return nil, err
	}
	return v.Local, nil
}
