package ctf

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// ctfdTables are the tables that are read. The others, which hold accounts, addresses, tokens and
// results, are never opened.
var ctfdTables = []string{"config", "challenges", "dynamic_challenge", "flags", "hints", "tags", "files", "solutions"}

// ctfdReader reads a CTFd export into a builder.
type ctfdReader struct{ *build.Builder }

// ConvertCTFd converts the export in a directory of the source, whose files have the given names.
func ConvertCTFd(b *build.Builder, root string, names []string) error {
	return ctfdReader{b}.read(root, names)
}

// read converts an export of CTFd: a file db/TABLE.json for each table, and the directory uploads.
func (b ctfdReader) read(root string, names []string) error {
	tables := map[string][]*decode.Node{}
	for _, name := range names {
		table, isJSON := strings.CutSuffix(path.Base(name), ".json")
		if !isJSON || path.Dir(name) != path.Join(root, "db") || table == "alembic_version" {
			continue
		}
		if size, err := b.Attachments.Stat(name); err == nil && size == 0 { // an empty table
			continue
		}
		if !slices.Contains(ctfdTables, table) {
			b.Notes.Add(message.New("table %s", table),
				"not imported; only challenges are, and never accounts, tokens or results")
			continue
		}
		var err error
		if tables[table], err = b.ctfdTable(name); err != nil {
			return err
		}
	}

	// Confining the source keeps a crafted location or link from attaching a table.
	b.Attachments.Source, _ = fs.Sub(b.Attachments.Source, path.Join(root, "uploads")) // the path is valid
	b.Attachments.Dir = "."
	b.ctfdConfig(tables["config"])
	b.ctfdChallenges(tables)

	// Report what was not read of the tables that refer to challenges. A row that a challenge has claimed has an item.
	for _, table := range ctfdTables[2:] {
		for _, row := range tables[table] {
			if row.Item.Text != "" {
				// Wrapping the row puts the table's name in front of each field that is reported.
				wrapped := &decode.Node{Name: table, Read: true, Children: row.Children}
				b.Notes.Unread(&decode.Node{Children: []*decode.Node{wrapped}}, row.Item)
			} else if location := row.Str("location"); b.Attachments.Attached[location] == "" {
				b.Notes.Add(decode.Named(cmp.Or(location[strings.LastIndex(location, "/")+1:],
					table+" "+row.Str("id"))),
					"not imported, because it belongs to no challenge")
			}
		}
	}
	return nil
}

func (b ctfdReader) ctfdTable(name string) ([]*decode.Node, error) {
	data, err := b.ReadFile(name)
	if err != nil {
		return nil, err
	}
	table, err := b.Budget.DecodeJSON(string(data))
	if err != nil {
		return nil, fsm.Errorf(fsm.KindOf(err), "%s: %v", name, err)
	}
	return table.Get("results").Values(), nil
}

// ctfdConfig reads the name and the schedule. Other settings may be passwords, so only their keys are reported.
func (b ctfdReader) ctfdConfig(rows []*decode.Node) {
	config := &decode.Node{Item: decode.Named("settings")}
	for _, row := range rows {
		config.Children = append(config.Children, &decode.Node{Name: row.Str("key"), Text: row.Raw("value")})
	}
	config.Ignore("ctf_version", "setup", "version_latest", "next_update_check", "dynamic_challenges_alembic_version")

	b.Doc.Title = config.Str("ctf_name")
	b.Doc.Description = b.LinkFiles(decode.WholeSource, "", b.uploadLinks(config.Raw("ctf_description")))

	// A time is marked as read only if it is used, so that a malformed one is reported.
	at := func(key string) fsm.Time {
		seconds, err := strconv.ParseUint(config.Peek(key).Str(), 10, 33)
		if err != nil || seconds == 0 {
			return 0
		}
		config.Get(key)
		b.Notes.Add(decode.Named("settings"),
			"the schedule was imported; to run the event again, change starts_at, ends_at and freeze_at")
		return fsm.TimeOf(time.Unix(int64(seconds), 0))
	}
	b.Doc.StartsAt = at("start")
	b.Doc.EndsAt = at("end")
	b.Doc.FreezeAt = at("freeze")

	b.Notes.Unread(config, decode.WholeSource)
}

func (b ctfdReader) ctfdChallenges(tables map[string][]*decode.Node) {
	// rows returns a function that finds the rows of a table by a column, and attributes them to a clue.
	rows := func(table, column string) func(*build.Clue, string) []*decode.Node {
		index := map[string][]*decode.Node{}
		for _, row := range tables[table] {
			index[row.Str(column)] = append(index[row.Str(column)], row)
		}
		delete(index, "")
		return func(c *build.Clue, id string) []*decode.Node {
			found := index[id]
			delete(index, id) // a repeated id must not multiply the work
			for _, row := range found {
				row.Item = c.Item
				row.Ignore("id")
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
		c := b.NewClue(n, "", n.Str("name"), message.New("challenge %s", n.Str("id")))
		c.Key = n.Str("id")
		challenge(b.Builder, c, n, cmp.Or(dynamic(c, c.Key)...))
		c.Prompt = b.uploadLinks(c.Prompt)
		for _, row := range flags(c, c.Key) {
			addFlag(b.Builder, c, row)
		}

		hintRows := hints(c, c.Key)
		for _, row := range hintRows {
			row.Ignore("type")
			decodeColumn(b.Builder, row, "requirements")
		}
		challengeHints(c, hintRows, "id")
		for i := range c.Hints {
			c.Hints[i].Text = b.uploadLinks(c.Hints[i].Text)
		}

		for _, row := range tags(c, c.Key) {
			c.Tags = append(c.Tags, decode.OneLine(row.Str("value")))
		}
		for _, row := range files(c, c.Key) {
			row.Ignore("type", "sha1sum")
			b.AddDownload(c, row.Str("location"))
		}
		for _, row := range solutions(c, c.Key) {
			if row.Str("state") == "hidden" { // its content is reported as left out
				continue
			}
			c.Solution = build.Paragraphs(c.Solution, b.LinkFiles(c.Item, c.ID, b.uploadLinks(row.Raw("content"))))
		}

		decodeColumn(b.Builder, n, "requirements")
		c.Requires = prerequisites(n.Get("requirements"))
		addChallenge(b.Builder, c)
		b.Notes.Unread(n, decode.WholeSource)
	}
}

// inDisplayOrder sorts challenges by their position, if they have one, and keeps the order of the others.
func inDisplayOrder(challenges []*decode.Node) []*decode.Node {
	positions := map[*decode.Node]uint64{}
	for _, n := range challenges {
		position, _ := strconv.ParseUint(n.Str("position"), 10, 32)
		positions[n] = position - 1 // 0 means no position, and wraps around to the end
	}
	slices.SortStableFunc(challenges, func(x, y *decode.Node) int { return cmp.Compare(positions[x], positions[y]) })
	return challenges
}

// decodeColumn decodes a JSON list or object that is a string, as in an export from MariaDB. It reports whether it did.
func decodeColumn(b *build.Builder, row *decode.Node, column string) bool {
	n := row.Peek(column)
	decoded, err := b.Budget.DecodeJSON(n.Str())
	if err != nil || (!decoded.List && len(decoded.Children) == 0 && decoded.Text != "") {
		return false
	}
	decoded.Name = n.Name
	*n = *decoded
	return true
}

// uploadLink matches a link or an image that refers to an upload, with the token that CTFd appends.
var uploadLink = lazyregexp.New(`(\]\(<?|src=["'])(https?://[^/\s]+)?/files/(\w+/[^\s"'()<>?]+)(?:\?token=[^\s"'()<>]*)?`)

// uploadLinks makes links to uploads relative. It keeps those to other servers.
func (b ctfdReader) uploadLinks(markdown string) string {
	return uploadLink.ReplaceAllStringFunc(markdown, func(link string) string {
		m := uploadLink.FindStringSubmatch(link)
		if _, err := b.Attachments.Stat(m[3]); err != nil && m[2] != "" {
			return m[1] + m[2] + "/files/" + m[3]
		}
		return m[1] + m[3]
	})
}
