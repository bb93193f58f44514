package compiled

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

var errPeriodsRunning = &fsm.Error{
	Kind: fsm.Unavailable, After: time.Second, Msg: "the server's clock is behind; the request was not applied",
}

// SuspendPeriods must precede a command on its partition's leader. If the command would store data under a clock that
// is far behind, SuspendPeriods ensures that correcting the clock does not erase that data; see catalog.SuspendPeriods.
// That needs the controller once for each hunt. The error is Unavailable.
func (c *Catalog) SuspendPeriods(ctx context.Context, cmd *partition.Command) error {
	st := c.meta.State()
	if !game.AddsData(cmd.Kind) || !st.ClockBehind(c.meta.Now()) {
		return nil
	}
	if entry, _ := st.HuntByIncarnation(cmd.Incarnation); entry.PeriodsSuspended {
		return nil
	}

	if ctx.Err() != nil { // the engine first tries each command with an ended context, so that it cannot wait
		return errPeriodsRunning
	}
	suspend := &catalog.SuspendPeriods{Hunt: cmd.Incarnation}
	if _, err := c.meta.Propose(admission.WithoutAccount(ctx), suspend); err != nil {
		return errPeriodsRunning
	}
	return nil
}

// RestartPeriods starts the suspended periods again once the clock is no longer behind, if this node leads the
// controller. The next call retries what fails.
func (c *Catalog) RestartPeriods(ctx context.Context) {
	st, now := c.meta.State(), c.meta.Now()
	if !c.meta.Leads() || !st.HasSuspendedPeriods() || st.ClockBehind(now) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, MaintainTimeout)
	defer cancel()
	if res, err := c.meta.Propose(ctx, &catalog.RestartPeriods{Now: now}); err == nil && res.Changed {
		c.log.Info("the clock is no longer behind; retention and trash periods start again in the hunts used meanwhile")
	}
}
