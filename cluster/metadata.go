package cluster

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/placement"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// metadata implements engine.Metadata.
type metadata struct {
	*meta.Group
	version    string
	clock      *clock.Clock
	confirmed  func(period time.Duration) fsm.Time
	heartbeats *heartbeat.Sender
	space      *spaceGuard
	opened     time.Time // when Open returned
}

func (m *metadata) Leads() bool     { return m.Raft().Leads() }
func (m *metadata) Version() string { return m.version }

func (m *metadata) Now() fsm.Time { return m.clock.Time() }

func (m *metadata) ConfirmedNow(period time.Duration) fsm.Time { return m.confirmed(period) }

func (m *metadata) AwaitStartup(ctx context.Context) {
	left := clock.SettleTimeout - time.Since(m.opened)
	if m.Synced() || left <= 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	_ = m.ReadIndex(ctx) // without a quorum, the local copy is the best there is
}

// Propose rejects documents and notices while the controller is out of space. Its other commands are
// small, and needed to sign in, to pause or delete a hunt, and to add nodes. It also completes a
// CreateHunt; see chooseHomes.
func (m *metadata) Propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	switch controller.Unwrap(cmd).(type) {
	case *catalog.CreateHunt, *catalog.PutHunt:
		if m.space.controllerFull() {
			return controller.Result{}, errOutOfSpace
		}
	}

	if create, ok := controller.Unwrap(cmd).(*catalog.CreateHunt); ok {
		m.chooseHomes(create)
	}
	return m.Group.Propose(ctx, cmd)
}

// chooseHomes fills in the partitions that should take a new hunt. Rates are not replicated state, so they enter
// the controller's log only as this choice.
func (m *metadata) chooseHomes(cmd *catalog.CreateHunt) {
	st := m.State()
	var rates []float64
	for _, rate := range m.heartbeats.LastResponse().Rates {
		rates = append(rates, float64(rate))
	}

	// A hunt that is scheduled for next month will compete with the hunts of that day.
	upcoming := st.Upcoming(max(m.Now(), cmd.Listing.Starts))
	cmd.HomesAt = st.NextHunt()
	cmd.Homes = placement.Homes(st.Partitions(), rates, upcoming, uint64(cmd.HomesAt-1), m.Raft().Leader().Node)
}

// documents rejects a new document while the controller is out of space, before anything is written.
type documents struct {
	engine.Documents
	space *spaceGuard
}

func (d documents) Stage(ctx context.Context, cmd controller.Command, content []byte) error {
	if d.space.controllerFull() {
		return errOutOfSpace
	}
	return d.Documents.Stage(ctx, cmd, content)
}
