package phone

import (
	"cmp"
	"maps"
	"slices"

	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/show"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// names returns the ids in the open sections.
func (h *hunt) names() []game.ClueNames {
	names := make([]game.ClueNames, len(h.clues))
	for i, c := range h.clues {
		if c.heading != nil {
			names[i].ID = c.heading.ID
		}
		if c.task == nil {
			continue
		}
		for _, hint := range c.task.Content.Hints {
			names[i].Hints = append(names[i].Hints, hint.ID)
		}
	}
	return names
}

// shown returns the hunt as far as the phone can read it. Hunts with offline play have no keys, and so no teasers.
func (h *hunt) shown(fork *game.Fork, t *view.Team) *show.Hunt {
	texts := &content.Hunt{Story: h.story, Solutions: h.public.Solutions, Timed: h.public.Timed}
	rounds := map[int]content.Round{}
	for _, c := range h.byID {
		if c.heading.Round.ID != "" {
			rounds[c.heading.RoundIndex] = c.heading.Round
		}
	}
	for _, i := range slices.Sorted(maps.Keys(rounds)) {
		texts.Rounds = append(texts.Rounds, rounds[i])
	}

	return &show.Hunt{
		// A checkpoint opens no clue before the hunt has begun for the team.
		Begun:  len(h.byID) > 0 || t.Clock.State == view.ClockRunning || t.Clock.State == view.ClockLate,
		Open:   true,
		Closed: h.checkpoint.Closed,
		Texts:  texts,
		Clue:   func(progress *view.UnlockedClue) (content.Clue, bool) { return h.content(fork, progress) },
	}
}

// content returns the texts of a clue, from its open sections and the checkpoint. It returns false if the phone
// cannot read what the team may see of it.
func (h *hunt) content(fork *game.Fork, progress *view.UnlockedClue) (content.Clue, bool) {
	c := h.byID[progress.ID]
	readable := c != nil && (c.task != nil || progress.Away)
	if !readable {
		return content.Clue{}, false
	}

	out := content.Clue{Heading: c.heading.Content, Settings: fork.ClueSettings(progress.ID)}
	out.Value = out.Points
	shown, wasUnlocked := h.checkpoint.Clues[progress.ID]
	if wasUnlocked {
		out.Worth = content.Worth{Value: shown.Value, Solved: shown.Solved, Bonus: shown.Bonus}
	}

	if c.task != nil {
		out.Task = c.task.Content
		out.Solution = cmp.Or(shown.Solution, c.task.Solution)
		out.Hints = slices.Clone(out.Hints)
		for i, hint := range out.Hints {
			out.Hints[i].Text = cmp.Or(hint.Text, shown.Hints[hint.ID])
		}
	}
	if c.solved != nil {
		out.After = c.solved.After
		out.Solution = cmp.Or(out.Solution, c.solved.Solution)
	}
	return out, true
}

func (h *hunt) filesOf(shown *show.State) []payload.File {
	files := []payload.File{}
	for _, id := range slices.Sorted(maps.Keys(h.files)) {
		if shown.RefersTo(id) {
			files = append(files, h.files[id])
		}
	}
	return files
}
