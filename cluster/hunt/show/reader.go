package show

// The methods in this file copy the fields that a reader's token gets. A new field stays hidden from readers until it
// is named here.

// ForReader returns a team's profile and result, without its join code, and without the vouchers and tickets of its
// prizes.
func (t *Team) ForReader() Team {
	out := Team{
		ID:         t.ID,
		Name:       t.Name,
		Kind:       t.Kind,
		Status:     t.Status,
		Division:   t.Division,
		Categories: t.Categories,
		Visitor:    t.Visitor,
		Meta:       t.Meta,
		Created:    t.Created,
		JoinedAt:   t.JoinedAt,

		Score:         t.Score,
		Solves:        t.Solves,
		ClaimedSolves: t.ClaimedSolves,
		LastSolve:     t.LastSolve,
		FinishedAt:    t.FinishedAt,
		Complete:      t.Complete,
		Clues:         t.Clues,

		Rank:            t.Rank,
		DivisionRank:    t.DivisionRank,
		RankUnavailable: t.RankUnavailable,
		PlaceStatus:     t.PlaceStatus,

		StartsAt:  t.StartsAt,
		TimeLimit: t.TimeLimit,
		Penalty:   t.Penalty,
		Clock:     t.Clock,
	}
	for _, p := range t.Prizes {
		out.Prizes = append(out.Prizes, TeamPrize{
			ID:        p.ID,
			State:     p.State,
			Title:     p.Title,
			Clue:      p.Clue,
			Collected: p.Collected,
			Revoked:   p.Revoked,
			WaitsFor:  p.WaitsFor,
		})
	}
	return out
}

// ForReader returns what an event has done to the team's result. It has nothing that a player has sent. Nor has it a
// text of staff, because a reply to a question or the reason for a decision may contain an answer or a player's name.
func (e *Event) ForReader() Event {
	return Event{
		Seq:     e.Seq,
		Type:    e.Type,
		Clue:    e.Clue,
		Verdict: e.Verdict,
		Hint:    e.Hint,
		Item:    e.Item,
		Form:    e.Form,
		Prize:   e.Prize,
		Status:  e.Status,
		Before:  e.Before,
		After:   e.After,

		Adjustment: e.Adjustment,
		Kind:       e.Kind,
		Value:      e.Value,

		Points:     e.Points,
		LatePoints: e.LatePoints,
		Bonus:      e.Bonus,
		KeyCost:    e.KeyCost,
		Penalty:    e.Penalty,
		Score:      e.Score,

		At:          e.At,
		ClaimedAt:   e.ClaimedAt,
		PlayedAt:    e.PlayedAt,
		GuessedAt:   e.GuessedAt,
		InGrace:     e.InGrace,
		AfterFinish: e.AfterFinish,
	}
}
