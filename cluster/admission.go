package cluster

import (
	"context"
	"time"

	"cairn/cluster/admit"
	"cairn/cluster/tracing"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// gated does a request of a team if this node can take it on, else refuses it
// with Overloaded and does nothing. It is for what comes from clients: what other
// nodes forward was admitted there, and what the cluster asks of itself must go on.
func (n *Node) gated(ctx context.Context, gate *admit.Gate, f admit.Flow, do func(context.Context) error) error {
	if n.conf.AdmitAll {
		return do(ctx)
	}
	if leave := n.gather(ctx, gate, f); leave != nil {
		defer leave()
		return do(admit.Gathered(ctx))
	}
	_, span := tracing.Start(ctx, "admit")
	pass, err := gate.Enter(ctx, f)
	tracing.End(span, err)
	if err != nil {
		return err
	}
	if !admit.IsPatient(ctx) {
		n.conf.Events.Admitted(pass.Waited)
	}
	done := false // stays so in a panic, which does not end the process
	defer func() { pass.Leave(done) }()
	err = do(ctx)
	done = answered(err)
	return err
}

// gather is admit.Gate.Gather for what rides the log of one partition, once all members understand it.
func (n *Node) gather(ctx context.Context, gate *admit.Gate, f admit.Flow) (leave func()) {
	if gate != n.gate || f.Partition == everyPartition || n.control.state().Level() < controller.LevelGather {
		return nil
	}
	return gate.Gather(ctx, f)
}

// played is gated for what concerns one team, and may be done again after Overloaded: whoever is
// patient waits until its partition takes it, but in nobody's place.
func (n *Node) played(ctx context.Context, gate *admit.Gate, f admit.Flow, do func(context.Context) error) error {
	for attempt := 0; ; attempt++ {
		asked := false
		err := n.gated(ctx, gate, f, func(ctx context.Context) error { asked = true; return do(ctx) })
		if err == nil && gate == n.gate {
			gate.Played(ctx, f)
		}
		if !asked || fsm.KindOf(err) != fsm.Overloaded {
			return err
		}
		late := ctx.Err() != nil // it was counted as that
		if late || !admit.IsPatient(ctx) || !pause(ctx, attempt) {
			if !late {
				n.conf.Events.Refused("queue_full") // its partition's queue stands, and did not count it
			}
			return err
		}
	}
}

// gateOf is where a read is admitted. How many requests a gate lets in follows how long they
// take. Stale reads wait for no log: with a few hundred a second among them that would look
// quick, and any number of others be let in to wait for seconds.
func (n *Node) gateOf(c Consistency) *admit.Gate {
	if c == Stale {
		return n.glances
	}
	return n.gate
}

// Overloaded refuses (Overloaded), before anything is spent on it, what a team of a
// hunt asks for, if it would be refused later, or has waited for too long. The team is empty where
// none is known.
func (n *Node) Overloaded(hunt fsm.HuntID, team fsm.TeamID, waited time.Duration) error {
	if n.conf.AdmitAll {
		return nil
	}
	return n.gate.Hopeless(admit.Flow{Hunt: hunt, Team: team}, waited)
}

// Expect reports whether this node has room for a request of a team that it has yet to look at, which
// takes a while where many come at once. If so it counts as one that waits, until seen is called.
// Small says that its hunt has asked for little lately, compared with the others.
func (n *Node) Expect(hunt fsm.HuntID, team fsm.TeamID) (seen func(), room, small bool) {
	if _, known := n.control.state().Hunt(hunt); !known || n.conf.AdmitAll {
		return func() {}, true, false
	}
	return n.gate.Expect(admit.Flow{Hunt: hunt, Team: team})
}

// leastLeft is how much time a hunt has to have left for that: all who come back in its last
// seconds, again and again, would keep the node from judging.
const leastLeft = 5 * time.Second

// InTime has those that were refused come back before their hunt ends, if that is soon:
// who sent an answer in time would else be told to be late.
func (n *Node) InTime(hunt fsm.HuntID, after time.Duration) time.Duration {
	h, _ := n.control.state().Hunt(hunt)
	left := n.hunts.end(h.Incarnation).Std().Sub(n.now().Std())
	left -= time.Second // for who reads whole seconds
	if left < leastLeft || after < left {
		return after
	}
	return after % left // as evenly spread as before
}

// Retry returns when a client is to come back after an Overloaded that does not say it, counted from now;
// hunt is what it asked for, if that is known, and c is Stale if it was a stale read. The client is known by
// any number, the same whenever it asks; 0: not known.
func (n *Node) Retry(hunt fsm.HuntID, c Consistency, client uint64) time.Duration {
	return n.InTime(hunt, n.gateOf(c).Retry(client))
}

// answered reports whether a partition had to do with the outcome of a request:
// if not, it was given up for want of a leader, or of its time.
func answered(err error) bool {
	if err == nil {
		return true
	}
	switch fsm.KindOf(err) {
	case fsm.Unavailable, fsm.OutcomeUnknown, fsm.NotLeader, fsm.Overloaded:
		return false
	}
	return true
}
