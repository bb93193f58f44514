package raftgroup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// Leads reports whether this replica is in the leader state. It may have been deposed without knowing it; only a
// committed entry or ReadIndex proves that it still leads.
func (g *Group) Leads() bool { return g.raft.State() == raft.Leader }

// Leader returns the last known leader, or the zero value if there is none.
func (g *Group) Leader() fsm.Replica {
	_, id := g.raft.LeaderWithID()
	r, _ := fsm.ParseReplica(string(id))
	return r
}

// Term returns the current term.
func (g *Group) Term() uint64 { return g.raft.CurrentTerm() }

// LastContact returns the time of the last message from a leader, or zero if there was none. On
// the leader it returns the current time.
func (g *Group) LastContact() time.Time {
	if g.Leads() {
		return time.Now()
	}
	return g.raft.LastContact()
}

// SinceLeaderContact returns the time since the last message from a leader, or since Open if that
// is more recent.
func (g *Group) SinceLeaderContact() time.Duration {
	at := g.LastContact()
	if at.Before(g.openedAt) {
		at = g.openedAt
	}
	return time.Since(at)
}

// NotLeader returns a NotLeader error whose hint is the leader known to this replica.
func (g *Group) NotLeader() *fsm.Error {
	leader := g.Leader().Node
	if leader == g.conf.Replica.Node {
		leader = "" // it still leads, but is transferring leadership
	}
	return fsm.NotLeaderError(leader)
}

// Campaign starts an election on this replica and reports whether it did. The caller suspects that leader, which was
// elected in term, has failed. A wrong suspicion costs only a change of leader.
//
// Campaign does nothing unless the replica is a voter in the follower state that has not campaigned in its current
// term. The replica must also either still follow leader in term, or be in a later term that has no leader yet.
func (g *Group) Campaign(term uint64, leader fsm.Replica) bool {
	conf, err := g.Configuration()
	if err != nil {
		return false
	}

	// The suspicion may be out of date, and must not depose a leader that was elected since. But a later term does not
	// prove that there is a new leader: a candidate with a shorter log raises the term, and cannot win.
	self, in := conf.Has(g.conf.Replica)
	currentTerm := g.Term()
	follows := g.Leader()
	followsSuspect := currentTerm == term && follows == leader
	electionUndecided := currentTerm > term && follows.IsZero()
	if !followsSuspect && !electionUndecided {
		return false
	}

	// The election is started with TimeoutNow, which the library obeys without any check. On a non-voter
	// or on the leader itself, it would depose a healthy leader.
	if !in || !self.Voter || leader == g.conf.Replica || g.raft.State() != raft.Follower {
		return false
	}

	// One failure can be reported several times, also concurrently. A second election would abort the first.
	if last := g.campaignTerm.Load(); last >= currentTerm || !g.campaignTerm.CompareAndSwap(last, currentTerm) {
		return false
	}
	g.trans.campaign()
	return true
}

// LastOf asks another member for the last index of its log. After a leader has failed, the followers compare their logs
// in this way, so that the longest log campaigns first. The call has no effect on the member.
func (g *Group) LastOf(r fsm.Replica, timeout time.Duration) (uint64, error) {
	return g.trans.probe(raft.ServerAddress(r.String()), 0, timeout)
}

// campaignIfOnlyVoter starts an election immediately if this replica is the only voter. Otherwise
// a single-voter group would wait up to two heartbeat timeouts at startup.
func (g *Group) campaignIfOnlyVoter() {
	conf, err := g.Configuration()
	if err != nil {
		return
	}

	for _, s := range conf.Servers {
		isSelf := s.Replica == g.conf.Replica
		if s.Voter != isSelf { // another voter, or this replica is a non-voter
			return
		}
	}
	if len(conf.Servers) > 0 {
		g.running.Go(g.trans.campaign)
	}
}

// shortenFirstTimeout ends a replica's first wait for a leader after 0.25 to 0.75 heartbeat timeouts, where Raft would
// wait for 1 to 2. After a restart of all nodes there is no leader to wait for. If the group does have a leader, its
// followers reject this replica's pre-vote, so no election results.
func (g *Group) shortenFirstTimeout(ctx context.Context) {
	timeout := g.conf.Timing.Heartbeat
	if !delay.Sleep(ctx, timeout/4+rand.N(timeout/2)) {
		return
	}
	if !g.LastContact().IsZero() || g.Last() == 0 { // it has found a leader, or has no configuration yet
		return
	}

	// The library has no call that ends the wait, but a follower checks its last contact at once when its
	// timeout is lowered. So raise the timeouts by a nanosecond, and lower them again.
	conf := g.raft.ReloadableConfig()
	raised := conf
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++
	_ = g.raft.ReloadConfig(raised) // both are valid
	_ = g.raft.ReloadConfig(conf)
}

// transferDrainAppends is the number of appends after which the library has consumed a pending
// transfer signal with a probability of 99.9%.
const transferDrainAppends = 10

// TransferTo transfers leadership to r, which must be a voter that is caught up, and returns when the transfer has
// ended. It fails without an attempt if r is receiving a snapshot, or has not recovered from a failed transfer. Run one
// transfer at a time, and only to a live peer, or the library can block; see Wedged.
func (g *Group) TransferTo(r fsm.Replica) error {
	term := g.Term()
	name := r.String()

	// The library signals the peer's replication goroutine through a channel of capacity 1, which
	// competes with the next append in a select. While the signal of a failed transfer is still
	// there, a second transfer cannot send its own, and blocks forever if leadership is lost.
	peer := g.trans.progress.Peer(term, name)
	signalMayBePending := peer.TransferFailed && !peer.PendingSince.IsZero() &&
		peer.AppendsSinceTransfer < transferDrainAppends
	if peer.SendingSnapshot || signalMayBePending {
		return fmt.Errorf(
			"replica %s is receiving a snapshot or has not recovered from a failed leadership transfer", name,
		)
	}

	// The leader accepts no entries until the target has caught up, so appends must not be deferred.
	g.trans.deferral.suspended.Store(true)
	defer g.trans.deferral.suspended.Store(false)
	err := g.await(g.raft.LeadershipTransferToServer(raft.ServerID(name), raft.ServerAddress(name)))
	if err != nil {
		g.trans.progress.update(term, name, func(p *Peer) {
			p.TransferFailed = true
			p.AppendsSinceTransfer = 0
		})
	}
	return err
}

// Wedged reports whether an unfinished leadership transfer has blocked this leader's writes for
// two election timeouts (hashicorp/raft issue 696). To recover, close and reopen the group.
func (g *Group) Wedged() bool {
	since := g.wedgedSince.Load()
	return since != 0 && g.Leads() && time.Since(time.Unix(0, since)) > 2*g.conf.Timing.Election
}

// ConfirmWedged is like Wedged, but verifies a positive result by proposing a barrier. Wedged
// alone is also true after a failed transfer if nothing has been proposed since.
func (g *Group) ConfirmWedged() bool {
	if !g.Wedged() {
		return false
	}
	g.Propose(nil)
	return g.Wedged()
}

// watch reports leadership changes to Config.OnLeader, until ctx ends. Raft changes its state before it sends an
// observation, and drops an observation only if earlier observations are still queued. So watch, which rereads the
// state after each observation, always ends up with the current state.
func (g *Group) watch(ctx context.Context, seen <-chan raft.Observation) {
	defer g.running.Done()
	for led := uint64(0); ; {
		if leads := g.Leads(); g.leading.Load() != leads {
			if leads {
				led = g.Term()
				g.leaderStartIndex.Store(g.raft.LastIndex())
			}
			g.leading.Store(leads)
			g.leadershipChanged(leads)
			if !leads {
				g.reclaim(led)
			}
		}

		select {
		case <-ctx.Done():
			return
		case <-seen:
		}
	}
}

// leadershipChanged calls Config.OnElected and Config.OnLeader after this replica has gained or lost leadership. It
// runs on the goroutine of watch.
func (g *Group) leadershipChanged(leads bool) {
	g.wedgedSince.Store(0)

	// A follower derives the age of its state from the last append that it accepted, and a former leader has accepted
	// no append for as long as it led. It had every committed entry at its last contact with a quorum, so record that
	// contact as an append. Stale reads can then continue during the election.
	if !leads {
		if age, ok := g.sinceQuorumContact(); ok {
			sent := fsm.TimeOf(g.conf.Now().Add(-age))
			received := g.trans.now().Add(-age)
			g.trans.progress.recordAppend(g.Commit(), sent, received, g.Applied())
		}
	}

	// Raft does not say what started an election. An election that is won soon after a TimeoutNow from the previous
	// leader counts as a transfer.
	transferAt := g.trans.transferAt.Swap(nil)
	transferred := transferAt != nil && g.trans.now().Sub(*transferAt) <= transferTimeout
	if leads && g.conf.OnElected != nil {
		g.conf.OnElected(g.conf.ID, transferred)
	}

	if g.conf.OnLeader != nil {
		// The term and the state cannot be read together. Raft steps down before it enters a new term, so
		// if it leads between two equal readings of the term, it leads in that term.
		term := g.Term()
		if !g.Leads() || g.Term() != term {
			term = 0
		}
		g.conf.OnLeader(leads, term)
	}
}
