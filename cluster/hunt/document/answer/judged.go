package answer

import (
	"slices"
	"strings"
)

// Judged reports whether any guess of this kind matches, and goes to the inbox for a judge to decide.
func (k Kind) Judged() bool { return k == Photo || k == Video || k == Open }

func checkJudged(_ *Answer, c *Guessable, report Report) {
	if c.count(Photo)+c.count(Video)+c.count(Open) > 1 {
		report("", "a clue can have only one photo, video or open answer; use a clue for each")
	}
}

func checkOpen(a *Answer, c *Guessable, report Report) {
	checkJudged(a, c, report)
	competes := func(other Answer) bool { return other.Kind != Open && kinds[other.Kind].takes == typed }
	if slices.ContainsFunc(c.Answers, competes) || slices.ContainsFunc(c.Nudges, competes) {
		report("", "an open answer takes any text, so the clue can have no other typed answer or nudge")
	}
}

// judgedMatcher accepts any guess of its form. The service has checked that a file is the team's own upload.
type judgedMatcher struct{ index int }

func newJudgedMatcher(*Guessable) matcher { return &judgedMatcher{index: noMatch} }

func (m *judgedMatcher) add(index int, _ *Answer) { m.index = min(m.index, index) }

func (m *judgedMatcher) match(g Guess) (int, uint64, error) {
	if g.Media == "" {
		return m.index, digestf("open %s", strings.TrimSpace(g.Text)), nil
	}
	return m.index, digestf("photo %s", g.Media), nil
}
