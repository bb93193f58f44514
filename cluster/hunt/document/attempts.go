package document

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
)

// Attempts are the limits and the price of a team's wrong answers to a clue.
//
// A clue inherits each zero field from the hunt's Attempts.
type Attempts struct {
	// The number of wrong answers that a team may give. The default is none.
	Limit OrNone[int] `field:"limit" min:"1" max:"1_000_000" advice:"to allow any number, set the limit to none"`
	// What follows once the limit is reached. With continue, the clue earns nothing and opens what its solve would,
	// as in a quiz. The default is stop.
	Then string `field:"then" enum:"stop continue"`
	// The wait after repeated wrong answers, or none.
	Cooldown OrNone[Cooldown] `field:"cooldown"`
	// The price of each wrong answer in points. Only lowering it applies to the past.
	Cost *int64 `field:"cost" max:"MaxPoints"`
	// Added to the team's time for each wrong answer.
	Penalty *time.Duration `field:"penalty"`
	// Whether cost and penalty are due only once the team solves the clue. The default is false. It does not
	// apply to a finish clue with a cost.
	OnlyIfSolved *bool `field:"only_if_solved"`
}

// WrongAnswer returns the price of a wrong answer to a clue.
func (d *Document) WrongAnswer(c *Clue) rules.WrongAnswer {
	price := rules.WrongAnswer{
		Cost:     *cmp.Or(c.Attempts.Cost, d.Attempts.Cost, new(int64)),
		Penalty:  *cmp.Or(c.Attempts.Penalty, d.Attempts.Penalty, new(time.Duration)),
		IfSolved: *cmp.Or(c.Attempts.OnlyIfSolved, d.Attempts.OnlyIfSolved, new(bool)),
	}
	// If wrong answers to the finish clue cost points only once it is solved, a team would gain by not finishing.
	if c.ID == d.FinishClue && price.Cost > 0 {
		price.IfSolved = false
	}
	return price
}

// Cooldown is a wait that grows with each wrong answer.
//
// Its zero fields are inherited from the hunt, and then from DefaultCooldown.
type Cooldown struct {
	// The wrong answer that causes the first wait. The default is 10.
	After int `field:"after" min:"1" max:"MaxCooldownAfter" advice:"to never make teams wait, set the wait to none"`
	// The first wait. The default is 5s.
	Base time.Duration `field:"base" min:"1ms"`
	// Multiplies each further wait. The default is 2.
	FactorPercent int `field:"factor" as:"factor"`
	// The longest wait. The default is 5m.
	Max time.Duration `field:"max" min:"1ms"`
}

// DefaultCooldown applies unless a hunt or a clue overrides it.
var DefaultCooldown = Cooldown{After: 10, Base: 5 * time.Second, FactorPercent: 200, Max: 5 * time.Minute}

// withDefaults fills the zero fields of c from base. An inherited Max never shortens an explicit Base.
func (c Cooldown) withDefaults(base Cooldown) Cooldown {
	return Cooldown{
		After:         cmp.Or(c.After, base.After),
		Base:          cmp.Or(c.Base, base.Base),
		Max:           cmp.Or(c.Max, max(base.Max, c.Base)),
		FactorPercent: cmp.Or(c.FactorPercent, base.FactorPercent),
	}
}

// cooldown returns the effective cooldown of a clue, given the hunt's settings.
func (a Attempts) cooldown(hunt Attempts) rules.Cooldown {
	inheritsNone := hunt.Cooldown.None && a.Cooldown.Value == (Cooldown{})
	if a.Cooldown.None || inheritsNone {
		return rules.Cooldown{}
	}
	c := a.Cooldown.Value.withDefaults(hunt.Cooldown.Value.withDefaults(DefaultCooldown))
	return rules.Cooldown{After: uint32(c.After), Base: c.Base, Max: c.Max, FactorPercent: uint32(c.FactorPercent)}
}

// attemptLimit returns the effective limit of a clue, or 0 if it has none.
func (d *Document) attemptLimit(c *Clue) uint32 {
	if c.Attempts.Limit.None {
		return 0
	}
	return uint32(cmp.Or(c.Attempts.Limit.Value, d.Attempts.Limit.Value))
}

// attemptsCount reports whether the author has given a clue's attempts a limit, a price or a cooldown. DefaultCooldown
// does not count, because it only slows down scripts.
func (d *Document) attemptsCount(c *Clue) bool {
	price := d.WrongAnswer(c)
	setsCooldown := cmp.Or(c.Attempts.Cooldown.Value, d.Attempts.Cooldown.Value) != Cooldown{}
	waits := setsCooldown && !c.Attempts.Cooldown.None
	return d.attemptLimit(c) > 0 || price.Cost > 0 || price.Penalty > 0 || waits
}

// Continues reports whether a team goes on once it has used up its attempts at a clue.
func (d *Document) Continues(c *Clue) bool {
	return cmp.Or(c.Attempts.Then, d.Attempts.Then) == "continue" && d.attemptLimit(c) > 0 && c.canBeWrong()
}

// canBeWrong reports whether a guess can use an attempt. It cannot at a clue that staff judge, or that has only a
// button.
func (c *Clue) canBeWrong() bool {
	return slices.ContainsFunc(c.Answers, func(a answer.Answer) bool {
		return !a.Kind.Judged() && a.Kind != answer.Staff && a.Kind != answer.Continue
	})
}

func init() {
	define(format[Cooldown]{read: readCooldown, check: checkCooldown})
	define(format[int]{
		name:   "factor",
		read:   readFactor,
		write:  func(_ *writer, percent *int) node { return numberOf(formatFloat(float64(*percent) / 100)) },
		check:  checkFactor,
		schema: "{type: number, minimum: 1}",
	})
}

func readCooldown(in inputValue, c *Cooldown) {
	if len(in.keys) == 0 {
		in.problem("must be none, or an object with any of after, base, factor and max")
		return
	}
	in.object(c)
}

func checkCooldown(v *validator, path string, c *Cooldown) {
	if c.Max != 0 && c.Max < c.Base {
		v.problem(under(path, "max"), "must not be shorter than the first wait")
	}
}

var factorSyntax = lazyregexp.New(`^([1-9][0-9]{0,2})(?:\.([0-9]{1,2}))?$`)

// readFactor reads a decimal number as a percentage, because rules use no floating point.
func readFactor(in inputValue, percent *int) {
	m := factorSyntax.FindStringSubmatch(in.text)
	if in.kind != numberNode || m == nil {
		in.problem("must be a number from 1 to %d with at most two decimals", rules.MaxCooldownFactor/100)
		return
	}
	*percent, _ = strconv.Atoi(m[1] + (m[2] + "00")[:2])
}

func checkFactor(v *validator, path string, percent *int) {
	if *percent < 100 || *percent > rules.MaxCooldownFactor {
		v.problem(path, "must be from 1 to %d", rules.MaxCooldownFactor/100)
	}
}
