package play

import (
	"cmp"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Trials and previews use these if they have no team, or if a clue's secret has yet to be generated.
const (
	exampleTeam   = "example"
	exampleSecret = "example"
)

var trialVerdicts = map[game.Match]string{
	game.Wrong:      "incorrect",
	game.Correct:    "correct",
	game.Nudged:     "nudge",
	game.Typo:       "nudge",
	game.FreeTypo:   "nudge",
	game.ExtraWords: "nudge",
	game.Pending:    "pending",
	game.Malformed:  "invalid",
	game.PoorFix:    "poor_fix",
	game.NotThere:   "not_there",
	game.OnTheWay:   "not_there",
	game.MaybeThere: "poor_fix",
	game.Arrived:    "arrived",
}

// Try judges a guess as a team's first at an unlocked clue of a valid document. It uses the matcher
// of real submissions, and needs no cluster. team may be empty.
func Try(doc *document.Document, team fsm.TeamID, g input.Guess) (show.Trial, error) {
	if err := input.CheckClue(g.Clue); err != nil {
		return show.Trial{}, err
	}
	if err := g.Check(); err != nil {
		return show.Trial{}, err
	}
	if doc.Clue(g.Clue) == nil {
		return show.Trial{}, fsm.Errorf(fsm.NotFound, "the document has no clue %s", g.Clue)
	}
	team = cmp.Or(team, exampleTeam)
	if !fsm.ValidID(string(team)) {
		return show.Trial{}, input.Invalid("team", "must be the id of a team")
	}

	clue := *doc.Clue(g.Clue)
	clue.Secret = cmp.Or(clue.Secret, exampleSecret)
	hunt, clues := doc.Matchable()
	for _, c := range clues {
		c.Secret = cmp.Or(c.Secret, exampleSecret)
	}

	cmd := g.Command(partition.Envelope{Team: team})
	match.New(hunt, clues).Match(&cmd)

	trial := show.Trial{Verdict: trialVerdicts[cmd.Match], Reply: cmd.Reply, DistanceM: float64(cmd.Distance) / 1000}
	if reply := cmd.Match.NearMissReply(); reply != "" {
		trial.Typo = cmd.Match != game.ExtraWords
		trial.ExtraWords = cmd.Match == game.ExtraWords
		trial.Reply = reply
	}
	if cmd.Match == game.Correct && cmd.Part != 0 {
		trial.Verdict = "partial"
	}
	if perTeam := clue.PerTeam(); perTeam != nil {
		trial.TeamAnswer = perTeam.ForTeam(clue.Secret, string(team))
	}
	return trial, nil
}

// Preview returns a clue of a draft as a team would see it if it unlocked the clue now. With away, the
// team has yet to arrive, if the clue requires that.
func Preview(draft *document.Draft, id fsm.ClueID, away bool, now fsm.Time) (*show.Clue, error) {
	doc, clue, err := draft.Preview(id)
	if err != nil {
		return nil, err
	}

	// No partition has the draft, so the progress that one would report for the clue is built here.
	limit, parts := doc.Allowance(clue)
	progress := view.UnlockedClue{ID: id, Limit: limit, Needed: parts, UnlockedAt: now, ClosesAt: clue.ClosesAt}
	for _, hint := range clue.Hints {
		progress.Hints = append(progress.Hints, view.Hint{
			ID:          hint.ID,
			Cost:        hint.Cost,
			Penalty:     fsm.Duration(hint.Penalty),
			Requires:    hint.Requires,
			AvailableAt: max(now+fsm.Time(hint.After.Microseconds()), hint.At),
		})
	}
	if away && clue.Arrive != nil {
		progress = view.UnlockedClue{ID: id, UnlockedAt: now, ClosesAt: clue.ClosesAt, Away: true}
	}
	if skip := doc.SkipOf(clue); skip != nil {
		progress.Skip = &view.SkipOffer{
			Cost:        skip.Cost,
			Penalty:     fsm.Duration(skip.Penalty),
			AvailableAt: now + fsm.Time(skip.After.Microseconds()),
		}
	}

	// It is shown by the same function as a real team's clue.
	clue.Secret = cmp.Or(clue.Secret, exampleSecret)
	texts := doc.TeamContent(clue, exampleTeam)
	hunt := &show.Hunt{
		Begun: true,
		Texts: new(content.Hunt),
		Clue:  func(*view.UnlockedClue) (content.Clue, bool) { return texts, true },
	}
	team := &view.Team{Clues: []view.UnlockedClue{progress}, Clock: new(view.Clock)}
	shown := show.Show(hunt, team, show.Player, show.Full, now).Clues[0]

	shown.After = texts.After // the editor has no way to solve the clue
	return &shown, nil
}
