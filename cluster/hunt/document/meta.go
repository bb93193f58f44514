package document

import (
	"encoding/json"
	"slices"
	"strconv"
)

// Limits of the fields that Cairn only passes on to apps.
const (
	MaxTags = 32      // per clue
	MaxMeta = 4 << 10 // bytes of JSON per clue
)

// maxMetaKey keeps a field name, with its escapes, within YAML's limit of 1,024 characters.
const maxMetaKey = 200

// meta reads any value as compact JSON.
func (r *reader) meta(to *string) field {
	return func(n *node, path string) {
		var w writer
		r.copyJSON(&w, n, path)
		*to = string(w.b)
	}
}

func (r *reader) copyJSON(w *writer, n *node, path string) {
	switch n.kind {
	case nullNode:
		w.b = append(w.b, "null"...)
	case boolNode:
		w.b = strconv.AppendBool(w.b, n.boolean)
	case numberNode:
		w.b = append(w.b, n.text...)
		if !json.Valid([]byte(n.text)) {
			r.problem(n, path, "is %s, which is not a number in JSON; use plain digits or quotes", quote(n.text))
		}
	case textNode:
		w.quote(n.text)
	case listNode:
		w.b = append(w.b, '[')
		for i := 0; i < len(n.elems) && len(w.b) <= MaxMeta; i++ {
			if i > 0 {
				w.b = append(w.b, ',')
			}
			r.copyJSON(w, &n.elems[i], path)
		}
		w.b = append(w.b, ']')
	case objectNode:
		w.object(func() {
			for i := 0; i < len(n.keys) && len(w.b) <= MaxMeta; i++ {
				if slices.Contains(n.keys[:i], n.keys[i]) {
					r.problem(&n.elems[i], path, "has the field %s twice", quote(n.keys[i]))
				}
				if len(n.keys[i]) > maxMetaKey {
					r.problem(&n.elems[i], path, "has a field name of more than %d bytes", maxMetaKey)
				}
				w.name(n.keys[i])
				r.copyJSON(w, &n.elems[i], path)
			}
		})
	}
}

func (v *validator) tagsAndMeta(path string, c *Clue) {
	if len(c.Meta) > MaxMeta {
		v.problem(under(path, "meta"), "has more than %d bytes as JSON", MaxMeta)
	}
	if !v.counted(under(path, "tags"), len(c.Tags), MaxTags) {
		return
	}
	for i, tag := range c.Tags {
		if problem := lineProblem(tag, 1, MaxNameChars, ""); problem != "" {
			v.problem(at(under(path, "tags"), i), "%s", problem)
		}
	}
}
