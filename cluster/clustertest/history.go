package clustertest

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
)

// history is a run's operations, indexed for the checkers.
type history struct {
	ops   []Op
	end   time.Duration // later than every operation
	teams []fsm.TeamID  // sorted

	attempts   map[fsm.TeamID]map[string][]*Op // by key, in call order
	changes    map[fsm.TeamID]map[string][]*Op // by identity, in call order
	histories  map[fsm.TeamID][]*Op            // from the audit, one per node
	registered map[fsm.TeamID]*Op              // the registration that was acknowledged first
	edits      []*Op                           // acknowledged
	numbers    map[uint64]int                  // document number by version, where known
	uncertain  map[string]bool                 // dated answers of documents that an unobserved version may have
}

// newHistory sorts and indexes ops. If two operations disagree on a version's document, it keeps
// the first; checkVersions reports the conflict.
func newHistory(ops []Op) *history {
	e := &history{
		ops: ops, changes: map[fsm.TeamID]map[string][]*Op{}, attempts: map[fsm.TeamID]map[string][]*Op{},
		histories: map[fsm.TeamID][]*Op{}, numbers: map[uint64]int{}, uncertain: map[string]bool{datedAnswer(0): true},
		registered: map[fsm.TeamID]*Op{},
	}
	slices.SortStableFunc(e.ops, func(a, b Op) int { return cmp.Compare(a.Call, b.Call) })
	for i := range e.ops {
		op := &e.ops[i]
		e.end = max(e.end, op.Return+1)
		switch op.Kind {
		case Submit:
			if e.attempts[op.Team] == nil {
				e.attempts[op.Team] = map[string][]*Op{}
			}
			e.attempts[op.Team][op.Key] = append(e.attempts[op.Team][op.Key], op)
		case ChangeTeam:
			if e.changes[op.Team] == nil {
				e.changes[op.Team] = map[string][]*Op{}
			}
			e.changes[op.Team][op.Request.identity()] = append(e.changes[op.Team][op.Request.identity()], op)
		case Register:
			if first := e.registered[op.Team]; op.Outcome == OK && (first == nil || op.Return < first.Return) {
				e.registered[op.Team] = op
			}
		case History:
			e.histories[op.Team] = append(e.histories[op.Team], op)
		case Edit, ReadHunt:
			if _, known := e.numbers[op.Version]; op.Outcome == OK && !known {
				e.numbers[op.Version] = op.Number
			}
		}
		if op.Kind == Edit && op.Outcome == Unknown {
			e.uncertain[datedAnswer(op.Number)] = true
		}
		if op.Kind == Edit && op.Outcome == OK {
			e.edits = append(e.edits, op)
		}
		if op.Team != "" && !slices.Contains(e.teams, op.Team) {
			e.teams = append(e.teams, op.Team)
		}
	}
	slices.Sort(e.teams)
	return e
}

// recorded returns a team's submissions from the first successful audit read, or false if there
// was none.
func (e *history) recorded(team fsm.TeamID) ([]Result, bool) {
	for _, op := range e.histories[team] {
		if op.Outcome == OK {
			return op.Results, true
		}
	}
	return nil, false
}

// matchOf reports whether an answer is correct under a version.
func (e *history) matchOf(clue int, answer string, version uint64) match {
	correct := isRight(clue, answer)
	if clue >= dated {
		number, known := e.numbers[version]
		if !known && !e.uncertain[answer] {
			return differs
		}
		if !known {
			return unsure
		}
		correct = answer == datedAnswer(number)
	}
	if correct {
		return matches
	}
	return differs
}

// byKey indexes results.
func byKey(results []Result) map[string]Result {
	out := make(map[string]Result, len(results))
	for _, r := range results {
		out[r.Key] = r
	}
	return out
}
