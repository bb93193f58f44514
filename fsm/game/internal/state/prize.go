package state

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Outcome is a team's copy of the decision that it has won or missed a prize. The prize's ledger, which is the one list
// of its winners for all partitions, makes that decision.
type Outcome struct {
	Prize       string
	Number      uint32 // see view.Winner; 0 if the team has missed the prize
	Version     uint64 // see view.TeamPrize; 0 for an imported win that the ledger has yet to confirm
	At          fsm.Time
	CollectedAt fsm.Time
	Revoked     bool

	Awarded bool   // see view.Winner
	Undos   uint32 // likewise
	// HeldAt is not 0 if the ledger has held the claim for approval, and is then the prize's limit per address at that
	// time. A hold is not final: if an organizer changes the limit, the team claims the prize again.
	HeldAt uint32
}

// IsFinal reports whether o is a miss or a confirmed win. Only such an outcome may be shown.
func (o *Outcome) IsFinal() bool {
	return o.Prize != "" && o.HeldAt == 0 && (o.Number == 0 || o.Version != 0)
}

const outcomeMemory = 128

// Outcome returns the team's outcome for a prize. It is zero if the journal has no outcome.
func (t *Team) Outcome(prize string) Outcome {
	if t.rare == nil {
		return Outcome{}
	}
	for _, o := range t.rare.outcomes {
		if o.Prize == prize {
			return o
		}
	}
	return Outcome{}
}

// HasUncollectedPrize reports whether t has won a prize that staff have neither handed over nor taken back.
func (t *Team) HasUncollectedPrize() bool {
	uncollected := func(o Outcome) bool { return o.Number != 0 && !o.Revoked && o.CollectedAt == 0 }
	return t.rare != nil && slices.ContainsFunc(t.rare.outcomes, uncollected)
}

// lastCollection returns when t last collected a prize, or 0.
func (t *Team) lastCollection() (at fsm.Time) {
	if t.rare != nil {
		for _, o := range t.rare.outcomes {
			at = max(at, o.CollectedAt)
		}
	}
	return at
}

// SetOutcome adds or replaces an outcome.
func (t *Team) SetOutcome(o Outcome) {
	if t.Outcome(o.Prize).Prize == "" {
		t.Retained += int32(outcomeMemory + len(o.Prize))
	}
	o.Prize = strings.Clone(o.Prize)

	rare := t.editRare()
	t.AddWork(len(rare.outcomes))
	replaced := func(old Outcome) bool { return old.Prize == o.Prize }
	rare.outcomes = append(slices.DeleteFunc(slices.Clone(rare.outcomes), replaced), o)
}

// Claimant returns the identity under which t wins prizes. It includes the generation of t's first token, which tells t
// apart from a deleted team with the same id.
func (t *Team) Claimant() view.Claimant {
	return view.Claimant{Team: t.ID, Generation: t.FirstGeneration}
}

// Address returns a keyed hash of the network address of t's latest guess for a prize that limits addresses, or 0.
func (t *Team) Address() uint64 {
	if t.rare == nil {
		return 0
	}
	return t.rare.address
}

// SetAddress replaces the result of Address.
func (t *Team) SetAddress(hash uint64) {
	if hash != t.Address() {
		t.editRare().address = hash
	}
}

// PendingClaim returns t's claim to a prize, and whether the prize is pending for t, which means that the ledger has
// yet to decide. A prize is pending if the team competes, has no final outcome, and has either a ranked solve of the
// prize's clue or a submission for it that awaits a judge. t may be nil, and nothing is then pending.
func (h *Ruleset) PendingClaim(t *Team, p rules.Prize) (claim view.PendingClaim, pending bool) {
	if t == nil || !t.Competes() || p.Clue == "" {
		return claim, false
	}
	o := t.Outcome(p.ID)
	if o.IsFinal() {
		return claim, false
	}

	progress := t.Progress(h.Number[p.Clue])
	unjudged := t.Unjudged(progress)
	claim = view.PendingClaim{Claimant: t.Claimant(), SolvedAt: t.turn(progress)}
	if p.PerAddress != 0 {
		claim.Address = t.Address()
	}

	switch {
	case unjudged != nil:
		claim.Wait = view.WaitForJudge
	case o.HeldAt != 0 && o.HeldAt == p.PerAddress:
		claim.Wait = view.WaitForApproval
	}
	awaitsJudge := unjudged != nil && !progress.Solved
	return claim, progress.Ranked || awaitsJudge
}

// turn returns the time by which t's claim to a prize is ordered among the claims of other teams. That is usually the
// solve's counted time. A photo that needs a judge takes its turn at its received time instead. Otherwise a phone could
// claim an earlier time, and overtake the photos that wait for a judge.
func (t *Team) turn(p Progress) fsm.Time {
	at := p.SolvedAt
	received := func(seq uint32) {
		if it := t.Item(seq); it != nil && it.Provisional {
			at = max(at, it.At)
		}
	}

	if !p.Solved {
		received(p.Pending)
	} else if len(t.Items) > 0 {
		for _, a := range p.Accepted.List() {
			received(a.Seq)
		}
	}
	return at
}

// CanClaim reports whether a prize is pending for t, and waits for no judge. It does not check that any prize is left,
// which only the ledger knows. t may be nil.
func (h *Ruleset) CanClaim(t *Team, p rules.Prize) bool {
	claim, pending := h.PendingClaim(t, p)
	return pending && claim.Wait != view.WaitForJudge
}

// ViewEntrant returns what staff need to know of t to give it a prize. p is zero if the rules lack the prize.
func (h *Ruleset) ViewEntrant(t *Team, p rules.Prize) view.Entrant {
	e := view.Entrant{Name: t.Name, Status: t.Status, Competes: t.Competes()}
	e.Claimant = t.Claimant()
	outcome := t.Outcome(p.ID)
	e.WonUnder = outcome.Version
	if outcome.Revoked {
		e.RevokedWin = outcome.Number
	}
	if p.Clue == "" {
		return e
	}

	if claim, pending := h.PendingClaim(t, p); pending {
		e.Wait = claim.Wait
		e.Address = claim.Address
	}
	progress := t.Progress(h.Number[p.Clue])
	e.Unjudged = t.Unjudged(progress) != nil
	if e.Solved = progress.Ranked; e.Solved {
		e.SolvedAt = t.turn(progress)
	}
	return e
}

// ViewPrizes returns the prizes that t has won or missed, or that are pending. Unless clue is empty, it returns
// only the prizes of that clue.
func (h *Ruleset) ViewPrizes(t *Team, clue fsm.ClueID) (list []view.TeamPrize) {
	for _, p := range h.Rules.Prizes {
		if clue != "" && p.Clue != clue {
			continue
		}

		if claim, pending := h.PendingClaim(t, p); pending {
			list = append(list,
				view.TeamPrize{ID: p.ID, Generation: t.FirstGeneration, Version: h.Version, Wait: claim.Wait})
			continue
		}
		if o := t.Outcome(p.ID); o.IsFinal() {
			list = append(list, t.viewOutcome(o))
		}
	}
	return list
}

// viewOutcome returns a final outcome as a win or a miss.
func (t *Team) viewOutcome(o Outcome) view.TeamPrize {
	shown := view.TeamPrize{ID: o.Prize, Generation: t.FirstGeneration}
	if o.Number == 0 || o.Revoked {
		shown.State = view.PrizeMissed
		shown.Revoked = o.Revoked
		return shown
	}

	shown.State = view.PrizeWon
	shown.Number = o.Number
	shown.Version = o.Version
	shown.Collected = o.CollectedAt != 0
	return shown
}
