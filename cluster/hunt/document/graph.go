package document

import (
	"cmp"
	"container/heap"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// unlockGraph computes the earliest time at which a team can unlock each clue, by solving every
// clue as soon as it is unlocked.
//
// Each condition is a threshold gate, which opens when a given number of its inputs are open: "all" needs all of
// them, "any" needs one, and "solved" is the clue's own gate. A clue's gate needs the clue's condition, its round's
// and its route's. Gates never close, so opening them in the order of their times, as in Dijkstra's algorithm, visits
// each once.
//
// The first gates are those of the clues, in document order. References to unknown clues or rounds
// count as open, because they are reported separately. A spread route holds back only the finish
// clue, because any other station can be a team's first.
type unlockGraph struct {
	doc        *Document
	gates      []gate
	feeds      [][]int // the gates that each gate is an input of
	own        []int   // the gate of each clue's own condition
	index      map[fsm.ClueID]int
	roundClues map[string][]int // clues of a round

	scores, solves []int // the gates of MinScore and MinSolves, by rising need
}

// gate is a vertex of an unlockGraph.
type gate struct {
	need   int // how many inputs must be open
	inputs []int
	op     rules.CondOp    // for MinScore and MinSolves, need counts points or clues, and there are no inputs
	delay  time.Duration   // after the inputs are open
	date   fsm.Time        // before which the gate does not open
	route  message.Message // the name in messages of the route that the gate represents
}

// alwaysOpen stands for a condition without a gate.
const alwaysOpen = -1

func newUnlockGraph(d *Document) *unlockGraph {
	g := &unlockGraph{
		doc:        d,
		gates:      make([]gate, len(d.Clues)),
		own:        make([]int, len(d.Clues)),
		index:      make(map[fsm.ClueID]int, len(d.Clues)),
		roundClues: map[string][]int{},
	}
	for i := range d.Clues {
		clue := &d.Clues[i]
		if _, twice := g.index[clue.ID]; !twice {
			g.index[clue.ID] = i
		}
		g.roundClues[clue.Round] = append(g.roundClues[clue.Round], i)
	}

	for i := range d.Clues {
		g.own[i] = g.addCondition(&d.Clues[i].Unlock)
		g.require(i, g.own[i])
	}
	for i := range d.Rounds {
		if r := &d.Rounds[i]; r.ID != "" {
			round := g.addCondition(&r.Unlock)
			for _, clue := range g.roundClues[r.ID] {
				g.require(clue, round)
			}
			g.addRoute(r)
		}
	}
	g.addRoute(new(d.outsideRounds()))

	g.feeds = make([][]int, len(g.gates))
	for i, gate := range g.gates {
		for _, input := range gate.inputs {
			g.feeds[input] = append(g.feeds[input], i)
		}
	}

	byNeed := func(a, b int) int { return cmp.Compare(g.gates[a].need, g.gates[b].need) }
	slices.SortFunc(g.scores, byNeed)
	slices.SortFunc(g.solves, byNeed)
	return g
}

// add appends a gate and returns its index.
func (g *unlockGraph) add(added gate) int {
	g.gates = append(g.gates, added)
	return len(g.gates) - 1
}

// require adds an input that gate i needs.
func (g *unlockGraph) require(i, input int) {
	if input != alwaysOpen {
		g.gates[i].need++
		g.gates[i].inputs = append(g.gates[i].inputs, input)
	}
}

// addCondition creates the gate for a condition and returns its index.
func (g *unlockGraph) addCondition(c *Condition) int {
	clue, known := g.index[c.Clue]
	switch {
	case c.Op == rules.Always, c.Op.NamesClue() && !known:
		return alwaysOpen
	case c.Op == rules.Solved:
		return clue
	case c.Op.NamesClue():
		return g.add(gate{need: 1, inputs: []int{clue}, delay: c.Delay})
	case c.Op == rules.MinScore:
		g.scores = append(g.scores, len(g.gates))
		return g.add(gate{op: c.Op, need: c.K})
	case c.Op == rules.MinSolves:
		g.solves = append(g.solves, len(g.gates))
		return g.add(gate{op: c.Op, need: min(c.K, len(g.doc.Clues)-1)}) // a larger k is reported separately
	case c.Round != "":
		return g.add(gate{need: min(c.K, len(g.roundClues[c.Round])), inputs: g.roundClues[c.Round]})
	}

	// What remains combines a list of conditions, or has no inputs and only waits for a time.
	combined := gate{need: len(c.Of), delay: c.Delay, date: c.At}
	if c.Op == rules.Any {
		combined.need = min(1, combined.need)
	} else if c.Op == rules.AtLeast {
		combined.need = min(c.K, combined.need)
	}
	for i := range c.Of {
		if input := g.addCondition(&c.Of[i]); input == alwaysOpen {
			combined.need--
		} else {
			combined.inputs = append(combined.inputs, input)
		}
	}
	return g.add(combined)
}

// stations returns the clues of a round other than the finish clue.
func (g *unlockGraph) stations(r *Round) []int {
	return slices.DeleteFunc(slices.Clone(g.roundClues[r.ID]), func(i int) bool {
		return g.doc.Clues[i].ID == g.doc.FinishClue
	})
}

// addRoute makes each clue of a route wait for those before it; see rules.Route.
func (g *unlockGraph) addRoute(r *Round) {
	if r.Open <= 0 {
		return
	}

	name := message.New("the route of round %s", r.ID)
	if r.ID == "" {
		name = message.Plain("the hunt's route")
	}

	var passed []int // for each station so far, a gate that opens when it is solved or closed
	for position, clue := range g.stations(r) {
		if position >= r.Open && !r.Spread {
			g.require(clue, g.add(gate{need: position - r.Open + 1, inputs: passed, route: name}))
		}
		done := clue
		if closes := g.doc.Clues[clue].ClosesAt; closes != 0 {
			closed := g.add(gate{date: closes})
			done = g.add(gate{need: 1, inputs: []int{clue, closed}})
		}
		passed = append(passed, done)
	}

	if finish, ok := g.index[g.doc.FinishClue]; ok && g.doc.Clues[finish].Round == r.ID {
		g.require(finish, g.add(gate{need: len(passed), inputs: passed, route: name}))
	}
}

// scenario is what unlockGraph.traverse assumes.
type scenario struct {
	start   fsm.Time        // of the team
	undated bool            // every date has passed, so times are relative to the start
	stuck   map[string]bool // rounds whose clues the team does not solve
	keys    *keyBudget      // nil if clues cost nothing
	idle    bool            // the team gets past only the clues that need no effort, and leaves the others open
}

// reach is the result of unlockGraph.traverse.
type reach struct {
	opens  []fsm.Time // of each gate, or fsm.Never
	score  int64      // of all reachable clues
	solves int64
}

func (r *reach) isOpen(gate int) bool { return gate == alwaysOpen || r.opens[gate] != fsm.Never }

// traverse opens every gate that can open in the scenario, in the order of their times.
func (g *unlockGraph) traverse(s scenario) *reach {
	r := &reach{opens: slices.Repeat([]fsm.Time{fsm.Never}, len(g.gates))}
	var queue gateQueue
	schedule := func(i int, at fsm.Time) {
		at += fsm.Time(g.gates[i].delay.Microseconds())
		if !s.undated {
			at = max(at, g.gates[i].date)
		}
		heap.Push(&queue, gateAt{i, at})
	}
	// scheduleMet schedules the thresholds that a total meets, and returns the others.
	scheduleMet := func(gates []int, total int64, at fsm.Time) []int {
		for ; len(gates) > 0 && int64(g.gates[gates[0]].need) <= total; gates = gates[1:] {
			schedule(gates[0], at)
		}
		return gates
	}

	// Begin with the gates that need nothing. missing counts the inputs that each of the others still waits for.
	missing := make([]int, len(g.gates))
	for i, gate := range g.gates {
		missing[i] = gate.need
		if gate.need <= 0 && gate.op == rules.Always {
			schedule(i, s.start)
		}
	}
	scores := scheduleMet(g.scores, 0, s.start)
	solves := scheduleMet(g.solves, 0, s.start)

	for queue.Len() > 0 {
		next := heap.Pop(&queue).(gateAt)
		// A clue that the team cannot afford yet is scheduled again when it has gained enough keys.
		if s.keys != nil && !s.keys.open(next.gate, func(clue int) { schedule(clue, next.at) }) {
			continue
		}

		// An unlocked clue is solved at once, which may meet a threshold of score or solves.
		if next.gate < len(g.doc.Clues) {
			clue := &g.doc.Clues[next.gate]
			if s.stuck[clue.Round] {
				continue
			}
			if s.idle && !g.doc.passesIdle(clue) {
				r.opens[next.gate] = next.at
				continue
			}
			if !s.idle || clue.NeedsOnlyPress() { // a skip earns no points
				r.score += clue.Points
			}
			r.solves++
			scores = scheduleMet(scores, r.score, next.at)
			solves = scheduleMet(solves, r.solves, next.at)
		}

		r.opens[next.gate] = next.at
		for _, fed := range g.feeds[next.gate] {
			missing[fed]--
			if missing[fed] == 0 {
				schedule(fed, next.at)
			}
		}
	}
	return r
}

type gateAt struct {
	gate int
	at   fsm.Time
}

// gateQueue implements heap.Interface, earliest first.
type gateQueue []gateAt

func (q gateQueue) Len() int           { return len(q) }
func (q gateQueue) Less(i, j int) bool { return q[i].at < q[j].at }
func (q gateQueue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *gateQueue) Push(x any)        { *q = append(*q, x.(gateAt)) }

func (q *gateQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
