package match

import (
	"time"

	"cairn/cluster/hunt/document/answer"
)

// Cost estimates the CPU time of matching a guess with that text, for which its sender is charged. It is that of the
// hunt's most expensive clue, because a sender can see its charge, and must learn nothing about a locked one.
func (m *Matcher) Cost(text string) time.Duration {
	m.costOnce.Do(func() { m.highestCost = m.findHighestCost() }) // a phone, which also matches, never needs it
	return m.highestCost.Fixed + m.highestCost.PerByte*time.Duration(len(text))
}

func (m *Matcher) findHighestCost() (highest answer.Cost) {
	raise := func(cost answer.Cost) {
		highest.Fixed = max(highest.Fixed, cost.Fixed)
		highest.PerByte = max(highest.PerByte, cost.PerByte)
	}

	// A code that is sent without a clue is matched against all clues that it identifies.
	byCode := map[string]answer.Cost{}
	for _, c := range m.clues {
		cost := c.Matchable.Cost()
		raise(cost)
		for _, code := range c.Codes {
			sum := byCode[code]
			byCode[code] = answer.Cost{Fixed: sum.Fixed + cost.Fixed, PerByte: sum.PerByte + cost.PerByte}
			raise(byCode[code])
		}
	}
	return highest
}
