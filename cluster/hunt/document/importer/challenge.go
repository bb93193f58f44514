package importer

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// challenge converts the fields that ctfcli's files share with the rows of CTFd's table of
// challenges. dynamic, which may be nil, overrides the fields of the value.
func (b *builder) challenge(c *clue, n, dynamic *node) {
	b.doc.Normalize = answer.Trim // CTFd strips a guess, and then compares it exactly
	c.Round = b.round(n.str("category"))
	c.Prompt = paragraphs(n.raw("description"), connectionInfo(n.str("connection_info")), n.str("attribution"))
	c.Attempts.Limit.Value = int(c.integer("attempts", cmp.Or(n.str("attempts"), n.str("max_attempts"))))
	c.setValue(n, dynamic)
	c.origin.Columns = []string{"attempts.limit", "files", "hints", "require", "scoring", "tags", "unlock"}

	switch logic := n.str("logic"); logic {
	case "", "any":
	case "all":
		c.Require = document.RequireAll
	default:
		c.note("the logic %s is not supported, so any one flag solves it", quote(logic))
	}

	state := n.str("state")
	c.origin.Hidden = state != "" && state != "visible"
	if c.origin.Hidden && b.options.ForMerge {
		c.note("is %s in the source, so it is imported only if the hunt has it already", truncate(state, 20))
	} else if c.origin.Hidden {
		b.doc.State = "draft"
		c.note("is %s in the source, but teams will see it; the hunt is a draft so that you can remove it first",
			truncate(state, 20))
	}

	if at := c.time("scheduled_at", n.str("scheduled_at")); at != 0 {
		c.Unlock = document.Condition{Op: rules.AtTime, At: at}
	}
}

func connectionInfo(s string) string {
	switch {
	case s == "":
		return ""
	case isWebAddress(s) && !strings.ContainsAny(s, " \n<>"):
		return "<" + s + ">"
	}
	return "    " + strings.ReplaceAll(s, "\n", "\n    ")
}

// time parses ISO 8601. A time without a zone is in UTC, as in CTFd's database.
func (c *clue) time(field, s string) fsm.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00"} {
		if t, err := time.Parse(layout, strings.Replace(s, " ", "T", 1)); err == nil {
			return fsm.TimeOf(t)
		}
	}
	if s != "" {
		c.note("%s was left out, because %s is not a time", field, quote(s))
	}
	return 0
}

// setValue sets the points and the curve. Since CTFd 3.8.1, the columns of a dynamic challenge have a
// prefix, and a standard challenge is dynamic if it has a function.
func (c *clue) setValue(n, dynamic *node) {
	field := func(name string) string {
		return cmp.Or(dynamic.str("dynamic_"+name), dynamic.str(name), n.str(name))
	}
	kind := cmp.Or(n.str("type"), "standard")
	function := cmp.Or(dynamic.str("dynamic_function"), dynamic.str("function"), n.str("function"))
	if kind != "standard" && kind != "dynamic" {
		c.note("the challenge type %s was imported as a clue with flags; what its plug-in adds is missing", quote(kind))
	}
	if kind == "dynamic" && function == "static" && dynamic != nil { // the default of the other table's column
		function = ""
	}

	if function == "static" || (kind == "standard" && function == "") || field("decay") == "" {
		c.Points = c.integer("value", c.stated("points", cmp.Or(n.str("value"), field("initial"))))
		if kind == "dynamic" {
			c.note("is dynamic but has no decay, so its points are fixed")
		}
		return
	}

	// In an export, value is what the challenge was worth after its last solve.
	c.Points = c.integer("initial", cmp.Or(field("initial"), n.str("value")))
	scoring := &document.Scoring{
		Minimum: c.integer("minimum", field("minimum")),
		Decay:   c.integer("decay", field("decay")),
	}
	switch function {
	case "", "logarithmic":
		scoring.Decay = max(scoring.Decay, 1)
	case "linear":
		scoring.Linear = true
	default:
		c.note("the decay function %s is unknown, so its points are fixed; scoring.values can list any curve",
			quote(function))
		return
	}

	// A value that can never fall needs no curve.
	if scoring.Decay != 0 && scoring.Minimum != c.Points {
		c.Scoring = scoring
	}
}

// addFlag adds a flag, which is a string or has a type, content and data.
func (b *builder) addFlag(c *clue, n *node) {
	a := answer.Answer{Value: cmp.Or(n.text, n.raw("content")), Normalize: answer.Trim}
	ignoreCase := n.str("data") == "case_insensitive"
	if data := n.str("data"); !ignoreCase && data != "" && data != "case_sensitive" {
		c.note("a flag is case-sensitive, because its data is %s and not \"case_insensitive\"", quote(data))
	}

	switch kind := n.str("type"); kind {
	case "", "static":
		if ignoreCase {
			a.Normalize = answer.Case
		}
	case "regex":
		a = answer.Answer{Kind: answer.Regex, Value: a.Value, IgnoreCase: ignoreCase}
		if !b.translateRegex(c, &a) {
			return
		}
	default:
		c.note("a flag of the type %s was left out", quote(kind))
		return
	}
	c.Answers = append(c.Answers, a)
}

// challengeHints adds hints, each of which is a string or has content, a cost and a title. Their requirements are
// values of the field keyField.
func (c *clue) challengeHints(hints []*node, keyField string) {
	byKey := map[string]int{} // the index in c.Hints
	var requirements [][]string
	for _, n := range hints {
		text := cmp.Or(n.text, n.raw("content"))
		if title := n.str("title"); title != "" {
			text = paragraphs("**"+escape(oneLine(title))+"**", text)
		}
		key := n.str(keyField)
		if c.addHint(key, text, c.hintCost(n.str("cost"))) {
			byKey[key] = len(requirements)
			requirements = append(requirements, prerequisites(n.get("requirements")))
		}
	}

	// A hint may require a later one, so requirements are resolved once all hints are known.
	required := make([][]int, min(len(requirements), rules.MaxHints))
	for i := range required {
		for _, key := range requirements[i] {
			if j, ok := byKey[key]; ok && j != i && j < len(required) {
				required[i] = append(required[i], j)
			} else {
				c.note("a hint's requirement %s was left out, because no other hint has that %s", quote(key), keyField)
			}
		}
	}
	c.requireHints(required)
}

// requireHints sets what each hint requires, given the indexes of all that it should. A hint can require only one
// other, so that is the one with the most requirements of its own, which usually include the rest.
func (c *clue) requireHints(required [][]int) {
	direct := map[int]int{}
	for i, all := range required {
		if len(all) > 0 {
			direct[i] = slices.MaxFunc(all, func(j, k int) int {
				return cmp.Or(len(required[j])-len(required[k]), j-k)
			})
			c.Hints[i].Requires = c.Hints[direct[i]].ID
		}
	}

	// Report each hint whose chain of single requirements misses one of those that it should have.
	for i, all := range required {
		implied := map[int]bool{}
		for j, ok := direct[i]; ok && !implied[j]; j, ok = direct[j] {
			implied[j] = true
		}
		if slices.ContainsFunc(all, func(j int) bool { return !implied[j] }) {
			c.note("a hint requires several others, and now needs only the last of them")
		}
	}
}

// prerequisites reads a list, or a map that has one.
func prerequisites(n *node) (keys []string) {
	if n != nil && !n.list && len(n.children) > 0 {
		if n.peek("anonymize").str() == "false" {
			n.ignore("anonymize")
		}
		n = n.get("prerequisites")
	}
	for _, v := range n.values() {
		if v.str() != "" {
			keys = append(keys, v.str())
		}
	}
	return keys
}

// localImage matches an HTML image with a path, which a hunt can have only in Markdown's syntax.
var localImage = regexp.MustCompile(`(?i)<img\s[^<>]*?\bsrc=["']([^"':<>]+)["'][^<>]*>`)

// addChallenge attaches the files that a challenge's texts link to, and adds it.
func (b *builder) addChallenge(c *clue) {
	c.Prompt = localImage.ReplaceAllStringFunc(c.Prompt, func(tag string) string {
		return "\n\n!" + markdownLink("", localImage.FindStringSubmatch(tag)[1]) + "\n\n"
	})
	if c.Solution != "" {
		c.note("its solution will be shown to teams once the hunt is closed")
	}
	b.linkClue(c)
	b.add(c)
}
