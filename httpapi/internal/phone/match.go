package phone

import (
	"maps"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// codes returns the clue's sealed codes that are open.
func (c *clue) codes() []*payload.Code {
	codes := append([]*payload.Code{c.arrival}, c.answers...)
	return slices.DeleteFunc(codes, func(code *payload.Code) bool { return code == nil })
}

// code returns the open section of a code, or nil.
func (c *clue) code(key string) *payload.Code {
	for _, code := range c.codes() {
		if code.Key == key {
			return code
		}
	}
	return nil
}

// matcher knows the open answers. It also knows each open code at the clues that share it, even at those that
// are not open, so that the rules choose the same clue for a scan as on the server.
func (h *hunt) matcher(fork *game.Fork) *match.Matcher {
	clues := make([]*match.Matchable, len(h.clues))
	uses := map[string][]payload.Use{}
	for i, c := range h.clues {
		clues[i] = c.matchable()
		clues[i].ID = string(fork.ClueID(i))
		clues[i].Hunt = h.public.Hunt.ID
		clues[i].Series = h.public.Hunt.Series
		if c.task != nil {
			maps.Copy(uses, c.task.Match.Uses)
		}
		for _, code := range c.codes() {
			uses[code.Key] = code.Uses
		}
	}

	for key, list := range uses {
		for _, use := range list {
			m := clues[use.Clue]
			m.Codes = append(m.Codes, key)
			if use.Arrives {
				m.Arrival.Code = key
			} else { // if the answer is open, it precedes this one
				m.Answers = append(m.Answers, answer.Answer{Kind: answer.Code, Value: key})
				m.Parts = append(m.Parts, use.Part)
			}
		}
	}
	return match.New(h.public.Hunt, clues)
}

// matchable puts the open codes back among the clue's answers. The result has a part for each answer.
func (c *clue) matchable() *match.Matchable {
	m := new(match.Matchable)
	if c.task != nil {
		*m = c.task.Match.Clue
	}

	// The section is cached between evaluations, and must not be modified.
	m.Answers = slices.Clone(m.Answers)
	m.Codes = slices.Clone(m.Codes)
	m.Parts = slices.Clone(m.Parts)
	if m.Parts == nil {
		m.Parts = make([]uint32, len(m.Answers))
	}

	for j, code := range c.answers {
		if code != nil {
			m.Answers[j] = answer.Answer{Kind: answer.Code, Value: code.Key, Reply: code.Reply}
		}
	}
	return m
}

// canJudge reports whether the server's matching of a guess would lead to the same result.
func (ev *evaluation) canJudge(s *game.Submit) bool {
	id := ev.fork.Resolve(*s)
	key := ev.hunt.codeKey(s.Answer)

	// The guess is for no unlocked clue that the phone knows of. The server agrees if it cannot be a code at all, or
	// if the phone has the codes of all unlocked clues.
	if id == "" {
		mistyped := ev.hunt.public.OnlySealedCodes && !seal.MayBeCode(key)
		malformed := s.Target == "" && s.Match == game.Malformed
		return mistyped || malformed || ev.knowsAllCodes()
	}

	c := ev.hunt.byID[id]
	if c == nil || c.task == nil {
		return false
	}

	// Only the server knows the hunt's languages, which decide whether an O in coordinates is east or west.
	if c.task.Match.Clue.Has(answer.Coordinates) && s.Match != game.Correct && answer.NeedsLanguage(s.Answer) {
		return false
	}
	if c.task.Match.Complete {
		return true
	}

	// The pack lacks some of the clue's answers, so the phone can judge only a code that it has opened.
	code := c.code(key)
	return code != nil && (code != c.arrival || s.Clue == "" || s.Match == game.Arrived)
}

// knowsAllCodes reports whether a code that matches nothing on the phone is of no unlocked clue. After an action
// that waits, the server may have unlocked more.
func (ev *evaluation) knowsAllCodes() bool {
	return !ev.waiting && !slices.ContainsFunc(ev.fork.Team().Clues, func(progress view.UnlockedClue) bool {
		c := ev.hunt.byID[progress.ID]
		return c == nil || c.task == nil || !c.task.Match.AllCodes
	})
}
