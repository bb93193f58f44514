package jepsen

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

// newHistory sorts and indexes ops. If two operations disagree on the document of a version, the first operation's
// document is kept, and checkVersions reports the conflict.
func newHistory(ops []Op) *history {
	h := &history{
		ops:        ops,
		attempts:   map[fsm.TeamID]map[string][]*Op{},
		changes:    map[fsm.TeamID]map[string][]*Op{},
		histories:  map[fsm.TeamID][]*Op{},
		registered: map[fsm.TeamID]*Op{},
		numbers:    map[uint64]int{},
		uncertain:  map[string]bool{datedAnswer(0): true}, // the first document, which no edit reports
	}
	slices.SortStableFunc(h.ops, func(a, b Op) int { return cmp.Compare(a.Call, b.Call) })

	for i := range h.ops {
		op := &h.ops[i]
		h.end = max(h.end, op.Return+1)

		switch op.Kind {
		case Submit:
			if h.attempts[op.Team] == nil {
				h.attempts[op.Team] = map[string][]*Op{}
			}
			h.attempts[op.Team][op.Key] = append(h.attempts[op.Team][op.Key], op)
		case ChangeTeam:
			if h.changes[op.Team] == nil {
				h.changes[op.Team] = map[string][]*Op{}
			}
			identity := op.Request.identity()
			h.changes[op.Team][identity] = append(h.changes[op.Team][identity], op)
		case Register:
			if first := h.registered[op.Team]; op.Outcome == OK && (first == nil || op.Return < first.Return) {
				h.registered[op.Team] = op
			}
		case History:
			h.histories[op.Team] = append(h.histories[op.Team], op)
		case Edit, ReadHunt:
			if _, known := h.numbers[op.Version]; op.Outcome == OK && !known {
				h.numbers[op.Version] = op.Number
			}
		}

		if op.Kind == Edit && op.Outcome == Unknown {
			h.uncertain[datedAnswer(op.Number)] = true
		}
		if op.Kind == Edit && op.Outcome == OK {
			h.edits = append(h.edits, op)
		}
		if op.Team != "" && !slices.Contains(h.teams, op.Team) {
			h.teams = append(h.teams, op.Team)
		}
	}

	slices.Sort(h.teams)
	return h
}

// recorded returns a team's submissions from the first successful audit read, or false if no
// read succeeded.
func (h *history) recorded(team fsm.TeamID) ([]Result, bool) {
	for _, op := range h.histories[team] {
		if op.Outcome == OK {
			return op.Results, true
		}
	}
	return nil, false
}

// matchOf reports whether an answer is correct under a version.
func (h *history) matchOf(clue int, answer string, version uint64) match {
	correct := isRight(clue, answer)
	if clue >= dated {
		// If no client saw the version's document, that document is either the initial one, or comes from an edit
		// with an unknown outcome. Only the answers of those documents can be correct.
		number, known := h.numbers[version]
		if !known && !h.uncertain[answer] {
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
