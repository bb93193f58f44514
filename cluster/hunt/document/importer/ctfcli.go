package importer

import (
	"cmp"
	"path"
	"regexp"
	"strings"

	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
)

func isChallengeFile(name string) bool {
	return path.Base(name) == "challenge.yml" || path.Base(name) == "challenge.yaml"
}

var (
	challengeName  = regexp.MustCompile(`(?m)^name *:`)
	challengeField = regexp.MustCompile(`(?m)^(category|flags|value) *:`)
)

func looksLikeChallenge(text string) bool {
	return challengeName.MatchString(text) && challengeField.MatchString(text)
}

// convertCtfcli converts challenge.yml files (github.com/CTFd/ctfcli, spec/challenge-example.yml). A file
// that cannot be read is reported, and does not stop the others.
func (b *builder) convertCtfcli(names []string) error {
	for _, name := range names {
		data, err := b.readFile(name)
		if err == nil {
			b.attachments.dir = path.Dir(name)
			err = b.challengeFile(b.decodeText(data), name)
		}
		if fsm.KindOf(err) == fsm.TooLarge || b.ctx.Err() != nil {
			return err
		} else if err != nil {
			b.notes.add(named(name), "not imported: %v", err)
		}
	}
	return nil
}

func (b *builder) challengeFile(text, name string) error {
	n, err := b.budget.decodeYAML(b.ctx, text)
	if err != nil {
		return err
	}
	if n.peek("apiVersion") != nil { // kCTF uses the same file name
		return invalid("the file is a Kubernetes resource, which deploys a challenge's server")
	}
	if n.str("name") == "" {
		return invalid("the challenge has no name")
	}

	n.ignore("version")
	c := b.newClue(n, "", n.str("name"), named(name))
	b.challenge(c, n, n.get("extra"))
	for _, flag := range n.get("flags").values() {
		b.addFlag(c, flag)
	}
	c.challengeHints(n.get("hints").values(), "key")
	for _, tag := range n.get("tags").values() {
		if text := oneLine(cmp.Or(tag.text, tag.raw("value"))); text != "" {
			c.Tags = append(c.Tags, text)
		}
	}
	for _, file := range n.get("files").values() {
		if file.str() != "" {
			b.addDownload(c, b.fromAncestor(file.str()))
		}
	}
	c.requires = prerequisites(n.get("requirements"))
	b.solutionFile(c, cmp.Or(n.str("solution"), n.str("solution", "path")))

	b.addChallenge(c)
	b.notes.unread(n, wholeSource)
	return nil
}

// fromAncestor corrects a path that is relative to a directory above the challenge, as other
// deployment tools expect.
func (b *builder) fromAncestor(file string) string {
	levels := strings.Count(b.attachments.dir, "/") + 1
	for up := ""; !path.IsAbs(file) && strings.Count(up, "/") <= levels; up += "../" {
		if _, err := b.attachments.stat(b.attachments.resolve(up + file)); err == nil {
			return up + file
		}
	}
	return file
}

// solutionFile reads a write-up, whose links are relative to its own directory.
func (b *builder) solutionFile(c *clue, file string) {
	if file == "" {
		return
	}
	name := b.attachments.resolve(file)
	if ext := strings.ToLower(path.Ext(name)); ext != ".md" && ext != ".markdown" && ext != ".txt" {
		c.note("the solution was left out, because it is not the path of a Markdown or text file")
	} else if data, err := b.readFile(name); err != nil {
		c.note("the solution was left out: %v", err)
	} else if err := secrets.CheckFile(b.attachments.source, name); err != nil {
		c.note("the solution %v", err)
	} else {
		dir := b.attachments.dir
		b.attachments.dir = path.Dir(name)
		c.Solution = b.linkFiles(c.item, c.ID, b.decodeText(data))
		b.attachments.dir = dir
	}
}
