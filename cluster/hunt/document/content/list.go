package content

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// ClueView is an unlocked clue: the team's progress and the text that it may see.
type ClueView struct {
	view.Clue
	Round       string
	Title       string
	Directions  string
	Prompt      string
	After       string  // set once it is solved
	Points      int64   // the initial value
	Value       int64   // the current one
	Solved      int     // ranked solves of competing teams
	Bonus       int64   // of this team
	FirstSolves []int64 // the bonuses of all first solves
	Finish      bool    // solving it ends the team's play
	AutoCheckIn bool    // a phone may check in without a tap
	Solution    string  // see showsSolution
	Wrong       rules.WrongAnswer
	Hints       []HintView
	Files       []File
	Page        string
	Form        Form
	Prizes      []string
	Tags        []string
	Meta        string // JSON; empty if the clue has none
}

// View returns the clue as a team with the given progress sees it, without the solution.
func (c *Clue) View(progress view.Clue) ClueView {
	v := ClueView{Clue: progress, Round: c.Round, Title: c.Title, Directions: c.Directions, Points: c.Points}
	v.Value = c.Value
	v.Solved = c.Solved
	if progress.Ranked {
		v.Bonus = c.Bonus
	}
	v.FirstSolves = c.FirstSolves
	v.Finish = c.Finish
	v.Prizes = c.Prizes

	// A team that has yet to arrive sees how to do that, and nothing of the task.
	if progress.Away {
		v.Form = c.ArrivalForm
		v.AutoCheckIn = c.AutoArrive
		return v
	}

	v.Prompt = c.Prompt
	v.Hints = hintViews(c, progress.Hints)
	v.Wrong = c.Wrong
	v.Files = c.Files
	v.Page = c.Page
	v.Form = c.Form
	v.AutoCheckIn = c.AutoCheckIn
	v.Tags = c.Tags
	v.Meta = c.Meta
	if progress.SolvedAt != 0 {
		v.After = c.After
	}
	return v
}

// ClueList is what a team may see of a hunt's clues.
type ClueList struct {
	Story
	Clues      []ClueView
	Keys       *int64 // the team's balance; nil in a hunt without keys
	Offers     []Offer
	Rounds     []RoundProgress // those with an unlocked clue
	NextChange fsm.Time        // when a clue unlocks or closes if there is no event until then; zero if none does
}

// Offer is all that a team may see of a clue that it can buy.
type Offer struct {
	ID            fsm.ClueID
	Title, Teaser string
	KeyCost       uint32
}

// List adds texts and values to a team's clues. It omits those for which find returns false. It does not set Offers.
func (h *Hunt) List(t *view.Team, find func(*view.Clue) (Clue, bool)) *ClueList {
	clues := make([]ClueView, 0, len(t.Clues))
	for i := range t.Clues {
		progress := &t.Clues[i]
		c, ok := find(progress)
		if !ok {
			continue
		}
		v := c.View(*progress)
		if !v.Away && (h.Closed || h.showsSolution(t, progress)) {
			v.Solution = c.Solution
		}
		clues = append(clues, v)
	}

	list := &ClueList{Story: h.story(t), Clues: clues, Rounds: h.roundProgress(clues), NextChange: t.NextChange}
	if t.Keys != nil {
		list.Keys = &t.Keys.Balance
	}
	return list
}

// RefersTo reports whether the list links to a media id.
func (l *ClueList) RefersTo(id string) bool {
	links := func(markdown string) bool { return strings.Contains(markdown, "media:"+id) }
	return links(l.Intro) || links(l.Ending) ||
		slices.ContainsFunc(l.Rounds, func(r RoundProgress) bool { return links(r.Description) }) ||
		slices.ContainsFunc(l.Clues, func(c ClueView) bool { return c.RefersTo(id) })
}

// RefersTo reports whether the clue links to a media id.
func (c *ClueView) RefersTo(id string) bool {
	links := func(markdown string) bool { return strings.Contains(markdown, "media:"+id) }
	return links(c.Directions) || links(c.Prompt) || links(c.After) || links(c.Solution) ||
		slices.ContainsFunc(c.Hints, func(h HintView) bool { return links(h.Text) }) ||
		slices.ContainsFunc(c.Files, func(f File) bool { return f.Media == id })
}

// HintView is a hint as a team may see it.
type HintView struct {
	view.Hint
	Text string // empty until the team has taken the hint
}

func hintViews(clue *Clue, hints []view.Hint) []HintView {
	views := make([]HintView, len(hints))
	for i, h := range hints {
		views[i].Hint = h
		if h.Taken {
			views[i].Text = clue.HintText(h.ID)
		}
	}
	return views
}

// RoundProgress is a round in which a team has unlocked a clue.
type RoundProgress struct {
	ID, Title   string
	Description string
	Total       int // clues, locked ones too
	Solved      int // includes skipped clues, as unlock conditions do
	Needed      int // see RoundSize.Needed
}

// roundProgress returns the rounds of the given clues, in the document's order.
func (h *Hunt) roundProgress(clues []ClueView) (rounds []RoundProgress) {
	solved := map[string]int{} // has an entry for each round of an unlocked clue
	for i := range clues {
		n := solved[clues[i].Round]
		if clues[i].SolvedAt != 0 || clues[i].Skipped {
			n++
		}
		solved[clues[i].Round] = n
	}

	for i := range h.Rounds {
		r := &h.Rounds[i]
		if n, unlocked := solved[r.ID]; unlocked {
			rounds = append(rounds, RoundProgress{
				ID:          r.ID,
				Title:       r.Title,
				Description: r.Description,
				Total:       r.Size.Clues,
				Solved:      n,
				Needed:      r.Size.Needed(n),
			})
		}
	}
	return rounds
}
