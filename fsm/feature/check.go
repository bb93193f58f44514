package feature

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"sync"

	"cairn/fsm"
)

// Leveled is implemented by a command or an event that a level introduced, and by an enumeration to
// which a level added values. The result for a struct must not depend on its fields.
type Leveled interface{ FeatureLevel() Level }

// Check returns Conflict if v holds anything that a cluster at the given feature level cannot store, and otherwise nil.
// Two things can need a higher level: a nonzero field with a tag such as level:"6", and a value that implements
// Leveled. v must have no cycles. Unless an upgrade is pending, Check costs one comparison.
//
// A node calls Check before it proposes a command, because a replica of an older release stops at anything that it does
// not know. The cluster's level stays below this build's Latest until the upgrade is finalized.
func Check(v any, cluster Level) error {
	if cluster >= Latest {
		return nil
	}
	return check(v, cluster)
}

func check(v any, cluster Level) error {
	name, needed := findAbove(reflect.ValueOf(v), cluster)
	return Require(name, needed, cluster)
}

// Require returns the error of Check if a cluster is below the level that a feature needs. It is for a feature that no
// type or field stands for, such as a new value of a string.
func Require(name string, needed, cluster Level) error {
	if cluster >= needed {
		return nil
	}

	err := fsm.Errorf(fsm.Conflict, "%s needs feature level %d, but the cluster is at level %d: do without it, "+
		`or upgrade every node and run "cairn operator finalize", which rules out a rollback`, name, needed, cluster)
	err.Reason = fsm.ReasonUpgradePending
	return err
}

// documentField begins the name of a field of a hunt's document. Its path follows, as in "prizes.rank".
const documentField = "the field "

// findAbove searches v for a part that needs a feature level above limit. It returns a name for the first such part,
// for an error message, and the level that the part needs. If there is no such part, it returns "" and 0.
func findAbove(v reflect.Value, limit Level) (name string, needed Level) {
	if !v.IsValid() || boundOf(v.Type()) <= limit {
		return "", 0
	}
	if value, ok := leveledCopy(v); ok && value.FeatureLevel() > limit {
		name := nameOf(v.Type().String(), "")
		return strings.Replace(name, "%v", fmt.Sprint(reflect.ValueOf(value).Elem()), 1), value.FeatureLevel()
	}

	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return findAbove(v.Elem(), limit)
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			if name, needed := findAbove(element, limit); needed != 0 {
				return name, needed
			}
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			key, _, _ := strings.Cut(f.Tag.Get("field"), ",") // its name in a hunt's document
			if needed := levelOf(f); needed > limit && isSet(value) {
				if key != "" {
					return documentField + key, needed
				}
				return nameOf(v.Type().String(), f.Name), needed
			}

			if name, needed := findAbove(value, limit); needed != 0 {
				if path, isField := strings.CutPrefix(name, documentField); isField && key != "" {
					name = documentField + key + "." + path
				}
				return name, needed
			}
		}
	}
	return "", 0
}

// leveledCopy returns v as a Leveled, or false if v's type does not implement Leveled. It returns a pointer to a copy,
// because v may be an unexported field, whose methods reflect cannot call. Only integers and strings are copied: the
// level of a struct does not depend on its fields.
func leveledCopy(v reflect.Value) (Leveled, bool) {
	if !isLeveled(v.Type()) {
		return nil, false
	}
	c := reflect.New(v.Type())
	switch {
	case v.CanUint():
		c.Elem().SetUint(v.Uint())
	case v.CanInt():
		c.Elem().SetInt(v.Int())
	case v.Kind() == reflect.String:
		c.Elem().SetString(v.String())
	}
	return c.Interface().(Leveled), true
}

func isLeveled(t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[Leveled]())
}

func isSet(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() > 0
	}
	return !v.IsZero()
}

// levelOf returns the level in a field's tag, or 0. The test of the list of formats checks the syntax.
func levelOf(f reflect.StructField) Level {
	tag := f.Tag.Get("level")
	if tag == "" {
		return 0
	}
	n, _ := strconv.Atoi(tag)
	return Level(n)
}

// bounds caches the results of boundOf by reflect.Type.
var bounds sync.Map

// boundOf returns an upper bound on the level that any value of type t can need. With it, findAbove skips most values
// without visiting them.
func boundOf(t reflect.Type) Level {
	bound, ok := bounds.Load(t)
	if !ok {
		bound = computeBound(t, map[reflect.Type]bool{})
		bounds.Store(t, bound)
	}
	return bound.(Level)
}

func computeBound(t reflect.Type, seen map[reflect.Type]bool) (bound Level) {
	if seen[t] {
		return 0
	}
	seen[t] = true
	if t.Kind() == reflect.Interface || isLeveled(t) {
		// The level depends on the value, so every value must be visited.
		return math.MaxUint8
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return computeBound(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			bound = max(bound, levelOf(f), computeBound(f.Type, seen))
		}
	}
	return bound
}
