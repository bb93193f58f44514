package placement

import "slices"

// repair replaces replicas on dead or removed nodes and fills the row to the desired size, without
// a concurrency limit. A replica that cannot be replaced stays as long as its node is a member.
func (p *planner) repair(i int) {
	r := &p.rows[i]
	if r.fixed {
		return
	}
	for k := 0; k < len(r.set); k++ {
		n := r.set[k]
		if !p.nodes[n].Dead && !p.stuck(i, n) {
			continue
		}
		reason := ReasonRepair
		if p.nodes[n].Leaving {
			reason = ReasonLeave
		}
		if p.redundant(r.set, n) {
			p.drop(i, n)
			p.touch(i, reason)
			k--
		} else if m := p.pick(i, n); m >= 0 {
			p.replace(i, n, m) // appends m to the set
			p.touch(i, reason)
			k--
		}
	}
	reason := ReasonJoin
	if r.gone > 0 {
		reason = ReasonRepair
	}
	for len(r.set) < p.want {
		m := p.pick(i, -1)
		if m < 0 {
			break
		}
		p.add(i, m)
		r.fresh = append(r.fresh, m)
		p.touch(i, reason)
	}
	switch {
	case len(r.set) == 0:
		r.fixed = true // all its nodes were removed and no other is available
	case r.gone > 0:
		p.touch(i, reason)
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
	return stay >= p.want
}

// leave moves one replica of a row off a live node that is leaving. If the row has more replicas
// than desired and a usable one remains, it drops the replica instead.
func (p *planner) leave(i int) {
	r := &p.rows[i]
	if p.moving >= MaxLeaving || !r.free() {
		return
	}
	from := -1
	usable := false
	for _, n := range r.set {
		if p.alive[n] {
			usable = true
		} else if !p.nodes[n].Dead && (from < 0 || from == r.leader) {
			from = n
		}
	}
	switch {
	case from < 0:
	case len(r.set) > p.want && usable:
		p.drop(i, from)
		p.touch(i, ReasonLeave)
	default:
		if m := p.pick(i, from); m >= 0 {
			p.replace(i, from, m)
			p.touch(i, ReasonLeave)
		}
	}
}

// pick returns the best usable node with free space for a new replica of row i, replacing the one
// on node n (-1 for none). It prefers, in order, the least used zone, a node that is not barred, fewer
// replicas, a CPU that is not hot, and a lower rate. Ties are broken deterministically. It returns
// -1 if there is no candidate.
func (p *planner) pick(i, n int) int {
	set := p.rows[i].set
	best := -1
	bestOverlap := 0
	for m := range p.nodes {
		if !p.alive[m] || p.nodes[m].Full || slices.Contains(set, m) {
			continue
		}
		overlap := p.zoneOverlap(set, n, p.zone[m])
		if best < 0 || overlap < bestOverlap || overlap == bestOverlap && p.betterTarget(i, m, best) {
			best = m
			bestOverlap = overlap
		}
	}
	return best
}

// betterTarget reports whether node a is better than node b for a replica of row i.
func (p *planner) betterTarget(i, a, b int) bool {
	switch {
	case p.takes[a] != p.takes[b]:
		return p.takes[a]
	case p.count[a] != p.count[b]:
		return p.count[a] < p.count[b]
	case (p.busy[a] > HotCPU) != (p.busy[b] > HotCPU):
		return p.busy[b] > HotCPU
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

// usableOverlap is the weight of a usable replica in zoneOverlap. One that is dead or leaving weighs 1.
const usableOverlap = 4

// zoneOverlap weighs the replicas of set in zone z, other than the one on node n.
func (p *planner) zoneOverlap(set []int, n, z int) int {
	overlap := 0
	for _, o := range set {
		switch {
		case o == n || p.zone[o] != z:
		case p.alive[o]:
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
		if len(r.set) <= p.want || !r.free() || p.moving >= MaxMoving {
			continue
		}
		if slices.ContainsFunc(r.set, func(n int) bool { return !p.alive[n] }) {
			continue // repair or leave removes that one first
		}
		p.drop(i, p.spare(r, 0))
		p.touch(i, ReasonBalance)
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
		n := p.spare(r, usableOverlap)
		if !r.free() || n < 0 {
			continue
		}
		limit := p.zoneOverlap(r.set, n, p.zone[n]) - usableOverlap
		better := func(z int) bool { return p.zoneOverlap(r.set, n, z) <= limit }
		if !slices.ContainsFunc(p.zones, better) { // saves the search of all nodes
			continue
		}
		if m := p.pick(i, n); m >= 0 && better(p.zone[m]) {
			p.replace(i, n, m)
			p.touch(i, ReasonZone)
		}
	}
}

// spare returns the usable node that a row needs least, or -1. It prefers the highest zoneOverlap,
// which must reach minOverlap, then the most replicas, then a follower.
func (p *planner) spare(r *row, minOverlap int) int {
	best := -1
	bestOverlap := 0
	for _, n := range r.set {
		overlap := p.zoneOverlap(r.set, n, p.zone[n])
		if !p.alive[n] || overlap < minOverlap {
			continue
		}
		if best < 0 || overlap > bestOverlap || overlap == bestOverlap && (p.count[n] > p.count[best] ||
			p.count[n] == p.count[best] && best == r.leader) {
			best = n
			bestOverlap = overlap
		}
	}
	return best
}
