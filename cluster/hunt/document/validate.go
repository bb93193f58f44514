package document

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// Validate returns the document's semantic problems without modifying it. A document returned by
// Parse has none.
func (d *Document) Validate() Problems { return d.validate(context.Background(), false) }

// validate implements Validate. If accepted is set, it skips the checks that depend on
// normalization; see ParseStored. If ctx ends, the result is incomplete.
func (d *Document) validate(ctx context.Context, accepted bool) Problems {
	v := validator{
		ctx: ctx, doc: d, accepted: accepted, rounds: map[string]int{}, clues: map[fsm.ClueID]bool{},
		anchors: map[fsm.ClueID]bool{}, codes: map[string]string{},
	}
	for _, round := range d.Rounds {
		v.rounds[round.ID] = 0
	}
	for i := range d.Clues {
		v.clues[d.Clues[i].ID] = true
		if _, ok := v.rounds[d.Clues[i].Round]; ok {
			v.rounds[d.Clues[i].Round]++
		}
	}
	v.top()
	v.counted("rounds", len(d.Rounds), MaxRounds)
	v.counted("clues", len(d.Clues), MaxClues)
	if len(d.Clues) > MaxClues || len(d.Rounds) > MaxRounds {
		return v.problems // avoid thousands of follow-up problems
	}
	seen := map[string]string{}
	for i := range d.Rounds {
		path := at("rounds", i)
		v.id(path, d.Rounds[i].ID, seen)
		v.name(under(path, "title"), d.Rounds[i].Title)
		v.text(under(path, "description"), d.Rounds[i].Description)
		v.condition(under(path, "unlock"), &d.Rounds[i].Unlock, 1)
	}
	routesFit := v.routes()
	seen = map[string]string{}
	for i := range d.Clues {
		if ctx.Err() != nil {
			return v.problems
		}
		v.clue(at("clues", i), &d.Clues[i], seen)
	}
	if !accepted {
		v.markdown()
	}
	if n := v.expandedConditions(); n > MaxConditions {
		v.problem("clues", "have %d unlock conditions after expanding rounds; at most %d are allowed", n, MaxConditions)
	} else if routesFit {
		d.validateReach(&v.problems)
	}
	return v.problems
}

type validator struct {
	ctx      context.Context
	doc      *Document
	accepted bool
	problems Problems
	rounds   map[string]int // clues in each round
	clues    map[fsm.ClueID]bool
	anchors  map[fsm.ClueID]bool // the clues that since_unlock names

	codes      map[string]string // the path of each code, by its key
	regexTotal int               // see MaxHuntRegex
	classTotal int               // see maxHuntClasses
}

func (v *validator) problem(path, format string, args ...any) {
	v.problems.add(0, path, format, args...)
}

// top checks the fields of the document itself.
func (v *validator) top() {
	d := v.doc
	v.id("", string(d.ID), map[string]string{})
	v.name("title", d.Title)
	v.text("description", d.Description)
	v.text("privacy.notice", d.Privacy.Notice)
	v.name("registration_code", d.RegistrationCode)
	v.amount("max_teams", int64(d.MaxTeams), MaxTeams)
	v.attempts("attempts", &d.Attempts)
	v.background(d.Map)
	v.clock(&d.Clock)
	v.bonuses(d)
	if _, ok := ParseState(d.State); !ok {
		v.problem("state", "must be one of %s", strings.Join(states[:], ", "))
	}
	if d.StartsAt != 0 && d.EndsAt != 0 && d.StartsAt >= d.EndsAt {
		v.problem("ends_at", "must be later than starts_at")
	}
	if len(d.Ranking) == 0 {
		v.problem("ranking", "is empty; leave it out for %s", strings.Join(defaultRanking, ", "))
	}
	v.counted("ranking", len(d.Ranking), rules.MaxCriteria)
	for i, word := range d.Ranking[:min(len(d.Ranking), len(criteria)+1)] {
		switch {
		case !slices.Contains(criteria[:], word):
			v.problem(at("ranking", i), "must be one of %s", strings.Join(criteria[:], ", "))
		case slices.Contains(d.Ranking[:i], word):
			v.problem(at("ranking", i), "%s is listed twice", word)
		}
	}
	switch {
	case d.FinishClue != "" && !v.clues[d.FinishClue]:
		v.problem("finish_clue", "there is no clue %s", quote(string(d.FinishClue)))
	case d.FinishClue == "" && slices.Contains(d.Ranking, "finish"):
		v.problem("finish_clue", "is missing: the ranking by finish needs it")
	case d.FinishClue == "" && slices.Contains(d.Ranking, "elapsed"):
		v.problem("finish_clue", "is missing: the ranking by elapsed needs it")
	}
}

func (v *validator) clue(path string, c *Clue, seen map[string]string) {
	v.id(path, string(c.ID), seen)
	if _, ok := v.rounds[c.Round]; c.Round != "" && !ok {
		v.problem(under(path, "round"), "there is no round %s", quote(c.Round))
	}
	v.name(under(path, "title"), c.Title)
	v.text(under(path, "prompt"), c.Prompt)
	v.text(under(path, "solution"), c.Solution)
	v.amount(under(path, "points"), c.Points, MaxPoints)
	v.scoring(path, c)
	v.attempts(under(path, "attempts"), &c.Attempts)
	v.answers(path, c)
	v.location(under(path, "location"), c.Location)
	v.tagsAndMeta(path, c)
	v.files(under(path, "files"), c.Files)
	v.condition(under(path, "unlock"), &c.Unlock, 1)
	v.skip(under(path, "skip"), c)
	if v.counted(under(path, "hints"), len(c.Hints), MaxHints) {
		hints := map[string]string{}
		for i, hint := range c.Hints {
			path := at(under(path, "hints"), i)
			v.id(path, hint.ID, hints)
			v.text(under(path, "text"), hint.Text)
			if hint.Text == "" {
				v.problem(under(path, "text"), "is missing")
			}
			v.amount(under(path, "cost"), hint.Cost, MaxPoints)
			v.duration(under(path, "penalty"), hint.Penalty)
			v.duration(under(path, "after"), hint.After)
		}
	}
}

// condition checks a condition recursively. Reachability is checked separately, for the whole
// document.
func (v *validator) condition(path string, c *Condition, depth int) {
	switch {
	case depth > MaxConditionDepth:
		v.problem(path, "is nested too deeply; at most %d levels are allowed", MaxConditionDepth)
		return
	case c.Op == rules.Always:
		if depth > 1 {
			v.problem(path, "is empty")
		}
		return
	case c.Op == rules.Solved:
		v.known(path, c.Clue)
		return
	case c.Op > rules.AtLeast:
		v.threshold(path, c)
		return
	case c.Round != "":
		n, ok := v.rounds[c.Round]
		if !ok {
			v.problem(under(path, "round"), "there is no round %s", quote(c.Round))
			return
		}
		v.atLeast(path, c.K, n, fmt.Sprintf("round %s has", c.Round))
		return
	}
	word := "of"
	switch c.Op {
	case rules.All:
		word = "all"
	case rules.Any:
		word = "any"
	default:
		v.atLeast(path, c.K, len(c.Of), "there are")
	}
	if len(c.Of) == 0 {
		v.problem(under(path, word), "is empty")
	}
	named := map[fsm.ClueID]bool{}
	for i := range c.Of {
		path := at(under(path, word), i)
		v.condition(path, &c.Of[i], depth+1)
		clue := c.Of[i].Clue
		if c.Of[i].Op != rules.Solved {
			continue
		} else if named[clue] {
			v.problem(path, "clue %s is listed twice", clue)
		} else {
			named[clue] = true
		}
	}
}

func (v *validator) atLeast(path string, k, n int, there string) {
	if k < 1 {
		v.problem(under(path, "at_least"), "must be at least 1; leave the condition out if nothing is needed")
	} else if k > n {
		v.problem(under(path, "at_least"), "is %d, but %s only %d", k, there, n)
	}
}

func (v *validator) known(path string, clue fsm.ClueID) {
	if clue == "" {
		v.problem(path, "names no clue")
	} else if !v.clues[clue] {
		v.problem(path, "there is no clue %s", quote(string(clue)))
	}
}

// expandedConditions counts the conditions in the compiled rules.
func (v *validator) expandedConditions() int {
	rounds := map[string]int{}
	total := 0
	for i := range v.doc.Rounds {
		n := v.count(&v.doc.Rounds[i].Unlock)
		rounds[v.doc.Rounds[i].ID] = n
		total += n // validateReach also visits rounds that have no clues
	}
	for i := range v.doc.Clues {
		c := &v.doc.Clues[i]
		total += 1 + rounds[c.Round] + v.count(&c.Unlock)
	}
	return total
}

func (v *validator) count(c *Condition) int {
	n := 1
	if c.Round != "" {
		n += v.rounds[c.Round]
	}
	for i := range c.Of {
		n += v.count(&c.Of[i])
	}
	return n
}

// id checks the ID of the object at path. seen maps the IDs seen so far to their paths.
func (v *validator) id(path, id string, seen map[string]string) {
	where := under(path, "id")
	first, twice := seen[id]
	switch {
	case id == "":
		v.problem(where, "is missing")
	case !fsm.ValidID(id):
		v.problem(where,
			"%s is not a valid id: use 1 to %d of a-z, 0-9, dot, underscore and hyphen, starting with a letter or digit",
			quote(id), fsm.MaxID)
	case twice:
		v.problem(where, "%s is already the id of %s", id, first)
	default:
		seen[id] = path
	}
}

func (v *validator) name(path, s string) {
	if problem := lineProblem(s, 0, MaxNameChars, ""); problem != "" {
		v.problem(path, "%s", problem)
	}
}

func (v *validator) text(path, s string) {
	if len(s) > MaxText || !utf8.ValidString(s) {
		v.problem(path, "has %d bytes; at most %d bytes of UTF-8 are allowed", len(s), MaxText)
	}
}

func (v *validator) amount(path string, n, most int64) {
	if n < 0 || n > most {
		v.problem(path, "is %d; it must be from 0 to %d", n, most)
	}
}

func (v *validator) counted(path string, n, most int) bool {
	if n > most {
		v.problem(path, "has %d elements; at most %d are allowed", n, most)
	}
	return n <= most
}
