package placement

import "slices"

// placeLeaders chooses a preferred leader for every row and balances leaderships: first their
// counts, without a limit, then their rates, at most MaxMoving at once.
//
// While replicas are moving, counts are balanced by direct transfers only, because longer chains
// would be undone when the replicas arrive. Rates are still balanced, since a move can take
// minutes. A row that is being copied keeps its leader, because a new leader would restart the
// copy.
func (p *planner) placeLeaders(moving bool) {
	for i := range p.rows {
		p.chooseLeader(i)
	}
	h := &leaderHops{p: p}
	s := newSearch(p.leads, p.leadRate, p.takes, p.takes, h)
	if moving {
		s.depth = 1
	}
	for path := s.chain(); path != nil; path = s.chain() {
		if !p.transferAlong(h, path) {
			s.done[path[0]] = true
		}
	}
	h.freeOnly = moving
	p.exchange(&resource{
		count: p.leads, rate: p.leadRate, rows: p.recent, gives: p.takes, takes: p.takes,
		partners: h.partners, can: h.rows,
		move: func(i, _, b int) { p.setLeader(i, b); p.rows[i].rated = true },
	}, MaxMoving)
}

// chooseLeader gives a row an eligible preferred leader. It keeps the current one unless another
// is better.
func (p *planner) chooseLeader(i int) {
	r := &p.rows[i]
	if r.fixed {
		return
	}
	keeps := slices.Contains(r.set, r.leader)
	if len(r.set) < minVoters {
		if n := p.soleVoter(i); n != r.leader {
			p.setLeader(i, n)
		}
		return
	}
	stays := r.moving && r.reason == ""
	if keeps && (p.unfit(r.leader) == 0 || stays && !p.nodes[r.leader].Dead) {
		return
	}
	best := -1
	if keeps {
		best = r.leader
	}
	for _, n := range r.set {
		if stays && !p.votes(i, n) {
			continue
		}
		if best < 0 || p.leaderRank(i, n) < p.leaderRank(i, best) ||
			p.leaderRank(i, n) == p.leaderRank(i, best) && best != r.leader && p.leadsLess(n, best) {
			best = n
		}
	}
	if best < 0 {
		best = r.set[0]
	}
	if best != r.leader {
		p.setLeader(i, best)
	}
}

// unfit ranks a node for leadership: 0 eligible, 1 barred, 2 leaving, 3 dead.
func (p *planner) unfit(n int) int {
	switch node := &p.nodes[n]; {
	case node.Dead:
		return 3
	case node.Leaving:
		return 2
	case node.Barred:
		return 1
	}
	return 0
}

// leaderRank ranks node n as the leader of row i, lowest first: by eligibility, then by whether it
// already has the data.
func (p *planner) leaderRank(i, n int) int {
	rank := 2 * p.unfit(n)
	if slices.Contains(p.rows[i].fresh, n) {
		rank++
	}
	return rank
}

// leadsLess reports whether node a has a lower leadership load than node b.
func (p *planner) leadsLess(a, b int) bool {
	if p.leads[a] != p.leads[b] {
		return p.leads[a] < p.leads[b]
	}
	return p.leadRate[a] < p.leadRate[b]
}

// soleVoter returns the only voter of a row with one or two replicas. It keeps the current voter,
// unless the row is changing and that node is dead or leaving.
func (p *planner) soleVoter(i int) int {
	r := &p.rows[i]
	rank := func(n int) int {
		rank := 0
		for _, bad := range []bool{
			r.reason != "" && !p.alive[n], !p.votes(i, n), slices.Contains(r.fresh, n), p.unfit(n) > 0, n != r.leader,
		} {
			rank *= 2
			if bad {
				rank++
			}
		}
		return rank
	}
	best := r.set[0]
	for _, n := range r.set[1:] {
		if rank(n) < rank(best) || rank(n) == rank(best) && p.leadsLess(n, best) {
			best = n
		}
	}
	return best
}

// transferAlong transfers one leadership along each edge of a path. It does nothing and returns
// false if the path needs a row twice.
func (p *planner) transferAlong(h *leaderHops, path []int) bool {
	var rows []int
	for k, n := range path[1:] {
		i := p.best(h.rows(path[k], n), rows, n, p.recent, p.leadRate[path[k]]-p.leadRate[n], func(i int) bool {
			return slices.Contains(p.rows[i].fresh, n)
		})
		if i < 0 {
			return false
		}
		rows = append(rows, i)
	}
	for k, i := range rows {
		p.setLeader(i, path[k+1])
	}
	return true
}

// leaderHops is the graph of leadership transfers within rows of several voters.
type leaderHops struct {
	p        *planner
	freeOnly bool // exclude rows whose replicas this plan changes
}

// movable reports whether a row's leadership may move.
func (h *leaderHops) movable(r *row) bool { return r.settled() && (!h.freeOnly || r.free()) }

// rows returns the rows whose leadership can move from node n to node m.
func (h *leaderHops) rows(n, m int) []int {
	var out []int
	for _, i := range h.p.led[n] {
		if r := &h.p.rows[i]; h.movable(r) && slices.Contains(r.set, m) {
			out = append(out, i)
		}
	}
	return out
}

func (h *leaderHops) begin(func(int) bool) {}

func (h *leaderHops) from(n int, reach func(m int)) {
	for _, i := range h.p.led[n] {
		if r := &h.p.rows[i]; h.movable(r) {
			for _, m := range r.set {
				reach(m)
			}
		}
	}
}

// partners returns the nodes to which node a can transfer a leadership.
func (h *leaderHops) partners(a int) []int {
	out := []int{}
	h.from(a, func(m int) {
		if m != a && h.p.takes[m] {
			out = append(out, m)
		}
	})
	slices.Sort(out)
	return slices.Compact(out)
}
