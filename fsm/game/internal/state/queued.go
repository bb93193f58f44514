package state

import (
	"cmp"
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// This file finds the played time and the counted time of an action that a phone made without a signal, and sent later.
// fsm/game/DESIGN.md defines these times, and has an example.
//
// What a phone can do offline depends on its pack, which is its copy of the hunt. With Rules.OfflineAll the phone holds
// every clue, answer and hint, and applies the rules itself. Otherwise the pack is sealed, and only the server reveals
// hints and runs timers.
//
// A phone's contact is the server's proof of when that phone was last connected. A receipt proves when an action was
// first received, and a phone presents it after a restore has lost the action. Late play is received after the grace
// period of a deadline, and counts only if staff accept it.

// Queued holds the played time and the counted time of a queued action: an action that came with a contact, which
// proves when its phone was last connected, or whose claim staff have accepted. Queued is zero for any other action,
// which is played and counted at its received time.
type Queued struct {
	Phone    uint32 // not 0
	PlayedAt fsm.Time
	Counts   bool // PlayedAt is also the counted time

	// ArrivedAt is the received time of late play that staff have accepted in a hunt that ranks by received time, and
	// otherwise 0. The action counts at ArrivedAt, although its record may have the later time of the acceptance. It is
	// treated as if the grace period had lasted until ArrivedAt.
	ArrivedAt fsm.Time
}

// UnknownPhone is the Queued.Phone of an action whose claim counts although it came without a contact.
const UnknownPhone = math.MaxUint32

// PlayedTime returns the played time of an action that was received at the given time.
func (q Queued) PlayedTime(received fsm.Time) fsm.Time { return cmp.Or(q.PlayedAt, received) }

// CountedTime returns the counted time of an action that was received at the given time.
func (q Queued) CountedTime(received fsm.Time) fsm.Time {
	if q.Counts {
		return q.PlayedAt
	}
	return cmp.Or(q.ArrivedAt, received)
}

// DeadlineTime returns the time that is compared with deadlines, for an action that was received at the given time.
// That is the action's counted time, except that accepted late play meets deadlines by its played time.
func (q Queued) DeadlineTime(received fsm.Time) fsm.Time {
	if q.ArrivedAt != 0 {
		return q.PlayedAt
	}
	return q.CountedTime(received)
}

// QueuedRecord is a Queued in a team's journal.
type QueuedRecord struct {
	Queued
	Seq      uint32   // journal position, from 1
	StruckAt fsm.Time // when the cooldown begins, if the action is a strike; see rules.Cooldown
}

// PackVersion returns the latest version of the hunt whose pack a phone of the team has confirmed storing, or 0.
func (t *Team) PackVersion() uint64 {
	if t.rare == nil {
		return 0
	}
	return t.rare.packVersion
}

// SetPackVersion replaces the result of PackVersion.
func (t *Team) SetPackVersion(version uint64) { t.editRare().packVersion = version }

// Queued returns the team's queued actions, oldest first.
func (t *Team) Queued() []QueuedRecord {
	if t.rare == nil {
		return nil
	}
	return t.rare.queued
}

// SetQueued replaces the result of Queued. It does not affect copies of t.
func (t *Team) SetQueued(list []QueuedRecord) { t.editRare().queued = list }

// QueuedAt returns the times of the queued action at a journal position, or zero if that record was not queued.
func (t *Team) QueuedAt(seq uint32) QueuedRecord {
	i, found := slices.BinarySearchFunc(t.Queued(), seq, func(q QueuedRecord, seq uint32) int {
		return cmp.Compare(q.Seq, seq)
	})
	if !found {
		return QueuedRecord{}
	}
	return t.Queued()[i]
}

// PlayedTime returns the played time of the record at a journal position.
func (t *Team) PlayedTime(seq uint32) fsm.Time { return t.QueuedAt(seq).PlayedTime(t.RecordTime(seq)) }

// CountedTime returns the counted time of the record at a journal position.
func (t *Team) CountedTime(seq uint32) fsm.Time {
	return t.QueuedAt(seq).CountedTime(t.RecordTime(seq))
}

// lastStrike returns when the latest cooldown of a clue began, or 0.
func (t *Team) lastStrike(p Progress) fsm.Time {
	if p.LastStrike == 0 {
		return 0
	}
	return cmp.Or(t.QueuedAt(p.LastStrike).StruckAt, t.RecordTime(p.LastStrike))
}

// StrikeTime returns when the cooldown of a queued wrong answer begins: at the answer's played time, or when the clue's
// previous cooldown ends if that is later. Cooldowns thus never overlap, so no choice of claims and phones yields more
// guesses than the time that has passed allows.
func (h *Ruleset) StrikeTime(r *rules.Clue, t *Team, p Progress, played fsm.Time) fsm.Time {
	return max(played, t.lastStrike(p), NextAttempt(r, t, p, h.Rules.Pauses))
}

// BoundTimeClaim decides how far a phone's claimed time is believed, for an action that is received now. It moves the
// claim forward to the first time at which the action was possible, and returns that as the played time. The caller has
// already moved claimed forward to the phone's last contact. The action's clue may be unknown or locked.
//
// A claim that is not believed is no error: the action is then played and counted now.
func (h *Ruleset) BoundTimeClaim(t *Team, clue fsm.ClueID, phone uint32, claimed, now fsm.Time) Queued {
	// A phone's actions keep their order.
	at := h.firstPossible(t, clue, max(claimed, t.lastAction(phone)), fsm.Never, now)
	var closes fsm.Time
	if i, ok := h.Index[clue]; ok && h.Rules.Clues[i].ClosesAt != 0 && h.UnlockedAt(t, i) <= now {
		closes = h.Rules.Clues[i].ClosesAt
	}

	// Once the grace period after the hunt's end or the clue's closing is over, hints are free and results may be
	// public. A claim to precede such a deadline is therefore no longer believed.
	expired := func(deadline fsm.Time) bool { return at < deadline && h.Missed(deadline, at, now) }
	if at >= now || expired(h.Rules.EndsAt) || expired(closes) || h.Rules.State == rules.Closed {
		return Queued{Phone: phone, PlayedAt: now}
	}

	// Staff may have put the team's start after a finish that was played offline. If the finish moved forward to that
	// start, the team would have an elapsed time of 0.
	if clue == h.Rules.FinishClue && clue != "" && claimed < at && at == h.notBefore(t) {
		return Queued{Phone: phone, PlayedAt: now}
	}

	// A phone with a sealed pack runs no timers, so a false claim must not shorten them. Unless claims rank, the claim
	// is needed only to meet a deadline.
	if !h.Rules.OfflineAll && !h.Rules.CountsClaims() && !h.inAnyGrace(t, at, now) {
		return Queued{Phone: phone, PlayedAt: now}
	}

	// A claim ranks only if it is received before the grace period after the team's time limit ends.
	counts := h.Rules.CountsClaims() && now < h.after(h.limitAt(t), h.Rules.Clock.Grace)
	return Queued{Phone: phone, PlayedAt: at, Counts: counts}
}

// firstPossible moves a claim forward to the first time at which an action on a clue was possible: after the team's
// start, the clue's unlock and the lastServerCharge, and outside a pause. It ignores the charges that count at or after
// deadline, which may be Never.
func (h *Ruleset) firstPossible(t *Team, clue fsm.ClueID, claimed, deadline, now fsm.Time) fsm.Time {
	at := max(claimed, h.firstPlay(t))
	if i, ok := h.Index[clue]; ok {
		if unlocked := h.UnlockedAt(t, i); unlocked <= now {
			at = max(at, unlocked, h.lastServerCharge(t, h.Numbers[i], deadline))
		}
	}
	for _, p := range h.Rules.Pauses {
		if p.From <= at && at < p.Until {
			at = p.Until
		}
	}
	return at
}

// inAnyGrace reports whether an action that is received now falls in the grace period of any deadline of t, and claims
// to precede that deadline. The closing of every clue counts, because the action may unlock a clue that has closed.
func (h *Ruleset) inAnyGrace(t *Team, claimed, now fsm.Time) bool {
	for i := range h.Rules.Clues {
		if h.inGrace(h.Rules.Clues[i].ClosesAt, claimed, now) {
			return true
		}
	}
	if h.FinishedPlay(t) && h.inGrace(h.finishReceived(t), claimed, now) {
		return true
	}
	return h.inGrace(h.limitAt(t), claimed, now) || h.inGrace(h.Rules.EndsAt, claimed, now)
}

// lastAction returns the played time of a phone's latest queued action, or 0.
func (t *Team) lastAction(phone uint32) fsm.Time {
	if phone == UnknownPhone { // the earlier actions may be those of a teammate
		return 0
	}
	for _, q := range slices.Backward(t.Queued()) {
		if q.Phone == phone {
			return q.PlayedAt
		}
	}
	return 0
}

// lastServerCharge returns the played time of t's latest charge on a clue, such as a hint, among the charges that count
// before deadline. Nothing is due for a charge that follows the clue's solve, so a solve that claimed an earlier time
// would make the hint free. It returns 0 if there is no such charge, or if phones reveal hints without the server.
func (h *Ruleset) lastServerCharge(t *Team, clue uint32, deadline fsm.Time) (at fsm.Time) {
	if h.Rules.OfflineAll {
		return 0
	}
	for c := range h.Scoring.Charges(t) {
		if c.Clue == clue && c.At < deadline {
			at = max(at, c.playedTime(t))
		}
	}
	return at
}

// AsPlayed returns the progress p as it was for the phone that queued an action. A teammate may have solved or skipped
// the clue before the action is received. The result lacks a solve or a skip that was played after the action, and a
// teammate's skip that the phone could not know of.
//
// It returns p unchanged unless the phone could play the clue without the server, or a receipt proves the action's
// time.
func (h *Ruleset) AsPlayed(t *Team, p Progress, timing Timing) Progress {
	playedOffline := timing.Queued.Phone != 0 && h.Rules.OfflineAll
	if timing.Proven || playedOffline {
		p.Solved = p.Solved && p.PlayedTime() <= timing.Played()
		p.Skipped = p.Skipped && p.SkippedAt <= timing.Played() && !t.missedSkip(p.Clue, timing)
	}
	return p
}

// missedSkip reports whether another phone's skip of a clue was received after an action's contact.
func (t *Team) missedSkip(clue uint32, timing Timing) bool {
	return slices.ContainsFunc(t.Charges, func(c Charge) bool {
		return c.Kind == ChargeSkip && c.Clue == clue &&
			t.QueuedAt(c.Seq).Phone != timing.Queued.Phone && t.RecordTime(c.Seq) > timing.Contact
	})
}

// PrecedesHint reports whether a hint that a phone has queued was played before it was received, and before any charge
// that the team already has for the same hint. The queued request is then recorded even if a teammate has taken the
// hint, and replaces that charge. It is false unless the phone could reveal the hint without the server, or a receipt
// proves the time.
func (h *Ruleset) PrecedesHint(t *Team, clue uint32, hint string, timing Timing) bool {
	believed := h.Rules.OfflineAll || timing.Proven
	if !believed || timing.Played() == timing.Received {
		return false
	}
	i := findHint(t.Charges, clue, hint)
	return i < 0 || timing.Played() < t.Charges[i].playedTime(t)
}

func findHint(charges []Charge, clue uint32, hint string) int {
	return slices.IndexFunc(charges, func(c Charge) bool { return c.Clue == clue && c.Hint == hint })
}

// Replace is for the charge c of a hint that the team may already have paid for through another phone. It returns
// charges without the old charge for that hint, and modifies the slice. It also makes c count no later than the old
// charge did, so that a frozen leaderboard goes on showing the cost.
func (c *Charge) Replace(charges []Charge) []Charge {
	i := findHint(charges, c.Clue, c.Hint)
	if i < 0 {
		return charges
	}
	c.At = min(c.At, charges[i].At)
	c.Source = cmp.Or(charges[i].Source, charges[i].Seq)
	return slices.Delete(charges, i, i+1)
}

// PlayedTime returns the played time of the solve p.
func (p *Progress) PlayedTime() fsm.Time {
	if p.Offline {
		return p.PlayedAt
	}
	return p.SolvedAt
}

// playedTime is a faster expand(r).PlayedTime.
func (pt *ProgressTable) playedTime(r *ProgressRow) fsm.Time {
	if !r.overflows {
		return r.SolvedAt
	}
	i, _ := pt.searchOverflow(uint32(r.Clue))
	return pt.overflow[i].PlayedTime()
}

// CountsAsPlayed reports whether p is a solve that was played before it was received, and counts at its played time.
func (p *Progress) CountsAsPlayed() bool { return p.Offline && p.PlayedAt == p.SolvedAt }

// awaitedJudge reports whether p is a team's own solve of a clue for which it has waited for a judge.
func (p *Progress) awaitedJudge() bool { return p.Solved && p.SolvedBy == 0 && p.PendingAt != 0 }

// claimedSolves returns how many of t's solves count at a time that a phone has claimed; see CountsAsPlayed.
func (t *Team) claimedSolves() (n uint32) {
	if len(t.Queued()) == 0 {
		return 0
	}
	for p := range t.Clues.All() {
		if p.CountsAsPlayed() {
			n++
		}
	}
	return n
}

// finishTime returns when a team with the given solves finished, or 0 if it has not.
//
// That is usually the counted time of the finish clue's solve. But in a hunt with a clock, no team may stop its clock
// and go on scoring. The finish therefore moves to the counted time of any of these solves that is later:
//
//   - a solve that was received after the finish, and still counts;
//   - any solve, if the finish counts at a claimed time;
//   - any solve by the team itself, if the finish has awaited a judge, because the team could play on meanwhile.
//
// For example, a team finishes at 11:50. A teammate's phone has queued a solve, which is received and counts at 11:55.
// The team then finished at 11:55. A clue that breaks no tie moves the finish too, because that clue earns points.
//
// The time is derived, so it also follows a freeze, a rejudge and a revocation of such a solve.
func (h *Ruleset) finishTime(solves *ProgressTable) fsm.Time { return h.moveFinish(solves, true) }

// FinishDeadline is for a team that has finished. It returns the time before which the team's late play must have been
// played in order to count. That is finishTime without the delay that accepted late play adds, because each acceptance
// would otherwise make room for further play.
func (h *Ruleset) FinishDeadline(t *Team) fsm.Time {
	if finish := h.finish(t); finish.AcceptedLate {
		return finish.PlayedTime()
	}
	return h.moveFinish(&t.Clues, false)
}

// moveFinish implements finishTime. Solves that are AcceptedLate move the finish only if withLatePlay is set.
func (h *Ruleset) moveFinish(solves *ProgressTable, withLatePlay bool) fsm.Time {
	finish := solves.Get(h.finishClue)
	at := finish.SolvedAt
	if !finish.Solved || len(solves.overflow) == 0 { // only an overflow entry has the fields that are read below
		return at
	}

	// Without a clock a team may play on after its finish, so neither an accepted claim nor a receipt moves it.
	endsPlay := h.Rules.Clock.Enabled
	followsAll := finish.CountsAsPlayed() && endsPlay
	followsOwn := finish.awaitedJudge() && endsPlay

	for i := range solves.Rows {
		row := &solves.Rows[i]
		if row.SolvedAt <= at || row.Ranked != finish.Ranked || row.Grant != GrantPlay {
			continue
		}

		// Accepted late play is recorded in the order of its played times. A solve whose record precedes the finish may
		// therefore have been received after the finish.
		solve := solves.expand(row)
		moves := followsAll || solve.AfterFinish || (followsOwn && solve.SolvedBy == 0)
		if solve.AcceptedLate {
			moves = withLatePlay && endsPlay
		}
		if moves && !solve.KeepsFinish {
			at = row.SolvedAt
		}
	}
	return at
}

// JudgedFinish reports whether the finish of t has awaited a judge, and does not count at a claimed time.
func (h *Ruleset) JudgedFinish(t *Team) bool {
	finish := h.finish(t)
	return finish.awaitedJudge() && !finish.CountsAsPlayed()
}

// finishReceived returns the received time of the finish of t, which must have finished. Unlike finishTime it does not
// move, so guesses that follow the finish cannot extend their own grace period.
func (h *Ruleset) finishReceived(t *Team) fsm.Time {
	p := h.finish(t)
	if p.Offline && p.Accepted.Len() > 0 {
		return t.RecordTime(p.Accepted.Last())
	}
	return p.SolvedAt
}

// FinishedOnPhone reports whether t's finish was queued by the given phone, and played before the given time. Such a
// phone knew that the team had finished, so its later actions get no grace period.
func (h *Ruleset) FinishedOnPhone(t *Team, phone uint32, before fsm.Time) bool {
	p := h.finish(t)
	if !p.Offline || p.Accepted.Len() == 0 {
		return false
	}
	finish := t.QueuedAt(p.Accepted.Last())
	return finish.Phone == phone && finish.PlayedAt < before
}

// FinishGraceEnd returns when the grace period after t's finish ends. It returns 0 if t has not finished, or the hunt
// has no grace period or is closed.
func (h *Ruleset) FinishGraceEnd(t *Team) fsm.Time {
	if !h.FinishedPlay(t) || h.Rules.Clock.Grace == 0 || h.Rules.State == rules.Closed {
		return 0
	}
	return h.after(h.finishReceived(t), h.Rules.Clock.Grace)
}

// InFinishGrace reports whether an action still counts although it is received, at time at, after t's finish. It does
// if it claims to precede the received time of the finish, its clue was unlocked by then, and the grace period has not
// ended.
func (h *Ruleset) InFinishGrace(t *Team, clue fsm.ClueID, claimed, at, now fsm.Time) bool {
	if claimed <= 0 || !h.FinishedPlay(t) {
		return false
	}
	if i, ok := h.Index[clue]; ok {
		if unlocked := h.UnlockedAt(t, i); unlocked <= now {
			claimed = max(claimed, unlocked)
		}
	}
	return h.inGrace(h.finishReceived(t), claimed, at)
}
