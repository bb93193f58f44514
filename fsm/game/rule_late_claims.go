package game

import (
	"cmp"
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A phone without a signal queues an action, and sends it later with a claimed time. The action's played time is that
// claim as far as it is believed. Its counted time, which ranks, is the received time or, in a hunt that ranks by
// claims, the played time; see fsm/game/DESIGN.md. Late play is what a phone sent after a deadline's grace period.
//
// Staff can accept the claimed times of actions that have been judged already. That happens in three cases:
//
//   - Staff decide that a hunt which has ranked by received time is to rank by claims. A node sets the hunt's
//     ClaimsAccepted, which covers future play. It then sends AcceptClaims to each team that ScanClaims finds.
//   - Staff accept a solve that has missed a grace period in a hunt that lets teams play on; see Ruleset.JudgedLate.
//   - Staff accept late play for a clue that has closed, while the rest of the phone's queue was judged. The earlier
//     actions must have unlocked that clue in time, and the later actions need no longer wait for a later unlock.
//
// AcceptClaims rewrites the team's journal as if the claims had been believed from the start. Verdicts and the order of
// the records stay. Appending corrections instead would give each action an old and a corrected time, and every reader
// of a journal would have to know that: rejudges, freezes, timelines, archives and offline phones. The cost is that the
// command cannot be undone.

func init() {
	registerCommand[AcceptClaims](commandKind{number: 237, optionalKey: true})
}

// AcceptClaims believes the claimed times of a team's judged play, as far as the hunt's ranking allows; its result is a
// Rewritten. Repeating it has no effect. It is accepted in every state of the hunt, and fails with TooLarge if it
// exceeds state.MaxWork.
//
// If the hunt ranks by claims, each action moves to its claimed time. An action that has missed a grace period changes
// only if staff accept it by Guesses. In a hunt that ranks by received time, that action keeps its counted time, but
// now meets the deadline.
type AcceptClaims struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	// Guesses are the journal positions of the solving guesses that staff accept, in ascending order. With any of them,
	// the team also pays for the wrong answers, hints and skips that have missed the grace period.
	Guesses []uint32 `cbor:"1,keyasint,omitempty"`
	// Since is the journal position of the first late action that staff are accepting, or 0. The claims that follow
	// that action are bounded again, as are the claims that follow an earlier acceptance.
	Since uint32 `cbor:"2,keyasint,omitempty"`
}

func (cmd *AcceptClaims) validate() *fsm.Error {
	if !slices.IsSorted(cmd.Guesses) {
		return fsm.Errorf(fsm.Invalid, "the accepted guesses are not in ascending order")
	}
	return checkLateIDs(cmd.Guesses)
}

func (cmd *AcceptClaims) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	// A claim is bounded by the unlock of its clue, which follows from the new times of the earlier records. Each
	// record is therefore folded into a copy of the team before the next is changed.
	w := &rewrite{keepsData: true, unannounced: true}
	copied := h.sharingRules()
	steps := 0
	copied.UnlockSteps = &steps
	defer func() { h.scratch.steps += steps + entrySteps*w.journal.Len() }()

	since := cmd.firstAccepted(t)
	for i := range t.Journal.Len() {
		seq := uint32(i + 1)
		stored := t.Journal.At(i)
		rec := mustDecode(stored)
		before, _ := w.journal.Derived.(*state.Team)
		if action, ok := findClaim(rec); ok && cmd.accepts(h, t, seq, action, seq > since) {
			was := *action.queued
			copied.acceptClaim(before, t, action, seq > since || action.awaitsStaff(h, t))
			if *action.queued != was {
				w.changed++
			}
		}
		if w.changed > 0 {
			followGuess(before, rec)
			stored.Data = marshal(rec)
		}

		if err := w.journal.AppendReserved(stored.Kind, string(stored.Key), stored.Data); err != nil {
			return record{}, err
		}
		if err := copied.fold(now, t.ID, &w.journal, true); err != nil {
			panic("game: folding a record with an accepted claim: " + err.Error())
		}
		if steps > state.MaxWork {
			return record{}, fsm.Errorf(fsm.TooLarge,
				"the history of team %s is too long to accept its claimed times; correct its solves by hand", t.ID)
		}
	}

	if w.changed == 0 {
		return newRecord(now), nil
	}

	// The play that has just moved has unlocked clues, so their recorded releases must move too.
	change := copied.compareUnlocks(t, w.journal.Derived.(*state.Team), now)
	return record{rewrite: w}, w.editRecords(func(_ int, rec *record) { change.correct(rec) })
}

// firstAccepted returns the journal position of the first late action of t that staff accept or have accepted. If there
// is no such action, it returns a position beyond the journal.
func (cmd *AcceptClaims) firstAccepted(t *state.Team) uint32 {
	first := cmp.Or(cmd.Since, math.MaxUint32)
	for _, a := range t.Late() {
		if a.Decision == state.LateAccepted {
			return min(first, a.Seq)
		}
	}
	return first
}

// claimedAction is the record of a guess, a hint or a skip that claims to have been made before it was received.
type claimedAction struct {
	*record
	queued    *queued // of its event
	clue      uint32
	claimedAt fsm.Time
}

// findClaim returns rec as a claimedAction. found is false unless rec is a guess, a hint or a skip whose claimed time
// precedes the record.
func findClaim(rec *record) (action claimedAction, found bool) {
	switch e := rec.events[0].(type) {
	case *submitted:
		action = claimedAction{rec, &e.queued, e.clue, e.claimedAt}
	case *hintTaken:
		action = claimedAction{rec, &e.queued, e.clue, cmp.Or(e.claimedAt, e.queued.PlayedAt)}
	case *skipped:
		action = claimedAction{rec, &e.queued, e.clue, cmp.Or(e.claimedAt, e.queued.PlayedAt)}
	}
	return action, action.claimedAt > 0 && action.claimedAt < rec.at
}

// isOnClock reports whether an action's claim already has all the effect that the hunt's ranking allows: the action
// counts at its played time, or it is accepted late play in a hunt that ranks by received time. The list of late play
// for staff uses it to leave out the solves for which there is nothing to accept.
func (h *hunt) isOnClock(q state.Queued) bool {
	countsAtReceivedTime := q.ArrivedAt != 0 && !h.Rules.CountsClaims()
	return q.Counts || countsAtReceivedTime
}

// awaitsStaff reports whether an action of t would meet a deadline if staff accepted its claim: it claims to precede
// the deadline, but was received after the grace period, in a hunt that lets teams play on. It is false once the claim
// has been accepted.
//
// An action can await staff although it counts at its played time. If another action that awaits staff has unlocked its
// clue, that played time is after the deadline too.
func (h *hunt) awaitsStaff(t *state.Team, q state.Queued, claimed, received fsm.Time) bool {
	lateEvenAsPlayed := q.Counts && h.JudgedLate(t, q.PlayedAt, received)
	believed := q.ArrivedAt != 0 || lateEvenAsPlayed
	return !believed && h.JudgedLate(t, claimed, received)
}

func (action claimedAction) awaitsStaff(h *hunt, t *state.Team) bool {
	return h.awaitsStaff(t, action.queued.Queued, action.claimedAt, action.at)
}

// accepts reports whether the command changes the times of the action at position seq of t's journal. followsAccepted
// means that the action follows late play that staff have accepted, which may have unlocked its clue earlier.
func (cmd *AcceptClaims) accepts(h *hunt, t *state.Team, seq uint32, action claimedAction, followsAccepted bool) bool {
	switch q := action.queued; {
	case action.awaitsStaff(h, t):
		// Staff decide on each guess that earns points, or that may do so once a judge has seen it.
		p := t.Progress(action.clue)
		madeSolve := p.Solved && p.Accepted.Last() == seq
		if madeSolve || t.Item(seq) != nil {
			_, chosen := slices.BinarySearch(cmd.Guesses, seq)
			return chosen
		}
		return len(cmd.Guesses) > 0

	case h.Rules.CountsClaims():
		wasPostponed := followsAccepted && q.PlayedAt > action.claimedAt
		return !q.Counts || wasPostponed

	default:
		// The claims of a phone with a sealed pack are believed only during a grace period; see BoundTimeClaim.
		// Accepting late play extends that period, so the guesses that led to the late clue get their played times too.
		return cmd.Since != 0 && q.PlayedAt == action.at && h.closesBetween(action.claimedAt, action.at)
	}
}

// closesBetween reports whether any clue closes later than after, and no later than by.
func (h *hunt) closesBetween(after, by fsm.Time) bool {
	h.scratch.steps += len(h.Rules.Clues) / marksPerStep
	for i := range h.Rules.Clues {
		if at := h.Rules.Clues[i].ClosesAt; after < at && at <= by {
			return true
		}
	}
	return false
}

// acceptClaim gives an action the played time, the counted time and the price that follow from believing its claim. It
// changes the action's event in place. actual is the team before the command, and t is the team that has only the
// rewritten records that precede the action. followsLatePlay means that late play may have delayed the action's played
// time.
func (h *hunt) acceptClaim(t, actual *state.Team, action claimedAction, followsLatePlay bool) {
	was := action.queued.Queued
	accepted := state.Queued{
		Phone:    cmp.Or(was.Phone, state.UnknownPhone),
		PlayedAt: was.PlayedTime(action.at),
		Counts:   true,
	}

	// If the phone holds all clues, its played time is usually the bounded claim already. Any other claim was either
	// ignored, or bounded by unlocks that ran from the received times of earlier guesses, and so is bounded again.
	guess := find[*submitted](action.record)
	if !h.Rules.OfflineAll || accepted.PlayedAt == action.at || followsLatePlay {
		// A team can have thousands of wrong answers. A wrong answer gains nothing by preceding its clue's unlock, so
		// the clue stays empty for it, and the unlock is not evaluated.
		var clue fsm.ClueID
		if guess == nil || len(action.events) > 1 || guess.verdict == view.VerdictPartial || guess.needsReview() {
			clue = h.ClueID(action.clue)
		}

		// Late play is recorded when it is accepted, so what has unlocked the clue may be later in the journal.
		for _, team := range []*state.Team{t, actual} {
			bounded := h.AcceptTimeClaim(team, clue, accepted.Phone, action.claimedAt, action.at)
			accepted.PlayedAt = min(accepted.PlayedAt, bounded.PlayedAt)
		}
	}

	// A guess that has met a deadline in its grace period must still meet it, and now does so by its played time.
	if guess != nil {
		accepted.PlayedAt = min(accepted.PlayedAt, cmp.Or(guess.graceClaim, fsm.Never))
		guess.graceClaim = 0
		guess.ranked = guess.ranked || h.Ranked(t, accepted.PlayedAt)
	}

	if !h.Rules.CountsClaims() {
		accepted = accepted.CountAtReceivedTime(was.CountedTime(action.at))
	}
	action.queued.Queued = accepted
	h.repriceAsPlayed(t, action.events[0], accepted.PlayedAt)
}

// followGuess gives the solve in rec the times of the guess that has earned it, if staff have accepted that guess's
// claim. t has the records that precede rec. AcceptClaims calls it for each record after the first change, because a
// judge's decision or a rejudge records a solve later than its guess.
func followGuess(t *state.Team, rec *record) {
	solve := find[*solved](rec)
	if solve == nil || solve.adjustment != 0 {
		return
	}

	p := t.Progress(solve.clue)
	guess, received := solvingGuess(t, p, rec)
	if guess == nil {
		return
	}
	if guess.queued.Counts || guess.queued.ArrivedAt != 0 {
		timed := guess.solve(solve.clue, received, rec.at)
		timed.followParts(t, p, rec.at)
		solve.moveBackTo(&timed, rec.at)
	}

	// A guess that was played before a teammate's solve has moved that solve back; see earlierSolve. It must not
	// delay the solve now that the teammate's claim counts too.
	if guess.verdict == view.VerdictAlreadySolved && rec.events[0] == guess && p.Offline {
		solve.moveBackTo(&solved{
			age:          rec.at - p.SolvedAt,
			claimedAt:    p.PlayedAt,
			offline:      true,
			acceptedLate: p.AcceptedLate,
		}, rec.at)
	}
}

// solvingGuess returns the guess that has earned the solve in rec, and the time of the guess's record. It returns nil
// if no guess has earned the solve. p is t's progress on the clue before rec.
func solvingGuess(t *state.Team, p state.Progress, rec *record) (*submitted, fsm.Time) {
	var seq uint32
	switch cause := rec.events[0].(type) {
	case *submitted:
		return cause, rec.at
	case *decided:
		seq = max(cause.item, p.Accepted.Last())
	case *rejudged: // a move to another division names no guess
		seq = cmp.Or(cause.guess, state.AcceptancesOf(cause.accepted).Last())
	case *undone:
		if a := t.Adjustment(cause.id); replacedSolve(a) {
			seq = a.Before[0].Accepted.Last()
		}
	}

	if !t.IsSubmission(seq) {
		return nil, 0
	}
	return new(guessDecoder).decode(t, seq)
}

// moveBackTo gives the solve e the played time and the counted time of other, each only if it is earlier than e's own.
// It does nothing unless other was played offline. Both solves are for a record of time at.
func (e *solved) moveBackTo(other *solved, at fsm.Time) {
	if !other.offline {
		return
	}

	played := at - e.age
	if e.offline {
		played = e.claimedAt
	}
	e.claimedAt = min(played, other.claimedAt)
	e.offline = true

	if other.age >= e.age {
		e.age = other.age
		e.acceptedLate = other.acceptedLate
	}
}

// ScanClaims is the query for the teams that an AcceptClaims without guesses would change, if the hunt counted claimed
// times. It examines a bounded number of the teams whose ids follow After.
type ScanClaims struct {
	After fsm.TeamID `cbor:"1,keyasint,omitempty"`
}

// ClaimScan is the result of ScanClaims.
type ClaimScan struct {
	Teams []fsm.TeamID `cbor:"1,keyasint,omitempty"`
	Next  fsm.TeamID   `cbor:"2,keyasint,omitempty"` // where to continue; empty at the end
}

func (ScanClaims) Number() view.Number[ClaimScan] { return 237 }

func (r Reader) ScanClaims(q ScanClaims) (scan ClaimScan, _ error) {
	h := r.hunt
	if h == nil {
		return scan, nil
	}

	steps := 0
	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id == q.After {
			return true
		}

		steps += teamSteps
		for i := range t.Journal.Len() {
			steps += recordSteps
			action, ok := findClaim(mustDecode(t.Journal.At(i)))
			if ok && !action.queued.Counts && !action.awaitsStaff(h, t) {
				scan.Teams = append(scan.Teams, id)
				break
			}
		}

		if steps >= maxLateScanSteps {
			scan.Next = id
		}
		return scan.Next == ""
	})
	return scan, nil
}
