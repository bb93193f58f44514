package jepsen

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
)

// The types of Request, named as in a team's timeline.
const (
	TakeHint = "hint"
	Skip     = "skip"
	Buy      = "purchase"
	Adjust   = "adjustment"
	Undo     = "undo"
)

// Request changes a team other than by a submission.
type Request struct {
	Type   string     `json:"type"`
	Key    string     `json:"key"`              // also the reason of an adjustment, which identifies it in the timeline
	Detail string     `json:"detail,omitempty"` // the hint's id or the adjustment's kind
	Clue   fsm.ClueID `json:"clue,omitempty"`
	Value  int64      `json:"value,omitempty"` // points, keys or attempts
	ID     int        `json:"id,omitempty"`    // of the adjustment to undo
	At     fsm.Time   `json:"at,omitempty"`    // the past time of a solve
}

// Effect is the response to a Request. It is zero for an undo.
type Effect struct {
	ID    int   `json:"id,omitempty"`   // of an adjustment
	Cost  int64 `json:"cost,omitempty"` // of a hint, a skip or a purchase
	Keys  int64 `json:"keys,omitempty"` // after a purchase, which reports no score
	Score int64 `json:"score"`
}

// Entry is a submission, hint, skip, purchase, adjustment or undo in a team's timeline.
type Entry struct {
	Type   string     `json:"type"`
	Detail string     `json:"detail"` // as in Request, or a submission's verdict
	Clue   fsm.ClueID `json:"clue,omitempty"`
	Reason string     `json:"reason,omitempty"` // of an adjustment
	ID     int        `json:"id,omitempty"`     // of the adjustment that was made or undone
	At     fsm.Time   `json:"at"`
	Points int64      `json:"points"`
	Score  int64      `json:"score"`

	PlayedAt fsm.Time `json:"played_at,omitempty"` // see Request.At
}

// identity names what may happen to a team at most once, however many idempotency keys request it. For example, two
// players may ask for the same hint, and the team pays for it once. The identity of a submission is "".
func (e Entry) identity() string {
	switch e.Type {
	case TakeHint:
		return fmt.Sprintf("the hint of %s", e.Clue)
	case Skip:
		return fmt.Sprintf("the skip of %s", e.Clue)
	case Buy:
		return fmt.Sprintf("the purchase of %s", e.Clue)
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

// change sends random requests until ctx ends. They are for the teams of the given player, so they race with that
// player's submissions.
func (c *worker) change(ctx context.Context, player int) {
	newest := map[fsm.TeamID]int{} // the highest adjustment id that was acknowledged
	for n := 0; c.wait(ctx, changeInterval*c.Pause); n++ {
		team, exists := c.currentTeam(player)
		if !exists {
			continue
		}

		op := Op{Kind: ChangeTeam, Team: team, Request: c.request(newest[team])}
		op.Request.Key = fmt.Sprintf("c%d-%d", c.id, n)
		// Sometimes an earlier request is sent again instead, possibly long after its acknowledgement.
		if len(c.sent) > 0 && c.rng.IntN(8) == 0 {
			op = c.sent[c.rng.IntN(len(c.sent))]
		}

		// An unknown outcome is usually retried, but sometimes left for the audit to resolve.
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
func (c *worker) request(adjustments int) *Request {
	if adjustments > 0 && c.rng.IntN(4) == 0 {
		return &Request{Type: Undo, ID: max(1, adjustments-c.rng.IntN(3))}
	}
	if c.rng.IntN(5) == 0 {
		return &Request{Type: Skip, Clue: clueIDs[limited]}
	}
	if c.rng.IntN(3) == 0 {
		return &Request{Type: TakeHint, Detail: hintID, Clue: clueIDs[c.rng.IntN(clues)]}
	}
	if c.rng.IntN(5) == 0 {
		return &Request{Type: Buy, Clue: vaults[c.rng.IntN(len(vaults))]}
	}

	solvable := clueIDs[c.rng.IntN(paired)]
	choices := []Request{
		{Detail: "points", Value: int64(1 + c.rng.IntN(9))},
		{Detail: "points", Value: -int64(1 + c.rng.IntN(9))},
		{Detail: "attempts", Clue: clueIDs[limited], Value: 1},
		{Detail: "unlock", Clue: clueIDs[later]},
		{Detail: "solve", Clue: solvable},
		{Detail: "solve", Clue: solvable, At: longAgo(c.rng.IntN(3))},
		{Detail: "unsolve", Clue: solvable},
		{Detail: "arrive", Clue: clueIDs[distant]},
		{Detail: "keys", Value: 1},
	}

	r := choices[c.rng.IntN(len(choices))]
	r.Type = Adjust
	return &r
}

// longAgo returns a time that is past for every clock, also in virtual time, plus some minutes.
func longAgo(minutes int) fsm.Time {
	return fsm.TimeOf(time.Date(1990, time.May, 1, 10, minutes, 0, 0, time.UTC))
}

// adjustment is the model's record of an adjustment.
type adjustment struct {
	Request
	score    int64 // in the response
	undone   bool
	replaced solve // by a solve or an unsolve
}

// change applies a request at a time. It returns the new state and the expected response or error code.
func (s teamState) change(r *Request, at fsm.Time) (teamState, Effect, string) {
	switch r.Type {
	case TakeHint:
		return s.takeHint(r, at)
	case Skip:
		return s.skip(r, at)
	case Buy:
		return s.buy(r)
	case Undo:
		return s.undo(r.ID)
	}

	// A retry gets the first response.
	if i := slices.IndexFunc(s.adjustments, func(a adjustment) bool { return a.Key == r.Key }); i >= 0 {
		return s, Effect{ID: i + 1, Score: s.adjustments[i].score}, ""
	}

	a := adjustment{Request: *r}
	id := len(s.adjustments) + 1
	if !s.adjust(&a, id, at) {
		return s, Effect{}, fsm.Conflict.String()
	}
	a.score = s.score
	s.adjustments = append(slices.Clip(s.adjustments), a)
	return s, Effect{ID: id, Score: s.score}, ""
}

func (s teamState) takeHint(r *Request, at fsm.Time) (teamState, Effect, string) {
	i := clueIndex(r.Clue)
	c := &s.clues[i] // s is a copy
	switch {
	case c.hintKey == r.Key: // a retry
		return s, c.hint, ""
	case !s.unlocked(i):
		return s, Effect{}, fsm.ClueLocked.String()
	case s.notArrived(i):
		return s, Effect{}, fsm.NotArrived.String()
	case c.hintKey != "": // taken under another idempotency key, so it is not charged again
		return s, Effect{Score: s.score}, ""
	case !c.solved && c.skipKey == "":
		c.hint.Cost = hintCost
	}

	s.score -= c.hint.Cost
	c.hintKey = r.Key
	c.hintAt = at
	c.hint.Score = s.score
	return s, c.hint, ""
}

func (s teamState) skip(r *Request, at fsm.Time) (teamState, Effect, string) {
	c := &s.clues[clueIndex(r.Clue)] // s is a copy
	switch {
	case c.skipKey == r.Key:
		return s, c.skip, ""
	case c.skipKey != "" || c.solved:
		return s, Effect{Score: s.score}, ""
	}

	s.score -= skipCost
	c.skipKey = r.Key
	c.skipAt = at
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
	if !s.reverse(&a, id) {
		return s, Effect{}, fsm.Conflict.String()
	}

	a.undone = true
	s.adjustments = slices.Clone(s.adjustments)
	s.adjustments[id-1] = a
	return s, Effect{}, ""
}

// adjust applies an adjustment at a time. On a conflict it changes nothing and returns false.
func (s *teamState) adjust(a *adjustment, id int, at fsm.Time) bool {
	if s.add(a, 1) {
		return true
	}

	// The remaining kinds are solve and unsolve. A solve replaces an existing solve only if it has an earlier time.
	i := clueIndex(a.Clue)
	a.replaced = s.clues[i].solve
	earlier := a.At != 0 && a.At < a.replaced.solvedAt
	switch {
	case a.Detail == "unsolve" && a.replaced.solved:
		s.setSolve(i, solve{})
	case a.Detail == "solve" && (!a.replaced.solved || earlier):
		s.setSolve(i, solve{solved: true, solvedAt: cmp.Or(a.At, at), solvedBy: id})
	default:
		return false
	}
	return true
}

// reverse undoes an adjustment. On a conflict it changes nothing and returns false.
func (s *teamState) reverse(a *adjustment, id int) bool {
	if s.add(a, -1) {
		return true
	}

	// A solve or an unsolve cannot be undone once something else has changed the clue's solve.
	i := clueIndex(a.Clue)
	c := s.clues[i]
	superseded := (a.Detail == "solve" && c.solvedBy != id) || (a.Detail == "unsolve" && c.solved)
	if superseded {
		return false
	}
	s.setSolve(i, a.replaced)
	return true
}

// add applies (sign 1) or reverses (sign -1) an adjustment of a number, such as points or keys. It returns false for
// any other kind of adjustment.
func (s *teamState) add(a *adjustment, sign int) bool {
	switch a.Detail {
	case "points":
		s.score += int64(sign) * a.Value
	case "keys":
		s.grantedKeys += int64(sign) * a.Value
	case "attempts":
		s.clues[clueIndex(a.Clue)].granted += sign * int(a.Value)
	case "arrive":
		s.clues[distant].admissions += sign
	case "unlock":
		s.clues[clueIndex(a.Clue)].unlocks += sign
	default:
		return false
	}
	return true
}

// stepChange is step for a ChangeTeam. Any response is valid for an unknown outcome.
func (s teamState) stepChange(op *Op, at fsm.Time) (bool, teamState) {
	next, want, code := s.change(op.Request, at)
	switch op.Outcome {
	case OK:
		return code == "" && *op.Effect == want, next
	case Rejected:
		return code == op.Code, s
	}
	return true, next
}
