package game

import (
	"errors"
	"fmt"
	"slices"

	"cairn/fsm"
)

// Limits of guesses and of clues that need several answers.
const (
	MaxMediaID = 64  // bytes
	MaxParts   = 100 // of one clue

	// Degree is the number of units of a Position in one degree.
	Degree = 1_000_000_000
)

// Position is a point on WGS84 as a player's device reported it. The state
// machine stores positions and never computes with them.
type Position struct {
	Valid    bool   // false: there is no position, and the other fields are zero
	Lat, Lon int64  // in units of 1/Degree
	Accuracy uint64 // millimeters
}

func (p *Position) code(c *codec) {
	boolean(c, &p.Valid)
	if p.Valid {
		signed(c, &p.Lat)
		signed(c, &p.Lon)
		unsigned(c, &p.Accuracy)
		c.require(p.inRange(), "position out of range")
	}
}

// Rounded returns p to six decimals of a degree, or about 11 cm, which is all that is stored.
func (p Position) Rounded() Position {
	const step = Degree / 1_000_000
	round := func(n int64) int64 { return (n + n%step) / step * step } // half away from zero
	p.Lat = round(p.Lat)
	p.Lon = round(p.Lon)
	return p
}

func (p *Position) inRange() bool {
	return p.Lat >= -90*Degree && p.Lat <= 90*Degree && p.Lon >= -180*Degree && p.Lon <= 180*Degree
}

// details holds the fields of a submitted event that a text answer to a clue
// with one part does not use. They take one byte if all are zero.
type details struct {
	position Position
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

func (d *details) code(c *codec) {
	present := *d != details{}
	boolean(c, &present)
	if !present {
		return
	}
	d.position.code(c)
	text(c, &d.media)
	unsigned(c, &d.distance)
	unsigned(c, &d.part)
	unsigned(c, &d.found)
	unsigned(c, &d.needed)
	boolean(c, &d.implicit)
	boolean(c, &d.erased)
	boolean(c, &d.photoErased)
	c.require(*d != details{}, "empty details")
}

// PartsRule describes a clue that needs several answers. The zero value is a clue
// that any answer solves.
type PartsRule struct {
	// IDs identify the parts. They are nonzero, and stay the same when an organizer
	// edits or reorders the answers. A found part that is no longer listed does not count.
	IDs    []uint32
	Needed uint32 // 2 to len(IDs)
}

func (r *PartsRule) code(c *codec) {
	list(c, &r.IDs, MaxParts, unsigned)
	unsigned(c, &r.Needed)
}

func (r *PartsRule) validate() error {
	if r.Needed == 0 && len(r.IDs) == 0 {
		return nil
	}
	if r.Needed < 2 || int(r.Needed) > len(r.IDs) || len(r.IDs) > MaxParts {
		return fmt.Errorf("%d of %d parts are needed", r.Needed, len(r.IDs))
	}
	for i, id := range r.IDs {
		if id == 0 || slices.Contains(r.IDs[:i], id) {
			return errors.New("a part's id is zero or repeated")
		}
	}
	return nil
}

// found returns how many of the listed parts the team has found.
func (r *PartsRule) found(p progress) (n uint32) {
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
const noClue = MaxClueIDs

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
	e.verdict = VerdictIncorrect
	e.position = Position{} // the leader has kept it only if the Target uses it
	if repeated, _ := cmd.repeats(h, t, noClue); cooldown.enabled() && !cmd.imported() && !repeated {
		e.strike = true
		e.wait = cooldown.wait(t.codeStrikes + 1)
	}
	return nil
}

// checkCodeCooldown rejects every guess without a clue while the cooldown of
// unknown codes runs. Accepting the valid ones would allow a search at full speed.
func (cmd *Submit) checkCodeCooldown(h *hunt, t *team, now fsm.Time) *fsm.Error {
	if cmd.Clue != "" || cmd.imported() {
		return nil
	}
	rule := ClueRule{Cooldown: h.rules.CodeCooldown}
	if next := rule.nextAttempt(t, t.progress(noClue), h.rules.Pauses); now < next {
		return waitUntil(fsm.Cooldown, "too many unknown codes; no code is accepted", next, now)
	}
	return nil
}

// accept returns the verdict of a guess that matched an answer of an unsolved clue.
// e.found counts the parts that were found before it.
func (cmd *Submit) accept(h *hunt, t *team, rule *ClueRule, p progress, e *submitted) Verdict {
	// Without this check, a revoked photo could be sent again.
	if cmd.Media != "" && t.sentPhoto(&h.scratch.guesses, p.clue, cmd.Digest) {
		return VerdictDuplicate
	}
	if cmd.Match == Pending {
		return VerdictPending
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
		return VerdictCorrect
	case isNew:
		return VerdictPartial
	}
	return VerdictDuplicate
}

// sentPhoto reports whether the photo has been accepted or queued for review before.
func (t *team) sentPhoto(d *guessDecoder, clue uint32, digest uint64) bool {
	for e := range t.sameAnswers(d, clue, digest) {
		if e.verdict == VerdictCorrect || e.verdict == VerdictPartial || e.verdict == VerdictPending {
			return true
		}
	}
	return false
}

// Guess is a submission that solved a clue or a part of it. Its texts are abbreviated.
type Guess struct {
	Answer   string
	Position Position
	Media    string
	Player   string
}

func (g *Guess) code(c *codec) {
	text(c, &g.Answer)
	g.Position.code(c)
	text(c, &g.Media)
	text(c, &g.Player)
}

// maxAcceptedText is the number of bytes of an accepted answer that a clue's view shows.
const maxAcceptedText = 256

// viewGuesses adds the team's parts, accepted guesses and pending photo to v.
func (t *team) viewGuesses(v *Clue, rule *ClueRule, p progress) {
	v.Pending = p.pending != 0 && !p.solved
	v.Found = rule.Parts.found(p)
	v.Needed = rule.Parts.Needed
	show := func(seq uint32) {
		e := find[*submitted](mustDecode(t.journal.At(int(seq - 1))))
		v.Accepted = append(v.Accepted, Guess{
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
