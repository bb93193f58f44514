package document

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

const day = 24 * time.Hour

// Privacy is the policy for players' photos, positions, nicknames and questions.
type Privacy struct {
	// Markdown. Players see it before they join. By default the player app uses its own words.
	Notice string `field:"notice" as:"markdown" use:"service"`
	// How long after the hunt's end and a team's last play its personal data is erased, and its code
	// and tokens stop working.
	//
	// A number of days, a duration, or `forever`. By default nothing is erased.
	Retain Retention `field:"retain"`
}

// Retention is how long personal data is kept.
type Retention struct {
	Period  time.Duration // 0: nothing expires
	Forever bool          // Period is 0 by the author's choice
}

func init() {
	define(format[Retention]{
		read:  readRetention,
		write: func(_ *writer, r *Retention) node { return textOf(r.String()) },
		schema: `
type: string
pattern: ^(forever|[0-9]+d|([0-9.]+(h|m|s|ms|us|µs|ns))+)$
examples: [90d]`,
	})
}

func readRetention(in inputValue, r *Retention) {
	if in.text == "forever" {
		r.Forever = true
		return
	}
	r.Period = parseRetain(in.text)
	if r.Period < time.Second || r.Period > rules.MaxRetain {
		in.problem("must be forever, or a duration from 1s to %dd, as in 90d or 48h", rules.MaxRetain/day)
	}
}

// parseRetain parses a duration or a whole number of days. It returns 0 for anything else.
func parseRetain(s string) time.Duration {
	if d, err := time.ParseDuration(s); err == nil {
		return d
	}
	number, ok := strings.CutSuffix(s, "d")
	days, err := strconv.ParseUint(number, 10, 16)
	if !ok || err != nil {
		return 0
	}
	return time.Duration(days) * day
}

// String returns the retention as a hunt file has it, or "" if none is set.
func (r Retention) String() string {
	switch {
	case r.Forever:
		return "forever"
	case r.Period == 0:
		return ""
	case r.Period%day == 0:
		return strconv.Itoa(int(r.Period/day)) + "d"
	}
	return display.Duration(r.Period)
}

// HasKind reports whether an answer or a nudge of the clue is of the given kind.
func (c *Clue) HasKind(kind answer.Kind) bool {
	is := func(a answer.Answer) bool { return a.Kind == kind }
	return slices.ContainsFunc(c.Answers, is) || slices.ContainsFunc(c.Nudges, is)
}

// UsesPosition reports whether a verdict can depend on the position of the player's device.
func (c *Clue) UsesPosition() bool {
	return c.maxAccuracyM() > 0 || c.HasKind(answer.Geo) || c.Arrive.rule() == rules.ArriveByPosition
}

// CluesWithPositions returns the clues for which a typed guess can be a position.
func (d *Document) CluesWithPositions() (ids []fsm.ClueID) {
	for i := range d.Clues {
		if c := &d.Clues[i]; c.HasKind(answer.Coordinates) || c.HasKind(answer.Geo) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// AuditDetail returns the detail of the audit record of an expiry. A restore compares it with that of its backup.
func (r Retention) AuditDetail() string { return "retain " + r.String() }
