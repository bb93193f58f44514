package placement

import "slices"

// repair replaces replicas on dead or removed nodes and fills the row to the desired size, without
// a concurrency limit. A replica that cannot be replaced stays as long as its node is a member.
func (p *planner) repair(i int) {
	r := &p.rows[i]
	if r.fixed {
		return
	}

	// Replace the replicas that are lost or can never be created. Both drop and replace remove the element
	// at k, so the same position is examined again.
	for k := 0; k < len(r.replicas); k++ {
		n := r.replicas[k]
		if !p.nodes[n].Dead && !p.stuck(i, n) {
			continue
		}

		reason := ReasonRepair
		if p.nodes[n].Leaving {
			reason = ReasonLeave
		}
		if p.redundant(r.replicas, n) {
			p.drop(i, n)
			p.markChanged(i, reason)
			k--
		} else if m := p.pickNode(i, n); m >= 0 {
			p.replace(i, n, m) // appends m to r.replicas
			p.markChanged(i, reason)
			k--
		}
	}

	// Fill the row. It is short if replicas were on nodes that are no longer members, or if the desired
	// size has grown.
	reason := ReasonJoin
	if r.gone > 0 {
		reason = ReasonRepair
	}
	for len(r.replicas) < p.rowSize {
		m := p.pickNode(i, -1)
		if m < 0 {
			break
		}
		p.add(i, m)
		r.added = append(r.added, m)
		p.markChanged(i, reason)
	}

	switch {
	case len(r.replicas) == 0:
		r.fixed = true // all its nodes were removed and no other is available
	case r.gone > 0:
		p.markChanged(i, reason) // the row changes even if no node could replace those replicas
	}
}

// stuck reports whether row i is waiting to create a replica on node n, whose disk is full.
func (p *planner) stuck(i, n int) bool {
	return p.nodes[n].Full && i < len(p.view.Missing) && slices.Contains(p.view.Missing[i], p.nodes[n].ID)
}

// redundant reports whether a row has enough replicas without the one on node n, not counting
// leaving nodes.
func (p *planner) redundant(set []int, n int) bool {
	stay := 0
	for _, m := range set {
		if m != n && !p.nodes[m].Leaving {
			stay++
		}
	}
	return stay >= p.rowSize
}

// leave moves one replica of a row off a live node that is leaving. If the row has more replicas
// than desired and a usable one remains, it drops the replica instead.
func (p *planner) leave(i int) {
	r := &p.rows[i]
	if p.moving >= MaxLeaving || !r.free() {
		return
	}

	// Find a replica on a live node that is leaving. The leader's goes last.
	from := -1
	hasUsable := false
	for _, n := range r.replicas {
		if p.usable[n] {
			hasUsable = true
		} else if !p.nodes[n].Dead && (from < 0 || from == r.leader) {
			from = n
		}
	}

	switch {
	case from < 0:
	case len(r.replicas) > p.rowSize && hasUsable:
		p.drop(i, from)
		p.markChanged(i, ReasonLeave)
	default:
		if m := p.pickNode(i, from); m >= 0 {
			p.replace(i, from, m)
			p.markChanged(i, ReasonLeave)
		}
	}
}

// pickNode returns the best usable node with free space for a new replica of row i, replacing the one
// on node n (-1 for none). It prefers, in order, the least used zone, a node that is not barred, fewer
// replicas, a CPU that is not hot, and a lower rate. Ties are broken deterministically. It returns
// -1 if there is no candidate.
func (p *planner) pickNode(i, n int) int {
	set := p.rows[i].replicas
	best := -1
	bestOverlap := 0
	for m := range p.nodes {
		if !p.usable[m] || p.nodes[m].Full || slices.Contains(set, m) {
			continue
		}

		overlap := p.zoneOverlap(set, n, p.zone[m])
		if best < 0 || overlap < bestOverlap || (overlap == bestOverlap && p.betterTarget(i, m, best)) {
			best = m
			bestOverlap = overlap
		}
	}
	return best
}

// betterTarget reports whether node a is better than node b for a replica of row i.
func (p *planner) betterTarget(i, a, b int) bool {
	switch {
	case p.eligible[a] != p.eligible[b]:
		return p.eligible[a]
	case p.count[a] != p.count[b]:
		return p.count[a] < p.count[b]
	case (p.relativeCPU[a] > HotCPU) != (p.relativeCPU[b] > HotCPU):
		return p.relativeCPU[b] > HotCPU
	case p.rate[a] != p.rate[b]:
		return p.rate[a] < p.rate[b]
	}
	return scatter(i, a) < scatter(i, b)
}

// scatter is a tie-breaker that differs by row. It spreads a node's rows over many peers, which
// then share the recovery work if the node fails.
func scatter(i, n int) uint64 {
	x := uint64(i)*0x9e3779b97f4a7c15 + uint64(n)*0xc2b2ae3d27d4eb4f
	x = (x ^ x>>29) * 0xbf58476d1ce4e5b9
	return x ^ x>>32
}

// usableOverlap is the weight of a usable replica in zoneOverlap. One that is dead or leaving weighs 1:
// it is about to go, so it decides only between zones with equally many usable replicas.
const usableOverlap = 4

// zoneOverlap measures how much of a row is in zone z: the total weight of the replicas of set there,
// other than the one on node n. The lower it is, the better z suits the replica on n.
func (p *planner) zoneOverlap(set []int, n, z int) int {
	overlap := 0
	for _, o := range set {
		switch {
		case o == n || p.zone[o] != z:
		case p.usable[o]:
			overlap += usableOverlap
		default:
			overlap++
		}
	}
	return overlap
}

// trim removes one replica from each row that has too many, within MaxMoving.
func (p *planner) trim() {
	for i := range p.rows {
		r := &p.rows[i]
		if len(r.replicas) <= p.rowSize || !r.free() || p.moving >= MaxMoving {
			continue
		}
		if slices.ContainsFunc(r.replicas, func(n int) bool { return !p.usable[n] }) {
			continue // repair or leave removes that one first
		}
		p.drop(i, p.leastNeeded(r, 0))
		p.markChanged(i, ReasonBalance)
	}
}

// spread moves one replica of each row to a zone that has at least two fewer, within MaxMoving. Covering
// all zones is not enough: three of five replicas in one zone would be a majority.
func (p *planner) spread() {
	for i := range p.rows {
		r := &p.rows[i]
		if p.moving >= MaxMoving || len(p.zones) < 2 {
			return
		}

		// Only a replica that shares its zone with another usable one is worth moving.
		n := p.leastNeeded(r, usableOverlap)
		if !r.free() || n < 0 {
			continue
		}

		// The new zone must have one usable replica fewer than the old zone keeps. Otherwise the two would
		// just swap their counts, and the next plan would move the replica back.
		limit := p.zoneOverlap(r.replicas, n, p.zone[n]) - usableOverlap
		better := func(z int) bool { return p.zoneOverlap(r.replicas, n, z) <= limit }
		if !slices.ContainsFunc(p.zones, better) { // saves the search of all nodes
			continue
		}
		if m := p.pickNode(i, n); m >= 0 && better(p.zone[m]) {
			p.replace(i, n, m)
			p.markChanged(i, ReasonZone)
		}
	}
}

// leastNeeded returns the usable node that a row needs least, or -1. It prefers the highest zoneOverlap,
// which must reach minOverlap, then the most replicas, then a follower.
func (p *planner) leastNeeded(r *row, minOverlap int) int {
	best := -1
	bestOverlap := 0
	for _, n := range r.replicas {
		overlap := p.zoneOverlap(r.replicas, n, p.zone[n])
		if !p.usable[n] || overlap < minOverlap {
			continue
		}

		better := best < 0 || overlap > bestOverlap
		if !better && overlap == bestOverlap {
			better = p.count[n] > p.count[best] || (p.count[n] == p.count[best] && best == r.leader)
		}
		if better {
			best = n
			bestOverlap = overlap
		}
	}
	return best
}
