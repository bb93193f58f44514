package keygraph

import "cairn/cluster/hunt/offline/seal"

// MaxGates limits the AND and OR gates of a pack, each of which takes up to 150 bytes. A condition "k of n" needs
// about 2k(n-k+1). Conditions beyond the limit wait for the server.
const MaxGates = 10_000

// The constants of a circuit. They have no keys.
const (
	never seal.Node = iota
	always
)

// edge describes a seal.Lock.
type edge struct {
	output, first, second seal.Node
	code                  string // if second is zero; empty in a draft
}

// circuit is a monotone Boolean circuit. Equal subexpressions share their gates.
type circuit struct {
	edges      []edge
	gates      map[gate]seal.Node
	lists      map[list]*list
	thresholds map[threshold]seal.Node
}

type gate struct {
	and  bool
	a, b seal.Node
}

// list is an interned sequence of nodes. The empty one is nil.
type list struct {
	prefix *list
	last   seal.Node
	length int
}

type threshold struct {
	k  int
	of *list
}

func newCircuit() *circuit {
	return &circuit{gates: map[gate]seal.Node{}, lists: map[list]*list{}, thresholds: map[threshold]seal.Node{}}
}

// connect makes input sufficient for output. An output that needs nothing gets its key from the server.
func (c *circuit) connect(input, output seal.Node) {
	if input != never && input != always {
		c.edges = append(c.edges, edge{output: output, first: input, second: input})
	}
}

// connectBoth makes two inputs, which are not constants, together sufficient for output.
func (c *circuit) connectBoth(first, second, output seal.Node) {
	c.edges = append(c.edges, edge{output: output, first: first, second: second})
}

// connectWithCode makes input and a code together sufficient for output.
func (c *circuit) connectWithCode(input seal.Node, code string, output seal.Node) {
	c.edges = append(c.edges, edge{output: output, first: input, code: code})
}

func (c *circuit) and(a, b seal.Node) seal.Node {
	switch {
	case a == never || b == always || a == b:
		return a
	case b == never || a == always:
		return b
	}
	return c.gate(gate{true, a, b})
}

func (c *circuit) or(a, b seal.Node) seal.Node {
	switch {
	case a == always || b == never || a == b:
		return a
	case b == always || a == never:
		return b
	}
	return c.gate(gate{false, a, b})
}

func (c *circuit) gate(g gate) seal.Node {
	if output, ok := c.gates[g]; ok {
		return output
	}
	output := seal.Gate(len(c.gates))
	c.gates[g] = output
	if g.and {
		c.connectBoth(g.a, g.b, output)
	} else {
		c.connect(g.a, output)
		c.connect(g.b, output)
	}
	return output
}

func (c *circuit) append(prefix *list, n seal.Node) *list {
	l := list{prefix: prefix, last: n, length: prefix.len() + 1}
	if c.lists[l] == nil {
		c.lists[l] = &l
	}
	return c.lists[l]
}

func (l *list) len() int {
	if l == nil {
		return 0
	}
	return l.length
}

// atLeast returns a node that is true if k of the inputs are. It returns false if that exceeds MaxGates.
func (c *circuit) atLeast(k int, inputs ...seal.Node) (seal.Node, bool) {
	var l *list
	for _, n := range inputs {
		if n == always {
			k--
		} else if n != never {
			l = c.append(l, n)
		}
	}
	return c.threshold(k, l)
}

// threshold is atLeast for a list without constants: k of a list are true if k of its prefix are, or if k-1 are
// and so is the last.
func (c *circuit) threshold(k int, l *list) (seal.Node, bool) {
	switch {
	case k <= 0:
		return always, true
	case k > l.len():
		return never, true
	case l.length == 1:
		return l.last, true
	}
	if n, ok := c.thresholds[threshold{k, l}]; ok {
		return n, true
	}

	// One condition that needs too many gates is rejected before it uses up those of the others. Results can share
	// their gates, so their number needs a limit of its own.
	tooLarge := k*(l.length-k+1) > MaxGates/2
	exhausted := len(c.gates) >= MaxGates || len(c.thresholds) >= MaxGates
	if tooLarge || exhausted {
		return never, false
	}

	without, ok := c.threshold(k, l.prefix)
	if !ok {
		return never, false
	}
	with, ok := c.threshold(k-1, l.prefix)
	if !ok {
		return never, false
	}
	n := c.or(without, c.and(with, l.last))
	c.thresholds[threshold{k, l}] = n
	return n, true
}
