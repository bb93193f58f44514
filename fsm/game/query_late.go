package game

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// A phone without a signal queues its actions, and later sends each with a claimed time. An action that misses the
// grace period is not judged, but recorded as a late action. It counts only if staff accept it. The queries in this
// file show staff such play, and plan the commands that accept it. A parameter steps counts work, because a query
// delays Apply.

// maxLateScanSteps is the work at which a step of ScanLatePlay ends, which bounds how long it delays Apply.
const maxLateScanSteps = 1 << 16

func (r Reader) ScanLatePlay(q view.ScanLatePlay) (scan view.LateScan, _ error) {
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
		if t.Status == view.Disqualified { // nothing that it did can count
			return true
		}

		if actions := r.lateActions(t, q.Restored, &steps); len(actions) > 0 {
			isSuspect := func(a view.LateAction) bool { return a.AfterSolutions && isLateRecord(t, a.ID) }
			if slices.ContainsFunc(actions, isSuspect) {
				scan.AfterSolutions++
			}
			actions = slices.DeleteFunc(actions, func(a view.LateAction) bool { return a.Dismissed })
			scan.Teams = append(scan.Teams, view.LateTeam{Team: id, Name: t.Name, Undecided: len(actions)})
		}
		if t.Kind != view.Test {
			phones, silent := h.scanPhones(&scan, t, r.now(), &steps)
			h.scanClaims(&scan, t, &steps)
			if q.Closing && h.needsGrace(t, phones, silent, r.now(), &steps) {
				scan.NeedGrace++
			}
		}

		if steps >= maxLateScanSteps {
			scan.Next = id
		}
		return scan.Next == ""
	})
	return scan, nil
}

func (r Reader) ListLateActions(q view.ListLateActions) ([]view.LateAction, error) {
	_, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	return r.lateActions(t, q.Restored, new(int)), nil
}

// lateActions returns the play of t that staff can still accept, in the order of the journal: the late actions that
// have not been judged, and the lateSolves. Dismissed actions are included, and marked. restored is when the hunt was
// last restored from a backup, or 0. It adds its work to steps.
func (r Reader) lateActions(t *state.Team, restored fsm.Time, steps *int) (actions []view.LateAction) {
	for _, seq := range unjudgedActions(t, steps) {
		rec := recordAt(t, seq)
		e := find[*lateRecorded](rec)
		actions = append(actions, view.LateAction{
			ID:             seq,
			Type:           e.kind.String(),
			Clue:           e.clue,
			Answer:         view.Abbreviate(e.answer),
			Media:          e.media,
			Player:         view.Abbreviate(e.player),
			ClaimedAt:      e.claimedAt,
			At:             rec.at,
			AfterSolutions: e.afterSolutions,
		})
	}

	actions = append(actions, r.lateSolves(t, restored, steps)...)
	slices.SortStableFunc(actions, func(a, b view.LateAction) int { return cmp.Compare(a.ID, b.ID) })
	for i := range actions {
		actions[i].Dismissed = t.LateDecision(actions[i].ID) == state.LateDismissed
	}
	return actions
}

// minClaimDelay separates a guess that has waited for a signal from an ordinary request.
const minClaimDelay = 3 * time.Second

// lateSolves returns t's solves that were judged, but may count too late through no fault of the team. Staff can accept
// their claimed times. A solve is listed in these cases:
//
//   - Its phone has sent it again after the restore at time restored.
//   - It has missed the grace period in a hunt that lets teams play on.
//   - The hunt ranks by claims, but the solve counts at its received time. For example, the acceptance of all claims
//     was interrupted.
func (r Reader) lateSolves(t *state.Team, restored fsm.Time, steps *int) (solves []view.LateAction) {
	h := r.hunt
	admitted := t.Admitted(&h.Ruleset)
	isLate := func(claimed, received fsm.Time) bool {
		sentAgain := claimed < restored && restored <= received
		onOtherClock := h.Rules.CountsClaims() && received-claimed >= state.Micros(minClaimDelay)
		return sentAgain || onOtherClock || h.JudgedLate(t, claimed, received)
	}
	if t.IsVisitor() || !isLate(admitted, t.LastEvent) {
		return nil
	}

	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	*steps += h.unlockSteps(t)
	for _, solve := range h.delayedSolves(t, steps) {
		q := t.QueuedAt(solve.ID).Queued
		if h.isOnClock(q) && !h.awaitsStaff(t, q, solve.ClaimedAt, solve.At) {
			continue
		}

		possible := solve.ClaimedAt >= admitted-state.Micros(clockTolerance)
		if possible && isLate(solve.ClaimedAt, solve.At) && t.LateDecision(solve.ID) != state.LateAccepted {
			*steps += len(t.Charges)
			solve.AfterSolutions = h.JudgedLate(t, solve.ClaimedAt, solve.At) &&
				unlocks.TookLateHint(solve.Clue, solve.At)
			solves = append(solves, solve)
		}
	}
	return solves
}

// unjudgedActions returns the journal positions of t's late actions that are neither accepted nor judged. An action has
// been judged if a later record has its idempotency key: the hunt was reopened and the phone sent it again, or its
// acceptance was interrupted.
func unjudgedActions(t *state.Team, steps *int) (seqs []uint32) {
	for _, a := range t.Late() {
		if a.Decision != state.LateAccepted && isLateRecord(t, a.Seq) {
			seqs = append(seqs, a.Seq)
		}
	}
	*steps += len(t.Late())
	if len(seqs) == 0 {
		return nil
	}

	judged := map[string]bool{}
	for i := int(seqs[0]); i < t.Journal.Len(); i++ {
		if stored := t.Journal.At(i); isMove(stored.Kind) {
			judged[string(stored.Key)] = true
		}
	}
	*steps += teamSteps*(t.Journal.Len()-int(seqs[0])) + entrySteps*len(seqs)
	return slices.DeleteFunc(seqs, func(seq uint32) bool { return judged[string(t.Journal.At(int(seq-1)).Key)] })
}

// delayedSolves returns t's own solves whose counted time is later than the claimed time of their guess. The ID of each
// solve is the journal position of its guess.
func (h *hunt) delayedSolves(t *state.Team, steps *int) (solves []view.LateAction) {
	var d guessDecoder
	*steps += guessSteps * t.Clues.Len()
	for p := range t.Clues.All() {
		seq := p.Accepted.Last()
		if !p.Solved || p.SolvedBy != 0 || seq == 0 {
			continue
		}

		// Staff accept a time by granting the solve, which a judge could then no longer reject.
		if it := t.Item(seq); it != nil && it.Outcome != view.ItemAccepted {
			continue
		}
		if e, at := d.decode(t, seq); e.claimedAt != 0 && e.claimedAt < p.SolvedAt {
			solves = append(solves, view.LateAction{
				ID:        seq,
				Type:      "solve",
				Clue:      h.ClueID(p.Clue),
				Answer:    view.Abbreviate(e.answer),
				Media:     e.media,
				Player:    view.Abbreviate(e.player),
				ClaimedAt: e.claimedAt,
				At:        at,
			})
		}
	}
	return solves
}

// silentAfter is the age at which a report no longer shows that its phone is connected. The app reports every minute.
const silentAfter = 120 * time.Second

// scanPhones counts t's phones in a scan, and lists the silent phones, which may still hold queued play. While the team
// plays, a phone is silent if its last report is older than silentAfter. Once the team's play is over, a phone is
// silent unless it has reported since. It returns the numbers of t's phones and of its silent phones.
func (h *hunt) scanPhones(scan *view.LateScan, t *state.Team, now fsm.Time, steps *int) (phones, silent int) {
	reports := phoneReports(t)
	if len(reports) == 0 {
		return 0, 0
	}
	*steps += entrySteps*len(reports) + t.Clues.Len()

	since := h.Deadline(t, "", now)
	if since > now {
		since = now - state.Micros(silentAfter)
	}
	scan.Phones += len(reports)
	for _, r := range reports {
		if r.At < since {
			scan.Silent = append(scan.Silent,
				view.SilentPhone{Team: t.ID, Name: t.Name, Player: r.Player, ReportedAt: r.At})
			silent++
		}
	}
	return len(reports), silent
}

// needsGrace reports whether closing the hunt now could turn timely play of t into late play. phones and silent are the
// results of scanPhones. Phones report only in a hunt that is played offline, and other clients need not report at all.
// A team without reports is therefore assumed to hold queued play while a grace period runs, or if it has a pack.
func (h *hunt) needsGrace(t *state.Team, phones, silent int, now fsm.Time, steps *int) bool {
	*steps += len(h.Rules.Clues) + t.Clues.Len()
	switch {
	case !h.TakesQueuedPlay(t, now):
		return false
	case phones > 0:
		return silent > 0
	}
	return t.PackVersion() != 0 || h.GraceRuns(t, now)
}

// A claim is implausible if the solve took less than minSolveTime, or if the phone has named a time that precedes its
// last contact or the clue's unlock by more than clockTolerance. A claim that passes may still be false.
const (
	minSolveTime   = time.Second
	clockTolerance = 10 * time.Second
)

// scanClaims adds the first implausible solve of t to a scan. It examines only the solves that count at a claimed time,
// in a hunt that ranks by claims.
func (h *hunt) scanClaims(scan *view.LateScan, t *state.Team, steps *int) {
	if !h.Rules.CountsClaims() || len(t.Queued()) == 0 {
		return
	}
	*steps += h.unlockSteps(t) + guessSteps*t.Clues.Len()

	var d guessDecoder
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	for i, n := range h.Numbers {
		p := t.Progress(n)
		if !p.Ranked || !p.CountsAsPlayed() || p.Accepted.Len() == 0 {
			continue
		}

		e, at := d.decode(t, p.Accepted.Last())
		unlockedAt := unlocks.At(i)
		tooFast := p.SolvedAt-unlockedAt < state.Micros(minSolveTime)
		impossible := e.claimedAt != 0 && h.Rules.Pauses.Between(e.claimedAt, p.SolvedAt) > state.Micros(clockTolerance)
		if tooFast || impossible {
			scan.Implausible = append(scan.Implausible, view.ImplausibleSolve{
				Team: t.ID, Name: t.Name, Clue: h.ClueID(n), UnlockedAt: unlockedAt, PlayedAt: p.SolvedAt, At: at,
			})
			return
		}
	}
}

// PlanLatePlay is the query for the commands that accept some of a team's late actions, in the order of their claimed
// times. An id may also name any guess whose solve counts later than the guess claims. Other ids are ignored.
//
// The caller has yet to match the guesses of the plan with the hunt's answers, and the plan's AcceptClaims commands
// have no idempotency key. The query fails with TooLarge if the commands exceed maxPlanBytes.
type PlanLatePlay struct {
	Team fsm.TeamID `cbor:"1,keyasint,omitempty"`
	IDs  []uint32   `cbor:"2,keyasint,omitempty"` // of view.LateAction
}

// maxPlanBytes keeps a plan within one message between nodes.
const maxPlanBytes = 1 << 20

func (PlanLatePlay) Number() view.Number[[]PlannedCommand] { return 152 }

func (r Reader) PlanLatePlay(q PlanLatePlay) (plan []PlannedCommand, _ error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	if err := checkLateIDs(q.IDs); err != nil {
		return nil, err
	}

	ids := slices.Sorted(slices.Values(q.IDs))
	chosen := func(id uint32) bool {
		_, found := slices.BinarySearch(ids, id)
		return found
	}

	type timedCommand struct {
		at fsm.Time
		Command
	}
	var commands []timedCommand

	// The actions of one phone keep their order, even if its clock was set back.
	latest := map[uint32]fsm.Time{}
	for _, seq := range unjudgedActions(t, new(int)) {
		if !chosen(seq) {
			continue
		}
		e := find[*lateRecorded](recordAt(t, seq))
		latest[e.phone] = max(latest[e.phone], e.claimedAt)
		if cmd := e.command(latest[e.phone]); cmd != nil {
			*cmd.Header() = partition.Envelope{Key: string(t.Journal.At(int(seq - 1)).Key)}
			commands = append(commands, timedCommand{latest[e.phone], cmd})
		}
	}

	var guesses []uint32
	for _, solve := range h.delayedSolves(t, new(int)) {
		if chosen(solve.ID) {
			guesses = append(guesses, solve.ID)
		}
	}

	// The plan accepts the claims of the play that was judged already before it plays the late actions, and bounds
	// those claims again afterwards. If the plan is interrupted after its last late action, the first command of the
	// repeated plan bounds them instead.
	slices.Sort(guesses)
	first := slices.IndexFunc(ids, func(id uint32) bool { return hasClaim(t, id) })
	acceptsClaims := first >= 0
	if acceptsClaims {
		plan = append(plan, Plan(&AcceptClaims{Guesses: guesses, Since: ids[first]}))
	}

	// One phone's solve may have unlocked what another phone played next.
	slices.SortStableFunc(commands, func(a, b timedCommand) int { return cmp.Compare(a.at, b.at) })
	size := 0
	for _, c := range commands {
		plan = append(plan, Plan(c.Command))
		if size += len(plan[len(plan)-1].Body); size > maxPlanBytes {
			return nil, fsm.Errorf(fsm.TooLarge,
				"the late guesses of team %s are too long; accept fewer at a time", t.ID)
		}
	}

	if acceptsClaims && len(commands) > 0 {
		plan = append(plan, Plan(&AcceptClaims{Since: ids[first]}))
	}
	return plan, nil
}

// DoesNotCount reports whether an error of a command of PlanLatePlay is final: the action would have been rejected
// with a signal too. After any other error it can still be accepted.
func DoesNotCount(err error) bool {
	switch fsm.KindOf(err) {
	case fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.NotArrived, fsm.AttemptsExhausted, fsm.PoorFix, fsm.NotThere,
		fsm.Cooldown, HintNotAvailable, SkipNotAvailable, fsm.Invalid, fsm.NotFound, fsm.Conflict, fsm.KeyReused:
		return true
	default:
		return false
	}
}
