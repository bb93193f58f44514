package clustertest

import (
	"context"
	"fmt"
	"slices"

	"cairn/fsm"
)

// The types of Request, named as in a team's timeline.
const (
	TakeHint = "hint"
	Skip     = "skip"
	Adjust   = "adjustment"
	Undo     = "undo"
)

// Request changes a team other than by a submission.
type Request struct {
	Type   string     `json:"type"`
	Key    string     `json:"key"`              // also the reason of an adjustment, which identifies it in the timeline
	Detail string     `json:"detail,omitempty"` // the hint's id or the adjustment's kind
	Clue   fsm.ClueID `json:"clue,omitempty"`
	Value  int64      `json:"value,omitempty"` // points or attempts
	ID     int        `json:"id,omitempty"`    // of the adjustment to undo
}

// Effect is the response to a Request. It is zero for an undo.
type Effect struct {
	ID    int   `json:"id,omitempty"`   // of an adjustment
	Cost  int64 `json:"cost,omitempty"` // of a hint or a skip
	Score int64 `json:"score"`
}

// Entry is a submission, hint, skip, adjustment or undo in a team's timeline.
type Entry struct {
	Type   string     `json:"type"`
	Detail string     `json:"detail"` // as in Request, or a submission's verdict
	Clue   fsm.ClueID `json:"clue,omitempty"`
	Reason string     `json:"reason,omitempty"` // of an adjustment
	ID     int        `json:"id,omitempty"`     // of the adjustment that was made or undone
	At     fsm.Time   `json:"at"`
	Points int64      `json:"points"`
	Score  int64      `json:"score"`
}

// identity names what may happen at most once to a team, under however many keys.
func (e Entry) identity() string {
	switch e.Type {
	case TakeHint:
		return fmt.Sprintf("the hint of %s", e.Clue)
	case Skip:
		return fmt.Sprintf("the skip of %s", e.Clue)
	case Adjust:
		return "adjustment " + e.Reason
	case Undo:
		return fmt.Sprintf("the undo of adjustment %d", e.ID)
	}
	return ""
}

func (r *Request) identity() string {
	return Entry{Type: r.Type, Clue: r.Clue, Reason: r.Key, ID: r.ID}.identity()
}

// changeInterval is the mean delay between one client's changes, in units of Workload.Pause.
const changeInterval = 10

// change takes hints and skips clues for, and adjusts, the same teams that player plays for.
func (c *client) change(ctx context.Context, player int) {
	newest := map[fsm.TeamID]int{} // the highest adjustment id that was acknowledged
	for n := 0; c.wait(ctx, changeInterval*c.Pause); n++ {
		team, exists := c.currentTeam(player)
		if !exists {
			continue
		}
		op := Op{Kind: ChangeTeam, Team: team, Request: c.request(newest[team])}
		op.Request.Key = fmt.Sprintf("c%d-%d", c.id, n)
		if len(c.sent) > 0 && c.rng.IntN(8) == 0 {
			op = c.sent[c.rng.IntN(len(c.sent))]
		}
		for range 3 {
			op.Node = c.node()
			outcome := c.call(op, func(ctx context.Context, op *Op) error {
				effect, err := c.cluster.Change(ctx, op.Node, op.Team, *op.Request)
				if err == nil {
					op.Effect = &effect
					newest[op.Team] = max(newest[op.Team], effect.ID)
				}
				return err
			})
			if outcome == OK {
				c.sent = append(c.sent, op)
			}
			if outcome != Unknown || c.rng.IntN(4) == 0 {
				break
			}
		}
	}
}

// request returns a random request for a team that has at least the given number of adjustments.
func (c *client) request(adjustments int) *Request {
	if adjustments > 0 && c.rng.IntN(4) == 0 {
		return &Request{Type: Undo, ID: max(1, adjustments-c.rng.IntN(3))}
	}
	if c.rng.IntN(5) == 0 {
		return &Request{Type: Skip, Clue: clueIDs[limited]}
	}
	if c.rng.IntN(3) == 0 {
		return &Request{Type: TakeHint, Detail: hintID, Clue: clueIDs[c.rng.IntN(clues)]}
	}
	solvable := clueIDs[c.rng.IntN(paired)]
	choices := []Request{
		{Detail: "points", Value: int64(1 + c.rng.IntN(9))},
		{Detail: "points", Value: -int64(1 + c.rng.IntN(9))},
		{Detail: "attempts", Clue: clueIDs[limited], Value: 1},
		{Detail: "unlock", Clue: clueIDs[later]},
		{Detail: "solve", Clue: solvable},
		{Detail: "unsolve", Clue: solvable},
	}
	r := choices[c.rng.IntN(len(choices))]
	r.Type = Adjust
	return &r
}

// adjustment is the model's record of an adjustment.
type adjustment struct {
	Request
	score    int64 // in the response
	undone   bool
	solvedBy int // for unsolve: that field of the revoked solve
}

// change applies a request. It returns the new state and the expected response or error code.
func (s teamState) change(r *Request) (teamState, Effect, string) {
	switch r.Type {
	case TakeHint:
		return s.takeHint(r)
	case Skip:
		return s.skip(r)
	case Undo:
		return s.undo(r.ID)
	}
	if i := slices.IndexFunc(s.adjustments, func(a adjustment) bool { return a.Key == r.Key }); i >= 0 {
		return s, Effect{ID: i + 1, Score: s.adjustments[i].score}, ""
	}
	a := adjustment{Request: *r}
	id := len(s.adjustments) + 1
	if !s.adjust(&a, id, 1) {
		return s, Effect{}, fsm.Conflict.String()
	}
	a.score = s.score
	s.adjustments = append(slices.Clip(s.adjustments), a)
	return s, Effect{ID: id, Score: s.score}, ""
}

func (s teamState) takeHint(r *Request) (teamState, Effect, string) {
	i := clueIndex(r.Clue)
	c := &s.clues[i] // s is a copy
	switch {
	case c.hintKey == r.Key:
		return s, c.hint, ""
	case !s.unlocked(i):
		return s, Effect{}, fsm.ClueLocked.String()
	case c.hintKey != "":
		return s, Effect{Score: s.score}, ""
	case !c.solved && c.skipKey == "":
		c.hint.Cost = hintCost
	}
	s.score -= c.hint.Cost
	c.hintKey = r.Key
	c.hint.Score = s.score
	return s, c.hint, ""
}

func (s teamState) skip(r *Request) (teamState, Effect, string) {
	c := &s.clues[clueIndex(r.Clue)] // s is a copy
	switch {
	case c.skipKey == r.Key:
		return s, c.skip, ""
	case c.skipKey != "" || c.solved:
		return s, Effect{Score: s.score}, ""
	}
	s.score -= skipCost
	c.skipKey = r.Key
	c.skip = Effect{Cost: skipCost, Score: s.score}
	return s, c.skip, ""
}

func (s teamState) undo(id int) (teamState, Effect, string) {
	if id > len(s.adjustments) {
		return s, Effect{}, fsm.NotFound.String()
	}
	a := s.adjustments[id-1]
	if a.undone {
		return s, Effect{}, ""
	}
	if !s.adjust(&a, id, -1) {
		return s, Effect{}, fsm.Conflict.String()
	}
	a.undone = true
	s.adjustments = slices.Clone(s.adjustments)
	s.adjustments[id-1] = a
	return s, Effect{}, ""
}

// adjust applies (sign 1) or reverses (sign -1) an adjustment. On a conflict it changes nothing
// and returns false.
func (s *teamState) adjust(a *adjustment, id, sign int) bool {
	if a.Detail == "points" {
		s.score += int64(sign) * a.Value
		return true
	}
	i := clueIndex(a.Clue)
	c := &s.clues[i]
	switch solves := (a.Detail == "solve") == (sign > 0); {
	case a.Detail == "attempts":
		c.granted += sign * int(a.Value)
	case a.Detail == "unlock":
		c.unlocks += sign
	case solves == c.solved, a.Detail == "solve" && sign < 0 && c.solvedBy != id:
		return false
	case solves:
		c.solved = true
		c.solvedBy = a.solvedBy
		if sign > 0 {
			c.solvedBy = id
		}
		s.score = s.score + points[i]
		s.solves = s.solves + 1
	default:
		a.solvedBy = c.solvedBy
		c.solved = false
		c.solvedBy = 0
		s.score = s.score - points[i]
		s.solves = s.solves - 1
	}
	return true
}

// stepChange is step for a ChangeTeam. Any response is valid for an unknown outcome.
func (s teamState) stepChange(op *Op) (bool, teamState) {
	next, want, code := s.change(op.Request)
	switch op.Outcome {
	case OK:
		return code == "" && *op.Effect == want, next
	case Rejected:
		return code == op.Code, s
	}
	return true, next
}
