package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// Limits of the report. What exceeds them is counted.
const (
	maxNotes    = 1000 // different details, and different fields that were not imported
	maxItems    = 2000 // of one note
	shownItems  = 10   // of those, in its text
	shownFields = 25   // of one note
)

// Note describes something that an import left out or changed.
type Note struct {
	Item   string // the waypoints, rows or challenges concerned; empty for the source as a whole
	Detail string
	Items  []string // the full list, if Item names only the first
}

// String formats the note on one line.
func (n Note) String() string {
	if n.Item == "" {
		return n.Detail
	}
	return n.Item + ": " + n.Detail
}

// notes collects notes, and merges those that differ only in their item.
type notes struct {
	groups  []*group
	index   map[subject]*group
	omitted int
}

// subject is the detail of a note, or the path of a field that was not imported.
type subject struct{ detail, field string }

// group is the items that have the same subject.
type group struct {
	subject
	items []string // the first maxItems
	count int
	last  string
}

func (g *group) note(detail string) Note {
	n := Note{Detail: oneLine(detail)}
	if g.count == 1 && g.last == "" {
		return n
	}
	n.Item = enumerate(g.items[:min(len(g.items), shownItems)], g.count)
	if g.count > shownItems {
		n.Items = g.items
	}
	return n
}

func (ns *notes) add(item, format string, args ...any) {
	ns.addSubject(item, subject{detail: fmt.Sprintf(format, args...)})
}

func (ns *notes) addSubject(item string, s subject) {
	g := ns.index[s]
	switch {
	case g == nil && len(ns.groups) == maxNotes:
		ns.omitted++
		return
	case g == nil:
		g = &group{subject: s}
		ns.index[s] = g
		ns.groups = append(ns.groups, g)
	case g.last == item:
		return
	}
	g.count++
	g.last = item
	if g.count <= maxItems {
		g.items = append(g.items, cmp.Or(oneLine(truncate(item, 100)), "the source itself"))
	}
}

// unread reports the descendants of n that have content but were not read.
func (ns *notes) unread(n *node, item string) { ns.walk(n, item, "") }

func (ns *notes) walk(n *node, item, path string) {
	if n.item != "" {
		item = n.item
		path = ""
	}
	for _, c := range n.children {
		switch field := strings.Trim(path+"/"+truncate(c.name, 60), "/"); {
		case c.ignored || n.ignored:
		case c.read:
			ns.walk(c, item, field)
		case !c.empty():
			ns.addSubject(item, subject{field: field})
		}
	}
}

// list returns the notes in the order of their first occurrence, followed by the fields that were
// not imported. Fields of the same items share a note.
func (ns *notes) list() (list []Note) {
	var order []*group              // the first group of each entry of fields
	fields := map[string][]string{} // by the items that have them
	for _, g := range ns.groups {
		if g.detail != "" {
			list = append(list, g.note(g.detail))
			continue
		}
		items := strings.Join(g.items, "\n")
		if fields[items] == nil {
			order = append(order, g)
		}
		fields[items] = append(fields[items], g.field)
	}

	for _, g := range order {
		for some := range slices.Chunk(fields[strings.Join(g.items, "\n")], shownFields) {
			list = append(list, g.note("not imported: "+strings.Join(some, ", ")))
		}
	}

	if ns.omitted > 0 {
		list = append(list, Note{
			Detail: fmt.Sprintf("%d more notes are not listed; import a smaller part of the source to see them",
				ns.omitted),
		})
	}
	return list
}

// enumerate lists the first of total names.
func enumerate(first []string, total int) string {
	s := strings.Join(first, "; ")
	if total > len(first) {
		s += fmt.Sprintf(" and %d more", total-len(first))
	}
	return s
}

// oneLine replaces each run of white space and control characters with a space.
func oneLine(s string) string {
	separates := func(c rune) bool { return unicode.IsSpace(c) || unicode.IsControl(c) }
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(s, "�"), separates), " ")
}

// truncate shortens s to at most the given number of characters.
func truncate(s string, most int) string {
	n := 0
	cut := 0
	for i := range s {
		n++
		if n == most {
			cut = i
		} else if n > most {
			return s[:cut] + "…"
		}
	}
	return s
}

func quote(s string) string { return `"` + truncate(s, 60) + `"` }
