package meta

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/feature"
	"cairn/fsm/wire"
)

var proposeMethod = rpc.Method[Proposal, committed]{ID: rpc.IDPropose}

// Proposal asks the leader to append an entry to the log.
type Proposal struct {
	Entry []byte `cbor:"1,keyasint,omitempty"` // see controller.Encode
}

// committed is the outcome of a command, and its position in the log.
type committed struct {
	At     Position          `cbor:"1,keyasint,omitempty"`
	Result controller.Result `cbor:"2,keyasint,omitempty"`
}

// Propose commits a command through the controller's leader and returns once this node has applied it. It first waits
// until the request's tenant is within TenantRate. The error is the state machine's rejection, an error of
// [rpc.Router.Route], or Overloaded if ctx ends during that wait.
func (g *Group) Propose(ctx context.Context, cmd controller.Command) (controller.Result, error) {
	defer admission.Pause(ctx).Resume()
	if err := g.awaitRate(ctx); err != nil {
		return controller.Result{}, err
	}

	at, res, err := g.Commit(ctx, cmd)
	if audited, ok := cmd.(*controller.Audited); ok {
		g.hooks.Proposed(&audited.Act)
	}
	if err != nil {
		return res, err
	}
	if err = g.WaitApplied(ctx, at); !errors.Is(err, errLeaderChanged) {
		return res, err
	}

	// The command is committed, but a new leader took over before this node applied it. After an ordinary election
	// that changes nothing. After an unsafe recovery, the new history may not have the command.
	if err = g.ReadIndex(ctx); err == nil {
		err = g.checkHistory(at)
	}
	if err != nil {
		err = fsm.Errorf(fsm.OutcomeUnknown,
			"the controller's leader changed before this node applied the change; try again")
	}
	return res, err
}

// ProposeFor is Propose for a request that has no token until its body or cookie is read, such as a sign-in. Such a
// request runs as an anonymous caller. Its change counts toward the TenantRate of the given tenant, and not toward the
// rate of all anonymous callers. With an empty tenant, no rate applies.
//
// Beyond the rate, ProposeFor returns Overloaded at once, because a request that waited would occupy the share of the
// anonymous callers.
func (g *Group) ProposeFor(ctx context.Context, tenant string, cmd controller.Command) (controller.Result, error) {
	if tenant != "" && !g.tenantRates.Take(tenant).Allowed {
		return controller.Result{}, admission.Reject(
			"the organizer to whom this access belongs has too many sign-ins and changes at the moment; try again",
		)
	}
	defer admission.Pause(ctx).Resume()
	return g.Propose(admission.WithAccount(ctx, nil), cmd)
}

// Every node applies each change of the controller's state, outside any turn. So one tenant's requests may propose
// only TenantRate changes a second through a node, averaged over tenantWindow. Further changes wait.
const (
	TenantRate   = 50
	tenantWindow = time.Minute
)

func newTenantRates() *admission.RateLimiter {
	return admission.NewRateLimiter(TenantRate*int(tenantWindow/time.Second), tenantWindow)
}

// awaitRate waits until the tenant of the request in ctx is within TenantRate. It returns at once for background work,
// and for a context without a tenant. If ctx ends first, the error is Overloaded.
func (g *Group) awaitRate(ctx context.Context) error {
	party, takesTurns := admission.WorkOf(ctx).Party()
	if !takesTurns || party.Kind == admission.Background {
		return nil
	}

	for {
		decision := g.tenantRates.Take(party.Tenant)
		if decision.Allowed {
			return nil
		}
		if !delay.Sleep(ctx, decision.Reset+delay.Jitter(delay.MaxBackoff)) {
			return admission.Reject("this organizer is making too many changes; the request was not applied")
		}
	}
}

// CheckLevel returns an error if v needs a higher feature level than the cluster has; see feature.Check. An upgrade may
// have been finalized a moment ago, so the local state is brought up to date before anything is rejected.
func (g *Group) CheckLevel(ctx context.Context, v any) error {
	if feature.Check(v, max(g.State().Level(), feature.Oldest)) == nil {
		return nil
	}
	if err := g.ReadIndex(ctx); err != nil {
		return err
	}
	return feature.Check(v, g.State().Level())
}

// Commit commits a command through the controller's leader, and returns its position in the log. Unlike Propose, it
// does not wait until this node has applied the command, so it suits a node that the leader may not be able to reach
// yet.
func (g *Group) Commit(ctx context.Context, cmd controller.Command) (at Position, res controller.Result, err error) {
	if err := g.CheckLevel(ctx, cmd); err != nil {
		return at, res, err
	}

	entry := controller.Encode(cmd)
	err = g.conf.Router.Route(ctx, rpc.ControllerGroup, rpc.Call{
		Method: proposeMethod.ID,
		Body:   wire.Marshal(Proposal{entry}),
		Once:   !controller.RetrySafe(cmd),
		Local: func(ctx context.Context) (err error) {
			var index uint64
			index, res, err = g.proposeEntry(ctx, g.conf.Router.Self(), entry)
			at = g.Here(index)
			if err != nil {
				return err
			}
			return rpc.Inconclusive(res.Err)
		},
		Decode: func(body []byte) (err error) {
			c, err := proposeMethod.DecodeResponse(body)
			at = c.At
			res = c.Result
			if err != nil {
				return err
			}
			return rpc.Inconclusive(res.Err)
		},
	})

	if err == nil && res.Err != nil {
		err = res.Err
	}
	return at, res, err
}

// ProposeTo sends a command to one member, once. It fails unless that member leads and the state machine accepts the
// command. A starting node offers its address to each member in this way, to reach any node that claims to lead.
func (g *Group) ProposeTo(ctx context.Context, member fsm.NodeID, cmd controller.Command) error {
	c, err := proposeMethod.Send(ctx, g.conf.Router, member, rpc.ControllerGroup, Proposal{controller.Encode(cmd)})
	if err == nil && c.Result.Err != nil {
		return c.Result.Err
	}
	return err
}

// ProposeLocal commits a command if this node leads, and returns its index. It never forwards the command, so it suits
// a decision that only the leader may make. A rejection by the state machine is reported in the result.
func (g *Group) ProposeLocal(cmd controller.Command) (uint64, controller.Result, error) {
	if st := g.State(); st.Bootstrapped() {
		if err := feature.Check(cmd, st.Level()); err != nil {
			return 0, controller.Result{}, err
		}
	}
	return g.proposeEntry(g.ctx, g.conf.Router.Self(), controller.Encode(cmd))
}

// proposeEntry commits an entry as the leader, and returns its index and result. from is the node that has proposed the
// entry. That node waits to apply it, so it gets the entry at once even if it is a non-voter.
func (g *Group) proposeEntry(ctx context.Context, from fsm.NodeID, entry []byte) (uint64, controller.Result, error) {
	// In the log, an entry that cannot be decoded would stop every replica, and again at every restart.
	cmd, err := controller.Decode(entry)
	if err != nil {
		return 0, controller.Result{}, fsm.Errorf(fsm.Internal, "malformed or unknown controller command: %v", err)
	}

	var index uint64
	var out any
	err = g.hooks.Replicate(ctx, from, controller.Unwrap(cmd), func() (err error) {
		index, out, err = g.raft.Propose(entry)
		return err
	})
	if err != nil {
		return 0, controller.Result{}, err
	}
	res := out.(controller.Result)

	urgent := res.Changed && controller.Urgent(cmd)
	g.raft.Deliver(index, func(s raftgroup.Server) bool { return urgent || s.Replica.Node == from })
	return index, res, nil
}

func (g *Group) servePropose(ctx context.Context, from fsm.NodeID, _ uint32, p Proposal) (committed, error) {
	if !g.raft.Leads() {
		return committed{}, g.NotLeader()
	}

	// An AddMember without a join token is a member's announcement of its own address.
	cmd, _ := controller.Decode(p.Entry) // proposeEntry reports the error
	if add, ok := controller.Unwrap(cmd).(*controller.AddMember); ok && add.Token == "" {
		switch m := add.Member; {
		case m.ID != from:
			return committed{}, fsm.Errorf(fsm.Forbidden, "node %s cannot announce node %.80q", from, m.ID)
		case m.Level < feature.OldestPeer:
			return committed{}, feature.PeerTooOld(m.Name, m.Version)
		}
	}

	index, res, err := g.proposeEntry(ctx, from, p.Entry)
	if err != nil {
		return committed{}, err
	}
	return committed{g.Here(index), res}, nil
}
