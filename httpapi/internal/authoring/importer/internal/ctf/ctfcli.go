package ctf

import (
	"cmp"
	"path"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

var (
	challengeName  = lazyregexp.New(`(?m)^name *:`)
	challengeField = lazyregexp.New(`(?m)^(category|flags|value) *:`)
)

// LooksLikeChallenge reports whether a text has the fields of a challenge.yml.
func LooksLikeChallenge(text string) bool {
	return challengeName.MatchString(text) && challengeField.MatchString(text)
}

// ConvertCtfcli converts challenge.yml files (github.com/CTFd/ctfcli, spec/challenge-example.yml). A file
// that cannot be read is reported, and does not stop the others.
func ConvertCtfcli(b *build.Builder, names []string) error {
	for _, name := range names {
		data, err := b.ReadFile(name)
		if err == nil {
			b.Attachments.Dir = path.Dir(name)
			err = ChallengeFile(b, b.DecodeText(data), name)
		}
		if fsm.KindOf(err) == fsm.TooLarge || b.Ctx.Err() != nil {
			return err
		} else if err != nil {
			b.Notes.Add(decode.Named(name), "not imported: %v", err)
		}
	}
	return nil
}

// ChallengeFile converts the text of one challenge.yml.
func ChallengeFile(b *build.Builder, text, name string) error {
	n, err := b.Budget.DecodeYAML(b.Ctx, text)
	if err != nil {
		return err
	}
	if n.Peek("apiVersion") != nil { // kCTF uses the same file name
		return decode.Invalid("the file is a Kubernetes resource, which deploys a challenge's server")
	}
	if n.Str("name") == "" {
		return decode.Invalid("the challenge has no name")
	}

	n.Ignore("version")
	addWholeChallenge(b, b.NewClue(n, "", n.Str("name"), decode.Named(name)), n, n.Get("extra"))
	return nil
}

// addWholeChallenge adds a challenge whose flags, hints and other lists are its own fields, and not in further tables.
func addWholeChallenge(b *build.Builder, c *build.Clue, n, dynamic *decode.Node) {
	challenge(b, c, n, dynamic)
	for _, flag := range n.Get("flags").Values() {
		addFlag(b, c, flag)
	}
	challengeHints(c, n.Get("hints").Values(), "key")
	for _, tag := range n.Get("tags").Values() {
		if text := decode.OneLine(cmp.Or(tag.Text, tag.Raw("value"))); text != "" {
			c.Tags = append(c.Tags, text)
		}
	}
	for _, file := range n.Get("files").Values() {
		if file.Str() != "" {
			b.AddDownload(c, fromAncestor(b, file.Str()))
		}
	}
	c.Requires = prerequisites(n.Get("requirements"))
	if n.Str("solution", "state") != "hidden" {
		solutionFile(b, c, cmp.Or(n.Str("solution"), n.Str("solution", "path")))
	}

	addChallenge(b, c)
	b.Notes.Unread(n, decode.WholeSource)
}

// fromAncestor corrects a path that is relative to a directory above the challenge, as other
// deployment tools expect.
func fromAncestor(b *build.Builder, file string) string {
	levels := strings.Count(b.Attachments.Dir, "/") + 1
	for up := ""; !path.IsAbs(file) && strings.Count(up, "/") <= levels; up += "../" {
		if _, err := b.Attachments.Stat(b.Attachments.Resolve(up + file)); err == nil {
			return up + file
		}
	}
	return file
}

// solutionFile reads a write-up, whose links are relative to its own directory.
func solutionFile(b *build.Builder, c *build.Clue, file string) {
	if file == "" {
		return
	}
	name := b.Attachments.Resolve(file)
	if ext := strings.ToLower(path.Ext(name)); ext != ".md" && ext != ".markdown" && ext != ".txt" {
		c.Note("the solution was left out, because it is not the path of a Markdown or text file")
	} else if data, err := b.ReadFile(name); err != nil {
		c.Note("the solution was left out: %v", err)
	} else if err := secrets.CheckFile(b.Attachments.Source, name); err != nil {
		c.Note("the solution %v", err)
	} else {
		dir := b.Attachments.Dir
		b.Attachments.Dir = path.Dir(name)
		c.Solution = b.LinkFiles(c.Item, c.ID, b.DecodeText(data))
		b.Attachments.Dir = dir
	}
}
