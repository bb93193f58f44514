package document

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

const day = 24 * time.Hour

// SuggestedRetain is the retention period that new hunts are written with.
const SuggestedRetain = 90 * day

// Privacy is a hunt's policy for personal data.
type Privacy struct {
	Notice  string        // Markdown; empty: the player app uses its own words
	Retain  time.Duration // 0: nothing expires
	Forever bool          // Retain is 0 by the author's choice
}

func (r *reader) privacy(to *Privacy) field {
	return func(n *node, path string) {
		r.object(n, path, map[string]field{"notice": text(r, &to.Notice), "retain": r.retain(to)})
	}
}

func (r *reader) retain(to *Privacy) field {
	return func(n *node, path string) {
		if n.text == "forever" {
			to.Forever = true
			return
		}
		to.Retain = parseRetain(n.text)
		if to.Retain < time.Second || to.Retain > rules.MaxRetain {
			r.problem(n, path, "must be forever, or a duration from 1s to %dd, as in 90d or 48h", rules.MaxRetain/day)
		}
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

// RetainText returns the retention period as a hunt file has it, or "" if none is set.
func (p Privacy) RetainText() string {
	switch {
	case p.Forever:
		return "forever"
	case p.Retain == 0:
		return ""
	case p.Retain%day == 0:
		return strconv.Itoa(int(p.Retain/day)) + "d"
	}
	return formatDuration(p.Retain)
}

func (w *writer) privacy(p Privacy) {
	if p == (Privacy{}) {
		return
	}
	w.name("privacy")
	w.object(func() {
		w.text("notice", p.Notice, "")
		w.text("retain", p.RetainText(), "")
	})
}

// HasKind reports whether an answer or a nudge of the clue is of the given kind.
func (c *Clue) HasKind(kind answer.Kind) bool {
	is := func(a answer.Answer) bool { return a.Kind == kind }
	return slices.ContainsFunc(c.Answers, is) || slices.ContainsFunc(c.Nudges, is)
}

// UsesPosition reports whether a verdict can depend on the position of the player's device.
func (c *Clue) UsesPosition() bool { return c.maxAccuracyM() > 0 || c.HasKind(answer.Geo) }

func (d *Document) warnPrivacy(w *Problems) {
	warnStrayField(w, "privacy.notice", d.Privacy.Notice)
	personal := func(c Clue) bool { return c.UsesPosition() || c.HasKind(answer.Photo) }
	switch retain := d.Privacy.RetainText(); {
	case retain == "" && slices.ContainsFunc(d.Clues, personal):
		w.add(0, "privacy.retain", "is not set, so players' photos and positions are kept until you erase them; "+
			"set a period such as 90d, or forever")
	case d.Privacy.Retain > 0 && d.Privacy.Retain < day:
		w.add(0, "privacy.retain", "%s is less than a day (m is minutes), so teams may be signed out "+
			"and their photos erased before you have judged them", retain)
	}
}
