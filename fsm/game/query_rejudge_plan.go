package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// PlanRejudges is the query that plans a rejudge. It goes through the teams' recorded guesses in order, and
// reconstructs their play under the installed rules. Its result has the Rejudge commands that would change something.
// Once those commands have been sent, in any order, the same query returns an empty plan.
//
// The caller has already matched the guesses with the current answers. Each command in Teams lists in Right all guesses
// that match its clue, and in Wrong the accepted guesses that no longer match. But a guess that matches need not count,
// and that is what the reconstruction decides. A code counts for one clue, and only while that clue is unlocked and the
// team's clock runs. The scan of a station may instead be the arrival at a clue, which reveals its prompt. The
// reconstruction uses such arrivals to decide which scans count, but does not record them.
//
// Without Revoke, every accepted guess keeps counting, and a clue is unlocked if either the installed rules or the
// rules of that time unlock it. With Revoke and without a Clue, the reconstruction is strict: only the installed rules
// decide, except in a quiz; see rejudgePlanner.hadClue.
//
// The query fails with TooLarge if a team's reconstruction exceeds state.MaxWork.
type PlanRejudges struct {
	Version uint64         `cbor:"1,keyasint,omitempty"` // of the hunt that the guesses were matched against
	Teams   []TeamRejudges `cbor:"2,keyasint,omitempty"`
	Clue    fsm.ClueID     `cbor:"3,keyasint,omitempty"` // if it is set, no other clue changes
	Revoke  bool           `cbor:"4,keyasint,omitempty"`
}

// TeamRejudges holds the Rejudge commands for one team, without their envelopes. A clue has at most one command.
type TeamRejudges struct {
	Team  fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Clues []Rejudge  `cbor:"2,keyasint,omitempty"`

	// Arrivals are in the order of the journal.
	Arrivals []ScannedArrival `cbor:"180,keyasint,omitempty"`
}

// ScannedArrival is a recorded guess that matches the station at which a team arrives for a clue.
type ScannedArrival struct {
	Seq  uint32     `cbor:"1,keyasint,omitempty"` // position in the journal, from 1
	Clue fsm.ClueID `cbor:"2,keyasint,omitempty"`
}

// Of returns the command of a clue, or nil.
func (t *TeamRejudges) Of(clue fsm.ClueID) *Rejudge {
	if i := slices.IndexFunc(t.Clues, func(cmd Rejudge) bool { return cmd.Clue == clue }); i >= 0 {
		return &t.Clues[i]
	}
	return nil
}

// PlannedRejudge is a command without its envelope, and its effect.
type PlannedRejudge struct {
	Command Rejudge         `cbor:"1,keyasint,omitempty"`
	Change  view.ClueChange `cbor:"2,keyasint,omitempty"`
}

func (PlanRejudges) Number() view.Number[[]PlannedRejudge] { return 110 }

func (r Reader) PlanRejudges(q PlanRejudges) (plan []PlannedRejudge, _ error) {
	if err := r.checkVersion(q.Version); err != nil {
		return nil, err
	}

	for _, each := range q.Teams {
		h, t, err := r.lookup(each.Team, 0)
		if err != nil {
			return nil, err
		}

		g := newRejudgePlanner(h, t, &q, nil)
		planned, rejected := g.plan(&each, r.logTime())
		if rejected != nil {
			return nil, rejected
		}
		plan = append(plan, planned...)
	}
	return plan, nil
}

// rejudgePlanner reconstructs one team's play from its guesses. It starts from a copy of the team without its own
// solves, and solves each clue again when it reaches a guess that still counts. A parameter seq is a position in the
// team's journal, from 1.
type rejudgePlanner struct {
	*reconstruction
	query  *PlanRejudges
	actual *state.Team // the team as it is now; reconstruction.team is the team as the reconstruction rebuilds it

	// corrected, unless it is nil, has the only clues that can lose solves; see PlanKeyCorrection.
	corrected map[fsm.ClueID]bool

	// strict means that an accepted guess must have been possible under the installed rules.
	strict  bool
	courses courseHistory
	quizzes map[string]bool // the rounds that have a quiz question; "" stands for the clues in no round
	// lastDecision is the journal position of staff's latest adjustment, undo or decision about an item, or 0.
	lastDecision  uint32
	actualUnlocks state.Unlocks

	arrivals map[uint32][]int // by journal position: the clues whose station it scans, as positions in the rules
	arrived  map[int]bool     // by position in the rules: the arrivals so far

	guesses []uint32              // the journal positions of the guesses to go through
	uses    map[uint32][]guessUse // by journal position
	clues   []*clueFindings       // by position in the rules; nil for a clue that no guess may count for

	mistakes map[uint32][]uint64 // by clue number: the digests of the wrong answers so far, if the clue continues
}

// guessUse is a clue that a guess may count for.
type guessUse struct {
	clue     int // position in the rules
	part     uint32
	right    bool // the guess matches under the installed rules
	accepted bool // the guess counts for the clue now
	wrong    bool // the guess is accepted, but known not to match
}

// clueFindings is what the reconstruction has found for one clue.
type clueFindings struct {
	counted  map[uint32]bool // the journal positions of the guesses that count
	right    []RightGuess    // the counted guesses that match the installed answers
	parts    []uint32
	complete bool
}

func newRejudgePlanner(h *hunt, t *state.Team, q *PlanRejudges, corrected map[fsm.ClueID]bool) *rejudgePlanner {
	g := &rejudgePlanner{
		reconstruction: newReconstruction(h, t),
		query:          q,
		actual:         t,
		strict:         q.Revoke && q.Clue == "" && corrected == nil,
		corrected:      corrected,
		courses:        newCourseHistory(h, t, t.Division),
		actualUnlocks:  state.Unlocks{H: &h.Ruleset, T: t},
		quizzes:        map[string]bool{},
		arrivals:       map[uint32][]int{},
		arrived:        map[int]bool{},
		uses:           map[uint32][]guessUse{},
		mistakes:       map[uint32][]uint64{},
		clues:          make([]*clueFindings, len(h.Numbers)),
	}
	g.team.Wrong = slices.Clone(t.Wrong) // count excuses wrong answers in place
	g.work += t.Journal.Len() + len(h.Numbers)

	for seq := t.Journal.Len(); seq > 0 && g.strict && g.lastDecision == 0; seq-- {
		if commands[t.Journal.At(seq-1).Kind].staffDecision {
			g.lastDecision = uint32(seq)
		}
	}
	return g
}

// plan goes through the team's guesses in the order of the journal, and returns the commands that have an effect. It
// fails if matched is invalid or outdated, or if the reconstruction takes too much work.
func (g *rejudgePlanner) plan(matched *TeamRejudges, now fsm.Time) ([]PlannedRejudge, *fsm.Error) {
	if len(matched.Clues) == 0 {
		return nil, nil
	}
	if err := g.findUses(matched.Clues); err != nil {
		return nil, err
	}
	for _, a := range matched.Arrivals {
		if !g.actual.IsSubmission(a.Seq) {
			return nil, errOutdatedScan()
		}
		if i, exists := g.h.Index[a.Clue]; exists {
			g.guesses = append(g.guesses, a.Seq)
			g.arrivals[a.Seq] = append(g.arrivals[a.Seq], i)
		}
	}

	g.prepareSpending()

	var d guessDecoder
	slices.Sort(g.guesses)
	for _, seq := range slices.Compact(g.guesses) {
		e, at := d.decode(g.actual, seq)
		timing := state.Timing{
			Received: at, Queued: e.queued.Queued, GraceClaim: e.graceClaim, AfterFinish: e.afterFinish,
		}
		g.play(seq, e, timing)
		g.spendAttempt(seq, e, timing)

		// As in withArrivals, a scan is the arrival at all open clues of its station, including a clue that the same
		// scan has just unlocked.
		for _, i := range g.arrivals[seq] {
			g.arrived[i] = g.arrived[i] || g.awaitsArrival(i, seq, timing)
		}
		if g.work += guessSteps + len(g.uses[seq]) + len(g.arrivals[seq]); g.tooMuchWork() {
			return nil, errRejudgeTooLarge(g.actual)
		}
	}
	return g.commands(matched.Clues[0].Mark, now)
}

// isAway reports whether the team had yet to arrive at clue i of the rules, before the guess at a journal position.
func (g *rejudgePlanner) isAway(i int, seq uint32) bool {
	p := g.actual.Progress(g.h.Numbers[i])
	rule := &g.h.Rules.Clues[i]

	// Team.Away takes an accepted guess for proof of an arrival. Here it is no proof: an earlier rejudge may have
	// accepted the guess after an arrival that it did not record.
	p.Solved = false
	p.Accepted = state.AcceptancesOf(nil)

	needsArrival := rule.Arrive != rules.NoArrival && !g.arrived[i]
	return needsArrival && (g.actual.Away(rule, &p) || seq <= p.Arrival)
}

// awaitsArrival reports whether a scan of the station of clue i of the rules would have been the arrival there.
func (g *rejudgePlanner) awaitsArrival(i int, seq uint32, timing state.Timing) bool {
	p := g.actual.Progress(g.h.Numbers[i])
	played := timing.Played()
	skippedBefore := p.Skipped && p.SkippedAt < played
	done := g.solvedAt(p.Clue) <= played || skippedBefore
	closed := g.h.Missed(g.h.Rules.Clues[i].ClosesAt, timing.GraceClaim, timing.DeadlineTime())
	return !done && !closed && g.isAway(i, seq) && g.wasUnlocked(i, played, !g.strict)
}

// findUses fills g.uses: for each guess, the clues that it matches or has been accepted for, in the order of the rules.
// It leaves out the clues that the team's division lacks, so those clues keep their state. It fails if a command in
// matched is invalid or outdated.
func (g *rejudgePlanner) findUses(matched []Rejudge) *fsm.Error {
	byClue := map[int]*Rejudge{}
	for j := range matched {
		if err := matched[j].validate(); err != nil {
			return err
		}
		r, err := matched[j].review(g.h, g.actual)
		if err != nil {
			return err
		}
		byClue[r.i] = r.Rejudge
		g.work += guessSteps * len(r.Right)
	}

	for i, n := range g.h.Numbers {
		p := g.actual.Progress(n)
		cmd := byClue[i]
		noGuesses := cmd == nil && p.Accepted.Len() == 0
		if !g.actual.Counts(n) || noGuesses {
			continue
		}
		g.clues[i] = &clueFindings{counted: map[uint32]bool{}}
		g.work += len(g.actual.Suspended()) / 4

		// First come the guesses that match the clue, and then the accepted guesses that do not.
		suspended := g.actual.SuspendedGuesses(p)
		isAccepted := func(seq uint32) bool { return p.HasAccepted(seq) && !suspended[seq] }
		isRight := map[uint32]bool{}
		for _, right := range deref(cmd).Right {
			isRight[right.Seq] = true
			if accepted := isAccepted(right.Seq); accepted || g.mayChange(i) {
				g.addUse(right.Seq, guessUse{clue: i, part: right.Part, right: true, accepted: accepted})
			}
		}
		for _, a := range p.Accepted.List() {
			if isAccepted(a.Seq) && !isRight[a.Seq] {
				_, wrong := slices.BinarySearch(deref(cmd).Wrong, a.Seq)
				g.addUse(a.Seq, guessUse{clue: i, part: a.Part, accepted: true, wrong: wrong && g.mayChange(i)})
			}
		}
	}
	return nil
}

func (g *rejudgePlanner) addUse(seq uint32, use guessUse) {
	if g.uses[seq] == nil {
		g.guesses = append(g.guesses, seq)
	}
	g.uses[seq] = append(g.uses[seq], use)
}

// play decides which clue the guess at a journal position counts for, if any, and counts it there. There is a choice
// only for a code that was sent without a clue, because such a code may match several clues.
func (g *rejudgePlanner) play(seq uint32, e *submitted, timing state.Timing) {
	played := timing.Played()

	// First count the guess for each clue that keeps it in any case. That uses a code up, with two exceptions. An
	// earlier guess may have solved the clue, so that the code was not needed. Or the code no longer matches that clue,
	// as when an organizer has swapped two codes; it then also counts for the clue that it matches now.
	taken := false // some clue has the guess as a matching answer, or as its arrival
	used := false  // and that clue needed it
	for _, use := range g.uses[seq] {
		if g.stays(use, e) {
			taken = taken || use.right
			if use.right && !used {
				used = g.isNeeded(use, e, played)
			}
			g.count(use, seq, e, played)
		}
	}
	if used {
		return
	}

	// As in resolveClue, a code counts for the first clue that needs it, either as its answer or as the arrival. The
	// search for an answer therefore ends at the first clue that awaits the arrival.
	firstArrival := len(g.clues)
	for _, i := range g.arrivals[seq] {
		if i < firstArrival && g.awaitsArrival(i, seq, timing) {
			firstArrival = i
			taken = true
		}
	}

	// If no clue needs the guess, it is given to a clue that is already solved, preferably a clue that has accepted it.
	// The guess may have been played offline before a teammate's solve, and that clue's Rejudge then moves the solve.
	var spare *guessUse
	for j, use := range g.uses[seq] {
		if use.clue > firstArrival {
			break
		}
		needed := g.isNeeded(use, e, played)
		betterSpare := spare == nil || use.accepted
		useless := !needed && !betterSpare
		if use.wrong || g.stays(use, e) || useless || !g.wasPossible(use, seq, e, timing) {
			continue
		}
		if needed {
			g.count(use, seq, e, played)
			return
		}
		spare = &g.uses[seq][j]
	}

	if spare != nil && !taken {
		g.count(*spare, seq, e, played)
	}
}

// stays reports whether a guess is accepted for a clue and keeps counting for it, whatever the reconstruction finds.
// That holds for every accepted guess, unless the query may revoke it.
func (g *rejudgePlanner) stays(use guessUse, e *submitted) bool {
	cannotBeMatched := e.isForStaff() || e.erased // only staff revoke a photo, and an erased guess has no text
	revokedAsWrong := g.query.Revoke && use.wrong
	mayBeRevoked := g.strict || revokedAsWrong
	return use.accepted && (cannotBeMatched || !mayBeRevoked)
}

// isNeeded reports whether a guess would bring the team closer to solving a clue. The clue must still be unsolved in
// the reconstruction. If it has parts, the guess must also find a new part, or be judged by staff as a whole.
func (g *rejudgePlanner) isNeeded(use guessUse, e *submitted, played fsm.Time) bool {
	found := g.clues[use.clue]
	parts := &g.h.Rules.Clues[use.clue].Parts
	if found.complete || g.solvedAt(g.h.Numbers[use.clue]) <= played { // staff may have granted the solve
		return false
	}

	isNewPart := slices.Contains(parts.IDs, use.part) && !slices.Contains(found.parts, use.part)
	judgedAsWhole := e.isForStaff() && use.part == 0
	return parts.Needed == 0 || isNewPart || judgedAsWhole
}

// wasPossible reports whether a guess may count for the clue of use, given where the team then was in the
// reconstruction. The clue must have been unlocked and open, the team's clock must have been running, and staff must
// not have revoked the clue's solve since.
func (g *rejudgePlanner) wasPossible(use guessUse, seq uint32, e *submitted, timing state.Timing) bool {
	h := g.h
	rule := &h.Rules.Clues[use.clue]
	p := g.actual.Progress(h.Numbers[use.clue])
	played := timing.Played()

	revokedByStaff := seq < g.decisions[p.Clue].unsolvedAt
	closed := h.Missed(rule.ClosesAt, timing.GraceClaim, timing.DeadlineTime())
	// A guess at a solved clue uses no attempt. If the rejudge finds that the solve was a wrong answer to a quiz
	// question, the team must not get the points for having tried the other choices afterwards.
	afterLastAttempt := e.verdict == view.VerdictAlreadySolved && g.wasSpentBefore(p.Clue, seq)
	tooEarly := !use.accepted && h.precedesHunt(g.actual, e, timing.Received)
	if revokedByStaff || tooEarly || closed || afterLastAttempt || !g.wasPlaying(p.Clue, timing) {
		return false
	}

	// A code without a clue is recorded whatever the state of its clue, so the reconstruction must check that the team
	// had the clue.
	if newForClue := e.clue != p.Clue && !use.accepted; newForClue {
		skippedBefore := p.Skipped && p.SkippedAt < played
		if g.isAway(use.clue, seq) || skippedBefore {
			return false
		}
	} else if g.hadClue(use.clue, seq, e) {
		return true
	}
	if g.wasUnlocked(use.clue, played, !g.strict) {
		return true
	}

	// The clue was locked in the reconstruction. But staff may have taken away what had unlocked it, such as a photo
	// that counted until a judge rejected it. That decision left the team's later solves in place, and so does a
	// rejudge.
	return use.accepted && seq < g.lastDecision && !g.actualUnlocks.ReachedBy(use.clue, played)
}

// hadClue reports whether the record of a guess at clue i of the rules suffices as proof that the team had the clue.
// Normally it does, because a guess at a locked clue is rejected. But that was checked under the rules and in the
// division of its time. So the record is no proof if the team was then in a division with other rounds or another time
// limit, or if the reconstruction is strict.
//
// A quiz is never strict, because its order is no part of the task. Otherwise, after an organizer has inserted or moved
// one question, all later answers of all teams would be out of order.
func (g *rejudgePlanner) hadClue(i int, seq uint32, e *submitted) bool {
	answersQuiz := g.quizzes[g.h.Rules.Clues[i].Round] && !e.implicit
	return (!g.strict || answersQuiz) && !g.courses.onOtherCourse(seq)
}

// count lets a guess count for a clue. If the team then has all that the clue needs, the reconstruction solves the clue
// at the guess's played time.
func (g *rejudgePlanner) count(use guessUse, seq uint32, e *submitted, played fsm.Time) {
	n := g.h.Numbers[use.clue]
	found := g.clues[use.clue]
	parts := &g.h.Rules.Clues[use.clue].Parts
	was := g.actual.Progress(n)

	found.counted[seq] = true
	if use.right {
		found.right = append(found.right, RightGuess{Seq: seq, Part: use.part})
	}
	if slices.Contains(parts.IDs, use.part) && !slices.Contains(found.parts, use.part) {
		found.parts = append(found.parts, use.part)
	}

	// A guess that counts without matching may be a part of an earlier version of the clue. Such a guess solves
	// nothing, unless the team's present solve rests on it.
	judgedAsWhole := e.isForStaff() && use.part == 0
	whole := parts.Needed == 0 || judgedAsWhole
	solvesWhole := whole && (use.right || was.Solved)
	hasAllParts := !whole && len(found.parts) >= int(parts.Needed)
	completes := solvesWhole || hasAllParts
	keepsSolve := !g.revokes(use.clue) && use.accepted && was.Solved && seq == was.Accepted.Last()
	if completes || keepsSolve {
		found.complete = true
		g.solve(n, played)
	}

	// The guess no longer costs points, which matters to unlocks by score.
	if e.isWrong() {
		g.team.Excuse(n, []state.Acceptance{{Seq: seq}})
		g.evaluated = false
	}
}

// mayChange reports whether the query covers clue i of the rules: it names that clue, or no clue at all.
func (g *rejudgePlanner) mayChange(i int) bool {
	return cmp.Or(g.query.Clue, g.h.Rules.Clues[i].ID) == g.h.Rules.Clues[i].ID
}

// revokes reports whether clue i of the rules can lose its solve.
func (g *rejudgePlanner) revokes(i int) bool {
	return g.query.Revoke && g.mayChange(i) && (g.corrected == nil || g.corrected[g.h.Rules.Clues[i].ID])
}

// commands turns the findings into one Rejudge for each clue, with the guesses that count for it. It returns only the
// commands that have an effect, ordered by the time of their solves.
func (g *rejudgePlanner) commands(mark view.Mark, now fsm.Time) (plan []PlannedRejudge, _ *fsm.Error) {
	for i, found := range g.clues {
		if found == nil || !g.mayChange(i) || g.isConfirmed(i) {
			continue
		}

		cmd := Rejudge{
			Clue:   g.h.Rules.Clues[i].ID,
			Mark:   mark,
			Right:  found.right,
			Revoke: g.revokes(i),
			Spent:  g.team.Progress(g.h.Numbers[i]).Spent,
		}
		was := g.actual.Progress(g.h.Numbers[i])
		suspended := g.actual.SuspendedGuesses(was)
		for _, a := range was.Accepted.List() {
			if cmd.Revoke && !found.counted[a.Seq] && !suspended[a.Seq] {
				cmd.Wrong = append(cmd.Wrong, a.Seq)
			}
		}
		if len(cmd.Right)+len(cmd.Wrong) == 0 {
			continue
		}

		r, err := cmd.review(g.h, g.actual)
		if err != nil {
			return nil, err
		}
		g.work += recordSteps*(1+len(cmd.Right)) + (len(g.actual.Adjustments)+len(g.actual.Suspended()))/4
		if rec := newRecord(now, r.events(now)...); len(rec.events) > 0 {
			plan = append(plan, PlannedRejudge{Command: cmd, Change: *clueChange(g.h, g.actual, &rec)})
			g.work += (len(g.h.Numbers) + len(g.actual.Charges) + len(g.actual.Wrong)) / 4
		}
		if g.tooMuchWork() {
			return nil, errRejudgeTooLarge(g.actual)
		}
	}

	// If the rejudge is interrupted, the team should not have a solve without the earlier solves that led to it.
	slices.SortStableFunc(plan, func(a, b PlannedRejudge) int { return cmp.Compare(a.Change.At, b.Change.At) })
	return plan, nil
}

// isConfirmed reports whether the reconstruction has only confirmed the solve of clue i of the rules: one guess solved
// the clue, that guess still counts, and no other guess does. That is the usual case, in which the clue's command would
// have no effect and need not be evaluated.
func (g *rejudgePlanner) isConfirmed(i int) bool {
	was := g.actual.Progress(g.h.Numbers[i])
	guess := was.Accepted.Last()
	ordinarySolve := was.Solved && was.Accepted.Len() == 1 && g.decisions[was.Clue] == staffDecisions{} &&
		g.h.Rules.Clues[i].Parts.Needed == 0 && was.SolvedAt == g.actual.CountedTime(guess)
	return ordinarySolve && len(g.clues[i].counted) == 1 && g.clues[i].counted[guess]
}

func errRejudgeTooLarge(t *state.Team) *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "the rejudge changes too much of team %s; rejudge one clue at a time", t.ID)
}
