package document

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/fsm"
)

const (
	// PlaceholderPrefix begins every placeholder.
	PlaceholderPrefix = "{{"

	answerPlaceholder = "{{answer}}"
	teamPlaceholder   = "{{signed_team}}"

	secretBytes = 16 // the entropy of a generated secret

	// maxPlaceholders bounds the growth of a team's list of clues to about 1 MiB.
	maxPlaceholders = 10_000
)

// PerTeam returns the clue's answer that differs by team, or nil. It is nil until the clue has a secret.
func (c *Clue) PerTeam() *answer.Answer {
	if c == nil || c.Secret == "" {
		return nil
	}
	for i := range c.Answers {
		if c.Answers[i].Kind == answer.PerTeam {
			return &c.Answers[i]
		}
	}
	return nil
}

// Replacement is a placeholder with its value for one team.
type Replacement struct{ Placeholder, Value string }

// Replacements returns the values of the clue's placeholders, or nil if PerTeam is nil.
func (c *Clue) Replacements(team fsm.TeamID) []Replacement {
	a := c.PerTeam()
	if a == nil {
		return nil
	}
	id := string(team)
	signature := answer.NewTagger(c.Secret).Tag("team:" + id) // no id has a colon, so this is no team's answer
	return []Replacement{
		{teamPlaceholder, id + "." + signature.String()},
		{answerPlaceholder, a.ForTeam(c.Secret, id)},
	}
}

// Personalize replaces the placeholders in a text of the clue.
func (c *Clue) Personalize(text string, team fsm.TeamID) string {
	if c.Secret == "" || !strings.Contains(text, PlaceholderPrefix) {
		return text
	}
	for _, r := range c.Replacements(team) {
		text = strings.ReplaceAll(text, r.Placeholder, r.Value)
	}
	return text
}

// PersonalizedSize returns about the bytes that TeamContent copies for each team.
func (c *Clue) PersonalizedSize() int {
	if c.Secret == "" {
		return 0
	}
	size := len(c.Prompt) + len(c.After) + len(c.Solution)
	for i := range c.Hints {
		size += len(c.Hints[i].Text)
	}
	return size
}

// TeamContent is ClueContent with the placeholders replaced.
func (d *Document) TeamContent(c *Clue, team fsm.TeamID) content.Clue {
	out := d.ClueContent(c)
	out.Prompt = c.Personalize(out.Prompt, team)
	out.After = c.Personalize(out.After, team)
	out.Solution = c.Personalize(out.Solution, team)
	for i := range out.Hints {
		out.Hints[i].Text = c.Personalize(out.Hints[i].Text, team)
	}
	return out
}

// PersonalizedMedia returns the ids of the files that clues with an answer by team refer to.
func (d *Document) PersonalizedMedia() (ids []string) {
	paths := map[string]bool{}
	for i := range d.Clues {
		if d.Clues[i].PerTeam() != nil {
			paths[at("clues", i)] = true
		}
	}

	if len(paths) == 0 {
		return nil
	}
	for ref := range d.Media() {
		if clue, _, _ := strings.Cut(ref.Path, "."); paths[clue] {
			ids = append(ids, ref.ID)
		}
	}
	return ids
}

// fillSecrets gives a secret to each clue that needs one. A renamed clue keeps the secret that was derived from its
// earlier id, so a new clue with that id must get another.
func (g *generator) fillSecrets(d, before *Document) {
	used := map[string]bool{}
	var missing []*Clue
	for i := range d.Clues {
		c := &d.Clues[i]
		if !c.HasKind(answer.PerTeam) {
			continue
		}
		if before != nil && before.Clue(c.ID) != nil {
			c.Secret = cmp.Or(c.Secret, before.Clue(c.ID).Secret)
		}
		used[c.Secret] = true
		if c.Secret == "" {
			missing = append(missing, c)
		}
	}

	for _, c := range missing {
		for n := 0; c.Secret == "" || used[c.Secret]; n++ {
			c.Secret = hex.EncodeToString(g.derive("secret %s %d", c.ID, n)[:secretBytes])
		}
	}
}

// checkPerTeam rejects offline play, because all teams' packs have the same texts and files.
func (v *validator) checkPerTeam(path string, c *Clue) {
	if v.doc.Offline != "" && c.HasKind(answer.PerTeam) {
		v.problem(under(path, "answers"), "an answer that differs by team needs a connection; "+
			"use another kind of answer, or turn off play without a signal")
	}
}

// checkPlaceholders limits the number of placeholders, in all languages together.
func (v *validator) checkPlaceholders(d *Document) {
	if v.stopped() || !slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.HasKind(answer.PerTeam) }) {
		return
	}
	n := 0
	each(d, "markdown", func(_ string, text *string) {
		n += strings.Count(*text, answerPlaceholder) + strings.Count(*text, teamPlaceholder)
	})
	if n > maxPlaceholders {
		v.problem("clues", "have %d placeholders in their texts; at most %d are allowed", n, maxPlaceholders)
	}
}

// HasPlaceholder reports whether a text has a placeholder for a value that differs by team, such as {{answer}}.
func HasPlaceholder(text string) bool {
	return strings.Contains(text, answerPlaceholder) || strings.Contains(text, teamPlaceholder)
}
