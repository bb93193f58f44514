package play

import (
	"context"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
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
	Files       []document.File
	Form        document.Form
	Tags        []string
	Meta        string // JSON; empty if the clue has none
}

func clueView(doc *document.Document, c *document.Clue, progress view.Clue) ClueView {
	v := ClueView{Clue: progress, Round: c.Round, Title: c.DisplayTitle(), Directions: c.Directions, Points: c.Points}
	v.Value = c.Points
	v.FirstSolves = c.FirstSolves
	v.Finish = doc.Clock.Enabled && c.ID == doc.FinishClue
	v.AutoCheckIn = doc.AllowsAutoCheckIn(c, progress.Away)
	if progress.Away {
		v.Form = c.ArrivalForm()
		return v
	}
	v.Prompt = c.Prompt
	v.Hints = hintViews(c, progress.Hints)
	v.Wrong = doc.WrongAnswer(c)
	v.Files = c.Files
	v.Form = c.Form()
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
	Rounds     []RoundProgress // those with an unlocked clue
	NextChange fsm.Time        // when a clue unlocks or closes if there is no event until then; zero if none does
}

// Clues returns the team's unlocked clues and the rounds that contain them. It
// needs access.Team, and is Forbidden to a disqualified team.
func (s *Service) Clues(ctx context.Context, session *access.Session, c engine.Consistency) (*ClueList, error) {
	t, values, err := s.readTeam(ctx, session, c)
	if err != nil {
		return nil, err
	}
	return ListClues(session.Hunt(), t, values), nil
}

// ShowsFile reports whether the result of Clues links to a media id in any language.
func (s *Service) ShowsFile(ctx context.Context, session *access.Session, id string) (bool, error) {
	t, values, err := s.readTeam(ctx, session, engine.Default)
	if err != nil {
		return false, err
	}
	h := session.Hunt()
	shows := func(language string) bool { return ListClues(h.In(language), t, values).RefersTo(id) }
	return shows("") || slices.ContainsFunc(h.Document.Languages, shows), nil
}

// readTeam returns the arguments of ListClues.
func (s *Service) readTeam(
	ctx context.Context, session *access.Session, c engine.Consistency,
) (*view.Team, *standings.Values, error) {
	t, values, err := s.teams.Get(ctx, session, c)
	if err != nil {
		return nil, nil, err
	}
	if teams.Barred(session, t) {
		return nil, nil, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", t.ID)
	}
	if !session.Hunt().Summary.Dynamic { // otherwise Get has read the counts
		if values, err = s.values.WithCounts(ctx, session, c); err != nil {
			return nil, nil, err
		}
	}
	return t, values, nil
}

// ListClues adds texts and values to the clues of a team that teams.Service has returned.
func ListClues(h *catalog.Hunt, t *view.Team, values *standings.Values) *ClueList {
	// The team's partition must have applied the closing too, or an answer could still count.
	state, _ := document.ParseState(h.State)
	closed := state == rules.Closed && t.Version >= h.Version
	clues := make([]ClueView, 0, len(t.Clues))
	for _, progress := range t.Clues {
		d := h.Document.Clue(progress.ID)
		if d == nil { // it belongs to another version
			continue
		}
		v := clueView(h.Document, d, progress)
		v.Solved = values.Solves(d.ID)
		v.Value = d.Value(v.Solved)
		if v.Ranked {
			v.Bonus = values.Bonus(d, t.ID)
		}
		if !v.Away && (closed || showsSolution(h.Document, t, &progress)) {
			v.Solution = d.Solution
		}
		clues = append(clues, v)
	}
	return &ClueList{
		Story: story(h.Document, t, closed), Clues: clues, Rounds: roundProgress(h.Document, clues),
		NextChange: t.NextChange,
	}
}

// RefersTo reports whether the list links to a media id.
func (l *ClueList) RefersTo(id string) bool {
	links := func(markdown string) bool { return strings.Contains(markdown, "media:"+id) }
	return links(l.Intro) || links(l.Ending) ||
		slices.ContainsFunc(l.Rounds, func(r RoundProgress) bool { return links(r.Description) }) ||
		slices.ContainsFunc(l.Clues, func(c ClueView) bool {
			return links(c.Directions) || links(c.Prompt) || links(c.After) || links(c.Solution) ||
				slices.ContainsFunc(c.Hints, func(h HintView) bool { return links(h.Text) }) ||
				slices.ContainsFunc(c.Files, func(f document.File) bool { return f.Media == id })
		})
}

// HintView is a hint as a team may see it.
type HintView struct {
	view.Hint
	Text string // empty until the team has taken the hint
}

// HintText returns the text of a clue's hint, or "" if the clue is nil or lacks the hint.
func HintText(clue *document.Clue, id string) string {
	if clue != nil {
		for i := range clue.Hints {
			if clue.Hints[i].ID == id {
				return clue.Hints[i].Text
			}
		}
	}
	return ""
}

func hintViews(clue *document.Clue, hints []view.Hint) []HintView {
	views := make([]HintView, len(hints))
	for i, h := range hints {
		views[i].Hint = h
		if h.Taken {
			views[i].Text = HintText(clue, h.ID)
		}
	}
	return views
}

// RoundProgress is a round in which a team has unlocked a clue.
type RoundProgress struct {
	catalog.Round
	Description string
	Total       int // clues, locked ones too
	Solved      int // includes skipped clues, as unlock conditions do
	Needed      int // see document.RoundSize.Needed
}

// roundProgress returns the rounds of the given clues, in the document's order.
func roundProgress(d *document.Document, clues []ClueView) (rounds []RoundProgress) {
	solved := map[string]int{} // has an entry for each round of an unlocked clue
	for i := range clues {
		n := solved[clues[i].Round]
		if clues[i].SolvedAt != 0 || clues[i].Skipped {
			n++
		}
		solved[clues[i].Round] = n
	}
	for i := range d.Rounds {
		r := &d.Rounds[i]
		if n, unlocked := solved[r.ID]; unlocked {
			size := d.RoundSize(r.ID)
			rounds = append(rounds, RoundProgress{
				Round: catalog.Round{ID: r.ID, Title: r.DisplayTitle()}, Description: r.Description, Total: size.Clues,
				Solved: n, Needed: size.Needed(n),
			})
		}
	}
	return rounds
}
