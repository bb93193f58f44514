package results

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// course is what the teams of a division have to solve, in the terms of orienteering: a runner visits
// controls, and punches at each to prove it.
type course struct {
	controls []control           // without the start and the finish
	finish   control             // zero if the hunt has none
	ordered  bool                // every team solves the controls in this order
	round    *document.Round     // the only one of the controls, or nil
	size     document.CourseSize // of that round
}

// control is a clue of a course.
type control struct {
	clue  fsm.ClueID
	code  string   // the id of its station, or else its own
	scans []uint64 // the digests of its printed codes
}

func newControl(doc *document.Document, c *document.Clue) control {
	ctl := control{clue: c.ID}
	for _, a := range doc.Guessable(c).Answers {
		if _, digest, err := answer.ReadCode(string(doc.ID), "", a.Value); a.Kind == answer.Code && err == nil {
			ctl.code = cmp.Or(ctl.code, a.Station)
			ctl.scans = append(ctl.scans, digest)
		}
	}
	ctl.code = cmp.Or(ctl.code, string(c.ID))
	return ctl
}

// newCourse returns the course of a division that has the given rounds, or all if there are none.
func newCourse(doc *document.Document, divisionRounds []string) *course {
	rounds := map[string]*document.Round{}
	for i := range doc.Rounds {
		rounds[doc.Rounds[i].ID] = &doc.Rounds[i]
	}

	out := &course{ordered: true}
	var previous *document.Clue
	for i := range doc.Clues {
		c := &doc.Clues[i]
		round := rounds[c.Round]
		otherDivision := round != nil && len(divisionRounds) > 0 && !slices.Contains(divisionRounds, c.Round)

		switch {
		case c.ID == doc.FinishClue:
			out.finish = newControl(doc, c)
			continue
		case slices.Contains(c.Tags, document.StartTag):
			continue
		case otherDivision:
			continue
		case previous == nil:
			out.round = round
		default:
			// The order is fixed only if each control follows the previous one, by a route or by its condition.
			routed := c.Round == previous.Round && round != nil && round.Open == 1 && !round.Spread
			inHuntOrder := doc.Ordered && c.Round == "" && previous.Round == ""
			routed = routed || inHuntOrder
			chained := c.Unlock.Op == rules.Solved && c.Unlock.Clue == previous.ID
			out.ordered = out.ordered && (routed || chained)
			if round != out.round {
				out.round = nil
			}
		}

		out.controls = append(out.controls, newControl(doc, c))
		previous = c
	}

	if out.round != nil {
		out.size = sizeOf(doc, out.round)
	}
	return out
}

// sizeOf returns the size that the first clue of a round gives, or zero. Its meta may be any JSON.
func sizeOf(doc *document.Document, round *document.Round) (size document.CourseSize) {
	first := slices.IndexFunc(doc.Clues, func(c document.Clue) bool { return c.Round == round.ID })
	if json.Unmarshal([]byte(doc.Clues[first].Meta), &size) != nil {
		return document.CourseSize{}
	}
	return size
}

// punches returns when a team was at each clue. That is usually the time of its solve. On an ordered course,
// a team that has missed a control solves none of the later ones, although it may have scanned them. Their
// times are then those of its scans.
func (c *course) punches(p *standings.Play) map[fsm.ClueID]fsm.Time {
	if len(p.Scans) == 0 {
		return p.Solved
	}

	// Scans can stand in for the unsolved controls of an ordered course, and for the finish of any.
	times := maps.Clone(p.Solved)
	left := slices.DeleteFunc(append(slices.Clip(c.controls), c.finish), func(ctl control) bool {
		solved := times[ctl.clue] != 0
		optional := !c.ordered && ctl.clue != c.finish.clue
		return solved || optional
	})

	// A loop repeats codes, and a runner may punch controls of other courses, so the scans are aligned with the
	// controls by their longest common subsequence. longest[i][j] is its length for left[i:] and p.Scans[j:].
	matches := func(i, j int) bool { return slices.Contains(left[i].scans, p.Scans[j].Digest) }
	longest := make([][]int, len(left)+1)
	for i := len(left); i >= 0; i-- {
		longest[i] = make([]int, len(p.Scans)+1)
		for j := len(p.Scans) - 1; j >= 0 && i < len(left); j-- {
			longest[i][j] = max(longest[i+1][j], longest[i][j+1])
			if matches(i, j) {
				longest[i][j] = longest[i+1][j+1] + 1
			}
		}
	}

	// Follow the table from its start, and give each control of the subsequence the time of its scan.
	for i, j := 0, 0; longest[i][j] > 0; {
		switch {
		case matches(i, j):
			times[left[i].clue] = p.Scans[j].At
			i++
			j++
		case longest[i+1][j] > longest[i][j+1]:
			i++
		default:
			j++
		}
	}
	return times
}
