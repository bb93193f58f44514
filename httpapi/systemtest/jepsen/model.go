package jepsen

import (
	"fmt"
	"slices"
	"strings"

	"cairn/fsm"
)

// teamState is a simple reference model of the rules for one team of the quiz. The search for a linearization
// returns to earlier states, so a step works on a copy: methods with a value receiver return the next state.
type teamState struct {
	totals
	adjustments  []adjustment // shared between states, so never modified in place
	wrongGuesses []wrongGuess // likewise
}

// wrongGuess is a wrong answer that has a price.
type wrongGuess struct {
	clue int
	at   fsm.Time
}

// solve is a team's solve of a clue. It is zero while the clue is unsolved.
type solve struct {
	solved   bool
	solvedAt fsm.Time
	solvedBy int // the adjustment that solved it, or 0
}

func (s teamState) equal(o teamState) bool {
	return s.totals == o.totals && slices.Equal(s.adjustments, o.adjustments) &&
		slices.Equal(s.wrongGuesses, o.wrongGuesses)
}

// totals is the comparable part of a teamState.
type totals struct {
	recorded int // submissions
	score    int64
	solves   int
	clues    [clues]clueModel

	purchases   [len(vaults)]purchase
	grantedKeys int64 // by adjustments
}

// clueModel is a team's state for one clue. wrong holds the wrong answers so far, each followed by
// a newline.
type clueModel struct {
	solve
	attempts int
	wrong    string
	part     string // the code of the paired clue that was found first

	arrived    bool // by a scan
	admissions int  // arrive adjustments in effect

	granted int    // attempts added by adjustments
	unlocks int    // unlock adjustments in effect
	hintKey string // of the request that took the hint
	hint    Effect // the response to that request
	hintAt  fsm.Time
	skipKey string // of the request that skipped it
	skip    Effect
	skipAt  fsm.Time
}

// clueScore returns the part of the score that comes from clue i. A hint, a skip or a wrong guess costs points only if
// it precedes the solve. An adjustment can move the solve into the past, which refunds the later charges.
func (s teamState) clueScore(i int) (sum int64) {
	c := s.clues[i]
	charge := func(cost int64, at fsm.Time) {
		if !c.solved || at <= c.solvedAt {
			sum -= cost
		}
	}

	charge(c.hint.Cost, c.hintAt)
	charge(c.skip.Cost, c.skipAt)
	for _, m := range s.wrongGuesses {
		if m.clue == i {
			charge(wrongCost, m.at)
		}
	}
	if c.solved {
		sum += points[i]
	}
	return sum
}

// setSolve replaces the solve of clue i.
func (s *teamState) setSolve(i int, to solve) {
	if s.clues[i].solved {
		s.solves--
	}
	if to.solved {
		s.solves++
	}

	// The time of the solve decides which charges count, so the clue's whole score is computed again.
	s.score -= s.clueScore(i)
	s.clues[i].solve = to
	s.score += s.clueScore(i)
}

// scanned returns the clue that a scan of the station is for.
func (s teamState) scanned() int {
	if s.clues[outward].solved && !s.clues[inward].solved {
		return inward
	}
	return outward
}

// hasWrong reports whether the team has already sent a wrong answer.
func (c clueModel) hasWrong(answer string) bool {
	return strings.Contains("\n"+c.wrong, "\n"+answer+"\n")
}

// unlocked reports whether the team can see clue i.
func (s teamState) unlocked(i int) bool {
	return i != later || s.clues[free].solved || s.clues[i].solved || s.clues[i].unlocks > 0
}

// notArrived reports whether the team has yet to arrive at clue i. A team that has worked on the clue keeps its
// prompt, even if the adjustment that admitted it is undone.
func (s teamState) notArrived(i int) bool {
	c := s.clues[i]
	return i == distant && !c.arrived && c.admissions == 0 && !c.solved && c.attempts == 0 && c.hintKey == ""
}

// closed reports whether clue i accepts no answer because it was skipped.
func (s teamState) closed(i int) bool { return s.clues[i].skipKey != "" && !s.clues[i].solved }

// exhausted reports whether clue i has no attempts left.
func (s teamState) exhausted(i int) bool {
	return i == limited && !s.clues[i].solved && s.clues[i].attempts >= attemptLimit+s.clues[i].granted
}

// modelOp is an input to the model: a submission, a change, a rejection or a read.
type modelOp struct {
	op    *Op
	clue  int
	match match
	at    fsm.Time // of a write, as the cluster has recorded it
	row   Row      // for a board read
}

// match states whether an answer is correct under the version that judged it.
type match uint8

const (
	unsure match = iota // the version's document is unknown, so the verdict is trusted
	matches
	differs
)

// submit applies a submission and returns the new state and the expected result.
func (s teamState) submit(m modelOp) (teamState, Result) {
	if m.op.Answer == stationCode {
		m.clue = s.scanned()
	}

	c := &s.clues[m.clue] // s is a copy
	s.recorded++
	r := Result{Number: s.recorded, Key: m.op.Key, Clue: clueIDs[m.clue], Answer: m.op.Answer, At: m.at}

	switch {
	case c.solved:
		r.Verdict = "already_solved"
	case m.op.Answer == millCode:
		r.Verdict = "arrived"
		c.arrived = c.arrived || s.notArrived(distant)
	case m.match == matches && m.clue == paired && c.part == "":
		r.Verdict = "partial"
		c.part = m.op.Answer
	case m.clue == paired && m.op.Answer == c.part:
		r.Verdict = "duplicate"
	case m.match == matches || (m.match == unsure && m.op.Result.Verdict == "correct"):
		r.Verdict = "correct"
		r.Points = points[m.clue]
		s.setSolve(m.clue, solve{solved: true, solvedAt: m.at})
	case c.hasWrong(m.op.Answer):
		r.Verdict = "duplicate"
	default:
		r.Verdict = "incorrect"
		c.attempts++
		c.wrong += m.op.Answer + "\n"
		if pricesWrong(m.clue) {
			r.Points = -wrongCost
			s.score -= wrongCost
			s.wrongGuesses = append(slices.Clip(s.wrongGuesses), wrongGuess{m.clue, m.at})
		}
	}

	r.Score = s.score
	r.Solves = s.solves
	r.Attempts = c.attempts
	return s, r
}

// step reports whether an operation's result is valid in state s, and returns the next state.
func (s teamState) step(m modelOp) (bool, teamState) {
	switch {
	case m.op.Kind == ChangeTeam:
		return s.stepChange(m.op, m.at)
	case m.reads():
		return s.shows(m.op.State), s
	case m.op.readsBoard():
		return m.row.Score == s.score && m.row.Solves == s.solves, s
	case m.op.Outcome == Rejected:
		return m.op.Answer != millCode && s.rejects(m.clue, m.op.Code), s
	}

	// The submission was recorded, so the rules must allow it. The scan of the mill is the arrival itself.
	beforeArrival := s.notArrived(m.clue) && m.op.Answer != millCode
	if !s.unlocked(m.clue) || s.closed(m.clue) || s.exhausted(m.clue) || beforeArrival {
		return false, s
	}

	next, want := s.submit(m)
	got := *m.op.Result
	want.Version = got.Version // verified by other checkers
	return got.same(want), next
}

// rejects reports whether the rules reject a submission to a clue with the given error code.
func (s teamState) rejects(clue int, code string) bool {
	switch code {
	case fsm.ClueLocked.String():
		return !s.unlocked(clue)
	case fsm.NotArrived.String():
		return s.notArrived(clue)
	case fsm.ClueClosed.String():
		return s.closed(clue)
	case fsm.AttemptsExhausted.String():
		return s.exhausted(clue) && !s.closed(clue)
	}
	return false
}

// shows reports whether a read of the team matches s. A read lists the unlocked clues, and then the bought vaults.
func (s teamState) shows(read *State) bool {
	if read.Score != s.score || read.Solves != s.solves {
		return false
	}

	n := 0
	for i, id := range clueIDs {
		if !s.unlocked(i) {
			continue
		}
		want := ClueState{ID: id, Attempts: s.clues[i].attempts, Solved: s.clues[i].solved}
		if n >= len(read.Clues) || read.Clues[n] != want {
			return false
		}
		n++
	}
	return slices.Equal(read.Clues[n:], s.bought())
}

func (s teamState) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d recorded, %d points", s.recorded, s.score)
	for i, c := range s.clues {
		fmt.Fprintf(&b, ", %s %d", clueIDs[i], c.attempts)
		if c.solved {
			b.WriteString(" solved")
		}
	}
	return b.String()
}

// reads reports whether the operation reads the team.
func (m modelOp) reads() bool { return m.op.Kind == ReadTeam || m.op.Kind == StaleRead }

func (m modelOp) String() string {
	switch {
	case m.reads():
		return "read"
	case m.op.readsBoard():
		return "board"
	case m.op.Kind == ChangeTeam:
		return fmt.Sprintf("%+v", *m.op.Request)
	case m.op.Outcome == Rejected:
		return fmt.Sprintf("%s %q rejected: %s", m.op.Clue, m.op.Answer, m.op.Code)
	}
	return fmt.Sprintf("%s %q (%s)", m.op.Clue, m.op.Answer, m.op.Key)
}

// response describes the operation's result in diagrams.
func (m modelOp) response() string {
	switch {
	case m.reads():
		return fmt.Sprintf("%+v", *m.op.State)
	case m.op.Effect != nil:
		return fmt.Sprintf("%+v", *m.op.Effect)
	case m.op.Result == nil:
		return m.op.Code
	}
	r := m.op.Result
	return fmt.Sprintf("#%d %s, %d attempts, %d points", r.Number, r.Verdict, r.Attempts, r.Score)
}
