package live

import (
	"context"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// This file makes the changes that need neither a read of the team nor a look at all of its clues: those of a guess
// with a view.Effect, of the end of a cooldown, and of a new notice.

// BeginGuess announces a guess of the stream's own client. The hub may report that guess before Advance has it, and
// the Poll that followed would find nothing to send. Until EndGuess, a reported guess therefore does not signal Ready.
func (s *StateStream) BeginGuess() { s.mailbox.holdGuesses() }

// EndGuess signals Ready if the hub has reported a guess since BeginGuess that the client lacks.
func (s *StateStream) EndGuess() { s.mailbox.releaseGuesses() }

// Advance returns the changes of a guess that the stream's own client has made, so that they can be sent along with
// its result. It never waits. It returns nil if the guess has changed more than its result says, or if the client has
// yet to get earlier changes; Poll then sends them later. It must not be called concurrently with Poll.
//
// As with Poll, the account of ctx holds the changes, and any error, also in sending them, ends the stream.
func (s *StateStream) Advance(ctx context.Context, guess *view.Submission) (*Changes, error) {
	guesses := []*view.Submission{guess}
	if s.state == nil || s.needsRead || !s.mailbox.isSettled() || !s.follow(guesses) {
		return nil, nil
	}

	c, err := s.update(ctx, guesses)
	if err == nil && !s.postponed { // otherwise the timer is in use, and that Poll will schedule the next
		s.schedule()
	}
	return c, err
}

// follow reports whether the client's copy is the team just before the guesses, as view.Team.Apply requires.
func (s *StateStream) follow(guesses []*view.Submission) bool {
	for i, guess := range guesses {
		isNext := guess.Effect.Epoch == s.epoch && guess.Effect.Seq == s.sent.length+uint32(i)+1
		sameRules := guess.Version == s.state.hunt.Version && !s.state.hunt.Pauses.Paused()
		isShown := guess.Clue == "" || s.state.indexOf(guess.Clue) >= 0
		if !isNext || !sameRules || !isShown || guess.At >= s.state.nextChange {
			return false
		}
	}
	return true
}

// update returns the changes by the guesses, which must follow the client's copy, by the cooldowns that have ended, and
// by new notices. It updates s.sent to match. It returns nil if there are none, or if it has set s.needsRead.
func (s *StateStream) update(ctx context.Context, guesses []*view.Submission) (*Changes, error) {
	touched := s.state.touchedBy(guesses, s.hub.meta.Now())
	if len(guesses)+len(touched) == 0 && !s.hasNewNotices() {
		return nil, nil
	}

	// Apply the guesses to a copy of the team that has only the clues that may have changed.
	team := s.state.team
	team.Clues = show.List(touched, func(i *int) view.UnlockedClue { return *s.state.clues[*i].progress })
	c := newChanges(nil)
	for _, guess := range guesses {
		c.Timeline = append(c.Timeline, team.Apply(guess))
	}

	h := &hasher{seed: s.state.seed}
	if len(touched) > 0 {
		shown, err := s.hub.teams.ShowClues(ctx, s.session, s.state.hunt, &team, s.state.values)
		if err != nil {
			return nil, err
		}
		// Whether a closed hunt shows its clues depends on whether the team has played any.
		if len(shown.Clues) != len(touched) {
			s.needsRead = true
			return nil, nil
		}
		s.replaceClues(c, touched, &team, shown, h)
	}
	size := teams.ShownSize(s.state.hunt, &team)
	team.Clues = nil
	s.state.team = team
	s.advanceTimeline(c.Timeline, s.sent.digest.Append(c.Timeline))

	if s.hasNewNotices() {
		digest, err := s.diffNotices(ctx, c, s.state.notices, h)
		if err != nil {
			return nil, err
		}
		s.sent.parts[partNotices] = digest
	}

	s.throttle(len(touched) + h.bytes/bytesPerItem)
	if c.Timeline == nil && c.Clues == nil && c.NoticeIDs == nil {
		return nil, nil
	}
	c.Version = s.sent.String()
	return c, admission.Reserve(ctx, size+entrySize*len(c.Timeline))
}

// touchedBy returns the indexes of the clues that a guess names, or whose cooldown has ended.
func (s *state) touchedBy(guesses []*view.Submission, now fsm.Time) (indexes []int) {
	for i := range s.clues {
		c := &s.clues[i]
		names := func(guess *view.Submission) bool { return guess.Clue == c.value.ID }
		cooledDown := c.cooldownEnd <= now && !s.hunt.Pauses.Paused()
		if cooledDown || slices.ContainsFunc(guesses, names) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// replaceClues adds to c what differs in shown, which has the clues of team, at these indexes of the client's copy.
func (s *StateStream) replaceClues(c *Changes, indexes []int, team *view.Team, shown *show.State, h *hasher) {
	changed := shown.Clues[:0]
	for n, i := range indexes {
		clue := &s.state.clues[i]
		had := clue.digest
		s.sent.parts.toggle(clue)
		s.state.setClue(i, &team.Clues[n], &shown.Clues[n], h)
		s.sent.parts.toggle(clue)
		if clue.digest != had {
			changed = append(changed, shown.Clues[n])
			c.Clues = changed
		}
	}

	if digest := uint32(h.sum(&shown.Team)); digest != s.sent.parts[partTeam] {
		s.sent.parts[partTeam] = digest
		c.Team = &shown.Team
	}
}
