package build

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// The values of rest.ImportRow.Review that Clue.Review does not have.
const (
	reviewNoKey        = "no_key"        // a choice has no right option
	reviewBadOptions   = "bad_options"   // a choice has one option, or a right and a wrong one that are equal
	reviewSeveralParts = "several_parts" // the task asks for several things
)

// storedReviews has what the clue of such a row says instead. A hunt file has fewer words for a review than an
// import's rows, and a node rejects a word that it does not know.
var storedReviews = map[string]string{
	reviewNoKey:        document.ReviewNoAnswer,
	reviewBadOptions:   document.ReviewUnclear,
	reviewSeveralParts: document.ReviewGuessedAnswer,
}

// explainReview returns a sentence for the organizer about a value of rest.ImportRow.Review.
func explainReview(reason string) message.Message {
	switch reason {
	case reviewNoKey:
		return message.New("Choose the right option. Until then, nobody can answer this question.")
	case reviewBadOptions:
		return message.New("A choice needs at least two options, and they must differ.")
	case reviewSeveralParts:
		return message.New("The task asks for several things, but one listed answer earns all of its points, and " +
			"nothing else earns any. Split the question, or judge its answers yourself.")
	}
	return document.ExplainReview(reason)
}

// doubt gives the clue a reason for a review if the condition holds, unless it has one.
func (c *Clue) doubt(condition bool, reason string) {
	if condition {
		c.Review = cmp.Or(c.Review, reason)
	}
}

// lacksKey reports whether the row is a choice that no team could answer. Confirming the row does not change that.
func (c *Clue) lacksKey() bool { return c.lacksAnswer && len(c.row.Options) > 0 }

// answerBetweenQuestions matches two questions that were read as one, as in "Sky? (blue) Sea?"
var answerBetweenQuestions = lazyregexp.New(`\?\s*(?:\([^()?]+\)|[^\s?]+(?: [^\s?]+)?\.\s)[^?]+\?`)

// notation matches an answer that is not meant to be typed as it stands: a tolerance, alternatives, a
// remark in brackets, or the letter of an option that is missing.
var notation = lazyregexp.New(`\+/?-|±|\pL{3} ?/ ?\pL{3}| (?:or|oder|ou) |(?:^|\s)[(\[].*[)\]]|^[a-dA-D]\)`)

// missingValue matches what stands in the place of a value: an error of a spreadsheet in any language, such as #REF! or
// #¡VALOR!, or a reminder to fill it in.
var missingValue = lazyregexp.New(`^(?:#[¡¿]?\p{Lu}[\p{Lu}/0_ .]+[!?]|#(?:N/[ABD]|NV|Н/Д|GETTING_DATA|#{3,})|` +
	`(?:Err|Fehler): ?\d{3}|[(\[]?(?:(?i:tb[acd]|t\.b\.[acd]|fixme)|TODO|\?{2,})\.?[)\]]?)$`)

// leftoverOptions matches an option that has swallowed the next one, or was cut within a bracket.
var leftoverOptions = lazyregexp.New(`\s[a-hA-H]\)\s|[(\[][^)\]]+$`)

// severalThings matches an answer that names several things by itself, or is a statement such as "x = 2".
var severalThings = lazyregexp.New(`(?i)[,&+=]| (?:and|und|y|et) |と`)

// statementSigns matches a line that has a formula or code.
var statementSigns = lazyregexp.New(`(?m)^.*(?:[=<>].*|&#?\w\w+|\+\+)$`)

// offersAlternatives matches a task that names its answer on purpose, as in "Which is larger, Mars or Earth?"
var offersAlternatives = lazyregexp.New(`(?i)\s(or|oder|o|ou|أم|أو)\s|どちら|どっち`)

const (
	// minShownAnswer is the number of bytes below which an answer, such as "8" or "no", is in a task by coincidence.
	minShownAnswer = 3
	// MaxPhraseWords is the length above which an explanation can be worded in many ways.
	MaxPhraseWords = 3
	// maxTypedWords is the length above which no team will type an answer word for word.
	maxTypedWords = 12
	// maxSearchedTask is the number of characters of a task in which its answer is searched for.
	maxSearchedTask = 2000
)

// countAsked returns the number of things that a task asks for, or 0. isSelection means that players choose them.
func countAsked(task string) (n int, isSelection bool) {
	// The pattern is slow, and few tasks have a number from 2 to 9.
	hasCount := func(word string) bool { return countOf[word] > 0 }
	if !slices.ContainsFunc(decode.Words(task), hasCount) && !strings.Contains(task, "つ") {
		return 0, false
	}
	m := asksForSeveral.FindStringSubmatch(task)
	if m == nil {
		return 0, false
	}
	return countOf[strings.Join(decode.Words(m[2]+m[3]), "")], m[1] != ""
}

// answersNeeded returns how many of its typed answers a task plainly asks for, or 0 if each may be a whole answer.
func answersNeeded(task string, answers []string) int {
	if len(answers) < 2 || slices.ContainsFunc(answers, severalThings.MatchString) {
		return 0
	}

	task = decode.Truncate(task, maxSearchedTask)
	n, _ := countAsked(task)
	if m := asksForAll.FindStringSubmatch(task); n == 0 && m != nil && m[1] != "" {
		return len(answers)
	}
	if n == 0 || n > len(answers) || countsNoThings.MatchString(task) {
		return 0
	}

	// "Curry" and "Stephen Curry" are two names for one thing.
	for _, text := range answers[:min(len(answers), rules.MaxParts)] {
		if slices.ContainsFunc(answers, func(other string) bool { return strings.HasSuffix(other, " "+text) }) {
			return 0
		}
	}
	return n
}

// needsTooLittle reports whether less solves the clue than its task asks for, as "red" would for "Name two colors".
func (c *Clue) needsTooLittle() bool {
	isTyped, right := c.HasKind(answer.Text), len(c.source.right)
	hasAlternatives := len(c.Answers) > 1 && (isTyped || right > 1)
	if c.Require != 0 || (!isTyped && right == 0) {
		return false
	}

	n, isSelection := countAsked(c.source.task)
	if n == 0 {
		return hasAlternatives && asksForAll.MatchString(c.source.task)
	}
	return hasAlternatives || (isSelection && isTyped) || (right > 1 && right != n)
}

func (c *Clue) isAnsweredByLetter() bool {
	return len(c.source.answers) == 1 && OnlyLetters.MatchString(c.source.answers[0])
}

func exceedsASCII(text string) bool { return utf8.RuneCountInString(text) < len(text) }

// suspicion returns a reason to review a clue whose texts were read as they are written, or "".
func (c *Clue) suspicion(h habits) string {
	task, answers := c.source.task, c.source.answers
	if c.source.mayHaveFraction && h.hasFewPoints { // among 1 and 2 points, "1.500" is hardly 1500
		return document.ReviewUnclear
	}
	texts := slices.Concat([]string{c.Title, task}, answers, c.source.options)
	isGarbled := h.isGarbled && slices.ContainsFunc(texts, exceedsASCII)
	if isGarbled || slices.ContainsFunc(texts, missingValue.MatchString) {
		return document.ReviewUnclear
	}
	if task == "" && c.row == nil { // a flag may be anything, and may hide in its task
		return ""
	}

	// Semicolons within "x = 1; y = 2" or a line of code divide no alternatives.
	isStatements := len(statementSigns.FindAllString(strings.Join(answers, "\n"), 2)) > 1
	switch {
	case labelInTask.MatchString(task), answerBetweenQuestions.MatchString(task):
		return document.ReviewAnswerShown
	case c.row != nil && lostPicture.MatchString(task):
		return document.ReviewUnclear
	case slices.ContainsFunc(c.source.options, leftoverOptions.MatchString):
		return document.ReviewUnclear
	case c.needsTooLittle():
		return reviewSeveralParts
	case isStatements, h.lacksOptions && c.isAnsweredByLetter():
		return document.ReviewGuessedAnswer
	}

	taskWords := " " + strings.Join(decode.Words(task), " ") + " "
	for _, a := range c.Answers {
		own := strings.Join(decode.Words(decode.Truncate(a.Value, maxPosition)), " ")
		isShown := len(own) >= minShownAnswer && strings.Contains(taskWords, " "+own+" ")
		switch {
		case a.Kind != answer.Text:
		case Link.MatchString(a.Value), lostPicture.MatchString(a.Value), strings.Count(a.Value, " ") >= maxTypedWords:
			return document.ReviewGuessedAnswer
		case notation.MatchString(a.Value):
			return document.ReviewGuessedAnswer
		case isShown && !offersAlternatives.MatchString(task):
			return document.ReviewAnswerShown
		}
	}
	return ""
}
