package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"cairn/cluster/hunt/access"
	"cairn/fsm"
)

var (
	repairClues = []fsm.ClueID{"fixed", "dynamic"} // those with text answers
	repairWords = []string{"yes", "ash", "birch", "cedar", "elm", "fir"}
	firstSolves = []int64{7000, 3000} // of the dynamic clue
)

const (
	dynamicPoints, dynamicDecay = 500, 100
	photoPoints, photoBonus     = 2, 1
)

// repairModel derives the state of a hunt from its teams' guesses. Its unit of time is the step of a
// repairRun, from 1. An answer counts for earlier guesses too, because each is added by a rejudge.
type repairModel struct {
	teams    map[fsm.TeamID]*repairTeam
	answers  map[fsm.ClueID][]string
	points   int64 // of the fixed clue
	frozenAt int   // 0 before the freeze
}

type repairTeam struct {
	as      access.Request // with the team's token
	guesses []repairGuess
	open    int // questions
}

type repairGuess struct {
	clue   fsm.ClueID
	answer string // empty for a photo
	step   int
}

func newRepairModel() *repairModel {
	answers := map[fsm.ClueID][]string{"fixed": {"yes"}, "dynamic": {"yes", "ash"}, "photo": {""}}
	return &repairModel{teams: map[fsm.TeamID]*repairTeam{}, answers: answers, points: 10}
}

func (m *repairModel) document() []byte {
	list := func(v any) []byte { b, _ := json.Marshal(v); return b }
	return fmt.Appendf(nil, `{"id":"h","attempts":{"cooldown":"none"},"clues":[
		{"id":"fixed","points":%d,"answers":%s},
		{"id":"dynamic","points":%d,"scoring":{"curve":"linear","decay":%d},"first_solves":%s,"answers":%s},
		{"id":"photo","points":%d,"answers":[{"kind":"photo"}]}]}`,
		m.points, list(m.answers["fixed"]), dynamicPoints, dynamicDecay, list(firstSolves),
		list(m.answers["dynamic"]), photoPoints)
}

// solvedAt returns the step of a team's first right guess, or 0.
func (m *repairModel) solvedAt(t *repairTeam, clue fsm.ClueID) int {
	for _, g := range t.guesses {
		if g.clue == clue && slices.Contains(m.answers[clue], g.answer) {
			return g.step
		}
	}
	return 0
}

// scores returns each team's score from the solves before a step, or from all solves if before is 0.
func (m *repairModel) scores(before int) map[fsm.TeamID]int64 {
	scores := map[fsm.TeamID]int64{}
	for clue, points := range map[fsm.ClueID]int64{
		"fixed": m.points, "dynamic": dynamicPoints, "photo": photoPoints + photoBonus,
	} {
		solvers := map[int]fsm.TeamID{}
		for id, t := range m.teams {
			if at := m.solvedAt(t, clue); at != 0 && (before == 0 || at < before) {
				solvers[at] = id
			}
		}

		// Each solver of the dynamic clue lowers its value for all solvers, and the first solvers get a bonus.
		var bonuses []int64
		if clue == "dynamic" {
			points, bonuses = points-dynamicDecay*int64(len(solvers)-1), firstSolves
		}
		for i, at := range slices.Sorted(maps.Keys(solvers)) {
			scores[solvers[at]] += points
			if i < len(bonuses) {
				scores[solvers[at]] += bonuses[i]
			}
		}
	}
	return scores
}

// repairState is what a hunt and its model must agree on.
type repairState struct {
	scores, public map[fsm.TeamID]int64 // the leaderboards of organizers and of everyone else
	guesses        map[fsm.TeamID]int   // of every team that exists
	open           int                  // inbox items
}

func newRepairState() repairState {
	return repairState{scores: map[fsm.TeamID]int64{}, public: map[fsm.TeamID]int64{}, guesses: map[fsm.TeamID]int{}}
}

func (m *repairModel) state() repairState {
	s := newRepairState()
	s.scores, s.public = m.scores(0), m.scores(m.frozenAt)
	for id, t := range m.teams {
		s.guesses[id], s.open = len(t.guesses), s.open+t.open
	}
	return s
}
