// Package keygraph turns a hunt's rules into the graph of keys that protects its packs, and reports which clues
// can be played without a connection. See ../DESIGN.md.
package keygraph

import (
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Graph is the key graph of one version of a hunt. It is immutable and safe for concurrent use.
type Graph struct {
	doc   *document.Document
	rules *rules.Hunt
	index map[fsm.ClueID]int
}

// New returns the graph of a valid document. A code that has yet to be generated counts as generated. A hunt
// without offline play is treated as sealed.
func New(doc *document.Document) *Graph {
	g := &Graph{doc: doc, rules: doc.Compile(rules.Open), index: make(map[fsm.ClueID]int, len(doc.Clues))}
	for i := range doc.Clues {
		g.index[doc.Clues[i].ID] = i
	}
	return g
}

// answerCode returns the generated code that is answer j of clue i, or why the answer can protect nothing.
func (g *Graph) answerCode(i, j int) (string, Obstacle) {
	c := &g.doc.Clues[i]
	a := &c.Answers[j]
	hidden := c.Location != nil && c.Location.RequiredWithinM != 0 && c.Location.Show != document.ShowExact
	switch {
	case a.Kind.Judged() || a.Kind == answer.Staff:
		return "", Staff
	case a.Kind != answer.Code:
		return "", Guessable
	case hidden && !g.rules.OfflineAll:
		return "", HiddenPlace
	case a.Station != "":
		return generatedCode(g.doc.Station(a.Station).Code)
	}
	return generatedCode(a.Value)
}

// arrivalCode is answerCode for the arrival at a clue that needs one.
func (g *Graph) arrivalCode(i int) (string, Obstacle) {
	s := g.doc.Station(g.doc.Clues[i].ArrivalStation())
	if s == nil {
		return "", CheckIn
	}
	return generatedCode(s.Code)
}

func generatedCode(code string) (string, Obstacle) {
	if code != "" && !answer.IsGenerated(code) {
		return "", ChosenCode
	}
	return answer.CodeKey(code), None
}

// SealsAnswer reports whether answer j of clue i is a generated code that opens seal.Answer(i, j). A pack must have
// such a code in no other section.
func (g *Graph) SealsAnswer(i, j int) bool {
	_, obstacle := g.answerCode(i, j)
	return obstacle == None
}

// SealsArrival is SealsAnswer for seal.Arrival(i).
func (g *Graph) SealsArrival(i int) bool {
	_, obstacle := g.arrivalCode(i)
	return obstacle == None
}

// Continues reports whether wrong answers to clue i can unlock what follows it.
func (g *Graph) Continues(i int) bool { return g.rules.Clues[i].Continues }

// Codes returns the sorted arguments of seal.DeriveCode that packs need.
func (g *Graph) Codes() []string {
	var codes []string
	for i := range g.doc.Clues {
		code, _ := g.arrivalCode(i)
		codes = append(codes, code)
		for j := range g.doc.Clues[i].Answers {
			code, _ := g.answerCode(i, j)
			codes = append(codes, code)
		}
	}
	codes = slices.DeleteFunc(codes, func(code string) bool { return code == "" })
	slices.Sort(codes)
	return slices.Compact(codes)
}

// includedClues reports for each clue whether a division has it. A team without a declared division has the clues that
// all divisions have.
func (g *Graph) includedClues(division string) []bool {
	divisions := g.rules.Divisions
	if i := slices.IndexFunc(divisions, func(d rules.Division) bool { return d.ID == division }); i >= 0 {
		divisions = divisions[i : i+1]
	}

	included := make([]bool, len(g.rules.Clues))
	for i := range included {
		round := g.rules.Clues[i].Round
		included[i] = !slices.ContainsFunc(divisions, func(d rules.Division) bool { return !d.HasRound(round) })
	}
	return included
}

// stop is a clue's position on a team's route.
type stop struct {
	earlier []int // the clues before it
	needed  int   // how many of them the team must have passed
}

// stops returns the position of each clue of a view.Team.Route, by the clue's index.
func (g *Graph) stops(route []fsm.ClueID) map[int]stop {
	open := map[string]int{}
	for _, r := range g.rules.Routes {
		open[r.Round] = r.Open
	}

	stops := map[int]stop{}
	earlier := map[string][]int{}
	for _, id := range route {
		i, ok := g.index[id]
		if !ok {
			continue
		}

		// A route has open[round] stops open at a time, so a team may leave that many minus one of the earlier stops
		// for later. The finish needs all of them.
		round := g.rules.Clues[i].Round
		s := stop{earlier: earlier[round], needed: len(earlier[round])}
		if id != g.rules.FinishClue {
			s.needed -= open[round] - 1
		}
		stops[i] = s
		earlier[round] = append(s.earlier, i)
	}
	return stops
}

// route returns the route of a round, or nil.
func (g *Graph) route(round string) *rules.Route {
	if i := slices.IndexFunc(g.rules.Routes, func(r rules.Route) bool { return r.Round == round }); i >= 0 {
		return &g.rules.Routes[i]
	}
	return nil
}

// listedRoute returns the view.Team.Route of a team that follows the document's order.
func (g *Graph) listedRoute() []fsm.ClueID {
	var route, finish []fsm.ClueID
	for i := range g.rules.Clues {
		switch c := &g.rules.Clues[i]; {
		case g.route(c.Round) == nil:
		case c.ID == g.rules.FinishClue:
			finish = append(finish, c.ID)
		default:
			route = append(route, c.ID)
		}
	}
	return append(route, finish...)
}

// builder makes the circuit of one team.
type builder struct {
	*Graph
	*circuit
	allDone    *list
	initial    []seal.Node  // the clues that are unlocked at the start
	clue       int          // the one being added
	tooComplex map[int]bool // the clues that exceeded MaxGates
}

// buildUndivided returns the circuit of a team that has every clue.
func (g *Graph) buildUndivided(route []fsm.ClueID) *builder {
	return g.build(slices.Repeat([]bool{true}, len(g.rules.Clues)), route)
}

// build returns the circuit of a team that has the included clues, and follows route.
func (g *Graph) build(included []bool, route []fsm.ClueID) *builder {
	b := &builder{Graph: g, circuit: newCircuit(), tooComplex: map[int]bool{}}
	for i := range included {
		b.allDone = b.append(b.allDone, seal.Done(i))
	}

	stops := g.stops(route)
	ending := always
	for i := range included {
		b.clue = i
		b.addTask(i)
		b.addSolve(i)
		if !included[i] {
			continue
		}
		b.addUnlock(i, stops)

		// Without a finish clue, the ending needs every clue to be done, or to have ended by time.
		if g.rules.FinishClue == "" {
			c := &g.rules.Clues[i]
			mayEndUnsolved := c.Limit != 0 || c.ClosesAt != 0
			ending = b.and(ending, b.or(seal.Done(i), b.unprotectedIf(mayEndUnsolved, seal.Unlocked(i))))
		}
	}

	if finish, ok := g.index[g.rules.FinishClue]; ok {
		ending = b.or(seal.Solved(finish), b.unprotectedIf(g.rules.Clues[finish].Continues, seal.Task(finish)))
	}
	b.connect(ending, seal.Ending)
	b.connect(b.unprotected(seal.Start), seal.Intro)
	return b
}

// unprotected stands for a step after n that needs no generated code. Only the server can take it in a sealed hunt.
func (b *builder) unprotected(n seal.Node) seal.Node { return b.unprotectedIf(true, n) }

func (b *builder) unprotectedIf(possible bool, n seal.Node) seal.Node {
	if possible && b.rules.OfflineAll {
		return n
	}
	return never
}

// limited takes the results of atLeast or threshold. A condition that exceeds MaxGates marks the current clue, and
// becomes an unprotected step.
func (b *builder) limited(n seal.Node, fits bool) seal.Node {
	if fits {
		return n
	}
	b.tooComplex[b.clue] = true
	return b.unprotected(always)
}

// addUnlock adds the edges that lead to seal.Unlocked(i): the clue's condition, and its position on the route.
func (b *builder) addUnlock(i int, stops map[int]stop) {
	c := &b.rules.Clues[i]
	n := b.condition(&c.Unlock)

	if s, ok := stops[i]; ok {
		passed := make([]seal.Node, len(s.earlier))
		for j, earlier := range s.earlier {
			passed[j] = seal.Passed(earlier)
		}
		n = b.and(n, b.limited(b.atLeast(s.needed, passed...)))

		// A stop is passed once it is done, or has closed.
		b.connect(seal.Done(i), seal.Passed(i))
		b.connect(b.unprotectedIf(c.ClosesAt != 0, seal.Start), seal.Passed(i))
	} else if b.route(c.Round) != nil {
		n = never // the team's route is of another version
	}

	// A clue without a condition is unlocked by the start. In a sealed hunt, its key comes with the checkpoint.
	if n == always {
		b.initial = append(b.initial, seal.Unlocked(i))
		n = b.unprotected(seal.Start)
	}
	b.connect(n, seal.Unlocked(i))
}

// condition returns the node that is true if c is.
func (b *builder) condition(c *rules.Cond) seal.Node {
	switch c.Op {
	case rules.Always, rules.All, rules.Any, rules.AtLeast:
		inputs := make([]seal.Node, len(c.Of))
		for i := range c.Of {
			inputs[i] = b.condition(&c.Of[i])
		}
		return b.limited(b.atLeast(c.Required(), inputs...))
	case rules.Solved:
		return seal.Done(int(c.Clue))
	case rules.MinSolves:
		return b.limited(b.threshold(c.K, b.allDone))
	case rules.SinceSolve:
		return b.unprotected(seal.Done(int(c.Clue)))
	case rules.SinceUnlock:
		return b.unprotected(seal.Unlocked(int(c.Clue)))
	}
	return b.unprotected(always)
}

// addTask adds the edges from seal.Unlocked(i) to seal.Task(i), through the arrival if the clue has one.
func (b *builder) addTask(i int) {
	switch code, obstacle := b.arrivalCode(i); {
	case b.doc.Clues[i].Arrive == nil:
		b.connect(seal.Unlocked(i), seal.Task(i))
	case obstacle == None:
		b.connectWithCode(seal.Unlocked(i), code, seal.Arrival(i))
		b.connect(seal.Arrival(i), seal.Task(i))

		// A team may have arrived before an edit or an adjustment locked the clue again. It needs no second scan.
		b.connectBoth(seal.Unlocked(i), seal.Visited(i), seal.Task(i))
	default:
		b.connect(b.unprotected(seal.Unlocked(i)), seal.Task(i))
	}
}

// parts returns the answers of each part of a clue, and how many parts solve it. It has at least one.
func (g *Graph) parts(i int) (parts []answer.Part, needed int) {
	answers := g.doc.Clues[i].Answers
	if needed := g.rules.Clues[i].Parts.Needed; needed > 0 {
		return answer.Parts(answers), int(needed)
	}
	var whole answer.Part
	for j := range answers {
		whole.Answers = append(whole.Answers, j)
	}
	return []answer.Part{whole}, 1
}

// addSolve adds the edges from seal.Task(i) over the clue's answers and parts to seal.Solved(i) and seal.Done(i).
func (b *builder) addSolve(i int) {
	parts, needed := b.parts(i)
	found := make([]seal.Node, len(parts))
	for p, part := range parts {
		found[p] = seal.Part(i, p)
		var guessable bool
		for _, j := range part.Answers {
			if code, obstacle := b.answerCode(i, j); obstacle == None {
				b.connectWithCode(seal.Task(i), code, seal.Answer(i, j))
				b.connect(seal.Answer(i, j), found[p])
			} else if b.Judges(i, j) {
				guessable = true
			}
			if b.doc.Clues[i].Answers[j].Kind.Judged() { // a route does not wait for the judge
				b.connect(b.unprotected(seal.Task(i)), seal.Passed(i))
			}
		}
		b.connect(b.unprotectedIf(guessable, seal.Task(i)), found[p])
	}

	solved := b.limited(b.atLeast(needed, found...))
	if solved == always {
		solved = seal.Task(i)
	}
	b.connect(solved, seal.Solved(i))

	// A clue is done once it is solved, skipped or spent.
	b.connect(seal.Solved(i), seal.Done(i))
	b.connect(b.unprotectedIf(b.rules.Clues[i].Skip != nil, seal.Unlocked(i)), seal.Done(i))
	b.connect(b.unprotectedIf(b.rules.Clues[i].Continues, seal.Task(i)), seal.Done(i))
}
