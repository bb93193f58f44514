// Package randomhunt generates valid hunt documents that mix features, and the guesses that fit them.
//
// It reads the document's schema, so a new field appears in generated hunts without a change here. The schema does
// not say which fields depend on or exclude each other. The generator therefore starts with a minimal hunt, adds one
// field at a time, and keeps each field that document.Parse accepts. Where the schema is not enough to find a useful
// value, the tables in samples.go help. TestEveryFieldAppears names any field that needs an entry there.
package randomhunt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/fsm"
)

// Object is a JSON object, such as a hunt's document.
type Object = map[string]any

// Generator makes hunts. A hunt depends only on the generator's fields and on the schema, so a seed repeats it.
type Generator struct {
	Rand *rand.Rand
	// Start is when play begins. The times in a hunt lie in the 45 minutes that follow.
	Start fsm.Time
	// Chances replaces entries of the table chances. With 0, a field never appears.
	Chances map[string]float64

	hunt Object
	used map[string]bool // by the name of a field: whether this hunt uses it
	ids  int
}

// attempts is how many values are tried for a field before the field is left out.
const attempts = 6

// slot is a field of one object of the hunt. It may be absent.
type slot struct {
	object Object
	field
}

// Hunt returns a valid document that has the fields of base, which must be valid in a hunt with any clues. Objects in
// base may get further fields.
func (g *Generator) Hunt(base Object) Object {
	g.used = map[string]bool{}
	g.ids = 0
	g.hunt = Object{"id": "walk", "languages": []any{"en", "de"}, "clues": []any{}}
	maps.Copy(g.hunt, clone(base))

	// Other fields refer to stations and rounds, so those lists are filled first.
	for _, name := range []string{"stations", "rounds"} {
		for g.hunt[name] == nil {
			g.hunt[name] = g.draw(huntSchema().field(name))
		}
	}
	for want, tries := 4+g.Rand.IntN(4), 0; len(g.hunt["clues"].([]any)) < want; tries++ {
		if g.addClue(); tries > 1000 {
			panic(fmt.Sprintf("randomhunt: no clue is valid in %s", Encode(g.hunt)))
		}
	}

	// A field may be valid only together with a field that is set later, so each failed field gets a second turn.
	g.fill(g.fill(g.wanted(huntSchema(), g.hunt)))
	return g.hunt
}

// Edit returns a valid variant of a hunt of this generator, in which a clue or one of the selected fields is added,
// removed or replaced. If no such edit was found, it returns the hunt unchanged.
func (g *Generator) Edit(hunt Object, selected func(name string) bool) Object {
	for range 100 {
		g.hunt = clone(hunt)
		clues := g.hunt["clues"].([]any)

		// Most fields of the schema are absent from a hunt, so two of three edits choose among the present fields.
		present := g.Rand.IntN(3) > 0
		slots := slices.DeleteFunc(slotsOf(huntSchema(), g.hunt), func(s slot) bool {
			isIdentity := s.key == "id" || s.name == "Hunt.clues"
			return s.isPresent() != present || isIdentity || !selected(s.name) || g.chance(s.name) == 0
		})
		s := pick(g, slots...)

		switch n := g.Rand.IntN(10); {
		case n == 0:
			g.addClue()
		case n == 1 && len(clues) > 2:
			i := g.Rand.IntN(len(clues))
			g.hunt["clues"] = slices.Delete(clues, i, i+1)
		case n < 5 && present:
			delete(s.object, s.key)
		default:
			g.set(s)
		}
		if g.isValid() && Encode(g.hunt) != Encode(hunt) {
			return g.hunt
		}
	}
	return hunt
}

// AbsentField returns a field that the schema allows in an object of a hunt, and that the object lacks, with a small
// value. The hunt may be invalid with it. The key is empty if there is no such field.
func (g *Generator) AbsentField(hunt, object Object) (key string, value any) {
	g.hunt = hunt
	slots := slices.DeleteFunc(slotsOf(huntSchema(), hunt), func(s slot) bool {
		return s.isPresent() || g.chance(s.name) == 0 || !reflect.DeepEqual(s.object, object)
	})
	if len(slots) == 0 {
		return "", nil
	}
	s := pick(g, slots...)
	return s.key, g.draw(s.field)
}

// addClue inserts a clue with few fields at a random position, if that is valid.
func (g *Generator) addClue() {
	clues := g.hunt["clues"].([]any)
	list := huntSchema().field("clues")
	clue := g.draw(list.with(list.Items))
	g.hunt["clues"] = slices.Insert(slices.Clone(clues), g.Rand.IntN(len(clues)+1), clue)
	if !g.isValid() {
		g.hunt["clues"] = clues
	}
}

// wanted returns the absent fields in a value that the generator will try to set.
//
// If each field had the same small chance everywhere, most hunts would use many features once each. Two features would
// then rarely meet on one clue. So each hunt first selects some fields, and then uses those fields often.
func (g *Generator) wanted(f field, value any) []slot {
	return slices.DeleteFunc(slotsOf(f, value), func(s slot) bool {
		if _, decided := g.used[s.name]; !decided {
			g.used[s.name] = g.Rand.Float64() < g.chance(s.name)
		}
		return s.isPresent() || !g.used[s.name] || g.Rand.Float64() >= density(s.name)
	})
}

func (g *Generator) chance(name string) float64 {
	for _, table := range []map[string]float64{g.Chances, chances} {
		if chance, listed := table[name]; listed {
			return chance
		}
	}
	if excluded[name] != "" {
		return 0
	}
	return defaultChance
}

// fill sets fields in random order, and then the fields within their values. It returns the fields that failed.
func (g *Generator) fill(slots []slot) (failed []slot) {
	for len(slots) > 0 {
		i := g.Rand.IntN(len(slots))
		s := slots[i]
		slots = slices.Delete(slots, i, i+1)

		if g.set(s) {
			slots = append(slots, g.wanted(s.field, s.object[s.key])...)
		} else {
			failed = append(failed, s)
		}
	}
	return failed
}

// set gives a field a value with which the hunt is valid, and reports whether it has found such a value.
func (g *Generator) set(s slot) bool {
	old, wasPresent := s.object[s.key]
	tried := map[string]bool{}
	for range attempts {
		value := g.draw(s.field)
		if tried[Encode(value)] {
			continue
		}
		tried[Encode(value)] = true

		s.object[s.key] = value
		err := g.check()
		if err == nil {
			return true
		}
		if hasUnknownField(err) { // it is for another kind of answer
			break
		}
	}

	if s.object[s.key] = old; !wasPresent {
		delete(s.object, s.key)
	}
	return false
}

func (g *Generator) isValid() bool { return g.check() == nil }

// check returns the error with which a server would reject the hunt.
func (g *Generator) check() error {
	doc, err := document.Parse([]byte(Encode(g.hunt)))
	if err != nil {
		return err
	}
	if doc.VerdictsAfterEnd { // a lesson can have that by default
		return errors.New("the hunt withholds the verdicts by which its players would go; see excluded")
	}
	if errs, _ := lint.Check(context.Background(), doc); len(errs) > 0 {
		return &document.Error{Problems: errs}
	}
	return nil
}

func (s slot) isPresent() bool {
	_, present := s.object[s.key]
	return present
}

// slotsOf returns the fields of all objects in a value, in a fixed order.
func slotsOf(f field, value any) (slots []slot) {
	f.walk(value, func(f field, value any) {
		if object, ok := value.(Object); ok {
			for _, inner := range f.fields() {
				slots = append(slots, slot{object, inner})
			}
		}
	})
	return slots
}

// Encode returns a value as JSON.
func Encode(value any) string {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(data)
}

// clone returns a deep copy, which has only the types of decoded JSON.
func clone[T any](value T) (out T) {
	if err := json.Unmarshal([]byte(Encode(value)), &out); err != nil {
		panic(err)
	}
	return out
}

func pick[T any](g *Generator, options ...T) T { return options[g.Rand.IntN(len(options))] }

func hasUnknownField(err error) bool {
	bad, ok := errors.AsType[*document.Error](err)
	isUnknown := func(p document.Problem) bool { return p.Kind == document.UnknownField }
	return ok && slices.ContainsFunc(bad.Problems, isUnknown)
}
