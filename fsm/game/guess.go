package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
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

	graceClaim fsm.Time // the result of AcceptClaim
	cost       int64    // of a wrong answer, under the rules of that time

	erased      bool // Erase has removed a part of the guess, so it cannot be judged again
	photoErased bool // that part includes media
}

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
	wire.Signed(c, &d.graceClaim)
	wire.Signed(c, &d.cost)
	c.Require(*d != details{}, "empty details")
}

// resolve returns the clue that the submission is for, or "" for a code that belongs to no
// unlocked clue. Of several targets it selects the first that the code advances, or else the first
// whose task is open, or the first that is unlocked. It makes that the first target of cmd.
func (cmd *Submit) resolve(h *hunt, t *state.Team, now fsm.Time) fsm.ClueID {
	if cmd.Clue != "" {
		return cmd.Clue
	}
	const locked, unlocked, revisits, advances = 0, 1, 2, 3
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	chosen := 0
	best := locked
	for n := 0; n <= len(cmd.Others) && best < advances; n++ {
		target := cmd.target(n)
		i, exists := h.Index[target.Clue]
		if !exists {
			continue
		}
		unlockedAt := unlocks.At(i)
		if unlockedAt > now {
			continue
		}
		var claimed fsm.Time
		if cmd.ClaimedAt > 0 {
			claimed = max(cmd.ClaimedAt, unlockedAt) // as in AcceptClaim
		}
		p := t.Progress(h.Numbers[i])
		open := !p.Solved && !p.Skipped && !h.Missed(h.Rules.Clues[i].Closes, claimed, cmd.time(now))
		away := t.Away(&h.Rules.Clues[i], &p)
		use := unlocked
		if open && away == (target.Match == Arrived) && (target.Part == 0 || !p.HasPart(target.Part)) {
			use = advances
		} else if open && target.Match == Arrived {
			use = revisits
		}
		if use > best {
			chosen = n
			best = use
		}
	}
	if best == locked {
		return ""
	}
	if chosen > 0 {
		target := cmd.target(chosen)
		cmd.Others[chosen-1] = cmd.target(0)
		cmd.Target = target.Clue
		cmd.Match = target.Match
		cmd.Reply = target.Reply
		cmd.Part = target.Part
	}
	return cmd.Target
}

// Targets returns the clues that a matched submission may be for.
func (cmd *Submit) Targets() []Target { return append([]Target{cmd.target(0)}, cmd.Others...) }

// target returns element n of Targets without allocating.
func (cmd *Submit) target(n int) Target {
	if n > 0 {
		return cmd.Others[n-1]
	}
	return Target{Clue: cmp.Or(cmd.Clue, cmd.Target), Match: cmd.Match, Reply: cmd.Reply, Part: cmd.Part}
}

// rejection returns the error for a guess that could not be judged. It
// describes the clue, so the caller must have checked that the team has unlocked it.
func (cmd *Submit) rejection() *fsm.Error {
	switch cmd.Match {
	case Malformed:
		return fsm.Errorf(fsm.Invalid, "%s", cmd.Reply)
	case PoorFix:
		return fsm.Errorf(fsm.PoorFix, "%s", cmd.Reply)
	default:
		return nil
	}
}

// decideUnknownCode completes e for a code that belongs to no unlocked clue. It
// uses nothing that the leader derived from the Target, so the code of a locked
// clue cannot be told from one that does not exist, except by checkTimedUnlock.
func (cmd *Submit) decideUnknownCode(h *hunt, t *state.Team, e *submitted, now fsm.Time) *fsm.Error {
	if cmd.Target == "" && cmd.Match == Malformed {
		return cmd.rejection()
	}
	for n := range 1 + len(cmd.Others) {
		if err := cmd.claim().checkTimedUnlock(h, t, cmd.target(n).Clue, now); err != nil {
			return err
		}
	}
	cooldown := &h.Rules.CodeCooldown
	e.clue = state.NoClue
	e.verdict = view.VerdictIncorrect
	e.position = view.Position{} // the leader has kept it only if the Target uses it
	if repeated, _ := cmd.repeats(h, t, state.NoClue); cooldown.Enabled() && !cmd.imported() && !repeated {
		e.strike = true
		e.startCooldown(h, t, &rules.Clue{Cooldown: *cooldown}, t.Progress(state.NoClue))
	}
	return nil
}

// checkCodeCooldown rejects every guess without a clue while the cooldown of
// unknown codes runs. Accepting the valid ones would allow a search at full speed.
func (cmd *Submit) checkCodeCooldown(h *hunt, t *state.Team, now fsm.Time) *fsm.Error {
	if cmd.Clue != "" || cmd.imported() {
		return nil
	}
	rule := rules.Clue{Cooldown: h.Rules.CodeCooldown}
	if next := state.NextAttempt(&rule, t, t.Progress(state.NoClue), h.Rules.Pauses); now < next {
		return state.WaitUntil(fsm.Cooldown, "too many unknown codes; no code is accepted", next, now)
	}
	return nil
}

// accept returns the verdict of a guess that matched an answer of an unsolved clue.
// e.found counts the parts that were found before it.
func (cmd *Submit) accept(h *hunt, t *state.Team, rule *rules.Clue, p state.Progress, e *submitted) view.Verdict {
	// Without this check, a revoked photo could be sent again.
	if e.isJudged() && sentPhoto(t, &h.scratch.guesses, p.Clue, cmd.Digest) {
		return view.VerdictDuplicate
	}
	if cmd.Match == Pending {
		return view.VerdictPending
	}
	e.reply = cmd.Reply
	if slices.Contains(rule.Parts.IDs, cmd.Part) {
		e.part = cmd.Part
	}
	isNew := e.part != 0 && !p.HasPart(e.part)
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
func sentPhoto(t *state.Team, d *guessDecoder, clue uint32, digest uint64) bool {
	for e := range sameAnswers(t, d, clue, digest, "") {
		if e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial || e.verdict == view.VerdictPending {
			return true
		}
	}
	return false
}

// NearQuota reports whether a command's team has used three quarters of its storage. If it has not,
// CheckRepeat returns nil.
func (r Reader) NearQuota(e *partition.Envelope) bool {
	_, t, err := r.lookup(e.Team, e.Generation)
	return err == nil && t.NearQuota(e.Generation)
}

// CheckRepeat returns AttemptsExhausted if a team that has used three quarters of
// its storage repeats a miss or answers a solved clue. This reserves the rest
// for new answers when a faulty client resends under new keys. It returns nil for
// a known key, and for a submission that Apply would reject anyway.
//
// The rejection is not recorded and starts no cooldown. It therefore depends only on what the team has
// sent and was told before, and never on c.Match, which would let it try answers or places for free.
func (r Reader) CheckRepeat(c *Submit) error {
	h, t, err := r.lookup(c.Team, c.Generation)
	if err != nil || !t.NearQuota(c.Generation) {
		return nil //nolint:nilerr // Apply reports it
	}
	now := r.logTime()
	n, exists := h.Number[c.Clue]
	_, retry := t.Journal.Find(kindOf(c).number, c.Key)
	if !exists || retry || c.Version != h.Version ||
		h.CheckAnswerTime(t, c.Clue, state.Timing{Arrival: c.time(now), GraceClaim: c.ClaimedAt}, now) != nil {
		return nil //nolint:nilerr // Apply reports it
	}
	if t.Progress(n).Solved || c.repeatsMiss(t, n) {
		return fsm.Errorf(fsm.AttemptsExhausted, "the team has already sent this answer or solved the clue, "+
			"and is too close to its submission limit for repetitions to be accepted")
	}
	return nil
}

// repeatsMiss reports whether the team has sent exactly this guess before, and it has missed under the same version
// of the hunt. An equal digest is not enough, because all check-ins at a clue have the same one.
func (cmd *Submit) repeatsMiss(t *state.Team, clue uint32) bool {
	for e := range sameAnswers(t, new(guessDecoder), clue, cmd.Digest, cmd.Answer) {
		same := e.answer == cmd.Answer && e.position == cmd.Position && e.media == cmd.Media
		advanced := e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial ||
			e.verdict == view.VerdictPending || e.verdict == view.VerdictArrived
		if same && e.version == cmd.Version && !advanced && !e.erased {
			return true
		}
	}
	return false
}
