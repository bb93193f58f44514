package document

import (
	"math/big"
	"slices"
)

// Keys are what teams unlock clues of their choice with.
type Keys struct {
	// The keys that each team begins with. An edit applies to all teams.
	Start int `field:"start" max:"MaxKeys"`
}

// HasKeyCosts reports whether any clue costs keys.
func (d *Document) HasKeyCosts() bool {
	return slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.KeyCost > 0 })
}

// KeyLoss returns how many keys fewer a team has after buying and solving the clue, or 0.
func (c *Clue) KeyLoss() int { return max(c.KeyCost-c.GivesKeys, 0) }

// checkKeyCosts reports the clues that no team can afford, but not those that only depend on them.
func (v *validator) checkKeyCosts(d *Document) {
	if v.stored || !d.HasKeyCosts() {
		return
	}
	if d.Offline != "" {
		v.problem("offline", "is not possible with clues that cost keys, because two phones without a signal "+
			"could spend the same key")
	}

	g := newUnlockGraph(d)
	b := &keyBudget{
		graph:     g,
		available: d.Keys.Start,
		required:  make([]big.Int, len(g.gates)),
		spent:     make([]int, len(d.Clues)),
	}
	g.traverse(scenario{keys: b})

	// The clues that are still waiting never became affordable.
	slices.Sort(b.waiting)
	const advice = "start teams with more keys, or let earlier clues give more"
	for _, i := range b.waiting {
		if left := b.available - b.spent[i]; left < 0 {
			v.problem(under(at("clues", i), "unlock"),
				"needs clues that no team can afford together: they use up %d keys of at most %d; %s",
				b.spent[i], b.available, advice)
		} else {
			v.problem(under(at("clues", i), "key_cost"),
				"no team can afford it: it costs %d, and a team has at most %d by then; %s",
				d.Clues[i].KeyCost, left, advice)
		}
	}
}

// keyBudget is an upper bound on the keys that a team has at each clue: the start, plus the gains of all clues
// that are reachable without it, minus the losses of those that it cannot do without. The best choice of purchases
// is NP-hard to find, so a condition that leaves a choice is taken to cost nothing.
type keyBudget struct {
	graph     *unlockGraph
	available int       // the start and the gains so far
	required  []big.Int // by gate: the set of clues that it cannot do without
	spent     []int     // by clue: the losses of that set
	waiting   []int     // clues whose conditions hold, but that are too expensive so far
}

// open reports whether a gate whose inputs are open can be paid for. If so, it calls retry for each waiting clue
// that becomes affordable.
func (b *keyBudget) open(i int, retry func(clue int)) bool {
	// Only a gate that needs all of its inputs leaves no choice, and so requires what they require.
	required := &b.required[i]
	if gate := &b.graph.gates[i]; gate.need == len(gate.inputs) {
		for _, input := range gate.inputs {
			required.Or(required, &b.required[input])
		}
	}
	clues := b.graph.doc.Clues
	if isClue := i < len(clues); !isClue {
		return true
	}

	b.spent[i] = 0
	for j := range required.BitLen() {
		b.spent[i] += int(required.Bit(j)) * clues[j].KeyLoss()
	}
	if !b.affords(i) {
		b.waiting = append(b.waiting, i)
		return false
	}

	required.SetBit(required, i, 1)
	b.available += max(clues[i].GivesKeys-clues[i].KeyCost, 0)
	for _, j := range b.waiting {
		if b.affords(j) {
			retry(j)
		}
	}
	b.waiting = slices.DeleteFunc(b.waiting, b.affords)
	return true
}

func (b *keyBudget) affords(clue int) bool {
	return b.spent[clue]+b.graph.doc.Clues[clue].KeyCost <= b.available
}
