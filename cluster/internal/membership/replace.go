package membership

import (
	"context"
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// predecessor returns the member whose name a joining node takes, or "" if the name is free. It
// returns Conflict if that member is running, and Unavailable while it cannot be replaced.
func (s *Service) predecessor(ctx context.Context, joiner table.Member) (fsm.NodeID, error) {
	members := s.meta.State().Members()
	i := slices.IndexFunc(members, func(m table.Member) bool {
		return m.State != table.Left && m.Name == joiner.Name && m.ID != joiner.ID
	})
	if i < 0 {
		return "", nil
	}

	// The joining node is either that member with an empty disk, or a different node that was given the
	// same name by mistake. Replacing removes the member, so it must be down and dispensable.
	m := members[i]
	if m.ID == s.id.Node || s.router.Ping(ctx, m.ID) == nil {
		return "", fsm.Errorf(fsm.Conflict,
			"the name %q is taken by node %s, which is running: choose another with --name, or stop that node "+
				"to replace it", m.Name, m.ID)
	}
	if m.State != table.Down {
		return "", fsm.Errorf(fsm.Unavailable,
			"the name %q is taken by node %s, which will be replaced once it is down", m.Name, m.ID)
	}
	if err := s.checkRemovable(ctx, m.ID); err != nil {
		return "", fsm.Errorf(fsm.Unavailable, "node %s has the name %q and cannot be replaced yet: %v",
			m.ID, m.Name, err)
	}
	return m.ID, nil
}

// Incomplete returns an error until a new cluster has had the expected number of nodes, and until the
// member that this node replaces has left. Until then the cluster has fewer copies of its data
// than this node's presence suggests.
func (s *Service) Incomplete() error {
	st := s.meta.State()
	members := st.Members() // including those that left
	restored := st.Backups().Origin != (table.Origin{})
	if st.Bootstrapped() && !restored && len(members) < s.conf.BootstrapExpect {
		return fmt.Errorf("%d of %d expected nodes have joined", len(members), s.conf.BootstrapExpect)
	}

	for _, m := range members {
		if m.State != table.Left && m.AdminState == table.Leaving &&
			m.Name == table.ReplacedName(s.id.Name, m.ID) {
			return fmt.Errorf("the replicas of node %s, which this one replaces, are being rebuilt", m.ID)
		}
	}
	return nil
}
