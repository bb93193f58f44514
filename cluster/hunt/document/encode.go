package document

import (
	"encoding/json"
	"slices"
	"strconv"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// JSON returns the document's canonical form: fields in the order of Document, no white space, and
// the short forms of text answers and solved conditions. Defaults are omitted, except an explicit
// ranking or answer normalization, whose defaults depend on context. Equivalent documents have
// equal bytes, and Parse returns the same document from them.
func (d *Document) JSON() []byte {
	w := writer{b: make([]byte, 0, 4096), normalize: d.Normalize}
	w.object(func() {
		w.text("id", string(d.ID), "")
		w.text("title", d.Title, "")
		w.text("description", d.Description, "")
		if d.Public {
			w.raw("public", "true")
		}
		if d.OpenRegistration {
			w.raw("registration", `"open"`)
		}
		w.text("registration_code", d.RegistrationCode, "")
		w.number("max_teams", int64(d.MaxTeams))
		w.text("state", d.State, states[rules.Open])
		w.time("starts_at", d.StartsAt)
		w.time("ends_at", d.EndsAt)
		if d.UnrankedAfterEnd {
			w.raw("after_end", `"unranked"`)
		}
		w.time("freeze_at", d.FreezeAt)
		if d.RevealAtEnd {
			w.raw("reveal", `"at_end"`)
		}
		if d.explicitRanking || !slices.Equal(d.Ranking, defaultRanking) {
			w.texts("ranking", d.Ranking)
		}
		w.text("finish_clue", string(d.FinishClue), "")
		w.clock(&d.Clock)
		w.text("normalize", d.Normalize.String(), answer.Loose.String())
		w.attempts(&d.Attempts)
		w.background(d.Map)
		w.privacy(d.Privacy)
		elements(&w, "rounds", d.Rounds, w.round)
		elements(&w, "clues", d.Clues, w.clue)
	})
	return w.b
}

// writer appends JSON. It looks at the last byte written to decide whether a field needs a comma.
type writer struct {
	b         []byte
	normalize answer.Normalization // the hunt's default
}

func (w *writer) round(r *Round) {
	w.object(func() {
		w.text("id", r.ID, "")
		w.text("title", r.Title, "")
		w.text("description", r.Description, "")
		w.unlock(&r.Unlock)
		if r.Spread {
			w.raw("order", `"spread"`)
		}
		w.number("open", int64(r.Open))
	})
}

func (w *writer) clue(c *Clue) {
	w.object(func() {
		w.text("id", string(c.ID), "")
		w.text("round", c.Round, "")
		w.text("title", c.Title, "")
		w.text("prompt", c.Prompt, "")
		w.text("solution", c.Solution, "")
		w.number("points", c.Points)
		w.scoring(c.Scoring)
		w.amounts("first_solves", c.FirstSolves)
		w.location(c.Location)
		elements(w, "choices", c.Choices, w.option)
		w.require(c.Require)
		elements(w, "answers", c.Answers, w.answer)
		elements(w, "nudges", c.Nudges, w.answer)
		w.unlock(&c.Unlock)
		elements(w, "files", c.Files, w.file)
		elements(w, "hints", c.Hints, w.hint)
		w.attempts(&c.Attempts)
		w.time("closes_at", c.ClosesAt)
		w.skip(c.Skip)
		w.texts("tags", c.Tags)
		if c.Meta != "" {
			w.raw("meta", c.Meta)
		}
	})
}

func (w *writer) hint(h *Hint) {
	w.object(func() {
		w.text("id", h.ID, "")
		w.text("text", h.Text, "")
		w.number("cost", h.Cost)
		w.duration("penalty", h.Penalty)
		w.duration("after", h.After)
	})
}

func (w *writer) unlock(c *Condition) {
	if c.Op != rules.Always {
		w.name("unlock")
		w.condition(c)
	}
}

func (w *writer) condition(c *Condition) {
	if c.Op == rules.Solved {
		w.quote(string(c.Clue))
		return
	}
	w.object(func() {
		switch c.Op {
		case rules.All:
			elements(w, "all", c.Of, w.condition)
		case rules.Any:
			elements(w, "any", c.Of, w.condition)
		case rules.SinceStart:
			w.duration("after", c.Delay)
		case rules.SinceSolve:
			w.duration("after", c.Delay)
			w.text("since", string(c.Clue), "")
		case rules.SinceUnlock:
			w.duration("after", c.Delay)
			w.text("since_unlock", string(c.Clue), "")
		case rules.AtTime:
			w.time("at", c.At)
		case rules.MinScore:
			w.number("score", int64(c.K))
		default:
			w.number("at_least", int64(c.K))
			elements(w, "of", c.Of, w.condition)
			w.text("round", c.Round, "")
		}
	})
}

func (w *writer) object(fields func()) {
	w.b = append(w.b, '{')
	fields()
	w.b = append(w.b, '}')
}

// elements writes a list as a field, or nothing if it is empty.
func elements[T any](w *writer, name string, list []T, element func(*T)) {
	if len(list) == 0 {
		return
	}
	w.name(name)
	w.b = append(w.b, '[')
	for i := range list {
		if i > 0 {
			w.b = append(w.b, ',')
		}
		element(&list[i])
	}
	w.b = append(w.b, ']')
}

func (w *writer) name(name string) {
	if w.b[len(w.b)-1] != '{' {
		w.b = append(w.b, ',')
	}
	w.quote(name)
	w.b = append(w.b, ':')
}

func (w *writer) raw(name, value string) {
	w.name(name)
	w.b = append(w.b, value...)
}

// text, number and time omit a field that has its default value.
func (w *writer) text(name, value, def string) {
	if value != def {
		w.name(name)
		w.quote(value)
	}
}

func (w *writer) number(name string, value int64) {
	if value != 0 {
		w.raw(name, strconv.FormatInt(value, 10))
	}
}

func (w *writer) time(name string, t fsm.Time) {
	if t != 0 {
		w.text(name, t.String(), "")
	}
}

func (w *writer) quote(s string) {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false) // Markdown stays readable
	if err := e.Encode(s); err != nil {
		panic("hunt: a string cannot be encoded: " + err.Error())
	}
	w.b = w.b[:len(w.b)-1] // drop the encoder's trailing newline
}

// Write implements io.Writer for the encoder.
func (w *writer) Write(p []byte) (int, error) {
	w.b = append(w.b, p...)
	return len(p), nil
}
