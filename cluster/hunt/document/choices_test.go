package document

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// quizSource returns a hunt with one question. Its choices have the ids a, b, c and so on, and "Oslo" is right.
func quizSource(settings string, texts ...string) string {
	var choices []string
	for i, text := range texts {
		choices = append(choices, fmt.Sprintf("{id: %c, text: %q}", 'a'+i, text))
	}
	return fmt.Sprintf("{id: h, attempts: {limit: 1}, %s, clues: [{id: q, choices: [%s], answers: [{kind: choice, "+
		"value: %c}]}]}", settings, strings.Join(choices, ", "), 'a'+max(0, slices.Index(texts, "Oslo")))
}

// storeQuiz returns the hunt of quizSource as a server stores it in place of before.
func storeQuiz(t *testing.T, before *Document, settings string, texts ...string) *Document {
	t.Helper()
	d := parseValid(t, quizSource(settings, texts...))
	if err := d.Generate(t.Context(), before, []byte("secret")); err != nil {
		t.Fatal(err)
	}
	return parseValid(t, string(d.YAML()))
}

// shownID returns the id that teams get for the choice with a text.
func shownID(d *Document, text string) string {
	for _, choice := range d.ClueContent(&d.Clues[0]).Form.Choices {
		if choice.Text == text {
			return choice.ID
		}
	}
	return ""
}

func TestTeamsCannotUseTheIDsOfShuffledChoices(t *testing.T) {
	d := storeQuiz(t, nil, "shuffle: true", "Oslo", "Bergen")
	team := partition.Envelope{Generation: 1}

	for name, c := range map[string]struct {
		guess game.Submit
		want  game.Match
	}{
		"the right alias":     {game.Submit{Envelope: team, Answer: shownID(d, "Oslo")}, game.Correct},
		"a wrong alias":       {game.Submit{Envelope: team, Answer: shownID(d, "Bergen")}, game.Wrong},
		"the right id":        {game.Submit{Envelope: team, Answer: "a"}, game.Malformed},
		"a wrong id":          {game.Submit{Envelope: team, Answer: "b"}, game.Malformed},
		"an id in late play":  {game.Submit{Accepted: true, Answer: "a"}, game.Malformed},
		"an id sent by staff": {game.Submit{Answer: "a"}, game.Correct},
	} {
		c.guess.Clue = "q"
		if NewMatcher(d).Match(&c.guess); c.guess.Match != c.want {
			t.Errorf("%s: got the match %d, want %d", name, c.guess.Match, c.want)
		}
	}
}

func TestShufflingKeepsTheGuessesOfOfflinePhones(t *testing.T) {
	for _, settings := range []string{"offline: all", "offline: all, shuffle: true"} {
		d := storeQuiz(t, nil, settings, "Oslo", "Bergen")
		queued := game.Submit{Envelope: partition.Envelope{Generation: 1}, Clue: "q", Answer: shownID(d, "Oslo")}

		for range 2 {
			d = storeQuiz(t, d, "offline: all, shuffle: true", "Oslo", "Bergen")
		}

		if NewMatcher(d).Match(&queued); queued.Match != game.Correct {
			t.Errorf("%s: the guess %q has the match %d", settings, queued.Answer, queued.Match)
		}
	}
}

// TestContentHidesTheListedOrder matters for offline packs, which hold the content as it is.
func TestContentHidesTheListedOrder(t *testing.T) {
	d := storeQuiz(t, nil, "shuffle: true", "Oslo", "Bergen", "Bodø")
	reversed := parseValid(t, string(d.YAML()))
	slices.Reverse(reversed.Clues[0].Choices)

	a, b := d.ClueContent(&d.Clues[0]).Form, reversed.ClueContent(&reversed.Clues[0]).Form
	if !a.Shuffle || !slices.Equal(a.Choices, b.Choices) {
		t.Errorf("the forms are %+v and %+v", a, b)
	}
}

func TestCopiedClueGetsItsOwnAliases(t *testing.T) {
	const question = "choices: [{id: a, text: A, alias: x1}, {id: b, text: B}], answers: [{kind: choice, value: a}]"
	d := parseValid(t, "{id: h, shuffle: true, clues: [{id: q, "+question+"}, {id: copy, "+question+"}]}")
	if err := d.Generate(t.Context(), nil, []byte("secret")); err != nil {
		t.Fatal(err)
	}

	if original, copied := d.Clues[0].Choices[0], d.Clues[1].Choices[0]; original.Alias != "x1" || copied == original {
		t.Errorf("the original has %+v, and the copy %+v", original, copied)
	}
}

func TestUnshuffledChoicesKeepTheirIDs(t *testing.T) {
	if id := shownID(storeQuiz(t, nil, "shuffle: false", "Oslo", "Bergen"), "Bergen"); id != "b" {
		t.Errorf("teams get the id %q", id)
	}
}
