package simulation

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// Hold blocks the traffic from one node to another until RepairNetwork, without closing connections.
func (c *Cluster) Hold(from, to int) { c.net.hold(c.nodes[from].name, c.nodes[to].name, true) }

// RepairNetwork ends all network faults, and delivers the traffic that was held.
func (c *Cluster) RepairNetwork() { c.net.repair() }

// kill disconnects a process at this instant, so that nothing which it writes later is delivered. After a crash, its
// connections are reset. After a power loss, its connections and all new dials hang until the node listens again.
func (m *memNet) kill(name string, power bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.killed[name] = true
	if power {
		m.poweredOff[name] = true
	} else if l := m.listeners[name]; l != nil {
		l.Close()
	}
	for e := range m.ends {
		if e.from != name && e.to != name {
			continue
		}
		e.died.Do(func() { close(e.dead) })
		if !power && e.from == name {
			e.Conn.Close()
		}
	}
}

// hold blocks or releases the traffic from one node to another, as total packet loss does for TCP.
func (m *memNet) hold(from, to string, on bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held[[2]string{from, to}] = on
	m.wake()
}

// delay sets the latency from one node to another.
func (m *memNet) delay(from, to string, by time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.linkDelay[[2]string{from, to}] = by
}

// addJitter gives each link a random latency of up to most, until the given time.
func (m *memNet) addJitter(rng *rand.Rand, most time.Duration, until time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.jitter, m.jitterEnds = map[[2]string]time.Duration{}, until
	names := slices.Sorted(maps.Keys(m.listeners))
	for _, link := range between(names, names) {
		m.jitter[link] = time.Duration(rng.Int64N(int64(most)))
	}
}

// refuse closes the connections between two nodes and refuses new connections, or stops refusing them.
func (m *memNet) refuse(a, b string, on bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cut[[2]string{a, b}], m.cut[[2]string{b, a}] = on, on
	for e := range m.ends {
		if on && ((e.from == a && e.to == b) || (e.from == b && e.to == a)) {
			e.Close()
		}
	}
}

// shut closes and refuses a node's inbound connections, like a firewall, or stops doing so. Its
// outbound connections still work.
func (m *memNet) shut(name string, on bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for other := range m.listeners {
		m.cut[[2]string{other, name}] = on && other != name
	}
	for e := range m.ends {
		if on && e.dialed && e.to == name {
			e.Close()
		}
	}
}

// repair ends all network faults. Nodes without power stay unreachable.
func (m *memNet) repair() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.cut)
	clear(m.nodeDelay)
	clear(m.linkDelay)
	m.jitterEnds = time.Time{}
	clear(m.silenced)
	clear(m.held)
	m.wake()
}

// shape is a topology of a network partition.
type shape struct {
	name  string
	least int // minimum number of nodes
	links func(nodes []string, rng *rand.Rand) [][2]string
}

// shapes lists the partition topologies. Each returns the links to cut, given the nodes in random
// order.
var shapes = []shape{
	{"isolate one", 2, func(nodes []string, _ *rand.Rand) [][2]string { return between(nodes[:1], nodes[1:]) }},
	{"halves", 3, func(nodes []string, _ *rand.Rand) [][2]string {
		return between(nodes[:len(nodes)/2], nodes[len(nodes)/2:])
	}},
	{
		"majority and minority", 5,
		func(nodes []string, _ *rand.Rand) [][2]string { return between(nodes[:2], nodes[2:]) },
	},
	{"block inbound of one", 2, func(nodes []string, _ *rand.Rand) [][2]string { return oneWay(nodes[1:], nodes[:1]) }},
	{
		"block outbound of one", 2,
		func(nodes []string, _ *rand.Rand) [][2]string { return oneWay(nodes[:1], nodes[1:]) },
	},
	{"one link, one way", 2, func(nodes []string, _ *rand.Rand) [][2]string { return oneWay(nodes[:1], nodes[1:2]) }},
	{"bridge", 3, func(nodes []string, _ *rand.Rand) [][2]string {
		half := (len(nodes) - 1) / 2
		return between(nodes[1:1+half], nodes[1+half:]) // nodes[0] reaches both halves
	}},
	{"majority ring", 5, func(nodes []string, _ *rand.Rand) (links [][2]string) {
		for i, a := range nodes { // each node reaches only its two neighbors
			for j, b := range nodes {
				if d := (j - i + len(nodes)) % len(nodes); d > 1 && d < len(nodes)-1 {
					links = append(links, [2]string{a, b})
				}
			}
		}
		return links
	}},
	{"random links", 3, func(nodes []string, rng *rand.Rand) (links [][2]string) {
		for _, link := range append(between(nodes[:1], nodes[1:]), between(nodes[1:2], nodes[2:])...) {
			if rng.IntN(2) == 0 {
				links = append(links, link)
			}
		}
		return links
	}},
}

// oneWay returns the links from each node of from to each node of to.
func oneWay(from, to []string) (links [][2]string) {
	for _, a := range from {
		for _, b := range to {
			links = append(links, [2]string{a, b})
		}
	}
	return links
}

// between returns the links between two sets of nodes, in both directions.
func between(some, others []string) [][2]string {
	return append(oneWay(some, others), oneWay(others, some)...)
}
