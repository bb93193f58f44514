package backup

import (
	"context"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// A restore can repeat only the erasures and revocations that some backup has, so they do not wait for the schedule.
// The node that has proposed such an act asks the controller's leader for a backup:
//
//   - For an admin's act it uses lastMethod. The leader serves that after the backup in progress, which may lack the
//     act.
//   - For any other act it uses soonMethod. Organizers must not be able to make backups expensive, so the leader adds
//     at most one backup in each soonInterval for all of them.
const (
	soonInterval = time.Minute
	// requestAttempts outlast an election. After them, the act waits for the schedule.
	requestAttempts = 10
)

// soonMethod makes the controller's leader back up any changes within soonInterval. It returns at once.
var soonMethod = rpc.Method[struct{}, struct{}]{ID: rpc.IDBackupSoon}

func (s *Service) serveSoon(_ context.Context, _ fsm.NodeID, _ uint32, none struct{}) (struct{}, error) {
	if !s.conf.Meta.Raft().Leads() {
		return none, s.conf.Meta.NotLeader()
	}
	s.wantedSoon.Store(true)
	return none, nil
}

// NoteAct asks for a backup if an act that this node has proposed is a removal. It does not block.
func (s *Service) NoteAct(act *audit.Act) {
	if act == nil || act.Removal() == audit.NoRemoval || !s.scheduled() {
		return
	}
	pending := s.otherRemovals
	if act.Actor.Role == auth.RoleAdmin {
		pending = s.adminRemovals
	}
	select {
	case pending <- struct{}{}:
	default: // the request that is already pending covers this act too
	}
}

// RequestBackups sends the requests of NoteAct to the controller's leader, at most one in each stepInterval, until ctx
// ends.
func (s *Service) RequestBackups(ctx context.Context) {
	for {
		method, attempts := lastMethod, requestAttempts
		select {
		case <-ctx.Done():
			return
		case <-s.adminRemovals:
		case <-s.otherRemovals:
			method = soonMethod
		}

		// The retries end early for an admin's new act, whose backup covers this act too.
		for ; attempts > 0; attempts-- {
			leader := s.conf.Meta.Raft().Leader().Node
			_, err := method.Await(ctx, s.conf.Router, leader, rpc.ControllerGroup, struct{}{})
			if !delay.Sleep(ctx, stepInterval) || err == nil || len(s.adminRemovals) > 0 {
				break
			}
		}
	}
}
