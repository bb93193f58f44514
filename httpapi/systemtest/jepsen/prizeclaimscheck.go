package jepsen

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"cairn/fsm"
)

// never is later than every operation.
const never = time.Duration(math.MaxInt64)

// requestTimes summarizes the attempts of one request.
type requestTimes struct {
	sent  time.Duration // the first call that may have had an effect, or never
	acked time.Duration // the first acknowledgement, or never
}

var notSent = requestTimes{never, never}

func (a *requestTimes) add(op *Op) {
	// A raise that was not applied stays in the client's document, so the next edit may still apply it.
	if op.Outcome != NotApplied || op.Kind == RaisePrize {
		a.sent = min(a.sent, op.Call)
	}
	if op.Outcome == OK {
		a.acked = min(a.acked, op.Return)
	}
}

// observation is an award in a response to its team. State is empty if a read of the team had none.
type observation struct {
	Award
	op *Op
}

// entrant is the history of one team and one prize.
type entrant struct {
	id            fsm.TeamID
	solve, revoke requestTimes
	reset         requestTimes
	won, missed   time.Duration // when the team was first shown that state, or never; a revocation is not a miss
	seen          []observation
	final         *Award // from the audit
}

// prizeHistory is the history of one prize in one cluster.
type prizeHistory struct {
	prizeSpec
	entrants      []*entrant // sorted
	raise, resume requestTimes
	lists         []*Op // the successful reads of its winners
	backup        *Op   // from which the cluster was restored, or nil
	findings      []string
}

// newPrizeHistory indexes the operations that concern one prize. An operation that names no prize, such as
// the read of a team, concerns all prizes.
func newPrizeHistory(spec prizeSpec, ops []Op) *prizeHistory {
	p := &prizeHistory{prizeSpec: spec, raise: notSent, resume: notSent}
	teams := map[fsm.TeamID]*entrant{}
	for i := range ops {
		op := &ops[i]
		if op.Prize != "" && op.Prize != p.id {
			continue
		}

		e := teams[op.Entrant]
		if e == nil && op.Entrant != "" {
			e = &entrant{id: op.Entrant, solve: notSent, revoke: notSent, reset: notSent, won: never, missed: never}
			teams[e.id] = e
		}

		switch op.Kind {
		case SolvePrize:
			e.solve.add(op)
			e.observe(op, p.id)
		case ReadPrizes, FinalPrizes:
			e.observe(op, p.id)
		case RevokePrize:
			e.revoke.add(op)
		case ResetWinner:
			e.reset.add(op)
		case RaisePrize:
			p.raise.add(op)
		case ResumePrize:
			p.resume.add(op)
		case ReadWinners, FinalWinners:
			if op.Outcome == OK {
				p.lists = append(p.lists, op)
			}
		}
	}

	for _, id := range slices.Sorted(maps.Keys(teams)) {
		p.entrants = append(p.entrants, teams[id])
	}
	return p
}

// observe records what a response showed the team of a prize.
func (e *entrant) observe(op *Op, prize string) {
	if op.Outcome != OK {
		return
	}

	var award Award
	if i := slices.IndexFunc(op.Awards, func(a Award) bool { return a.Prize == prize }); i >= 0 {
		award = op.Awards[i]
	}
	e.seen = append(e.seen, observation{award, op})

	if award.State == Won {
		e.won = min(e.won, op.Return)
	}
	if award.State == Missed && !award.Revoked {
		e.missed = min(e.missed, op.Return)
	}
	if op.Kind == FinalPrizes {
		e.final = &award
	}
}

func (p *prizeHistory) report(format string, args ...any) {
	p.findings = append(p.findings, p.id+": "+fmt.Sprintf(format, args...))
}

// checkPrizes verifies StaffPrizes and PrizeClaims. It checks PrizeClaims in the cluster of the run, and in each
// cluster that was restored from a backup of that cluster.
func checkPrizes(h *history) []string { return CheckPrizes(h.ops) }

// CheckPrizes is the checker "prizes" alone, for a history without the quiz.
func CheckPrizes(ops []Op) (findings []string) {
	findings = checkStaffPrizes(ops)
	original := claimOps(ops)
	if len(original) == 0 {
		return findings
	}

	for _, spec := range prizeSpecs {
		p := newPrizeHistory(spec, original)
		p.checkGuarantees()
		p.checkNoneLost()
		findings = append(findings, p.findings...)

		for _, backup := range ops {
			if backup.Kind != Restore {
				continue
			}
			restored := newPrizeHistory(spec, restoredOps(ops, &backup))
			restored.backup = &backup
			restored.checkGuarantees()
			restored.checkSuspended()
			for _, f := range restored.findings {
				findings = append(findings, fmt.Sprintf("backup %s: %s", backup.Backup, f))
			}
		}
	}
	return findings
}

// claimOps returns the operations of PrizeClaims on the original cluster.
func claimOps(ops []Op) (out []Op) {
	for _, op := range ops {
		if op.Backup == "" && op.Prize != string(StaffPrizesID) && (op.Prize != "" || op.Entrant != "") {
			out = append(out, op)
		}
	}
	return out
}

// restoredOps returns the history of a restored cluster. It begins with the original cluster's history, in which an
// operation that overlapped the backup has an unknown outcome, and an operation after the backup did not happen.
func restoredOps(ops []Op, backup *Op) (out []Op) {
	for _, op := range claimOps(ops) {
		if op.Call > backup.Return {
			continue
		}
		if op.Outcome == OK && !acknowledgedBefore(&op, backup) {
			op.Outcome = Unknown
		}
		out = append(out, op)
	}

	for _, op := range ops {
		if op.Backup == backup.Backup {
			out = append(out, op)
		}
	}
	return out
}

// checkGuarantees runs the checks that apply to both the original cluster and a restored cluster.
func (p *prizeHistory) checkGuarantees() {
	p.checkCount()
	p.checkCodes()
	for _, e := range p.entrants {
		p.checkStable(e)
		p.checkSettled(e)
		p.checkOrder(e)
	}
	p.checkWinners()
}

// checkCount verifies that no more than count teams hold the prize at any time. A team counts from the response
// that shows its win until a revocation is sent.
func (p *prizeHistory) checkCount() {
	// The number of holders rises only at a win, so it is enough to check those instants.
	for _, last := range p.entrants {
		if last.won == never {
			continue
		}

		count := PrizeCount
		if p.raise.sent <= last.won {
			count++
		}

		var holders []fsm.TeamID
		for _, e := range p.entrants {
			if e.won <= last.won && last.won < e.revoke.sent {
				holders = append(holders, e.id)
			}
		}
		if len(holders) > count {
			p.report("%v all hold it at %v, but its count is %d", holders, last.won, count)
			return
		}
	}
}

// checkCodes verifies that each code belongs to one team, and that exactly the winners have a code.
func (p *prizeHistory) checkCodes() {
	var awards []Award
	for _, e := range p.entrants {
		for _, o := range e.seen {
			awards = append(awards, o.Award)
		}
	}
	for _, op := range p.lists {
		awards = append(awards, op.Awards...)
	}

	teams := map[string]fsm.TeamID{}
	codes := map[fsm.TeamID]string{}
	for _, a := range slices.Compact(awards) {
		switch due := p.codes && a.State == Won; {
		case !due && a.Code == "":
		case !due || !slices.Contains(p.vouchers(PrizeCount+1), a.Code):
			p.report("%s is %s with the invalid code %q", a.Team, a.State, a.Code)
		case teams[a.Code] != "" && teams[a.Code] != a.Team:
			p.report("%s and %s have the same code %s", teams[a.Code], a.Team, a.Code)
		case codes[a.Team] != "" && codes[a.Team] != a.Code:
			p.report("%s has two codes, %s and %s", a.Team, codes[a.Team], a.Code)
		default:
			teams[a.Code] = a.Team
			codes[a.Team] = a.Code
		}
	}
}

// checkStable verifies that a win changes only by a revocation, and that a miss and a revocation are final.
func (p *prizeHistory) checkStable(e *entrant) {
	if e.won != never && e.missed != never {
		p.report("%s has both won, at %v, and missed, at %v", e.id, e.won, e.missed)
		return
	}

	// Only the team's first violation is reported.
	for _, o := range e.seen {
		switch {
		case o.Revoked && o.op.Return < e.revoke.sent:
			p.report("%s has lost it at %v without a revocation", e.id, o.op.Return)
		case o.State != Won && !o.Revoked && o.op.Call > e.won:
			p.report("%s had won at %v, but is %q at %v (%s)", e.id, e.won, o.State, o.op.Return, o.op.Kind)
		case o.State == Won && o.op.Call > e.revoke.acked:
			p.report("%s still holds it at %v, after its revocation at %v", e.id, o.op.Return, e.revoke.acked)
		case o.State != "" && o.op.Return < e.solve.sent:
			p.report("%s is %s at %v without a solve", e.id, o.State, o.op.Return)
		case o.op.Return >= e.reset.sent: // a reset discards everything but a win, so no outcome is required
			continue
		case o.State == "" && (o.op.Kind == SolvePrize || o.op.Call > e.solve.acked):
			p.report("%s has solved the clue, but has no outcome at %v (%s)", e.id, o.op.Return, o.op.Kind)
		default:
			continue
		}
		return
	}
}

// checkSettled verifies that nothing is pending in the audit.
func (p *prizeHistory) checkSettled(e *entrant) {
	if e.final == nil {
		p.report("the audit could not read %s", e.id)
	} else if e.final.State == Pending {
		p.report("%s is still pending in a healthy cluster", e.id)
	}
}

// additions returns the requests that each make one more prize available. A revocation does so only for a
// prize without codes, because a code is not issued again.
func (p *prizeHistory) additions() []requestTimes {
	list := []requestTimes{p.raise}
	if !p.codes {
		for _, e := range p.entrants {
			list = append(list, e.revoke)
		}
	}
	return list
}

// checkOrder verifies that a prize which has run out stays so. Once loser has been shown its miss, no solve that is
// sent later may win. Each addition that may have followed the miss allows one exception. For example, if the organizer
// raises the count after the miss, one later solve may win.
func (p *prizeHistory) checkOrder(loser *entrant) {
	if p.backup != nil && loser.solve.sent <= p.backup.Return && loser.missed >= p.backup.Call {
		return // the backup may have the miss, but not the wins that preceded it
	}

	var laterWinners []fsm.TeamID
	var lastWin time.Duration
	for _, e := range p.entrants {
		if e.won != never && e.solve.sent > loser.missed {
			laterWinners = append(laterWinners, e.id)
			lastWin = max(lastWin, e.won)
		}
	}

	allowed := 0
	for _, a := range p.additions() {
		if a.sent <= lastWin && a.acked >= loser.solve.sent {
			allowed++
		}
	}
	if len(laterWinners) > allowed {
		p.report("%v won with solves sent after %s had missed at %v", laterWinners, loser.id, loser.missed)
	}
}

// checkWinners verifies that the organizer's final list agrees with the teams.
func (p *prizeHistory) checkWinners() {
	i := slices.IndexFunc(p.lists, func(op *Op) bool { return op.Kind == FinalWinners })
	if i < 0 {
		p.report("the audit could not read the winners")
		return
	}

	listed := slices.Clone(p.lists[i].Awards)
	for _, e := range p.entrants {
		// A backup may have a win, but not the registration of its team.
		if p.backup != nil && e.solve.acked == never && e.final != nil && e.final.State == "" {
			listed = slices.DeleteFunc(listed, func(a Award) bool { return a.Team == e.id })
		}
	}

	winners := p.finalWinners()
	unlisted := func(a Award) bool { return !slices.Contains(listed, a) }
	if len(listed) != len(winners) || slices.ContainsFunc(winners, unlisted) {
		p.report("the list of winners is %v, but the teams have %v", listed, winners)
	}
}

// finalWinners returns the awards in the audit that are won or were taken back.
func (p *prizeHistory) finalWinners() (winners []Award) {
	for _, e := range p.entrants {
		if e.final != nil && (e.final.State == Won || e.final.Revoked) {
			winners = append(winners, *e.final)
		}
	}
	return winners
}

// checkNoneLost verifies that a team misses the prize only if every unit that was available at its solve has a winner.
// It does not apply to a restored cluster, which may write units off.
func (p *prizeHistory) checkNoneLost() {
	winners := len(p.finalWinners())
	for _, e := range p.entrants {
		available := PrizeCount
		for _, a := range p.additions() {
			if a.acked < e.solve.sent {
				available++
			}
		}
		if e.missed != never && winners < available {
			p.report("%s has missed it, although only %d of %d were won", e.id, winners, available)
			return
		}
	}
}

// checkSuspended verifies that no solve in a restored cluster wins before the prize is resumed.
func (p *prizeHistory) checkSuspended() {
	for _, e := range p.entrants {
		if e.solve.sent > p.backup.Return && e.won < p.resume.sent {
			p.report("%s won at %v, before the prize was resumed", e.id, e.won)
		}
	}
}

// countRanOut counts the prizes that ran out during a fault. A prize runs out between the first solve that exceeds its
// count and the first response that shows a miss.
func countRanOut(ops []Op, faults []span) (n int) {
	ops = claimOps(ops)
	for _, spec := range prizeSpecs {
		sent := map[fsm.TeamID]time.Duration{} // each team's first attempt
		for _, op := range ops {
			if first, ok := sent[op.Entrant]; op.Kind == SolvePrize && op.Prize == spec.id && (!ok || op.Call < first) {
				sent[op.Entrant] = op.Call
			}
		}

		missed := never
		for _, e := range newPrizeHistory(spec, ops).entrants {
			missed = min(missed, e.missed)
		}
		if len(sent) <= PrizeCount || missed == never {
			continue
		}

		from := slices.Sorted(maps.Values(sent))[PrizeCount]
		if slices.ContainsFunc(faults, func(f span) bool { return f.from <= missed && from <= f.to }) {
			n++
		}
	}
	return n
}
