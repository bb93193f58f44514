package document

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// idSchema describes what fsm.ValidID accepts.
const idSchema = `
$def: ID
description: Up to 64 lowercase letters, digits, dots, underscores and hyphens.
pattern: ^[a-z0-9][a-z0-9._-]{0,63}$`

func init() {
	define(format[string]{name: "id", check: checkID, schema: idSchema})
	define(lineFormat("name", MaxNameChars, ""))
	define(lineFormat("template", answer.MaxTemplate, ""))
	define(lineFormat("line", MaxAnswerChars, input.PastedControls))
	define(translatable(lineFormat("title", MaxNameChars, "")))
	define(translatable(lineFormat("label", MaxAnswerChars, input.PastedControls)))
	define(translatable(textFormat("markdown", MaxText)))
	define(translatable(textFormat("reply", rules.MaxReply))) // Markdown that cannot show files
	define(format[fsm.Time]{read: readTime, write: writeTime, schema: `
$def: Time
description: RFC 3339, with seconds and the offset from UTC.
type: string
format: date-time
examples: ["2026-05-01T18:00:00+02:00"]`})
}

func readString(in inputValue, to *string) {
	if in.expect(textNode) {
		*to = in.text
	}
}

// stringFormat accepts one of the words, or any string if there are none.
func stringFormat(name string, words []string) format[string] {
	f := format[string]{name: name, read: readString, write: func(_ *writer, s *string) node { return textOf(*s) }}
	if len(words) > 0 {
		f.schema = enumSchema(words)
		f.check = func(v *validator, path string, s *string) {
			if !slices.Contains(words, *s) {
				v.problem(path, "must be one of %s", strings.Join(words, ", "))
			}
		}
	}
	return f
}

// lineFormat accepts no control characters other than the allowed ones.
func lineFormat(name string, maxChars int, allowed string) format[string] {
	check := func(v *validator, path string, s *string) {
		if problem := input.LineProblem(*s, 1, maxChars, allowed); problem.Text != "" {
			v.problem(path, "%s", problem)
		}
	}
	return format[string]{name: name, check: check, schema: fmt.Sprintf("maxLength: %d", maxChars)}
}

func textFormat(name string, maxBytes int) format[string] {
	check := func(v *validator, path string, s *string) {
		if len(*s) > maxBytes || !utf8.ValidString(*s) {
			v.problem(path, "has %d bytes; at most %d bytes of UTF-8 are allowed", len(*s), maxBytes)
		}
	}
	return format[string]{name: name, check: check}
}

// checkID checks the id of an object, which must be unique in the object's list.
func checkID(v *validator, path string, id *string) {
	key := listedID{list: path[:strings.LastIndexByte(path, '[')+1], id: *id}
	switch first, twice := v.ids[key]; {
	case !fsm.ValidID(*id):
		v.problem(path,
			"%s is not a valid id: use 1 to %d of a-z, 0-9, dot, underscore and hyphen, starting with a letter or digit",
			display.Quote(*id), fsm.MaxID)
	case twice:
		v.problem(path, "%s is already the id of %s", *id, v.doc.InWords(first))
	default:
		v.ids[key] = path
	}
}

func enumSchema(words []string) string {
	return "type: string\nenum: [" + strings.Join(words, ", ") + "]"
}

// enumFormat represents each constant of T by the word at its index.
func enumFormat[T ~uint8](words []string) format[T] {
	return format[T]{
		read: func(in inputValue, to *T) {
			i := slices.Index(words, in.text)
			if i < 0 {
				in.problem("must be one of %s", strings.Join(words, ", "))
				return
			}
			*to = T(i)
		},
		write:  func(_ *writer, i *T) node { return textOf(words[*i]) },
		schema: enumSchema(words),
	}
}

// boolFormat takes either no words, or those for false and true.
func boolFormat(words []string) format[bool] {
	if len(words) == 0 {
		return format[bool]{
			read:  func(in inputValue, to *bool) { *to = in.expect(boolNode) && in.boolean },
			write: func(_ *writer, b *bool) node { return node{kind: boolNode, boolean: *b} },
		}
	}

	return format[bool]{
		read: func(in inputValue, to *bool) {
			if !slices.Contains(words, in.text) {
				in.problem("must be %q or %q", words[0], words[1])
			}
			*to = in.text == words[1]
		},
		write: func(_ *writer, b *bool) node {
			if *b {
				return textOf(words[1])
			}
			return textOf(words[0])
		},
		schema: enumSchema(words),
	}
}

// negatedFormat is for a field whose default is true. It holds the opposite, so that zero is the default.
var negatedFormat = format[bool]{
	name:  "negated",
	read:  func(in inputValue, to *bool) { *to = in.expect(boolNode) && !in.boolean },
	write: func(_ *writer, b *bool) node { return node{kind: boolNode, boolean: !*b} },
}

// integerFormat accepts the range that the tags min and max give.
func integerFormat[T int | int64](tag reflect.StructTag) format[T] {
	least := limit(tag, "min")
	most := limit(tag, "max")
	advice := cmp.Or(tag.Get("advice"), "leave it out for the default")

	read := func(in inputValue, to *T) {
		if !in.expect(numberNode) {
			return
		}
		n, err := strconv.ParseInt(in.text, 10, 64)
		if err != nil || strconv.FormatInt(n, 10) != in.text { // YAML has 010 and 0x10
			in.problem("is %s; it must be a whole number in plain digits", display.Quote(in.text))
			n = 0
		}
		// In the struct, zero also means an absent field, so the minimum can be checked only while reading.
		if n >= 0 && n < least {
			in.problem("must be from %d to %d; %s", least, most, advice)
		}
		*to = T(n)
	}

	f := format[T]{read: read, write: writeInteger[T]}
	if most != 0 {
		f.schema = fmt.Sprintf("{minimum: %d, maximum: %d}", least, most)
		f.check = func(v *validator, path string, n *T) {
			if *n < 0 || int64(*n) > most {
				v.problem(path, "is %d; it must be from 0 to %d", *n, most)
			}
		}
	}
	return f
}

func writeInteger[T int | int64 | uint32](_ *writer, n *T) node {
	return numberOf(strconv.FormatInt(int64(*n), 10))
}

// decimalFloat excludes YAML's hexadecimal numbers, .inf and .nan.
var decimalFloat = lazyregexp.New(`^[+-]?[\d.]+([eE][+-]?\d+)?$`)

// float reads a number from low to high. It reports any other with its unit, and returns low.
func (in inputValue) float(low, high float64, unit string) float64 {
	if !in.expect(numberNode) {
		return low
	}
	f, err := strconv.ParseFloat(in.text, 64)
	if err != nil || !decimalFloat.MatchString(in.text) || f < low || f > high {
		in.problem("is %s; it must be from %s to %s %s", display.Quote(in.text), formatFloat(low), formatFloat(high),
			unit)
		return low
	}
	return f
}

func floatFormat(name string, low, high float64, unit string) format[float64] {
	return format[float64]{
		name:   name,
		read:   func(in inputValue, to *float64) { *to = in.float(low, high, unit) },
		write:  writeFloat,
		schema: fmt.Sprintf("{minimum: %s, maximum: %s}", formatFloat(low), formatFloat(high)),
	}
}

func writeFloat(_ *writer, f *float64) node { return numberOf(formatFloat(*f)) }

func formatFloat(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

// durationFormat accepts the range that the tags min and max give.
func durationFormat(tag reflect.StructTag) format[time.Duration] {
	least := time.Duration(limit(tag, "min"))
	most := time.Duration(limit(tag, "max"))

	return format[time.Duration]{
		read: func(in inputValue, to *time.Duration) {
			d, err := time.ParseDuration(in.text)
			if err != nil || (in.kind != textNode && in.text != "0") {
				in.problem("must be a duration with a unit, as in 30s, 10m or 1h30m")
				return
			}
			if d < least {
				in.problem("must be at least %v", least)
			}
			*to = d
		},
		write: func(_ *writer, d *time.Duration) node { return textOf(cmp.Or(display.Duration(*d), "0")) },
		check: func(v *validator, path string, d *time.Duration) {
			if most != 0 && *d > most {
				v.problem(path, "must be at most %s: %s", display.Duration(most),
					cmp.Or(tag.Get("advice"), "shorten it"))
				return
			}
			v.checkDuration(path, *d)
		},
		schema: `
$def: Duration
description: Numbers with the units h, m, s or ms.
type: string
pattern: ^(0|([0-9.]+(h|m|s|ms|us|µs|ns))+)$
examples: [1h30m]`,
	}
}

func (v *validator) checkDuration(path string, d time.Duration) {
	if d < 0 || d > rules.MaxDuration || d%time.Millisecond != 0 {
		v.problem(path, "is %v; it must be a whole number of milliseconds, at most %s",
			d, display.Duration(rules.MaxDuration))
	}
}

func readTime(in inputValue, to *fsm.Time) {
	if !in.expect(textNode) {
		return
	}
	if in.text == "" {
		in.problem("is empty; it must be a date and time")
	} else if err := to.UnmarshalText([]byte(in.text)); err != nil {
		in.problem("is not a time in RFC 3339; write seconds and your offset from UTC, as in 2026-05-01T18:00:00+02:00")
	} else if *to <= 0 {
		in.problem("is before 1970")
	}
}

func writeTime(w *writer, t *fsm.Time) node {
	if w.short {
		return textOf(strings.Replace(t.String(), ".000000Z", "Z", 1))
	}
	return textOf(t.String())
}
