package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

func codePosition(c *wire.Codec, p *view.Position) {
	wire.Bool(c, &p.Valid)
	if p.Valid {
		wire.Signed(c, &p.Lat)
		wire.Signed(c, &p.Lon)
		wire.Unsigned(c, &p.Accuracy)
		c.Require(p.InRange(), "position out of range")
	}
}

// details holds the fields of a submitted event that a text answer to a clue
// with one part does not use. They take one byte if all are zero.
type details struct {
	position view.Position
	media    string
	distance uint64 // see Submit.Distance
	part     uint32 // the part that the guess matched, or 0
	found    uint32 // parts found, including this submission
	needed   uint32 // 0 unless the clue has parts
	implicit bool   // the request named no clue

	erased      bool // Erase has removed a part of the guess, so it cannot be judged again
	photoErased bool // that part includes media
}

func (d *details) isPhoto() bool { return d.media != "" || d.photoErased }

func (d *details) code(c *wire.Codec) {
	present := *d != details{}
	wire.Bool(c, &present)
	if !present {
		return
	}
	codePosition(c, &d.position)
	wire.String(c, &d.media)
	wire.Unsigned(c, &d.distance)
	wire.Unsigned(c, &d.part)
	wire.Unsigned(c, &d.found)
	wire.Unsigned(c, &d.needed)
	wire.Bool(c, &d.implicit)
	wire.Bool(c, &d.erased)
	wire.Bool(c, &d.photoErased)
	c.Require(*d != details{}, "empty details")
}

// partsFound returns how many of the listed parts the team has found.
func partsFound(r *rules.Parts, p progress) (n uint32) {
	for _, id := range r.IDs {
		if p.hasPart(id) {
			n++
		}
	}
	return n
}

func (p progress) hasPart(id uint32) bool {
	return slices.ContainsFunc(p.accepted.list(), func(a acceptance) bool { return a.part == id })
}

// noClue is the clue number of a code that belongs to no unlocked clue. Such codes
// are counted in team.codeStrikes.
const noClue = rules.MaxClueIDs

// resolve returns the clue that the submission is for, or "" for a code that
// belongs to no unlocked clue.
func (cmd *Submit) resolve(h *hunt, t *team, now fsm.Time) fsm.ClueID {
	if cmd.Clue != "" {
		return cmd.Clue
	}
	if i, ok := h.index[cmd.Target]; ok && h.unlockedAt(t, i) <= now {
		return cmd.Target
	}
	return ""
}

// rejection returns the error for a guess that could not be judged. It
// describes the clue, so the caller must have checked that the team has unlocked it.
func (cmd *Submit) rejection() *fsm.Error {
	switch cmd.Match {
	case Malformed:
		return fsm.Errorf(fsm.Invalid, "%s", cmd.Reply)
	case PoorFix:
		return fsm.Errorf(fsm.PoorFix, "%s", cmd.Reply)
	case NotThere:
		return fsm.Errorf(fsm.NotThere, "%s", cmd.Reply)
	default:
		return nil
	}
}

// decideUnknownCode completes e for a code that belongs to no unlocked clue. It
// uses nothing that the leader derived from the Target, so the code of a locked
// clue cannot be told from one that does not exist.
func (cmd *Submit) decideUnknownCode(h *hunt, t *team, e *submitted) *fsm.Error {
	if cmd.Target == "" && cmd.Match == Malformed {
		return cmd.rejection()
	}
	cooldown := &h.rules.CodeCooldown
	e.clue = noClue
	e.verdict = view.VerdictIncorrect
	e.position = view.Position{} // the leader has kept it only if the Target uses it
	if repeated, _ := cmd.repeats(h, t, noClue); cooldown.Enabled() && !cmd.imported() && !repeated {
		e.strike = true
		e.wait = cooldown.Wait(t.codeStrikes + 1)
	}
	return nil
}

// checkCodeCooldown rejects every guess without a clue while the cooldown of
// unknown codes runs. Accepting the valid ones would allow a search at full speed.
func (cmd *Submit) checkCodeCooldown(h *hunt, t *team, now fsm.Time) *fsm.Error {
	if cmd.Clue != "" || cmd.imported() {
		return nil
	}
	rule := rules.Clue{Cooldown: h.rules.CodeCooldown}
	if next := nextAttempt(&rule, t, t.progress(noClue), h.rules.Pauses); now < next {
		return waitUntil(fsm.Cooldown, "too many unknown codes; no code is accepted", next, now)
	}
	return nil
}

// accept returns the verdict of a guess that matched an answer of an unsolved clue.
// e.found counts the parts that were found before it.
func (cmd *Submit) accept(h *hunt, t *team, rule *rules.Clue, p progress, e *submitted) view.Verdict {
	// Without this check, a revoked photo could be sent again.
	if cmd.Media != "" && t.sentPhoto(&h.scratch.guesses, p.clue, cmd.Digest) {
		return view.VerdictDuplicate
	}
	if cmd.Match == Pending {
		return view.VerdictPending
	}
	e.reply = cmd.Reply
	if slices.Contains(rule.Parts.IDs, cmd.Part) {
		e.part = cmd.Part
	}
	isNew := e.part != 0 && !p.hasPart(e.part)
	if isNew {
		e.found++
	}
	switch {
	case e.found >= e.needed: // even for a known part, if an edit has lowered the need
		return view.VerdictCorrect
	case isNew:
		return view.VerdictPartial
	}
	return view.VerdictDuplicate
}

// sentPhoto reports whether the photo has been accepted or queued for review before.
func (t *team) sentPhoto(d *guessDecoder, clue uint32, digest uint64) bool {
	for e := range t.sameAnswers(d, clue, digest) {
		if e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial || e.verdict == view.VerdictPending {
			return true
		}
	}
	return false
}

// maxAcceptedText is the number of bytes of an accepted answer that a clue's view shows.
const maxAcceptedText = 256

// viewGuesses adds the team's parts, accepted guesses and pending photo to v.
func (t *team) viewGuesses(v *view.Clue, rule *rules.Clue, p progress) {
	v.Pending = p.pending != 0 && !p.solved
	v.Found = partsFound(&rule.Parts, p)
	v.Needed = rule.Parts.Needed
	show := func(seq uint32) {
		e := find[*submitted](mustDecode(t.journal.At(int(seq - 1))))
		v.Accepted = append(v.Accepted, view.Guess{
			Answer: abbreviateTo(e.answer, maxAcceptedText), Position: e.position, Media: e.media,
			Player: abbreviate(e.player),
		})
	}
	seen := map[uint32]bool{}
	for _, a := range p.accepted.list() {
		if !seen[a.part] && (p.solved || slices.Contains(rule.Parts.IDs, a.part)) {
			show(a.seq)
		}
		seen[a.part] = true
	}
	if p.pending != 0 && p.solvedBy != 0 {
		show(p.pending)
	}
}

// restoreGuesses reverses the effect of an AdjustUnsolve on a clue's guesses. It keeps
// what the team has sent since.
func (p *progress) restoreGuesses(was progress) {
	accepted := slices.Concat(was.accepted.list(), p.accepted.list())
	slices.SortStableFunc(accepted, acceptance.compare)
	accepted = slices.CompactFunc(accepted, func(a, b acceptance) bool { return a.seq == b.seq })
	p.accepted = acceptancesOf(accepted)
	p.pending = max(p.pending, was.pending)
}
