package keygraph

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Obstacle is why a step needs the server.
type Obstacle string

const (
	None Obstacle = ""

	Time       Obstacle = "time"        // the clue opens by time
	Score      Obstacle = "score"       // it opens by score
	Clue       Obstacle = "clue"        // it depends on a clue that needs the server
	TooComplex Obstacle = "too_complex" // see MaxGates

	CheckIn     Obstacle = "check_in"     // the team arrives by its position
	ChosenCode  Obstacle = "chosen_code"  // see answer.IsGenerated
	Guessable   Obstacle = "guessable"    // the answer is not a code
	HiddenPlace Obstacle = "hidden_place" // guesses must come from a place that teams do not see
	Staff       Obstacle = "staff"        // a person judges the answer
)

// Status says which steps of a clue need the server.
type Status struct {
	// Reach is for a team that has had no connection since its start, on the least favorable route.
	Reach   Obstacle
	Blocker fsm.ClueID // if Reach is Clue: the earliest clue that needs the server

	// These are for a team that has the clue.
	Arrive, Judge Obstacle
}

// Judges reports whether a phone judges answer j of clue i.
func (g *Graph) Judges(i, j int) bool { return g.answerObstacle(i, j) == None }

func (g *Graph) answerObstacle(i, j int) Obstacle {
	_, obstacle := g.answerCode(i, j)
	a := &g.doc.Clues[i].Answers[j]
	countsAtOnce := a.Kind.Judged() && !g.doc.AwaitsJudge(a)
	if g.rules.OfflineAll && (obstacle != Staff || countsAtOnce) {
		return None
	}
	return obstacle
}

// judgeObstacle returns why a phone cannot judge enough parts of clue i to solve it, or None.
func (g *Graph) judgeObstacle(i int) (obstacle Obstacle) {
	parts, needed := g.parts(i)
	for _, p := range parts {
		if slices.ContainsFunc(p.Answers, func(j int) bool { return g.Judges(i, j) }) {
			needed--
		} else {
			obstacle = cmp.Or(obstacle, g.answerObstacle(i, p.Answers[0]))
		}
	}
	if needed <= 0 {
		return None
	}
	return obstacle
}

// Analyze returns the status of each clue. It derives no keys.
func (g *Graph) Analyze() []Status {
	status := make([]Status, len(g.doc.Clues))
	for i := range status {
		status[i].Judge = g.judgeObstacle(i)
		if g.doc.Clues[i].Arrive != nil && !g.rules.OfflineAll {
			_, status[i].Arrive = g.arrivalCode(i)
		}
	}

	// Find what a team reaches without the server.
	route := g.worstRoute(status)
	a := analysis{builder: g.buildUndivided(route), stops: g.stops(route)}
	a.evaluate()
	for i := range status {
		if !a.holds[seal.Unlocked(i)] {
			status[i].Reach, status[i].Blocker = a.unlockObstacle(i)
		} else if a.tooComplex[i] && a.holds[seal.Task(i)] && !a.holds[seal.Solved(i)] {
			status[i].Judge = cmp.Or(status[i].Judge, TooComplex)
		}
	}

	// Follow each chain of blockers to its first clue. Blockers can form a cycle, so the steps are bounded.
	for i := range status {
		s := &status[i]
		for range len(status) {
			if s.Reach != Clue || status[g.index[s.Blocker]].Reach != Clue {
				break
			}
			s.Blocker = status[g.index[s.Blocker]].Blocker
		}
	}
	return status
}

// worstRoute moves the clues that need the server to the front of the routes whose order differs by team.
func (g *Graph) worstRoute(status []Status) []fsm.ClueID {
	var front, rest []fsm.ClueID
	for _, id := range g.listedRoute() {
		i := g.index[id]
		if status[i] != (Status{}) && id != g.rules.FinishClue && g.route(g.rules.Clues[i].Round).Spread {
			front = append(front, id)
		} else {
			rest = append(rest, id)
		}
	}
	return append(front, rest...)
}

// analysis is a circuit with the value of each node.
type analysis struct {
	*builder
	stops map[int]stop
	holds map[seal.Node]bool // for a team that has started and finds every code

	unsolved fsm.ClueID // the first clue that this team unlocks but cannot solve, if any
}

// evaluate sets holds and unsolved.
func (a *analysis) evaluate() {
	byInput := map[seal.Node][]edge{}
	for _, e := range a.edges {
		byInput[e.first] = append(byInput[e.first], e)
		byInput[e.second] = append(byInput[e.second], e)
	}

	// Search forward from the start. An edge without a second input needs a code, and this team has every code.
	a.holds = map[seal.Node]bool{}
	queue := append([]seal.Node{always, seal.Start}, a.initial...)
	for i := 0; i < len(queue); i++ {
		if a.holds[queue[i]] {
			continue
		}
		a.holds[queue[i]] = true
		for _, e := range byInput[queue[i]] {
			if a.holds[e.first] && (e.second == 0 || a.holds[e.second]) {
				queue = append(queue, e.output)
			}
		}
	}

	for i := range a.rules.Clues {
		if a.holds[seal.Unlocked(i)] && !a.holds[seal.Done(i)] {
			a.unsolved = cmp.Or(a.unsolved, a.rules.Clues[i].ID)
		}
	}
}

// unlockObstacle returns the immediate reason why clue i stays locked.
func (a *analysis) unlockObstacle(i int) (Obstacle, fsm.ClueID) {
	if a.tooComplex[i] {
		return TooComplex, ""
	}
	if obstacle, blocker := a.conditionObstacle(&a.rules.Clues[i].Unlock); obstacle != None {
		return obstacle, blocker
	}
	for _, earlier := range a.stops[i].earlier {
		if !a.holds[seal.Passed(earlier)] {
			return Clue, a.rules.Clues[earlier].ID
		}
	}
	return TooComplex, ""
}

// conditionObstacle returns why a condition stays false without the server, or None.
func (a *analysis) conditionObstacle(c *rules.Cond) (obstacle Obstacle, blocker fsm.ClueID) {
	switch {
	case len(c.Of) > 0:
		missing := c.Required()
		for i := range c.Of {
			if o, b := a.conditionObstacle(&c.Of[i]); o == None {
				missing--
			} else if obstacle == None {
				obstacle = o
				blocker = b
			}
		}
		if missing > 0 {
			return obstacle, blocker
		}
	case a.holds[a.condition(c)]:
		// The condition is met.
	case c.Op == rules.Solved, c.Op.NamesClue() && a.rules.OfflineAll:
		return Clue, a.rules.Clues[c.Clue].ID
	case c.Op == rules.MinScore:
		return Score, ""
	case c.Op == rules.MinSolves && a.unsolved != "":
		return Clue, a.unsolved
	default:
		return Time, ""
	}
	return None, ""
}
