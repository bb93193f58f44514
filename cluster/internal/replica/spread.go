package replica

import (
	"context"
	"time"

	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// spreadInterval is how often a leader looks for a hunt that an earlier one has not recorded, and how long
// one attempt may take.
const spreadInterval = 2 * time.Second

// RecordSpreads copies the layouts of hunts whose home slot is full to the catalog, until ctx ends. Until then
// requests for their new teams are Moved.
func (s *Set) RecordSpreads(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.spread:
		case <-s.conf.Clock.Tick(spreadInterval):
		}
		for _, cmd := range s.unrecordedSpreads() {
			short, cancel := context.WithTimeout(ctx, spreadInterval)
			_, err := s.conf.Meta.Propose(short, cmd)
			cancel()
			if err != nil && ctx.Err() == nil {
				s.log.Warn("cannot record that a hunt has spread; will retry", "incarnation", cmd.Hunt, "err", err)
			}
		}
	}
}

func (s *Set) unrecordedSpreads() (cmds []*controller.SpreadHunt) {
	st := s.conf.Meta.State()
	for _, r := range s.All() {
		if !r.Leads() || s.Serving(r.id) == nil {
			continue
		}
		r.View(func(m *partition.Machine) {
			for ref, layout := range m.Layouts() {
				if entry, _ := st.HuntByIncarnation(ref.Incarnation); entry.Layout.Small && !layout.Final().Small {
					cmds = append(cmds, &controller.SpreadHunt{Hunt: ref.Incarnation, Layout: layout.Final()})
				}
			}
		})
	}
	return cmds
}
