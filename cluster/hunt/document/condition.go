package document

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// Limits of conditions. Those of the rules are higher, because compiling adds conditions.
const (
	MaxConditionDepth = 16      // depth of nested conditions
	MaxConditions     = 250_000 // conditions of all clues, with rounds expanded
)

// Condition determines when a clue or round unlocks for a team. The zero Condition always holds.
// The operators are those of the compiled form, except that AtLeast may use Round instead of Of.
type Condition struct {
	Op    rules.CondOp
	Clue  fsm.ClueID    // Solved, SinceSolve, SinceUnlock
	K     int           // AtLeast, MinScore, MinSolves: the required number, at least 1
	Delay time.Duration // SinceStart, SinceSolve, SinceUnlock
	At    fsm.Time      // AtTime
	Of    []Condition   // All, Any, AtLeast
	Round string        // AtLeast: count the clues of this round
}

// conditionFields is one of solved, all, any, at_least, score, after and at.
//
// It is the object that a Condition is written as. The fields present determine the operator.
type conditionFields struct {
	_ struct{} `schema:"{minProperties: 1, maxProperties: 2}"`

	// The team has solved this clue.
	Solved fsm.ClueID `field:"solved" as:"clue"`
	// All of these hold.
	All []Condition `field:"all" items:"-"`
	// One of these holds.
	Any []Condition `field:"any" items:"-"`
	// This many conditions in of hold, or the team has solved this many clues of round or of the hunt.
	AtLeast int `field:"at_least" max:"-" schema:"minimum: 1"`
	// The conditions that at_least counts.
	Of []Condition `field:"of" items:"-"`
	// The round whose clues at_least counts.
	Round string `field:"round" as:"round"`
	// The team's score has reached this.
	Score int `field:"score" max:"-"`
	// This time has passed since the team's start, not counting pauses.
	After time.Duration `field:"after" min:"1ms"`
	// Counts after from the team's solve of this clue.
	Since fsm.ClueID `field:"since" as:"clue"`
	// Counts after from the team's unlock of this clue.
	SinceUnlock fsm.ClueID `field:"since_unlock" as:"clue"`
	// This time has come.
	At fsm.Time `field:"at"`
}

// operators maps the sorted fields of a condition to its operator.
var operators = map[string]rules.CondOp{
	"solved":             rules.Solved,
	"all":                rules.All,
	"any":                rules.Any,
	"at_least of":        rules.AtLeast,
	"at_least round":     rules.AtLeast,
	"at_least":           rules.MinSolves,
	"score":              rules.MinScore,
	"after":              rules.SinceStart,
	"after since":        rules.SinceSolve,
	"after since_unlock": rules.SinceUnlock,
	"at":                 rules.AtTime,
}

func init() {
	define(format[Condition]{
		read:  readCondition,
		write: writeCondition,
		check: func(v *validator, path string, c *Condition) { v.checkCondition(path, c, 1) },
		schema: `
description: The id of a clue that the team must have solved, or a condition.
anyOf: [{$ref: "#/$defs/ID"}]`,
	})
}

func readCondition(in inputValue, c *Condition) {
	if in.kind == textNode {
		*c = Condition{Op: rules.Solved, Clue: fsm.ClueID(in.text)}
		return
	}
	if in.kind != objectNode {
		in.problem("is %v; it must be a clue's id or a condition", in.kind)
		return
	}

	op, ok := operators[strings.Join(slices.Sorted(slices.Values(in.keys)), " ")]
	if !ok {
		in.problem(`must be a clue's id or one of {"solved":CLUE}, {"all":[…]}, {"any":[…]}, ` +
			`{"at_least":k,"of":[…]}, {"at_least":k,"round":ROUND}, {"at_least":k}, {"score":N}, {"at":TIME}, ` +
			`{"after":DURATION}, {"after":DURATION,"since":CLUE}, {"after":DURATION,"since_unlock":CLUE}`)
		return
	}

	var f conditionFields
	in.object(&f)
	*c = Condition{
		Op:    op,
		Clue:  cmp.Or(f.Solved, f.Since, f.SinceUnlock),
		K:     cmp.Or(f.AtLeast, f.Score),
		Delay: f.After,
		At:    f.At,
		Of:    slices.Concat(f.All, f.Any, f.Of),
		Round: f.Round,
	}
}

func writeCondition(w *writer, c *Condition) node {
	f := conditionFields{After: c.Delay, At: c.At, Round: c.Round}
	switch c.Op {
	case rules.Solved:
		return textOf(string(c.Clue))
	case rules.All:
		f.All = c.Of
	case rules.Any:
		f.Any = c.Of
	case rules.AtLeast, rules.MinSolves:
		f.AtLeast = c.K
		f.Of = c.Of
	case rules.MinScore:
		f.Score = c.K
	case rules.SinceSolve:
		f.Since = c.Clue
	case rules.SinceUnlock:
		f.SinceUnlock = c.Clue
	}
	return w.object(&f)
}

// checkCondition checks a condition recursively. Reachability is checked separately, for the whole
// document.
func (v *validator) checkCondition(path string, c *Condition, depth int) {
	if depth > MaxConditionDepth {
		v.problem(path, "is nested too deeply; at most %d levels are allowed", MaxConditionDepth)
		return
	}

	v.checkDuration(under(path, "after"), c.Delay)
	switch c.Op {
	case rules.Always:
		v.problem(path, "is empty")
	case rules.Solved:
		checkClueReference(v, path, &c.Clue)
	case rules.All:
		v.checkOperands(under(path, "all"), c.Of, depth)
	case rules.Any:
		v.checkOperands(under(path, "any"), c.Of, depth)
	case rules.AtLeast:
		if c.Round == "" {
			v.checkAtLeast(path, c.K, len(c.Of), message.Plain("there are"))
			v.checkOperands(under(path, "of"), c.Of, depth)
			return
		}
		checkRoundReference(v, under(path, "round"), &c.Round)
		if n, ok := v.rounds[c.Round]; ok {
			v.checkAtLeast(path, c.K, n, message.New("round %s has", c.Round))
		}
	case rules.SinceSolve:
		checkClueReference(v, under(path, "since"), &c.Clue)
	case rules.SinceUnlock:
		checkClueReference(v, under(path, "since_unlock"), &c.Clue)
		if !v.anchors[c.Clue] && len(v.anchors) == rules.MaxAnchors {
			v.problem(under(path, "since_unlock"),
				"can name at most %d different clues in a hunt; count from the start where you can", rules.MaxAnchors)
		}
		v.anchors[c.Clue] = true
	case rules.MinScore:
		if c.K < 1 || c.K > rules.MaxScore {
			v.problem(under(path, "score"), "must be from 1 to %d", rules.MaxScore)
		}
	case rules.MinSolves:
		v.checkAtLeast(path, c.K, len(v.doc.Clues)-1, message.Plain("the other clues are"))
	}
}

// checkOperands checks the list of an all, any or at_least.
func (v *validator) checkOperands(path string, operands []Condition, depth int) {
	if len(operands) == 0 {
		v.problem(path, "is empty")
	}

	named := map[fsm.ClueID]bool{}
	for i := range operands {
		c := &operands[i]
		v.checkCondition(at(path, i), c, depth+1)
		if c.Op != rules.Solved {
			continue
		}
		if named[c.Clue] {
			v.problem(at(path, i), "clue %s is listed twice", v.doc.clueName(c.Clue))
		}
		named[c.Clue] = true
	}
}

// checkAtLeast checks that k of n things can be required. subject begins the message's clause about n, as in
// "there are".
func (v *validator) checkAtLeast(path string, k, n int, subject message.Message) {
	if k < 1 {
		v.problem(under(path, "at_least"), "must be at least 1; leave the condition out if nothing is needed")
	} else if k > n {
		v.problem(under(path, "at_least"), "is %d, but %s only %d", k, subject, n)
	}
}

// expandedConditions counts the conditions in the compiled rules.
func (v *validator) expandedConditions() int {
	rounds := map[string]int{}
	total := 0
	for i := range v.doc.Rounds {
		n := v.countConditions(&v.doc.Rounds[i].Unlock)
		rounds[v.doc.Rounds[i].ID] = n
		total += n // validateReach also visits rounds that have no clues
	}

	for i := range v.doc.Clues {
		c := &v.doc.Clues[i]
		total += 1 + rounds[c.Round] + v.countConditions(&c.Unlock)
	}
	return total
}

func (v *validator) countConditions(c *Condition) int {
	n := 1
	if c.Round != "" {
		n += v.rounds[c.Round]
	}
	for i := range c.Of {
		n += v.countConditions(&c.Of[i])
	}
	return n
}

// conditionCompiler turns ids into the indexes that compiled conditions use, and expands "k of a round".
type conditionCompiler struct {
	clues      map[fsm.ClueID]uint16
	rounds     map[string]rules.Cond   // condition of each round
	roundClues map[string][]rules.Cond // "solved" for each clue of a round
}

func newConditionCompiler(d *Document) *conditionCompiler {
	c := &conditionCompiler{
		clues:      make(map[fsm.ClueID]uint16, len(d.Clues)),
		rounds:     make(map[string]rules.Cond, len(d.Rounds)),
		roundClues: map[string][]rules.Cond{},
	}
	for i, clue := range d.Clues {
		c.clues[clue.ID] = uint16(i)
		if clue.Round != "" {
			c.roundClues[clue.Round] = append(c.roundClues[clue.Round], c.solved(clue.ID))
		}
	}

	// A round's condition may refer to any clue, so all clues are indexed first.
	for _, round := range d.Rounds {
		c.rounds[round.ID] = c.cond(round.Unlock)
	}
	return c
}

// unlock merges the condition of a clue's round into its own.
func (c *conditionCompiler) unlock(clue *Clue) rules.Cond {
	own := c.cond(clue.Unlock)
	round := c.rounds[clue.Round]
	switch {
	case own.Op == rules.Always:
		return round
	case round.Op == rules.Always:
		return own
	}
	return rules.Cond{Op: rules.All, Of: []rules.Cond{round, own}}
}

func (c *conditionCompiler) cond(in Condition) rules.Cond {
	switch {
	case in.Op == rules.Always:
		return rules.Cond{}
	case in.Op == rules.Solved:
		return c.solved(in.Clue)
	case in.Round != "":
		return rules.Cond{Op: rules.AtLeast, K: in.K, Of: c.roundClues[in.Round]}
	}
	out := rules.Cond{Op: in.Op, Clue: c.clues[in.Clue], K: in.K, Delay: in.Delay, At: in.At}
	for _, of := range in.Of {
		out.Of = append(out.Of, c.cond(of))
	}
	return out
}

func (c *conditionCompiler) solved(id fsm.ClueID) rules.Cond {
	return rules.Cond{Op: rules.Solved, Clue: c.clues[id]}
}

// RestrictedSince returns the clues of both versions that d may unlock later than before did:
// those with a new or changed condition, and those on a new or narrower route. It does not
// compare the meaning of conditions, so one that was only relaxed is included.
func (d *Document) RestrictedSince(before *Document) (ids []fsm.ClueID) {
	changed := func(was, is Condition) bool { return is.Op != rules.Always && !reflect.DeepEqual(was, is) }
	for i := range d.Clues {
		c := &d.Clues[i]
		old := before.Clue(c.ID)
		if old == nil {
			continue
		}

		was := before.roundOf(old)
		is := d.roundOf(c)
		onRoute := is.Open != 0
		rerouted := onRoute && (was.Open == 0 || is.Open < was.Open || is.Spread != was.Spread || is.ID != was.ID)
		if changed(old.Unlock, c.Unlock) || changed(was.Unlock, is.Unlock) || rerouted {
			ids = append(ids, c.ID)
		}
	}
	return ids
}
