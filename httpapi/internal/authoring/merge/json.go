package merge

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
)

// object is a JSON object. Its numbers are of type json.Number, so that they keep their digits.
type object = map[string]any

func objectOf(d *document.Document) object { return decodeObject(d.JSON()) }

func decodeObject(data []byte) (root object) {
	in := json.NewDecoder(bytes.NewReader(data))
	in.UseNumber()
	_ = in.Decode(&root) // a document writes valid JSON
	return root
}

// encode returns the same string for equal values.
func encode(value any) string {
	data, _ := json.Marshal(value) // the value was decoded from JSON
	return string(data)
}

// text returns a string or the digits of a number, and "" for any other value.
func text(value any) string {
	if n, ok := value.(json.Number); ok {
		return n.String()
	}
	s, _ := value.(string)
	return s
}

func integer(value any) int64 {
	n, _ := strconv.ParseInt(text(value), 10, 64) // an absent number is 0
	return n
}

func number(n int64) json.Number { return json.Number(strconv.FormatInt(n, 10)) }

func list(value any) []any {
	elements, _ := value.([]any)
	return elements
}

// objects returns the elements of a list. An answer in its short form, which is a string, becomes an object.
func objects(value any) (items []object) {
	for _, element := range list(value) {
		item, ok := element.(object)
		if !ok {
			item = object{"value": element}
		}
		items = append(items, item)
	}
	return items
}

// listOf is the inverse of objects. It returns nil for no items.
func listOf(items []object) any {
	if len(items) == 0 {
		return nil
	}
	elements := make([]any, len(items))
	for i, item := range items {
		elements[i] = item
	}
	return elements
}

func idOf(item object) string { return text(item["id"]) }

func byID(value any) map[string]object {
	index := map[string]object{}
	for _, item := range objects(value) {
		index[idOf(item)] = item
	}
	return index
}

// get returns the value at a path such as "hints.0.cost", or nil.
func get(value any, path string) any {
	for step := range strings.SplitSeq(path, ".") {
		if i, err := strconv.Atoi(step); err == nil && i < len(list(value)) {
			value = list(value)[i]
		} else {
			parent, _ := value.(object)
			value = parent[step]
		}
	}
	return value
}

// put sets the field at a path, or removes it if value is nil. It does nothing if the field's parent is absent.
func put(parent object, path string, value any) {
	if above, name, nested := strings.CutLast(path, "."); nested {
		parent, _ = get(parent, above).(object)
		path = name
	}
	if value == nil {
		delete(parent, path)
	} else if parent != nil {
		parent[path] = value
	}
}

func clone(value any) any {
	switch value := value.(type) {
	case object:
		copied := object{}
		for name, field := range value {
			copied[name] = clone(field)
		}
		return copied
	case []any:
		copied := make([]any, len(value))
		for i := range value {
			copied[i] = clone(value[i])
		}
		return copied
	}
	return value
}

// replaceReferences replaces each id that is the value of a field with a name, such as "round", or is in a list
// such as "rounds".
func replaceReferences(value any, name string, replace func(id string) string) {
	for _, element := range list(value) {
		replaceReferences(element, name, replace)
	}

	fields, _ := value.(object)
	if id := text(fields[name]); id != "" {
		fields[name] = replace(id)
	}
	for i, element := range list(fields[name+"s"]) {
		if id := text(element); id != "" {
			list(fields[name+"s"])[i] = replace(id)
		}
	}
	for field, inner := range fields {
		if field != "meta" && field != "deleted_clues" { // which need no round or station
			replaceReferences(inner, name, replace)
		}
	}
}

// arrange returns the items of a hunt together with those of a source, which replace the items with their ids.
//
// An item that only the hunt has keeps its position, and the other positions are filled in the source's order. A new
// item follows its predecessor in the source, so a row that is appended to a sheet precedes a hand-made finale.
func arrange(own, imported []object) (all []object) {
	inHunt := byID(listOf(own))
	inSource := byID(listOf(imported))
	takeNew := func() {
		for len(imported) > 0 && inHunt[idOf(imported[0])] == nil {
			all, imported = append(all, imported[0]), imported[1:]
		}
	}

	for _, item := range own {
		if inSource[idOf(item)] == nil {
			all = append(all, item)
			continue
		}
		takeNew()
		all, imported = append(all, imported[0]), imported[1:]
		takeNew()
	}
	return slices.Concat(all, imported)
}
