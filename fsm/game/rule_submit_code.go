package game

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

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
