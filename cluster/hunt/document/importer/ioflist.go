package importer

import (
	"strings"

	"cairn/fsm/message"
)

// readIOFList returns the entrants of an IOF XML 3.0 entry list or start list as a table.
func (b *builder) readIOFList(text string) (*table, error) {
	root, err := b.decodeXML(text)
	if err != nil {
		return nil, err
	}
	if (root.name != "EntryList" && root.name != "StartList") || root.peek("IOFVersion") != nil {
		return nil, invalid("the file is XML, but neither an entry list nor a start list of IOF XML 3.0")
	}

	// An entry names its class, and a start is listed under its class.
	rows := []row{{cells: []string{"Name", "Class", "Start"}}}
	add := func(entrant, class *node) {
		person := entrant.get("Person", "Name")
		name := strings.TrimSpace(person.str("Given") + " " + person.str("Family"))
		start := entrant.str("Start", "StartTime")
		if strings.HasPrefix(entrant.name, "Team") {
			name = entrant.str("Name")
			start = entrant.str("TeamMemberStart", "Start", "StartTime") // of the first leg
		}
		rows = append(rows, row{
			item:  message.New("row %d", len(rows)),
			line:  len(rows),
			cells: []string{name, class.str("Name"), start},
		})
	}
	for _, entry := range root.all("PersonEntry", "TeamEntry") {
		add(entry, entry.get("Class"))
	}
	for _, class := range root.all("ClassStart") {
		for _, start := range class.all("PersonStart", "TeamStart") {
			add(start, class.get("Class"))
		}
	}

	t := &table{maxCells: b.maxCells}
	for _, r := range rows {
		if err := t.add(r); err != nil {
			return nil, err
		}
	}
	return t, nil
}
