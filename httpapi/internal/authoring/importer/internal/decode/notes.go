package decode

import (
	"cmp"
	"slices"
	"strings"

	"cairn/fsm/message"
	"cairn/httpapi/rest"
)

// Limits of the report. What exceeds them is counted.
const (
	maxNotes    = 1000 // different details, and different fields that were not imported
	maxItems    = 2000 // of one note
	shownItems  = 10   // of those, in its text
	shownFields = 25   // of one note
)

// newNote returns a note about something that an import left out or changed. item may be WholeSource.
func newNote(item ItemName, detail message.Message) rest.ImportNote {
	return rest.ImportNote{Item: item.Text, ItemSpans: item.Spans, Detail: detail.Text, DetailSpans: detail.Spans}
}

// NoteText formats a note on one line.
func NoteText(n rest.ImportNote) string {
	if n.Item == "" {
		return n.Detail
	}
	return n.Item + ": " + n.Detail
}

// ItemName is what a note calls a part of the source. It is the part's own name, or else a message such as "line 3".
type ItemName = message.Message

// WholeSource is the item of a note that concerns no single part.
var WholeSource ItemName

// Named returns the ItemName for a name in the source. That is never translated, even if it looks like a message, as
// "photo" does.
func Named(name string) ItemName { return message.Verbatim(name) }

// Shorten returns an item's name on one line, with at most the given number of characters.
func Shorten(item ItemName, most int) ItemName {
	if short := OneLine(Truncate(item.Text, most)); short != item.Text {
		return Named(short)
	}
	return item
}

// Notes collects notes, and merges those that differ only in their item.
type Notes struct {
	groups  []*group
	index   map[subject]*group
	omitted int
}

// subject is the detail of a note, or the path of a field that was not imported.
type subject struct {
	detail message.Message
	field  message.Message
}

// group is the items that have the same subject.
type group struct {
	subject
	items []ItemName // the first maxItems
	count int
	last  ItemName
}

func (g *group) names() (names []string) {
	for _, item := range g.items {
		names = append(names, item.Text)
	}
	return names
}

func (g *group) note(detail message.Message) rest.ImportNote {
	if g.count == 1 && g.last == WholeSource {
		return newNote(WholeSource, onOneLine(detail))
	}
	n := newNote(Enumerate(g.items[:min(len(g.items), shownItems)], g.count), onOneLine(detail))
	if g.count > shownItems {
		n.Items = g.names()
	}
	return n
}

// Add records a note about an item.
func (ns *Notes) Add(item ItemName, format string, args ...any) {
	ns.addSubject(item, subject{detail: message.New(format, args...)})
}

// AddField reports a field or a column that was not imported.
func (ns *Notes) AddField(item ItemName, field message.Message) {
	ns.addSubject(item, subject{field: field})
}

func (ns *Notes) addSubject(item ItemName, s subject) {
	g := ns.index[s]
	switch {
	case g == nil && len(ns.groups) == maxNotes:
		ns.omitted++
		return
	case g == nil:
		g = &group{subject: s}
		ns.index[s] = g
		ns.groups = append(ns.groups, g)
	case g.last.Text == item.Text:
		return
	}
	g.count++
	g.last = item
	if g.count <= maxItems {
		g.items = append(g.items, cmp.Or(Shorten(item, 100), message.Plain("the source itself")))
	}
}

// Unread reports the descendants of n that have content but were not read. Each is reported only once.
func (ns *Notes) Unread(n *Node, item ItemName) { ns.walk(n, item, "") }

func (ns *Notes) walk(n *Node, item ItemName, path string) {
	if n.Item.Text != "" {
		item = n.Item
		path = ""
	}
	for _, c := range n.Children {
		switch field := strings.Trim(path+"/"+Truncate(c.Name, 60), "/"); {
		case c.Ignored || n.Ignored:
		case c.Read:
			ns.walk(c, item, field)
		case !c.Empty():
			ns.addSubject(item, subject{field: cmp.Or(c.Label, Named(field))})
			c.Ignored = true
		}
	}
}

// List returns the notes in the order of their first occurrence, followed by the fields that were
// not imported. Fields of the same items share a note. The result is never nil, because the API has an array.
func (ns *Notes) List() []rest.ImportNote {
	list := []rest.ImportNote{}
	var order []*group                       // the first group of each entry of fields
	fields := map[string][]message.Message{} // by the items that have them
	for _, g := range ns.groups {
		if g.detail.Text != "" {
			list = append(list, g.note(g.detail))
			continue
		}
		items := strings.Join(g.names(), "\n")
		if fields[items] == nil {
			order = append(order, g)
		}
		fields[items] = append(fields[items], g.field)
	}

	for _, g := range order {
		for some := range slices.Chunk(fields[strings.Join(g.names(), "\n")], shownFields) {
			list = append(list, g.note(message.New("not imported: %s", message.Join("%s, %s", some))))
		}
	}

	if ns.omitted > 0 {
		list = append(list, newNote(WholeSource,
			message.New("%d more notes are not listed; import a smaller part of the source to see them", ns.omitted)))
	}
	return list
}

// Enumerate lists the first of total names.
func Enumerate(first []ItemName, total int) message.Message {
	list := message.Join("%s; %s", first)
	if total > len(first) {
		return message.New("%s and %d more", list, total-len(first))
	}
	return list
}

// onOneLine is OneLine for a message. White space comes from the arguments, which quote the source.
func onOneLine(m message.Message) message.Message {
	want := OneLine(m.Text)
	if want == m.Text {
		return m
	}

	key, args := m.Split()
	var cleaned []any
	for _, arg := range args {
		cleaned = append(cleaned, onOneLine(arg))
	}
	if m = message.New(key, cleaned...); m.Text != want { // an argument is empty, or there is none
		return message.Plain(want)
	}
	return m
}

// LineName returns the name of a line in notes.
func LineName(number int) ItemName { return message.New("line %d", number) }
