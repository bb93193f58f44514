package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Rejudge applies new outcomes of a team's recorded guesses to one clue; its result is a
// ClueChange. The sender has matched the guesses of a scan against the envelope's Version. The
// command is idempotent, and is accepted in every state of the hunt and of the team.
//
// The clue is solved by the first guess with which the team has everything that the clue needs, at
// the time of that guess. A later solve moves to that time. What the team paid for the clue's hints
// and skip after that guess is refunded. Attempts and strikes remain as they were recorded.
//
// A guess does not count if it preceded an AdjustUnsolve that is in effect, missed the clue's
// closing time, or is a code without a clue that was sent while the clue was locked.
//
// The command fails with PreconditionFailed if the scan is outdated.
type Rejudge struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID   `cbor:"1,keyasint,omitempty"`
	Mark               view.Mark    `cbor:"2,keyasint,omitempty"` // of the scan
	Right              []RightGuess `cbor:"3,keyasint,omitempty"` // in ascending order

	// With Revoke, the accepted guesses in Wrong no longer count, and a solve moves later or is
	// removed unless the others support it. Solves that staff granted, photos and erased guesses remain.
	Revoke bool     `cbor:"4,keyasint,omitempty"`
	Wrong  []uint32 `cbor:"5,keyasint,omitempty"` // positions in the journal, in ascending order
}

// RightGuess is a recorded guess that matches an answer.
type RightGuess struct {
	Seq  uint32 `cbor:"1,keyasint,omitempty"` // position in the journal, from 1
	Part uint32 `cbor:"2,keyasint,omitempty"` // see Submit.Part
}

func (cmd *Rejudge) validate() *fsm.Error {
	for i := 1; i < len(cmd.Right); i++ {
		if cmd.Right[i-1].Seq >= cmd.Right[i].Seq {
			return fsm.Errorf(fsm.Invalid, "the right guesses are not in ascending order")
		}
	}
	if !slices.IsSorted(cmd.Wrong) || len(cmd.Wrong) > 0 && !cmd.Revoke {
		return fsm.Errorf(fsm.Invalid, "the wrong guesses must be in ascending order, and require revoke")
	}
	return nil
}

func (cmd *Rejudge) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if cmd.Version == 0 {
		return record{}, fsm.Errorf(fsm.Invalid, "the guesses have not been matched")
	}
	r, err := cmd.review(h, t)
	if err != nil {
		return record{}, err
	}
	events := r.events(now)
	if len(events) > 0 && cmd.Revoke && r.guessedSince(cmd.Mark) {
		return record{}, errOutdatedScan()
	}
	return newRecord(now, events...), nil
}

func errOutdatedScan() *fsm.Error {
	return fsm.Errorf(fsm.PreconditionFailed, "the team has changed since its guesses were read")
}

func (cmd *Rejudge) matches(h *hunt, rec *record) bool {
	return h.clueID(find[*rejudged](rec).clue) == cmd.Clue
}

func (cmd *Rejudge) result(h *hunt, t *team, rec *record) any { return clueChange(h, t, rec) }

// review evaluates a Rejudge for one team.
type review struct {
	*Rejudge
	h    *hunt
	t    *team
	i    int // of the clue in the rules
	rule *rules.Clue
	was  progress
}

// review checks the command's references.
func (cmd *Rejudge) review(h *hunt, t *team) (*review, *fsm.Error) {
	i, exists := h.index[cmd.Clue]
	if !exists {
		return nil, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", cmd.Clue)
	}
	if m := cmd.Mark; m.Seq == 0 || int64(m.Seq) > int64(t.journal.Len()) || t.recordTime(m.Seq) != m.At {
		return nil, errOutdatedScan()
	}
	var d guessDecoder
	for _, g := range cmd.Right {
		if g.Seq > cmd.Mark.Seq || !t.isSubmission(g.Seq) {
			return nil, errOutdatedScan()
		}
		if e, _ := d.decode(t, g.Seq); e.isPhoto() || e.clue != h.numbers[i] && !e.implicit {
			return nil, errOutdatedScan()
		}
	}
	return &review{Rejudge: cmd, h: h, t: t, i: i, rule: &h.rules.Clues[i], was: t.progress(h.numbers[i])}, nil
}

// guessedSince reports whether the team has sent a guess after the scan that may have been right
// without being accepted. Revoking a solve or a part would overlook it.
func (r *review) guessedSince(m view.Mark) bool {
	var d guessDecoder
	for seq := m.Seq + 1; int(seq) <= r.t.journal.Len(); seq++ {
		if r.t.isSubmission(seq) {
			e, _ := d.decode(r.t, seq)
			if e.clue == r.was.clue && (e.verdict == view.VerdictAlreadySolved || e.verdict == view.VerdictDuplicate) {
				return true
			}
		}
	}
	return false
}

// staffDecisions returns the journal position of the clue's latest AdjustUnsolve in effect, and the
// id of the AdjustSolve in effect that follows it. Each is 0 if there is none.
func (r *review) staffDecisions() (unsolvedAt, grant uint32) {
	for i, a := range r.t.adjustments {
		switch {
		case a.undone || a.clue != r.was.clue:
		case a.kind == view.AdjustUnsolve:
			unsolvedAt = a.seq
			grant = 0
		case a.kind == view.AdjustSolve:
			grant = uint32(i + 1)
		}
	}
	return unsolvedAt, grant
}

// candidates returns the guesses that may count, in ascending order: the right ones, and those
// that were accepted and are not revoked.
func (r *review) candidates() (list []acceptance) {
	var d guessDecoder
	unsolvedAt, _ := r.staffDecisions()
	unlockedAt := r.h.unlockedAt(r.t, r.i)
	for _, g := range r.Right {
		e, at := d.decode(r.t, g.Seq)
		barred := g.Seq < unsolvedAt || r.h.missed(r.rule.Closes, e.claimedAt, at) ||
			e.clue != r.was.clue && unlockedAt > at
		if !barred || r.was.hasAccepted(g.Seq) {
			list = append(list, acceptance{g.Seq, g.Part})
		}
	}
	for _, a := range r.was.accepted.list() {
		_, right := slices.BinarySearchFunc(r.Right, a.seq, func(g RightGuess, seq uint32) int {
			return cmp.Compare(g.Seq, seq)
		})
		_, wrong := slices.BinarySearch(r.Wrong, a.seq)
		wrong = wrong && !r.isErased(a)
		// A part of an earlier version does not solve a clue that now has no parts.
		solving := r.was.solved && r.was.solvedBy == 0 && (r.t.recordTime(a.seq) == r.was.solvedAt || r.isWholePhoto(a))
		if !right && !wrong && (solving || r.rule.Parts.Needed > 0) {
			list = append(list, a)
		}
	}
	slices.SortFunc(list, acceptance.compare)
	return list
}

// accepted returns the first candidate of each part, up to the one that completes the clue.
func (r *review) accepted() (list []acceptance, complete bool) {
	parts := &r.rule.Parts
	for _, a := range r.candidates() {
		if r.isWholePhoto(a) && r.was.solved {
			return append(list, a), true
		}
		if parts.Needed == 0 {
			return []acceptance{a}, true
		}
		if slices.Contains(parts.IDs, a.part) && !(progress{accepted: acceptancesOf(list)}).hasPart(a.part) {
			list = append(list, a)
			if len(list) == int(parts.Needed) {
				return list, true
			}
		}
	}
	return list, false
}

func (r *review) isPhoto(a acceptance) bool {
	e, _ := new(guessDecoder).decode(r.t, a.seq)
	return e.isPhoto()
}

func (r *review) isErased(a acceptance) bool {
	e, _ := new(guessDecoder).decode(r.t, a.seq)
	return e.erased
}

// isWholePhoto reports whether a is a photo that was accepted for the whole clue, not for a part.
func (r *review) isWholePhoto(a acceptance) bool { return a.part == 0 && r.isPhoto(a) }

// withPhotos adds the accepted photos that a list does not have. They are for staff to revoke,
// and support the solve again if a later rejudge takes the others away.
func (r *review) withPhotos(list []acceptance) []acceptance {
	all := slices.Clone(list)
	for _, a := range r.was.accepted.list() {
		if r.isPhoto(a) && !slices.Contains(list, a) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, acceptance.compare)
	return all
}

func (a acceptance) compare(b acceptance) int { return cmp.Compare(a.seq, b.seq) }

// events returns the events that bring the clue to its new state, or none if it is in that state.
func (r *review) events(now fsm.Time) []event {
	accepted, complete := r.accepted()
	e := &rejudged{
		clue: r.was.clue, before: completion(r.rule, r.was), after: view.CompletionSolved,
		accepted: r.withPhotos(accepted),
	}
	solvedAt := never
	var solvedBy uint32
	if complete {
		e.guess = accepted[len(accepted)-1].seq
		solvedAt = r.t.recordTime(e.guess)
	}
	// An earlier rejudge may have replaced it.
	if _, grant := r.staffDecisions(); grant != 0 && r.t.adjustment(grant).at < solvedAt {
		e.guess = 0
		solvedAt = r.t.adjustment(grant).at
		solvedBy = grant
	}
	keeps := r.was.solved && (!r.Revoke || r.was.solvedBy != 0)
	var effects []event
	switch {
	case r.was.solved && solvedAt == r.was.solvedAt, keeps && solvedAt > r.was.solvedAt:
		return nil
	case solvedBy != 0:
		effects = append(r.revocation(), r.h.solve(r.t, solved{
			clue: e.clue, practice: r.t.kind == view.Test, adjustment: solvedBy, age: now - solvedAt,
		}, now, now))
	case complete:
		effects = solveAtGuess(r.h, r.t, e.clue, e.guess, now)
		if keeps && r.was.ranked && !find[*solved](&record{events: effects}).ranked {
			return nil // the guess was made outside the hunt, and the team would lose its points
		}
	default:
		after := progress{accepted: acceptancesOf(accepted)}
		if !r.was.solved && !slices.ContainsFunc(r.rule.Parts.IDs, func(id uint32) bool {
			return r.was.hasPart(id) != after.hasPart(id)
		}) {
			return nil
		}
		e.after = completion(r.rule, after)
		effects = r.revocation()
		if len(accepted) > 0 {
			e.guess = accepted[len(accepted)-1].seq
		}
	}
	r.refund(e, solvedAt)
	return append([]event{e}, effects...)
}

func (r *review) revocation() []event {
	if !r.was.solved {
		return nil
	}
	return []event{&unsolved{clue: r.was.clue, award: r.was.award}}
}

// refund makes e refund exactly the clue's charges that follow a solve at the given time.
func (r *review) refund(e *rejudged, solvedAt fsm.Time) {
	for i, c := range r.t.charges {
		if c.clue == e.clue && c.refunded != (c.at > solvedAt) {
			e.charges = append(e.charges, refund{charge: uint32(i), reversed: c.refunded})
		}
	}
	e.refund, _ = e.refunded(&r.h.scoring, r.t, never)
}

func codeCompletion(c *wire.Codec, s *view.Completion) {
	wire.Unsigned(c, s)
	c.Require(*s <= view.CompletionSolved, "unknown state of a clue")
}

func completion(r *rules.Clue, p progress) view.Completion {
	switch {
	case p.solved:
		return view.CompletionSolved
	case partsFound(&r.Parts, p) > 0:
		return view.CompletionPartial
	}
	return view.CompletionNone
}
