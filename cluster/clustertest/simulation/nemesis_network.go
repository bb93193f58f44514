package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// names returns the names of all machines that have run a node, in random order.
func (c *Cluster) names(rng *rand.Rand) (names []string) {
	for _, sn := range c.nodes {
		if sn.used.Load() {
			names = append(names, sn.name)
		}
	}
	rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names
}

// partitionNetwork cuts the links of a random shape for a while. A cut link either holds its messages, as after packet
// loss, or refuses connections. Only a link that is cut in both directions can refuse them.
func (c *Cluster) partitionNetwork(rng *rand.Rand) string {
	names := c.names(rng)
	s := shapes[rng.IntN(len(shapes))]
	if len(names) < s.least {
		return ""
	}

	links := s.links(names, rng)
	refused := rng.IntN(2) == 0
	set := func(on bool) {
		for _, l := range links {
			if refused && slices.Contains(links, [2]string{l[1], l[0]}) {
				c.net.refuse(l[0], l[1], on)
			} else {
				c.net.hold(l[0], l[1], on)
			}
		}
	}

	set(true)
	c.linger(rng, 500*time.Millisecond, 20*time.Second)
	set(false)

	effect := "messages are held"
	if refused {
		effect = "connections are refused"
	}
	return fmt.Sprintf("%s of %v; %s", s.name, names, effect)
}

// flap repeatedly isolates and reconnects a node.
func (c *Cluster) flap(rng *rand.Rand) string {
	name := c.names(rng)[0]
	times := 2 + rng.IntN(8)
	for range times {
		c.net.isolate(name, true)
		c.linger(rng, 100*time.Millisecond, 4*time.Second)
		c.net.isolate(name, false)
		c.linger(rng, 100*time.Millisecond, 3*time.Second)
	}
	return fmt.Sprintf("%s loses its network %d times", name, times)
}

// blackhole holds all traffic to and from a node.
func (c *Cluster) blackhole(rng *rand.Rand) string {
	name := c.names(rng)[0]
	c.net.silence(name, true)
	c.linger(rng, 500*time.Millisecond, 20*time.Second)
	c.net.silence(name, false)
	return name
}

// delayLinks gives the links of one node, or all links, a latency of up to 1.5 s. Each direction has its own latency.
func (c *Cluster) delayLinks(rng *rand.Rand) string {
	names := c.names(rng)
	links := between(names[:1], names[1:])
	if rng.IntN(2) == 0 {
		links = append(links, between(names[1:], names[1:])...)
	}

	most := Span(rng, 5*time.Millisecond, 1500*time.Millisecond)
	for _, l := range links {
		c.net.delay(l[0], l[1], time.Duration(rng.Int64N(int64(most))))
	}
	c.linger(rng, time.Second, 20*time.Second)
	for _, l := range links {
		c.net.delay(l[0], l[1], 0)
	}
	return fmt.Sprintf("%d links by up to %v", len(links), most)
}
