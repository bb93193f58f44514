package ctf

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// challenge converts the fields that ctfcli's files share with the rows of CTFd's table of
// challenges. dynamic, which may be nil, overrides the fields of the value.
func challenge(b *build.Builder, c *build.Clue, n, dynamic *decode.Node) {
	b.Doc.Normalize = answer.Trim // CTFd strips a guess, and then compares it exactly
	b.Doc.KeepMetadata()          // a flag may be hidden in it
	c.Round = b.Round(n.Str("category"))
	c.Prompt = build.Paragraphs(n.Raw("description"), connectionInfo(n.Str("connection_info")), n.Str("attribution"))
	c.Attempts.Limit.Value = int(c.Integer("attempts", cmp.Or(n.Str("attempts"), n.Str("max_attempts"))))
	setValue(c, n, dynamic)
	c.Origin.Columns = []string{"attempts.limit", "files", "hints", "require", "scoring", "tags", "unlock"}

	switch logic := n.Str("logic"); logic {
	case "", "any":
	case "all":
		c.Require = document.RequireAll
	default:
		c.Lost("the logic %s is not supported, so any one flag solves it", decode.Quote(logic))
	}

	state := strings.ToLower(n.Str("state"))
	c.Origin.Hidden = c.Origin.Hidden || (state != "" && state != "visible")
	state = cmp.Or(state, "hidden")
	if c.Origin.Hidden && b.Options.ForMerge {
		c.Note("is %s in the source, so it is imported only if the hunt has it already", decode.Truncate(state, 20))
	} else if c.Origin.Hidden {
		c.Review = document.ReviewHidden
		c.Note("%s", document.ExplainReview(c.Review))
	}

	if at := parseTime(c, "scheduled_at", n.Str("scheduled_at")); at != 0 {
		c.Unlock = document.Condition{Op: rules.AtTime, At: at}
	}
}

func connectionInfo(s string) string {
	switch {
	case s == "":
		return ""
	case build.IsWebAddress(s) && !strings.ContainsAny(s, " \n<>"):
		return "<" + s + ">"
	}
	return "    " + strings.ReplaceAll(s, "\n", "\n    ")
}

// parseTime parses ISO 8601. A time without a zone is in UTC, as in CTFd's database.
func parseTime(c *build.Clue, field, s string) fsm.Time {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00"} {
		if t, err := time.Parse(layout, strings.Replace(s, " ", "T", 1)); err == nil {
			return fsm.TimeOf(t)
		}
	}
	if s != "" {
		c.Lost("%s was left out, because %s is not a time", field, decode.Quote(s))
	}
	return 0
}

// setValue sets the points and the curve. Since CTFd 3.8.1, the columns of a dynamic challenge have a
// prefix, and a standard challenge is dynamic if it has a function.
func setValue(c *build.Clue, n, dynamic *decode.Node) {
	field := func(name string) string {
		return cmp.Or(dynamic.Str("dynamic_"+name), dynamic.Str(name), n.Str(name))
	}
	kind := cmp.Or(n.Str("type"), "standard")
	function := cmp.Or(dynamic.Str("dynamic_function"), dynamic.Str("function"), n.Str("function"))
	if kind != "standard" && kind != "dynamic" {
		c.Note("the challenge type %s was imported as a clue with flags; what its plug-in adds is missing",
			decode.Quote(kind))
	}
	if kind == "dynamic" && function == "static" && dynamic != nil { // the default of the other table's column
		function = ""
	}

	if function == "static" || (kind == "standard" && function == "") || field("decay") == "" {
		c.Points = c.Integer("value", c.Stated("points", cmp.Or(n.Str("value"), field("initial"))))
		if kind == "dynamic" {
			c.Note("is dynamic but has no decay, so its points are fixed")
		}
		return
	}

	// In an export, value is what the challenge was worth after its last solve.
	c.Points = c.Integer("initial", cmp.Or(field("initial"), n.Str("value")))
	scoring := &document.Scoring{
		Minimum: c.Integer("minimum", field("minimum")),
		Decay:   c.Integer("decay", field("decay")),
	}
	switch function {
	case "", "logarithmic":
		scoring.Decay = max(scoring.Decay, 1)
	case "linear":
		scoring.Linear = true
	default:
		c.Lost("the decay function %s is unknown, so its points are fixed; scoring.values can list any curve",
			decode.Quote(function))
		return
	}

	// A value that can never fall needs no curve.
	if scoring.Decay != 0 && scoring.Minimum != c.Points {
		c.Scoring = scoring
	}
}

// addFlag adds a flag, which is a string or has a type, content and data.
func addFlag(b *build.Builder, c *build.Clue, n *decode.Node) {
	a := answer.Answer{Value: cmp.Or(n.Text, n.Raw("content")), Normalize: answer.Trim}
	ignoreCase := n.Str("data") == "case_insensitive"
	if data := n.Str("data"); !ignoreCase && data != "" && data != "case_sensitive" {
		c.Lost("a flag is case-sensitive, because its data is %s and not \"case_insensitive\"", decode.Quote(data))
	}

	switch kind := n.Str("type"); kind {
	case "", "static":
		if ignoreCase {
			a.Normalize = answer.Case
		}
	case "regex":
		a = answer.Answer{Kind: answer.Regex, Value: a.Value, IgnoreCase: ignoreCase}
		if !translateRegex(b, c, &a) {
			return
		}
	default:
		c.Lost("a flag of the type %s was left out", decode.Quote(kind))
		return
	}
	c.Answers = append(c.Answers, a)
}

// challengeHints adds hints, each of which is a string or has content, a cost and a title. Their requirements are
// values of the field keyField.
func challengeHints(c *build.Clue, hints []*decode.Node, keyField string) {
	byKey := map[string]int{} // the index in c.Hints
	var requirements [][]string
	for _, n := range hints {
		text := cmp.Or(n.Text, n.Raw("content"))
		if title := n.Str("title"); title != "" {
			text = build.Paragraphs("**"+build.Escape(decode.OneLine(title))+"**", text)
		}
		key := n.Str(keyField)
		if c.AddHint(key, text, c.HintCost(n.Str("cost"))) {
			byKey[key] = len(requirements)
			requirements = append(requirements, prerequisites(n.Get("requirements")))
		}
	}

	// A hint may require a later one, so requirements are resolved once all hints are known.
	required := make([][]int, min(len(requirements), rules.MaxHints))
	for i := range required {
		for _, key := range requirements[i] {
			if j, ok := byKey[key]; ok && j != i && j < len(required) {
				required[i] = append(required[i], j)
			} else {
				c.Note("a hint's requirement %s was left out, because no other hint has that %s", decode.Quote(key),
					keyField)
			}
		}
	}
	requireHints(c, required)
}

// requireHints sets what each hint requires, given the indexes of all that it should. A hint can require only one
// other, so that is the one with the most requirements of its own, which usually include the rest.
func requireHints(c *build.Clue, required [][]int) {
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
			c.Note("a hint requires several others, and now needs only the last of them")
		}
	}
}

// prerequisites reads a list, or a map that has one.
func prerequisites(n *decode.Node) (keys []string) {
	if n != nil && !n.List && len(n.Children) > 0 {
		if n.Peek("anonymize").Str() == "false" {
			n.Ignore("anonymize")
		}
		n = n.Get("prerequisites")
	}
	for _, v := range n.Values() {
		if v.Str() != "" {
			keys = append(keys, v.Str())
		}
	}
	return keys
}

// localImage matches an HTML image with a path, which a hunt can have only in Markdown's syntax.
var localImage = lazyregexp.New(`(?i)<img\s[^<>]*?\bsrc=["']([^"':<>]+)["'][^<>]*>`)

// addChallenge attaches the files that a challenge's texts link to, and adds it.
func addChallenge(b *build.Builder, c *build.Clue) {
	c.Prompt = localImage.ReplaceAllStringFunc(c.Prompt, func(tag string) string {
		return "\n\n!" + build.MarkdownLink("", localImage.FindStringSubmatch(tag)[1]) + "\n\n"
	})
	if c.Solution != "" {
		c.Note("its solution will be shown to teams once the hunt is closed")
	}
	b.LinkClue(c)
	b.Add(c)
}
