package game

import (
	"cmp"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// matches reports whether cmd is a retry of the guess in rec, which has the same idempotency key. If it is not, the
// request is rejected as KeyReused. matches compares only what the client sent and not how the answer was judged,
// because the hunt may have been edited before the retry. A guess whose personal data was erased has nothing left to
// compare but its clue.
func (cmd *Submit) matches(h *hunt, rec *record) bool {
	e := find[*submitted](rec)
	sameClue := e.implicit == (cmd.Clue == "") && (e.implicit || h.ClueID(e.clue) == cmd.Clue)
	// Matching drops a position that the clue does not use, and an edit between the guess and its retry may change
	// whether the clue uses it. A position that is missing on either side is therefore no difference.
	samePosition := e.position == cmd.Position || !e.shownPosition().Valid || !cmd.Position.Valid
	sameContent := e.answer == cmd.Answer && samePosition && e.media == cmd.Media
	return sameClue && (e.erased || sameContent)
}

func (cmd *Submit) result(h *hunt, t *state.Team, rec *record) any {
	h.scratch.result = h.submission(cmd.Key, rec)
	s := &h.scratch.result
	if h.hidesResult(cmd, t, rec) {
		*s = s.WithoutVerdict()
		return s
	}

	solves := s.Verdict == view.VerdictCorrect || s.Verdict == view.VerdictAlreadySolved
	countsUntilJudged := s.Verdict == view.VerdictPending && find[*submitted](rec).provisional
	if solves || countsUntilJudged {
		s.Prizes = h.ViewPrizes(t, s.Clue)
	}
	return s
}

// hidesResult reports whether the response to cmd, whose record is rec, must have neither a verdict nor a score. It
// goes by the record's time, so a retry after the hunt's end gets the same response as the first request.
func (h *hunt) hidesResult(cmd Command, t *state.Team, rec *record) bool {
	fromTeam := cmd.Header().Generation != 0
	return fromTeam && h.WithholdsVerdicts(t, rec.at)
}

// submission returns the response to the guess in rec. It reads only the record, so a retry gets the same response.
func (h *hunt) submission(key string, rec *record) view.Submission {
	e := find[*submitted](rec)
	s := view.Submission{
		Number:    e.number,
		Key:       key,
		Verdict:   e.verdict,
		Clue:      h.ClueID(e.clue),
		At:        rec.at,
		Version:   e.version,
		Points:    rec.points(),
		Score:     rec.score,
		Solves:    e.solves,
		Attempts:  e.attempts,
		Limit:     e.limit,
		Reply:     e.reply,
		Ranked:    e.ranked,
		Replayed:  rec.replayed,
		Answer:    e.answer,
		Player:    e.player,
		ClaimedAt: e.claimedAt,
		InGrace:   e.inGrace(),
		PlayedAt:  e.queued.CountedTime(0),
		Position:  e.shownPosition(),
		Media:     e.media,
		Distance:  e.distance,
		Found:     e.found,
		Needed:    e.needed,
	}
	if e.wait > 0 {
		s.NextAttemptAt = cmp.Or(e.struckAt, rec.at) + e.wait
	}

	if solve := find[*solved](rec); solve != nil {
		if solve.ranked && e.verdict == view.VerdictCorrect { // a solve that only moves is counted already
			s.Solves++
		}
		for _, n := range solve.unlocked {
			s.Unlocked = append(s.Unlocked, h.ClueID(n))
		}
	}
	if spent := find[*spent](rec); spent != nil {
		for _, n := range spent.unlocked {
			s.Unlocked = append(s.Unlocked, h.ClueID(n))
		}
	}
	return s
}

func codeSubmission(c *wire.Codec, s *view.Submission) {
	wire.Unsigned(c, &s.Number)
	wire.String(c, &s.Key)
	codeVerdict(c, &s.Verdict)
	wire.String(c, &s.Clue)
	wire.Signed(c, &s.At)
	wire.Unsigned(c, &s.Version)
	wire.Signed(c, &s.Points)
	wire.Signed(c, &s.Score)
	wire.Unsigned(c, &s.Solves)
	wire.Unsigned(c, &s.Attempts)
	wire.Unsigned(c, &s.Limit)
	wire.String(c, &s.Reply)
	wire.List(c, &s.Unlocked, rules.MaxClues, wire.String)
	wire.Bool(c, &s.Ranked)
	wire.Bool(c, &s.Replayed)
	wire.String(c, &s.Answer)
	wire.String(c, &s.Player)
	wire.Signed(c, &s.NextAttemptAt)
	wire.Signed(c, &s.ClaimedAt)
	codePosition(c, &s.Position)
	wire.String(c, &s.Media)
	wire.Unsigned(c, &s.Distance)
	wire.Unsigned(c, &s.Found)
	wire.Unsigned(c, &s.Needed)
	wire.Bool(c, &s.InGrace)
	wire.Added(c, 1, &s.PlayedAt, wire.Signed)
	codeTeamPrizes(c, &s.Prizes)
	// The number 82 is retired, and must not be reused.
	wire.Added(c, 83, &s.Delta, wire.String)
	wire.Added(c, 160, &s.Saved, wire.Bool)
}
