package document

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"

	"cairn/fsm/game/rules"
)

// Attempts restricts wrong answers. A clue inherits each zero field from the hunt's Attempts.
type Attempts struct {
	Limit      int  // incorrect answers allowed; unlimited if the hunt sets none either
	NoLimit    bool // "limit: none" overrides the hunt's limit
	Cooldown   Cooldown
	NoCooldown bool // "cooldown: none"
}

// Cooldown is a game.Cooldown whose zero fields are inherited from the hunt, and then from
// DefaultCooldown.
type Cooldown struct {
	After         int
	Base, Max     time.Duration
	FactorPercent int
}

// DefaultCooldown applies unless a hunt or a clue overrides it.
var DefaultCooldown = Cooldown{After: 10, Base: 5 * time.Second, FactorPercent: 200, Max: 5 * time.Minute}

// over fills the zero fields of c from base. An inherited Max never shortens an explicit Base.
func (c Cooldown) over(base Cooldown) Cooldown {
	return Cooldown{
		After: cmp.Or(c.After, base.After), Base: cmp.Or(c.Base, base.Base),
		Max: cmp.Or(c.Max, max(base.Max, c.Base)), FactorPercent: cmp.Or(c.FactorPercent, base.FactorPercent),
	}
}

// compile returns the effective settings of a clue, given the hunt's.
func (a Attempts) compile(hunt Attempts) (limit uint32, cooldown rules.Cooldown) {
	if !a.NoLimit {
		limit = uint32(cmp.Or(a.Limit, hunt.Limit))
	}
	if a.NoCooldown || hunt.NoCooldown && a.Cooldown == (Cooldown{}) {
		return limit, rules.Cooldown{}
	}
	c := a.Cooldown.over(hunt.Cooldown.over(DefaultCooldown))
	return limit, rules.Cooldown{
		After: uint32(c.After), Base: c.Base, Max: c.Max, FactorPercent: uint32(c.FactorPercent),
	}
}

func (d *Document) attemptLimit(c *Clue) uint32 {
	limit, _ := c.Attempts.compile(d.Attempts)
	return limit
}

func (r *reader) attempts(to *Attempts) field {
	return func(n *node, path string) {
		r.object(n, path, map[string]field{
			"limit":    r.orNone(&to.NoLimit, r.positive(&to.Limit, MaxAttempts, "write none for no limit")),
			"cooldown": r.orNone(&to.NoCooldown, r.cooldown(&to.Cooldown)),
		})
	}
}

func (r *reader) cooldown(to *Cooldown) field {
	return func(n *node, path string) {
		if n.kind != objectNode || len(n.keys) == 0 {
			r.problem(n, path, "must be none, or an object with any of after, base, factor and max")
			return
		}
		r.object(n, path, map[string]field{
			"after":  r.positive(&to.After, rules.MaxCooldownAfter, "write cooldown: none for no cooldown"),
			"base":   r.duration(&to.Base, time.Millisecond),
			"factor": r.factor(&to.FactorPercent),
			"max":    r.duration(&to.Max, time.Millisecond),
		})
	}
}

// orNone reads the word none, or else a value.
func (r *reader) orNone(none *bool, value field) field {
	return func(n *node, path string) {
		*none = n.kind == textNode && n.text == "none"
		if !*none {
			value(n, path)
		}
	}
}

// positive rejects zero here, where it can still be distinguished from an absent field.
func (r *reader) positive(to *int, most int, advice string) field {
	return func(n *node, path string) {
		integer(r, to)(n, path)
		if n.kind == numberNode && *to == 0 {
			r.problem(n, path, "must be from 1 to %d; %s", most, advice)
		}
	}
}

var factorSyntax = regexp.MustCompile(`^([1-9][0-9]{0,2})(?:\.([0-9]{1,2}))?$`)

// factor reads a decimal number as a percentage, because rules use no floating point.
func (r *reader) factor(to *int) field {
	return func(n *node, path string) {
		m := factorSyntax.FindStringSubmatch(n.text)
		if n.kind != numberNode || m == nil {
			r.problem(n, path, "must be a number from 1 to %d with at most two decimals", rules.MaxCooldownFactor/100)
			return
		}
		*to, _ = strconv.Atoi(m[1] + (m[2] + "00")[:2])
	}
}

func (r *reader) duration(to *time.Duration, least time.Duration) field {
	return func(n *node, path string) {
		d, err := time.ParseDuration(n.text)
		if err != nil || n.kind != textNode && n.text != "0" {
			r.problem(n, path, "must be a duration with a unit, as in 30s, 10m or 1h30m")
			return
		}
		*to = d
		if d < least {
			r.problem(n, path, "must be at least %v", least)
		}
	}
}

func (v *validator) attempts(path string, a *Attempts) {
	v.amount(under(path, "limit"), int64(a.Limit), MaxAttempts)
	c := &a.Cooldown
	path = under(path, "cooldown")
	v.amount(under(path, "after"), int64(c.After), rules.MaxCooldownAfter)
	v.duration(under(path, "base"), c.Base)
	v.duration(under(path, "max"), c.Max)
	if c.FactorPercent != 0 && c.FactorPercent < 100 || c.FactorPercent > rules.MaxCooldownFactor {
		v.problem(under(path, "factor"), "must be from 1 to %d", rules.MaxCooldownFactor/100)
	}
	if c.Max != 0 && c.Max < c.Base {
		v.problem(under(path, "max"), "must not be shorter than base")
	}
}

func (v *validator) duration(path string, d time.Duration) {
	if d < 0 || d > rules.MaxDuration || d%time.Millisecond != 0 {
		v.problem(path, "is %v; it must be a whole number of milliseconds, at most %s",
			d, formatDuration(rules.MaxDuration))
	}
}

func (w *writer) attempts(a *Attempts) {
	if *a == (Attempts{}) {
		return
	}
	w.name("attempts")
	w.object(func() {
		if a.NoLimit {
			w.text("limit", "none", "")
		} else {
			w.number("limit", int64(a.Limit))
		}
		if a.NoCooldown {
			w.text("cooldown", "none", "")
		} else if a.Cooldown != (Cooldown{}) {
			w.name("cooldown")
			w.cooldown(&a.Cooldown)
		}
	})
}

func (w *writer) cooldown(c *Cooldown) {
	w.object(func() {
		w.number("after", int64(c.After))
		w.duration("base", c.Base)
		if c.FactorPercent != 0 {
			w.raw("factor", strconv.FormatFloat(float64(c.FactorPercent)/100, 'f', -1, 64))
		}
		w.duration("max", c.Max)
	})
}

func (w *writer) duration(name string, d time.Duration) {
	if d != 0 {
		w.text(name, formatDuration(d), "")
	}
}

// formatDuration omits trailing zero units: 5m instead of 5m0s.
func formatDuration(d time.Duration) string {
	s := d.String()
	if d%time.Minute == 0 {
		s = strings.TrimSuffix(s, "0s")
	}
	if d%time.Hour == 0 {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
