package rosters

import (
	"strings"

	"cairn/cluster/hunt/document/importer/internal/decode"
	"cairn/cluster/hunt/document/importer/internal/tables"
	"cairn/fsm/message"
)

// readIOFList returns the entrants of an IOF XML 3.0 entry list or start list as a table.
func readIOFList(b *decode.Reader, text string) (*tables.Table, error) {
	root, err := b.DecodeXML(text)
	if err != nil {
		return nil, err
	}
	if (root.Name != "EntryList" && root.Name != "StartList") || root.Peek("IOFVersion") != nil {
		return nil, decode.Invalid("the file is XML, but neither an entry list nor a start list of IOF XML 3.0")
	}

	// An entry names its class, and a start is listed under its class.
	rows := []tables.Row{{Cells: []string{"Name", "Class", "Start"}}}
	add := func(entrant, class *decode.Node) {
		person := entrant.Get("Person", "Name")
		name := strings.TrimSpace(person.Str("Given") + " " + person.Str("Family"))
		start := entrant.Str("Start", "StartTime")
		if strings.HasPrefix(entrant.Name, "Team") {
			name = entrant.Str("Name")
			start = entrant.Str("TeamMemberStart", "Start", "StartTime") // of the first leg
		}
		rows = append(rows, tables.Row{
			Item:  message.New("row %d", len(rows)),
			Line:  len(rows),
			Cells: []string{name, class.Str("Name"), start},
		})
	}
	for _, entry := range root.All("PersonEntry", "TeamEntry") {
		add(entry, entry.Get("Class"))
	}
	for _, class := range root.All("ClassStart") {
		for _, start := range class.All("PersonStart", "TeamStart") {
			add(start, class.Get("Class"))
		}
	}

	t := &tables.Table{MaxCells: b.MaxCells}
	for _, r := range rows {
		if err := t.Add(r); err != nil {
			return nil, err
		}
	}
	return t, nil
}
