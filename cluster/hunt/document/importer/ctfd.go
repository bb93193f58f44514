package importer

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/message"
)

// ctfdTables are the tables that are read. The others, which hold accounts, addresses, tokens and
// results, are never opened.
var ctfdTables = []string{"config", "challenges", "dynamic_challenge", "flags", "hints", "tags", "files", "solutions"}

// ctfdReader reads a CTFd export into a builder.
type ctfdReader struct{ *builder }

// read converts an export of CTFd: a file db/TABLE.json for each table, and the directory uploads.
func (b ctfdReader) read(root string, names []string) error {
	tables := map[string][]*node{}
	for _, name := range names {
		table, isJSON := strings.CutSuffix(path.Base(name), ".json")
		if !isJSON || path.Dir(name) != path.Join(root, "db") || table == "alembic_version" {
			continue
		}
		if size, err := b.attachments.stat(name); err == nil && size == 0 { // an empty table
			continue
		}
		if !slices.Contains(ctfdTables, table) {
			b.notes.add(message.New("table %s", table),
				"not imported; only challenges are, and never accounts, tokens or results")
			continue
		}
		var err error
		if tables[table], err = b.ctfdTable(name); err != nil {
			return err
		}
	}

	// Confining the source keeps a crafted location or link from attaching a table.
	b.attachments.source, _ = fs.Sub(b.attachments.source, path.Join(root, "uploads")) // the path is valid
	b.attachments.dir = "."
	b.ctfdConfig(tables["config"])
	b.ctfdChallenges(tables)

	// Report what was not read of the tables that refer to challenges. A row that a challenge has claimed has an item.
	for _, table := range ctfdTables[2:] {
		for _, row := range tables[table] {
			if row.item.Text != "" {
				// Wrapping the row puts the table's name in front of each field that is reported.
				wrapped := &node{name: table, read: true, children: row.children}
				b.notes.unread(&node{children: []*node{wrapped}}, row.item)
			} else if location := row.str("location"); b.attachments.attached[location] == "" {
				b.notes.add(named(cmp.Or(location[strings.LastIndex(location, "/")+1:], table+" "+row.str("id"))),
					"not imported, because it belongs to no challenge")
			}
		}
	}
	return nil
}

func (b ctfdReader) ctfdTable(name string) ([]*node, error) {
	data, err := b.readFile(name)
	if err != nil {
		return nil, err
	}
	table, err := b.budget.decodeJSON(string(data))
	if err != nil {
		return nil, fsm.Errorf(fsm.KindOf(err), "%s: %v", name, err)
	}
	return table.get("results").values(), nil
}

// ctfdConfig reads the name and the schedule. Other settings may be passwords, so only their keys are reported.
func (b ctfdReader) ctfdConfig(rows []*node) {
	config := &node{item: named("settings")}
	for _, row := range rows {
		config.children = append(config.children, &node{name: row.str("key"), text: row.raw("value")})
	}
	config.ignore("ctf_version", "setup", "version_latest", "next_update_check", "dynamic_challenges_alembic_version")

	b.doc.Title = config.str("ctf_name")
	b.doc.Description = b.linkFiles(wholeSource, "", b.uploadLinks(config.raw("ctf_description")))

	// A time is marked as read only if it is used, so that a malformed one is reported.
	at := func(key string) fsm.Time {
		seconds, err := strconv.ParseUint(config.peek(key).str(), 10, 33)
		if err != nil || seconds == 0 {
			return 0
		}
		config.get(key)
		b.notes.add(named("settings"),
			"the schedule was imported; to run the event again, change starts_at, ends_at and freeze_at")
		return fsm.TimeOf(time.Unix(int64(seconds), 0))
	}
	b.doc.StartsAt = at("start")
	b.doc.EndsAt = at("end")
	b.doc.FreezeAt = at("freeze")

	b.notes.unread(config, wholeSource)
}

func (b ctfdReader) ctfdChallenges(tables map[string][]*node) {
	// rows returns a function that finds the rows of a table by a column, and attributes them to a clue.
	rows := func(table, column string) func(*clue, string) []*node {
		index := map[string][]*node{}
		for _, row := range tables[table] {
			index[row.str(column)] = append(index[row.str(column)], row)
		}
		delete(index, "")
		return func(c *clue, id string) []*node {
			found := index[id]
			delete(index, id) // a repeated id must not multiply the work
			for _, row := range found {
				row.item = c.item
				row.ignore("id")
			}
			return found
		}
	}
	dynamic := rows("dynamic_challenge", "id")
	flags := rows("flags", "challenge_id")
	hints := rows("hints", "challenge_id")
	tags := rows("tags", "challenge_id")
	files := rows("files", "challenge_id")
	solutions := rows("solutions", "challenge_id")

	for _, n := range inDisplayOrder(tables["challenges"]) {
		c := b.newClue(n, "", n.str("name"), message.New("challenge %s", n.str("id")))
		c.key = n.str("id")
		b.challenge(c, n, cmp.Or(dynamic(c, c.key)...))
		c.Prompt = b.uploadLinks(c.Prompt)
		for _, row := range flags(c, c.key) {
			b.addFlag(c, row)
		}

		hintRows := hints(c, c.key)
		for _, row := range hintRows {
			row.ignore("type")
			b.decodeColumn(row, "requirements")
		}
		c.challengeHints(hintRows, "id")
		for i := range c.Hints {
			c.Hints[i].Text = b.uploadLinks(c.Hints[i].Text)
		}

		for _, row := range tags(c, c.key) {
			c.Tags = append(c.Tags, oneLine(row.str("value")))
		}
		for _, row := range files(c, c.key) {
			row.ignore("type", "sha1sum")
			b.addDownload(c, row.str("location"))
		}
		for _, row := range solutions(c, c.key) {
			row.ignore("state")
			c.Solution = paragraphs(c.Solution, b.linkFiles(c.item, c.ID, b.uploadLinks(row.raw("content"))))
		}

		b.decodeColumn(n, "requirements")
		c.requires = prerequisites(n.get("requirements"))
		b.addChallenge(c)
		b.notes.unread(n, wholeSource)
	}
}

// inDisplayOrder sorts challenges by their position, if they have one, and keeps the order of the others.
func inDisplayOrder(challenges []*node) []*node {
	positions := map[*node]uint64{}
	for _, n := range challenges {
		position, _ := strconv.ParseUint(n.str("position"), 10, 32)
		positions[n] = position - 1 // 0 means no position, and wraps around to the end
	}
	slices.SortStableFunc(challenges, func(x, y *node) int { return cmp.Compare(positions[x], positions[y]) })
	return challenges
}

// decodeColumn decodes a JSON column that is a string, as in an export from MariaDB.
func (b ctfdReader) decodeColumn(row *node, column string) {
	n := row.peek(column)
	if n.str() != "" {
		if decoded, err := b.budget.decodeJSON(n.text); err == nil {
			decoded.name = n.name
			*n = *decoded
		}
	}
}

// uploadLink matches a link or an image that refers to an upload, with the token that CTFd appends.
var uploadLink = regexp.MustCompile(`(\]\(<?|src=["'])(https?://[^/\s]+)?/files/(\w+/[^\s"'()<>?]+)(?:\?token=[^\s"'()<>]*)?`)

// uploadLinks makes links to uploads relative. It keeps those to other servers.
func (b ctfdReader) uploadLinks(markdown string) string {
	return uploadLink.ReplaceAllStringFunc(markdown, func(link string) string {
		m := uploadLink.FindStringSubmatch(link)
		if _, err := b.attachments.stat(m[3]); err != nil && m[2] != "" {
			return m[1] + m[2] + "/files/" + m[3]
		}
		return m[1] + m[3]
	})
}
