package document

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Scores are derived from the teams' play and the current document. Deleting a clue must change no result, so the
// stored document keeps what the clue was worth. Every partition, backup and archive then has it, without a history.

// DeletedClue is what remains of a clue that an edit has deleted: its points and prices, and the texts by which an
// import recognizes it. It has no files and no translations, and teams never see it.
type DeletedClue struct {
	// A clue that gets this id again is the same clue.
	ID fsm.ClueID `field:"id,required" as:"id"`
	// The id of its round, which may have been deleted too.
	Round string `field:"round" as:"formerID" use:"service"`
	// The divisions whose teams do not have that round.
	NotInDivisions []string `field:"not_in_divisions" as:"formerID" items:"MaxDivisions"`
	// In the default language.
	Title string `field:"title" as:"formerText" use:"service"`
	// In the default language.
	Prompt string `field:"prompt" as:"formerText" use:"service"`
	// The texts, numbers, places and choices that solved it.
	Answers []string `field:"answers" as:"formerText" items:"MaxAnswers" use:"service"`
	// The choices that it had in the end.
	Choices []DeletedChoice `field:"choices" items:"MaxChoices" use:"service"`
	// The choices that were deleted before.
	DeletedChoices []DeletedChoice `field:"deleted_choices" items:"MaxDeletedChoices" use:"service"`

	rules.ClueSettings

	// Its value still follows the number of teams whose solves count.
	Scoring *Scoring `field:"scoring" use:"service"`
	// Bonuses for the first teams that solved it.
	FirstSolves []int64 `field:"first_solves" items:"MaxBonuses" max:"MaxPoints"`
	// The prices of its hints.
	Hints []DeletedHint `field:"hints" items:"MaxHints"`
	// The price of each wrong answer in points.
	WrongCost int64 `field:"wrong_cost" max:"MaxPoints"`
	// Added to a team's time for each wrong answer.
	WrongPenalty time.Duration `field:"wrong_penalty"`
	// Whether only the teams that solved it pay for wrong answers.
	WrongIfSolved bool `field:"wrong_only_if_solved"`
}

// DeletedHint is a hint of a deleted clue, without its text.
type DeletedHint struct{ rules.Hint }

// DeletedChoice is a choice that teams no longer see. Their guesses still name it, so no other choice gets its id.
type DeletedChoice struct {
	// Unique among all choices that the clue has had.
	ID string `field:"id,required" as:"id"`
	// In the default language.
	Text string `field:"text,required" as:"line"`
	// What teams got instead of the id.
	Alias string `field:"alias" as:"id"`
}

// MaxDeletedChoices limits the deleted choices of one clue.
const MaxDeletedChoices = 2 * maxChoices

func init() {
	define(format[DeletedClue]{check: checkDeletedClue})
	define(format[string]{name: "formerID", check: checkFormerID, schema: idSchema})
	define(textFormat("formerText", MaxText)) // unlike Markdown, it keeps no file in use
}

func checkFormerID(v *validator, path string, id *string) {
	if !fsm.ValidID(*id) {
		checkID(v, path, id) // for its message; a valid id may repeat
	}
}

// checkDeletedClue checks what the rules rely on, because a file or an archive may have any values.
func checkDeletedClue(v *validator, path string, deleted *DeletedClue) {
	c := deleted.Clue()
	v.checkScoring(path, c)
	v.checkHints(path, c.Hints)
	v.checkDecayedPoints(path, c)
}

// Clue returns the deleted clue in the form of a clue, to value its solves or to compare it with another clue. All of
// its answers are of kind text, so it cannot judge a guess.
func (c *DeletedClue) Clue() *Clue {
	out := &Clue{
		ClueSettings: c.ClueSettings,

		ID:             c.ID,
		Round:          c.Round,
		Title:          c.Title,
		Prompt:         c.Prompt,
		Scoring:        c.Scoring,
		FirstSolves:    c.FirstSolves,
		DeletedChoices: c.DeletedChoices,
	}
	for _, text := range c.Answers {
		out.Answers = append(out.Answers, answer.Answer{Kind: answer.Text, Value: text})
	}
	for _, choice := range c.Choices {
		out.Choices = append(out.Choices, choice.choice())
	}
	for _, hint := range c.Hints {
		out.Hints = append(out.Hints, Hint{Hint: hint.Hint})
	}
	return out
}

func (c DeletedChoice) choice() Choice { return Choice{ID: c.ID, Text: c.Text, Alias: c.Alias} }

// ClueOrDeleted is Clue, but also finds a deleted clue; see DeletedClue.Clue.
func (d *Document) ClueOrDeleted(id fsm.ClueID) *Clue {
	if c := d.Clue(id); c != nil {
		return c
	}
	for i := range d.DeletedClues {
		if d.DeletedClues[i].ID == id {
			return d.DeletedClues[i].Clue()
		}
	}
	return nil
}

// AnswerTexts returns what a team types, chooses or reaches to solve the clue, in lower case and sorted.
func (c *Clue) AnswerTexts() (texts []string) {
	for _, a := range c.Answers {
		switch {
		case a.Kind == answer.Text, a.Kind == answer.Number:
			texts = append(texts, strings.ToLower(a.Value))
		case a.Center != nil:
			texts = append(texts, fmt.Sprint(*a.Center))
		case a.Kind == answer.Choice:
			for _, choice := range c.selected(a.Value) {
				texts = append(texts, strings.ToLower(choice.Text))
			}
		}
	}
	slices.Sort(texts)
	return texts[:min(len(texts), maxAnswers)]
}
