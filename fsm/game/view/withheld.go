package view

// This file has what a team may know of its own play while a hunt withholds its verdicts; see
// rules.HuntSettings.VerdictsAfterEnd. Each function starts with an empty value and copies what is allowed, so a field
// that is added to a view stays hidden.

// Saved is the API's word for an answer whose verdict is withheld, and for the state of its clue.
const Saved = "saved"

// isAboutPlace reports whether a verdict says only where the team is, and nothing about an answer.
func isAboutPlace(verdict string) bool {
	return verdict == VerdictArrived.String() || verdict == VerdictNotThere.String() ||
		verdict == VerdictPoorFix.String()
}

// WithoutVerdicts returns a copy of t that does not depend on whether its answers are right.
func (t *Team) WithoutVerdicts() *Team {
	out := &Team{
		ID:         t.ID,
		Name:       t.Name,
		Kind:       t.Kind,
		Status:     t.Status,
		Division:   t.Division,
		Categories: t.Categories,
		Visitor:    t.Visitor,
		JoinCode:   t.JoinCode,
		Created:    t.Created,
		JoinedAt:   t.JoinedAt,

		StartsAt:   t.StartsAt,
		TimeLimit:  t.TimeLimit,
		Clock:      t.Clock,
		NextChange: t.NextChange,
		Complete:   t.Complete,

		VerdictsWithheld: true,
	}
	for i := range t.Clues {
		out.Clues = append(out.Clues, t.Clues[i].withoutVerdict())
	}
	return out
}

func (c *UnlockedClue) withoutVerdict() UnlockedClue {
	out := UnlockedClue{
		ID:          c.ID,
		UnlockedAt:  c.UnlockedAt,
		ClosesAt:    c.ClosesAt,
		Closed:      c.Closed,
		Skipped:     c.Skipped,
		Away:        c.Away,
		PageVersion: c.PageVersion,
		Saved:       c.Saved,
	}
	if !c.Saved {
		out.Limit = min(c.Limit, 1)
		out.NextAttemptAt = c.NextAttemptAt
		out.Hints = c.Hints
		out.Skip = c.Skip
		return out
	}

	// The terms of a hint would reveal a solve, which makes it free.
	for _, hint := range c.Hints {
		if hint.Taken {
			out.Hints = append(out.Hints, Hint{ID: hint.ID, Taken: true})
		}
	}
	return out
}

// WithoutVerdict returns s without its verdict and the team's score. A guess that is no answer keeps its verdict: an
// arrival, a missed place, or a code that belongs to no clue.
func (s *Submission) WithoutVerdict() Submission {
	out := Submission{
		Number:   s.Number,
		Key:      s.Key,
		Clue:     s.Clue,
		Version:  s.Version,
		Ranked:   s.Ranked,
		Replayed: s.Replayed,
		Unlocked: s.Unlocked,

		Answer:   s.Answer,
		Player:   s.Player,
		Position: s.Position,
		Media:    s.Media,

		At:        s.At,
		ClaimedAt: s.ClaimedAt,
		PlayedAt:  s.PlayedAt,
		InGrace:   s.InGrace,

		Verdict: VerdictPending,
		Saved:   true,
	}
	if s.Clue == "" || isAboutPlace(s.Verdict.String()) {
		out.Verdict = s.Verdict
		out.Saved = false
		out.Reply = s.Reply
		out.NextAttemptAt = s.NextAttemptAt
	}
	return out
}

// WithoutVerdict returns e without a verdict, a score and a Seq. It returns false if the entry's mere presence could
// reveal a verdict, as that of a judge's decision, a rejudge or an adjustment does.
func (e *Entry) WithoutVerdict() (Entry, bool) {
	out := Entry{
		At:        e.At,
		Type:      e.Type,
		Detail:    e.Detail,
		Clue:      e.Clue,
		Text:      e.Text,
		Player:    e.Player,
		Media:     e.Media,
		Form:      e.Form,
		ClaimedAt: e.ClaimedAt,
		PlayedAt:  e.PlayedAt,
		InGrace:   e.InGrace,
	}

	switch e.Type {
	case EntrySubmission:
		if e.Clue != "" && !isAboutPlace(e.Detail) {
			out.Detail = Saved
		}
	case EntryQuestion, EntryQuestionAnswered, EntryQuestionDismissed, EntryQuestionReopened:
		out.Item = e.Item
	case EntryRegistered, EntryJoined, EntryUpdated, EntryStarted, EntryTokenRotated, EntryJoinCodeReplaced,
		EntryHint, EntrySkip, EntryLate, EntryLateAccepted, EntryLateDismissed, EntryReset, EntryErased, EntryExpired:
	default:
		return Entry{}, false
	}
	return out, true
}
