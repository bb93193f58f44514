package leader

import (
	"context"
	"log/slog"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

var errPeriodsRunning = &fsm.Error{
	Kind: fsm.Unavailable, After: time.Second, Msg: "the server's clock is behind; the request was not applied",
}

// Periods keeps a slow clock from shortening the retention and trash periods of hunts.
type Periods struct {
	meta engine.Metadata
	log  *slog.Logger
}

// NewPeriods returns the Periods of a node.
func NewPeriods(meta engine.Metadata, log *slog.Logger) *Periods {
	return &Periods{meta: meta, log: log}
}

// Suspend must precede a command on its partition's leader. If the command would store data under a clock that
// is far behind, Suspend ensures that correcting the clock does not erase that data; see catalog.SuspendPeriods.
// That needs the controller once for each hunt. The error is Unavailable.
func (p *Periods) Suspend(ctx context.Context, cmd *partition.Command) error {
	st := p.meta.State()
	if !game.AddsData(cmd.Kind) || !st.ClockBehind(p.meta.Now()) {
		return nil
	}
	if entry, _ := st.HuntByIncarnation(cmd.Incarnation); entry.PeriodsSuspended {
		return nil
	}

	if ctx.Err() != nil { // the engine first tries each command with an ended context, so that it cannot wait
		return errPeriodsRunning
	}
	suspend := &catalog.SuspendPeriods{Hunt: cmd.Incarnation}
	if _, err := p.meta.Propose(admission.WithAccount(ctx, nil), suspend); err != nil {
		return errPeriodsRunning
	}
	return nil
}

// Restart starts the suspended periods again once the clock is no longer behind, if this node leads the
// controller. The next call retries what fails.
func (p *Periods) Restart(ctx context.Context) {
	st, now := p.meta.State(), p.meta.Now()
	if !p.meta.Leads() || !st.HasSuspendedPeriods() || st.ClockBehind(now) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	if res, err := p.meta.Propose(ctx, &catalog.RestartPeriods{Now: now}); err == nil && res.Changed {
		p.log.Info("the clock is no longer behind; retention and trash periods start again in the hunts used meanwhile")
	}
}
