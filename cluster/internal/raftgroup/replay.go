package raftgroup

// ApplyLag returns the number of entries that this replica knows to be committed but has not applied yet. On a
// follower, ok is false until a leader has sent its commit index.
func (g *Group) ApplyLag() (entries uint64, ok bool) {
	if g.Leads() {
		commit := g.Commit() // read first, so that a pause between the readings does not look like lag
		return commit - min(g.effectiveApplied(), commit), true
	}
	return g.trans.progress.applyLag(g.effectiveApplied())
}

// Replayed reports whether this replica has applied the log that it had at Open. It then stays true.
//
// ApplyLag does not show that. Raft forgets its commit index in a restart, so after a restart of all members, none of
// them lags until a new leader has committed an entry.
func (g *Group) Replayed() bool {
	if g.replayed.Load() {
		return true
	}

	// A new leader may have replaced the uncommitted end of that log with fewer entries. An entry of a later term
	// follows everything that can still be committed of the old log.
	applied := g.effectiveApplied()
	if applied < g.lastAtOpen && g.termAt(applied) <= g.lastTermAtOpen {
		return false
	}
	g.replayed.Store(true)
	return true
}

// Replaying reports whether this replica has not Replayed its log, but is able to: it knows a leader, or has committed
// entries left to apply. A replica whose group has no quorum only waits, possibly for good, and is not replaying.
func (g *Group) Replaying() bool {
	return !g.Replayed() && (!g.Leader().IsZero() || g.effectiveApplied() < g.Commit())
}
