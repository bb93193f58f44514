package document

import (
	"cairn/cluster/hunt/document/content"
)

// Content returns the texts around the clues.
func (d *Document) Content() *content.Hunt {
	h := &content.Hunt{
		Story:     content.Story{Intro: d.Intro, Ending: d.Ending},
		Solutions: d.Solutions,
		Timed:     d.Clock.Enabled,
		Rounds:    make([]content.Round, len(d.Rounds)),
	}
	for i := range d.Rounds {
		r := &d.Rounds[i]
		h.Rounds[i] = content.Round{
			ID:          r.ID,
			Title:       r.DisplayTitle(),
			Description: r.Description,
			Size:        d.RoundSize(r.ID),
		}
	}
	return h
}

// ClueContent returns what teams may see of a clue, at its initial value.
func (d *Document) ClueContent(c *Clue) content.Clue {
	derived := d.derivedTexts(c)
	out := content.Clue{
		Heading: content.Heading{
			Round:       c.Round,
			Title:       d.NeutralTitle(c),
			Directions:  c.Directions,
			Points:      c.Points,
			FirstSolves: c.FirstSolves,
			Finish:      d.Clock.Enabled && c.ID == d.FinishClue,
			ArrivalForm: c.ArrivalForm(),
			AutoArrive:  d.AllowsAutoCheckIn(c, true),
		},
		Task: content.Task{
			Prompt:      c.Prompt,
			FirstWords:  derived.firstWords,
			Form:        c.Form(),
			AutoCheckIn: d.AllowsAutoCheckIn(c, false),
			Wrong:       d.WrongAnswer(c),
			Tags:        c.Tags,
			Meta:        c.Meta,
			Page:        c.Page,
		},
		Worth:    content.Worth{Value: c.Points},
		After:    c.After,
		Solution: derived.solution,
		Settings: c.ClueSettings,
	}

	out.Form.Choices = d.shownChoices(c)
	out.Form.Shuffle = d.Shuffles(c)

	for i := range d.Prizes {
		if d.Prizes[i].Clue == c.ID {
			out.Prizes = append(out.Prizes, d.Prizes[i].ID)
		}
	}
	for _, h := range c.Hints {
		out.Hints = append(out.Hints, content.Hint{ID: h.ID, Text: h.Text})
	}
	for _, f := range c.Files {
		out.Files = append(out.Files, content.File(f))
	}
	return out
}

// derivedTexts are the texts of a clue that take too long to compute for each team's read.
type derivedTexts struct {
	firstWords string // see Clue.titleFromTask; empty if the clue has a title
	solution   string
}

// DerivedMemory returns the most bytes that ClueContent will cache and In will copy, in all languages together.
func (d *Document) DerivedMemory() int {
	bytes := d.derivedMemory()
	for _, code := range d.Languages[min(1, len(d.Languages)):] {
		bytes += d.In(code).derivedMemory()
	}
	return bytes
}

func (d *Document) derivedMemory() (bytes int) {
	bytes = d.ownTextBytes
	for i := range d.Clues {
		c := &d.Clues[i]
		bytes += d.derivedSolutionSize(c)
		if c.Title == "" {
			bytes += min(len(c.Prompt), firstWordsBytes)
		}
	}
	return bytes
}

// derivedTexts computes those of a clue on first use.
func (d *Document) derivedTexts(c *Clue) derivedTexts {
	needsWords := c.Title == "" && c.Prompt != ""
	if !needsWords && !d.ShowAnswers && len(c.Marks) == 0 {
		return derivedTexts{solution: c.Solution}
	}
	if cached, ok := d.derived.Load(c); ok {
		return cached.(derivedTexts)
	}

	texts := derivedTexts{solution: d.SolutionOf(c)}
	if needsWords {
		texts.firstWords = c.titleFromTask()
	}
	d.derived.Store(c, texts)
	return texts
}
