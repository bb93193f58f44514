package importer

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
)

// maxNameWords is the length of an answer that is recognized only by being short, such as "the old oak".
const maxNameWords = 3

// Each of these functions divides a line into a task and an answer. The answer is empty if the line has none.

var (
	// separator matches what can only stand between a task and its answer. A dash or a colon is as likely to be a part
	// of the task.
	separator  = regexp.MustCompile(`\t+|\s+(?:\||-+>|=+>)\s+|\s*[→⇒➔➡]\x{fe0f}?\s*|([?？؟])\s*(?:=|[–—-]+\s)\s*`)
	equalsSign = regexp.MustCompile(`^(.*\S)\s+=\s+([^=]+)$`)
	brackets   = pattern(`^(.*?)\s*(?:[(（]((?:[^()（）]|\([^()]*\))+)[)）]|`,
		`\[([^\[\]]+)\]|【([^【】]+)】)[.。]?$`)
	inBrackets        = regexp.MustCompile(`^[(（\[【][^()（）]+[)）\]】]\.?$`)
	afterQuestion     = regexp.MustCompile(`^(.*[?？؟](?:\s?[»”]|")?)[\s:;,.…]*(?:[–—-]\s+)?([^?？؟]+)$`)
	afterDash         = regexp.MustCompile(`^(.*\S)(?:\s+[–—-]+\s+|\s*(?:\.{4,}|…{2,})\s*|\s{3,}|—)(\S.*)$`)
	afterColon        = regexp.MustCompile(`^(.*\S)\s?(?::\s+|：)(\S.*)$`)
	beforeDash        = regexp.MustCompile(`^([^:：?]+?)(?:\s+[–—-]+\s+|\s?:\s+|：)(\S.*)$`)
	afterStatement    = regexp.MustCompile(`^(.*?[.!。])\s+(\S.*)$`)
	afterLastSentence = regexp.MustCompile(`^(.*[.!。…])\s+(\S.*)$`)
	beforeQuote       = regexp.MustCompile(`^([^"“„«]+?)[\s:–—-]*["“„«]\s*(.{20,})["”“»]$`)
)

func cutSeparator(line string) (task, answer string) {
	// In "2 + 2 = ? | 4", the equals sign belongs to the task.
	if m := separator.FindStringSubmatchIndex(line); m != nil {
		task, answer = line[:max(m[0], m[3])], line[m[1]:]
	} else if m := equalsSign.FindStringSubmatch(line); m != nil &&
		strings.Count(m[1], "(") <= strings.Count(m[1], ")") { // and so it does in "A dozen (3 x 4 = 12)"
		task, answer = m[1], m[2]
	}

	if !strings.ContainsFunc(answer, isLetterOrDigit) || endsWith(answer, questionMarks) {
		return line, ""
	}
	return strings.TrimSpace(task), answer
}

func hasSeparator(line string) bool {
	_, answer := cutSeparator(line)
	return answer != ""
}

func isLetterOrDigit(c rune) bool {
	return unicode.IsLetter(c) || unicode.IsNumber(c) || c == '○' || c == '×'
}

func cutBrackets(line string) (task, answer string) {
	if !strings.ContainsAny(line, ")）]】") { // which spares most lines a slow pattern
		return line, ""
	}

	m := brackets().FindStringSubmatch(line)
	if m == nil {
		return line, ""
	}
	answer = strings.TrimSpace(m[2] + m[3] + m[4])
	if remark().MatchString(answer) || !strings.ContainsFunc(answer, isLetterOrDigit) || isQuestion(answer) {
		return line, ""
	}
	return m[1], answer
}

// cutAfterQuestion takes no command for an answer, as in "Where am I? Come and find me!"
func cutAfterQuestion(line string) (task, answer string) {
	if !isQuestion(line) {
		return line, ""
	}

	task, answer = cutGroups(afterQuestion, line)
	isExclamation := endsWith(answer, "!") && wordCount(answer) > maxNameWords
	isCommand := isExclamation || direction().MatchString(answer)
	if isCommand || inBrackets.MatchString(answer) || endsWith(answer, clauseEnds) {
		return line, ""
	}
	return task, answer
}

// cutGroups returns the two groups of a pattern, if the second has a word.
func cutGroups(pattern *regexp.Regexp, line string) (task, answer string) {
	if m := pattern.FindStringSubmatch(line); m != nil && strings.ContainsFunc(m[2], isLetterOrDigit) {
		return m[1], m[2]
	}
	return line, ""
}

// cutShortEnd returns a function that takes the end of a line, if it is short.
func cutShortEnd(pattern *regexp.Regexp) func(string) (task, answer string) {
	return func(line string) (task, answer string) {
		task, answer = cutGroups(pattern, line)
		if wordCount(answer) > min(wordCount(task)+1, maxHeadingWords) || isQuestion(answer) {
			return line, ""
		}
		return task, answer
	}
}

// cutTruth reads "Bats are blind. False, they can see."
func cutTruth(line string) (task, answer string) {
	for _, pattern := range []*regexp.Regexp{afterStatement, afterDash, afterColon} {
		if task, answer := cutGroups(pattern, line); truthOfAnswer(answer) != nil {
			return task, answer
		}
	}
	return line, ""
}

func isQuoted(line string) bool {
	return strings.IndexAny(line, `"“„«「`) == 0 && strings.TrimRight(line, `"”“»」`) != line
}

var (
	decimalPosition = regexp.MustCompile(`[(\[]?-?\d{1,2}[.,]\d{4,}°?\s*[NS]?[\s,;/]+` +
		`-?\d{1,3}[.,]\d{4,}°?\s*[EW]?[)\]]?`)
	degreesPosition = regexp.MustCompile(`[(\[]?(?:\b[NS]\s?)?-?\d+(?:[.,]\d+)?\s?[°º˚][\d\s.,;°º˚'′’"″NSEW/-]+[)\]]?$`)
)

// cutPlace returns a line without the position or the link to a map that it has, and that. A place cannot be mistaken
// for a part of the task, so it needs no separator.
func cutPlace(line string) (rest, place string) {
	for _, pattern := range []*regexp.Regexp{link, decimalPosition, degreesPosition} {
		m := pattern.FindStringIndex(line)
		if m == nil {
			continue
		}

		before, place := line[:m[0]], line[m[0]:m[1]]
		if pattern == link && strings.HasSuffix(before, "(") {
			place = strings.TrimSuffix(place, ")")
		}
		if _, ok := findPlace(place); !ok {
			break // the digits of another link are no position
		}
		const separators = " \t:,|=>→–—-("
		rest = strings.TrimRight(before, separators) + " " + strings.TrimLeft(line[m[1]:], separators)
		return strings.TrimSpace(rest), strings.Trim(place, "[] ")
	}
	return line, ""
}

var (
	leadingPoints = pattern(`^[(\[]?(\d{1,4})\s*`, pointsWord, `(?: each)?\.?(?:\s*[)\]:：–—-]+\s*|$)`)
	// trailingPoints needs punctuation before the number, because of "Name a star with 5 points".
	trailingPoints = pattern(`(?:\s*[(（\[]|\s*[:,|=–—-]+|\t|\.{2,}|([.!]))\s*(?:worth )?\+?(\d{1,4})\s*`, pointsWord,
		`(?: each)?\.?[)）\]]?[.:]?$`)
	innerPoints = pattern(`\s*[(（\[]()(\d{1,4})\s*`, pointsWord, `\.?[)）\]]`)
	// remarkedPoints matches points that a remark follows, as in "A statue - 5 points (10 if you pose)".
	remarkedPoints  = pattern(`\s*(?:[:|=–—]|\s-)\s*(\d{1,4})\s*`, pointsWord, `(?: each)?(?:\s+(\()|[.,;]\s+(\S))`)
	describesObject = pattern(`\s(?:with|has|mit|con|avec|à)\s\d+\s\pL+\.?$`)
	// trailingNumber matches the points of a task that has no answer with which they could be confused.
	trailingNumber = pattern(`(?:\s*[(\[]|\s[|=–—-]+\s|\t+|\.{3,}\s*)()(\d{1,4})\s*p?[)\]]?$|`,
		`\s()(\d{1,4})\s*`, pointsWord, `(?: each)?\.?:?$`)
	// columnOfPoints matches a number at either end of a line, which is its points only if most lines have one.
	columnOfPoints = pattern(`\s(\d{1,4})$|^[(\[]?(\d{1,4})(?:\s*`, pointsWord, `\.?|[)\]]|\s?[:–—-]|\t)\s*`)
)

// cutPoints returns a line without its points, and those. bare allows a number without a word for points.
func cutPoints(line string, bare bool) (rest string, points *int64) {
	if !strings.ContainsFunc(line, unicode.IsDigit) {
		return line, nil
	}

	found := func(rest, digits string) (string, *int64) {
		n, _ := strconv.ParseInt(digits, 10, 64) // of at most four digits
		return strings.TrimSpace(rest), &n
	}

	if m := leadingPoints().FindStringSubmatch(line); m != nil {
		return found(line[len(m[0]):], m[1])
	}
	for _, pattern := range []*regexp.Regexp{trailingPoints(), innerPoints()} {
		if m := pattern.FindStringSubmatch(line); m != nil {
			return found(strings.Replace(line, m[0], m[1], 1), m[2])
		}
	}
	if m := remarkedPoints().FindStringSubmatch(line); m != nil {
		return found(strings.Replace(line, m[0], " "+m[2]+m[3], 1), m[1])
	}
	if m := trailingNumber().FindStringSubmatch(line); m != nil && bare && !describesObject().MatchString(line) {
		return found(strings.TrimSuffix(line, m[0]), m[2]+m[4])
	}
	return line, nil
}

// answerStyle is a way to write answers without a label.
type answerStyle struct {
	// cut returns a copy of an item with its answer, or nil if the item is not written in this style.
	cut func(it listItem) *listItem
	// guessed says that a task without an answer may look the same, so that the organizer must check.
	guessed bool
}

// inLine returns the style in which the answer ends the last line of a task, or its question.
func inLine(cut func(string) (task, answer string)) func(listItem) *listItem {
	return func(it listItem) *listItem {
		for i, l := range slices.Backward(it.task) {
			endsParagraph := i+1 == len(it.task) || it.task[i+1].gap > 0
			task, answer := cut(l.text)
			fillsGap := endsWith(l.text, ")") && strings.Contains(task, "_")
			bracketAfterSentence := endsWith(l.text, ")") && endsWith(task, sentenceEnds)
			endsTask := endsParagraph || isQuestion(task) || bracketAfterSentence
			inMidTask := !endsTask && !fillsGap
			leavesNoTask := task == "" && i == 0
			if answer == "" || inMidTask || leavesNoTask {
				continue
			}

			// A verse may go on after the word that fills its gap.
			l.text = task
			if fillsGap && i+1 < len(it.task) {
				it.answer, it.task = answer, slices.Concat(it.task[:i], []listLine{l}, it.task[i+1:])
				return &it
			}

			it.answer = answer
			it.below = slices.Concat(it.task[i+1:], it.below)
			it.task = append(slices.Clone(it.task[:i]), l)
			return &it
		}
		return nil
	}
}

// onNextLine is the style in which the answer follows the question, or stands out from the lines above it.
func onNextLine(it listItem) *listItem {
	for i := len(it.task) - 1; i > 0; i-- {
		l, above := it.task[i], it.task[i-1]
		isLast := i == len(it.task)-1
		isShort := wordCount(l.text) <= maxHeadingWords

		// A verse may go on after a question, in lines of the same length.
		isShorter := 2*wordCount(l.text) <= wordCount(above.text)+3
		isSecondOfFew := i == 1 && len(it.task) < 4
		answers := isQuestion(above.text) && (isSecondOfFew || (isLast && isShorter))
		indented := l.indent > above.indent && isShort && isLast
		isBrief := wordCount(l.text) <= maxNameWords || (isShort && 3*wordCount(l.text) <= wordCount(above.text))
		isSetOff := endsWith(above.text, sentenceEnds+":_") || (l.gap > above.gap && i > 1)
		looksLikeAnswer := isBrief || (isShort && l.gap > above.gap)
		afterSentence := isLast && looksLikeAnswer && isSetOff && !endsWith(l.text, "!")
		isTask := endsWith(l.text, questionMarks+clauseEnds) || direction().MatchString(l.text)
		isAnswer := !isTask && (answers || indented || afterSentence)
		if isAnswer || truthOfAnswer(l.text) != nil {
			it.answer = l.withoutBullet()
			it.below = slices.Concat(it.task[i+1:], it.below)
			it.task = it.task[:i]
			return &it
		}
	}
	return nil
}

// onShortLastLine is the style of a verse without punctuation, below which its answer stands.
func onShortLastLine(it listItem) *listItem {
	last := len(it.task) - 1
	if last < 1 || wordCount(it.task[last].text) > min(maxNameWords, wordCount(it.task[last-1].text)/2) ||
		endsWith(it.task[last].text, "!"+questionMarks) {
		return nil
	}
	it.answer, it.task = it.task[last].text, it.task[:last]
	return &it
}

// onFirstLine is the style in which the answer is the heading of its riddle.
func onFirstLine(it listItem) *listItem {
	if len(it.task) < 2 {
		return nil
	}
	first := it.task[0].text
	own, next := wordCount(first), wordCount(it.task[1].text)
	isShort := own <= min(maxNameWords, next-1) || (own <= maxHeadingWords && next > maxTitleWords)
	isName := isShort && !endsWith(first, sentenceEnds+clauseEnds)
	if !isName && (isQuoted(first) || !isQuoted(it.task[1].text)) {
		return nil
	}
	it.answer = strings.TrimRight(first, ":")
	it.task = it.task[1:]
	return &it
}

// beforeTask is the style of "Fridge: I keep things cold".
func beforeTask(it listItem) *listItem {
	if len(it.task) == 0 {
		return nil
	}
	answer, task := cutGroups(beforeQuote, it.task[0].text)
	if task == "" {
		answer, task = cutGroups(beforeDash, it.task[0].text)
		if wordCount(answer) > maxNameWords+1 || wordCount(task) <= wordCount(answer) {
			return nil
		}
	}

	it.answer = answer
	it.task = slices.Clone(it.task)
	it.task[0].text = task
	return &it
}

// The first answerStyles need less support from the other items. These are their numbers.
const (
	evidentStyles    = 2 // are believed even of a single item
	likelyStyles     = 5 // make a single item suspicious
	punctuatedStyles = 7 // make several items suspicious
	endingStyles     = 9 // are tried for an item that differs from the others, which have answers
)

// answerStyles lists the styles in the order in which they are tried.
var answerStyles = []answerStyle{
	{cut: inLine(cutTruth)},
	{cut: inLine(cutBracketsAfterQuestion)},
	{cut: inLine(cutAfterQuestion)},
	{cut: onNextLine},
	{cut: inLine(cutBrackets)},
	{cut: inLine(cutShortEnd(afterDash)), guessed: true},
	{cut: inLine(cutShortEnd(afterColon)), guessed: true},
	{cut: inLine(cutLastSentence), guessed: true},
	{cut: onShortLastLine, guessed: true},
	{cut: onFirstLine, guessed: true},
	{cut: beforeTask, guessed: true},
}

// cutLastSentence reads "I have keys but no locks. A piano."
func cutLastSentence(line string) (task, answer string) {
	task, answer = cutGroups(afterLastSentence, line)
	if wordCount(answer) >= maxNameWords || endsWith(answer, "!"+questionMarks) {
		return line, ""
	}
	return task, answer
}

func cutBracketsAfterQuestion(line string) (task, answer string) {
	if task, answer = cutBrackets(line); !endsWith(task, questionMarks) {
		return line, ""
	}
	return task, answer
}

// findAnswers finds the answers that have no label. A dash or a parenthesis may be a part of any task, so it is taken
// for the start of an answer only if most items have one.
func findAnswers(items []*listItem) {
	var open []*listItem
	for _, it := range items {
		if it.answer != "" || len(it.options) > 0 {
			continue
		}
		if !it.take(answerStyle{cut: inLine(cutSeparator)}) && (it.place == "" || isQuestion(it.text())) {
			open = append(open, it)
		}
	}

	// In a list that has its answers elsewhere, the few items without one show no style.
	styles := answerStyles
	if 2*len(open) < len(items) {
		styles = nil
	}
	var usual *answerStyle
	if i := slices.IndexFunc(styles, func(style answerStyle) bool { return style.fits(open) }); i >= 0 {
		usual = &styles[i]
	}
	guessed := usual != nil && usual.guessed && !usual.isEvident(open)

	// An item may differ from the others. Without other answers, only "What has keys? (piano)" is clear enough.
	others := answerStyles[:evidentStyles]
	if usual != nil || styles == nil {
		others = answerStyles[:endingStyles]
	}

	for _, it := range open {
		if usual != nil && it.take(*usual) {
			it.doubt(guessed, document.ReviewGuessedAnswer)
		} else if i := slices.IndexFunc(others, it.take); i >= 0 {
			it.doubt(i >= evidentStyles && truthOfAnswer(it.answer) == nil, document.ReviewGuessedAnswer)
		} else {
			// Among items with answers, a parenthesis may have one wherever it stands.
			inMiddle := usual != nil && shortBrackets.MatchString(it.text())
			it.doubt(inMiddle || it.mayShowAnswer() || it.endsInRemark(), document.ReviewAnswerShown)
		}
	}
	doubtOptionsAsAnswers(open)
	doubtShownAnswers(items)
}

// take gives the item its answer, if it is written in the style.
func (it *listItem) take(style answerStyle) bool {
	found := style.cut(*it)
	if found != nil {
		*it = *found
	}
	return found != nil
}

// isEvident reports whether a style leaves no doubt after all, because each of several one-line items ends in a name.
func (style answerStyle) isEvident(items []*listItem) bool {
	return len(items) > 2 && !slices.ContainsFunc(items, func(it *listItem) bool {
		found := style.cut(*it)
		return found == nil || wordCount(found.answer) > maxNameWords || !strings.HasSuffix(it.text(), found.answer)
	})
}

// fits reports whether most items are written in the style. What they all have in common is neither a task nor an
// answer, as "Find" is not in "Find: a red leaf".
func (style answerStyle) fits(items []*listItem) bool {
	tasks, answers := map[string]bool{}, map[string]bool{}
	found := 0
	for _, it := range items {
		if cut := style.cut(*it); cut != nil {
			tasks[cut.text()], answers[cut.answer] = true, true
			found++
		}
	}

	if style.guessed && (found < 2 || 2*min(len(tasks), len(answers)) <= found) {
		return false
	}
	return 2*found > len(items) || (2*found == len(items) && found > 1)
}

// mayShowAnswer reports whether a task ends in a few words that could be its answer.
func (it *listItem) mayShowAnswer() bool {
	for _, style := range answerStyles[:likelyStyles] {
		if found := style.cut(*it); found != nil && wordCount(found.answer) <= maxNameWords {
			return true
		}
	}
	return false
}

// truth is an answer to a statement that is true or false.
type truth struct {
	options     []string
	right, rest string
}

var firstClause = regexp.MustCompile(`^[(\[]?([^\s.,!:;()\]–—、。-]+)\s*(?:$|[.,!:;()\]–—、。-]+\s*(.*)$)`)

// truthOfAnswer reads an answer such as "False! They have eight legs." It returns nil for any other.
func truthOfAnswer(answer string) *truth {
	m := firstClause.FindStringSubmatch(answer)
	if m == nil {
		return nil
	}
	for _, words := range truthWords {
		i := slices.IndexFunc(words, func(word string) bool { return strings.EqualFold(word, m[1]) })
		if i >= 0 && (len(m[1]) > 1 || m[2] == "") { // "F. Scott" is a name
			return &truth{options: words[:2], right: words[i%2], rest: m[2]}
		}
	}
	return nil
}

// markOfRight matches how the right option is marked.
var markOfRight = pattern(`^(?:\*|[✓✔✅☑☒]\x{fe0f}?|\[x\]|\(x\))\s*|\s*(?:\*|[✓✔✅☑]\x{fe0f}?|←.*|<-.*|\sx|`,
	`\s[–—-]\s(?:correcta?|richtig)|`,
	`[(\[（](?:x|correcta?|correcte|right|`, answerLabel, `)[)\]）])$`)

func (l listLine) isMarkedRight() bool { return l.bold || markOfRight().MatchString(l.rest) }

// optionKey captures the letter or the number of an option at the start of an answer, and what follows it.
var optionKey = pattern(`^(?:option |opción |letra )?[(（\[]?`,
	`(?:(\pL|\p{Nd})(?:$|\s?[)）\].:．,]\s*|\s+[–—(-]?\s*)|([①-⑧])\s*)(.*)$`)

// severalKeys matches an answer such as "a and c".
var severalKeys = pattern(`^[a-h]\)?(?:(?:\s*[,&+/]\s*| (?:and|und|y|et) )[a-h]\)?)+$`)

// chooseOptions sets the options of the item's row, and which of them are right.
func (it *listItem) chooseOptions() {
	if len(it.options) == 0 {
		return
	}

	r := &it.row
	marked := countIf(it.options, listLine.isMarkedRight)
	for _, l := range it.options {
		text := l.text
		if l.isMarkedRight() && marked < len(it.options) {
			text = markOfRight().ReplaceAllString(text, "")
			r.Answers = append(r.Answers, text)
		}
		r.Options = append(r.Options, text)
	}

	if it.answer != "" {
		right, explanation := rightOptions(strings.TrimSuffix(it.answer, "."), r.Options)
		it.doubt(right == nil || (r.Answers != nil && !slices.Equal(r.Answers, right)), document.ReviewUnclear)
		r.Answers = right
		if right == nil || explanation {
			r.add(Solution, it.answer)
		}
	}
	if len(r.Answers) > 1 {
		r.Kind = "checkbox"
	}
	it.doubt(len(r.Answers) == 1 && it.isKeyWeak(r.Answers[0]), document.ReviewGuessedAnswer)
}

// isKeyWeak reports whether the item's answer names an option by a letter or a number that may mean something else.
func (it *listItem) isKeyWeak(right string) bool {
	m := optionKey().FindStringSubmatch(it.answer)
	if m == nil {
		return false
	}
	key, rest := m[1]+m[2], m[3]
	n := countOf(key)
	isNumber := !strings.ContainsFunc(key, unicode.IsLetter)

	// Among the options 2, 3 and 4, the answer 3 may be the second or the third, unless the options have letters.
	if short, _ := cutExplanation(it.answer); strings.EqualFold(short, strings.TrimSuffix(right, ".")) {
		return isNumber && rest == "" && n > 0 && n <= len(it.options) && it.options[0].style != letterStyle &&
			it.row.Options[n-1] != right
	}
	if isNumber && it.options[0].style == letterStyle {
		return true
	}

	// A few words after the letter should not name another option. An explanation may well do that.
	said := words(rest)
	isSaid := func(option string) bool {
		return strings.Contains(" "+strings.Join(said, " ")+" ", " "+strings.Join(words(option), " ")+" ")
	}
	return rest != "" && len(said) <= maxNameWords && !isSaid(right) && slices.ContainsFunc(it.row.Options, isSaid)
}

// rightOptions returns the options that an answer names by their text or their letter, and whether it says more.
func rightOptions(answer string, options []string) (right []string, saysMore bool) {
	same := func(text string) int {
		return slices.IndexFunc(options, func(option string) bool {
			return strings.EqualFold(strings.TrimSuffix(option, "."), text)
		})
	}
	if i := same(answer); i >= 0 {
		return options[i : i+1], false
	}

	if severalKeys().MatchString(answer) {
		for _, word := range words(answer) {
			if n := countOf(word); n > len(options) {
				return nil, false
			} else if n > 0 {
				right = append(right, options[n-1])
			}
		}
		return right, false
	}

	// "A rainbow" names an option by its text, and "A - because…" by its letter.
	short, _ := cutExplanation(answer)
	if i := same(short); i >= 0 {
		return options[i : i+1], true
	}
	m := optionKey().FindStringSubmatch(answer)
	if m == nil {
		return nil, false
	}

	n, rest := countOf(m[1]+m[2]), m[3]
	named := same(strings.TrimSuffix(rest, ")"))
	isArticle := strings.EqualFold(answer, "a "+rest) && named != 0
	namesOther := named >= 0 && named != n-1
	if n == 0 || n > len(options) || isArticle || namesOther {
		return nil, false
	}
	return options[n-1 : n], rest != "" && named < 0
}

// explanationStart matches the end of an answer that is followed by its explanation. A period after a short word is
// that of an abbreviation, as in "St. Louis".
var explanationStart = regexp.MustCompile(`(\pL{4}|\d{4}|\))[.!]\s+[\p{Lu}\d]|()(?:\s+[–—-]\s+\pL|\s*[(（]|。.|` +
	`,\s+(?:because|which|although|as|since|weil|denn|porque|car|parce)\s)`)

// cutExplanation returns the part of an answer that teams should type, and whether the answer says more.
func cutExplanation(answer string) (short string, saysMore bool) {
	if m := explanationStart.FindStringSubmatchIndex(answer); m != nil && max(m[3], m[5]) > 0 {
		answer, saysMore = answer[:max(m[3], m[5])], true
	}

	// The period of "U.S.A." is a part of the answer.
	if answer = strings.TrimSpace(answer); strings.Count(answer, ".") == 1 || strings.Contains(answer, " ") {
		answer = strings.TrimRight(answer, ".")
	}
	answer = strings.TrimRight(answer, "!。！ ")
	if isQuoted(answer) {
		answer = strings.Trim(answer, `"“”„«»「」 `)
	}
	return answer, saysMore
}

var (
	lostLetter          = regexp.MustCompile(`^[A-Da-d](?:\)|\s?[–—-])\s+`)
	goesOnAfterBrackets = regexp.MustCompile(`^\s*\([^()]*\)[\s,;]+[^\s(–—-]`)

	alternatives = pattern(`\s+(?:/|or|oder|ou)\s+`)
	alsoAccepted = pattern(`[(（](?:or|also|accept|also accept|oder|auch|o|ou):?\s+([^()]+)\)|[(（](\p{Hiragana}+)[)）]`)
)

// setAnswers sets the answers that teams may type. If the list says more than that, all of it becomes the solution.
func (it *listItem) setAnswers(r *Row) {
	answer := it.answer
	if inBrackets.MatchString(answer) {
		answer = strings.Trim(answer, "()（）[]【】.")
	}

	// A quiz that has lost its options may still have their letters, as in "C - Mars".
	answer = lostLetter.ReplaceAllString(answer, "")

	short, saysMore := cutExplanation(answer)
	r.Answers = []string{cmp.Or(short, answer)}
	if saysMore {
		r.add(Solution, answer)
	}
	if parts := alternatives().Split(short, maxNameWords+1); len(parts) > 1 && wordCount(short) <= maxHeadingWords {
		r.Answers = append(r.Answers, parts...)

		// They may be the options of a choice.
		it.doubt(len(parts) > 2 || strings.Contains(short, ", "), document.ReviewGuessedAnswer)
	}
	if other := expand(alsoAccepted(), answer, "$1$2"); other != "" {
		r.Answers = append(r.Answers, other)
	}

	// In "Brazil (2016), Australia (2000)", the answer goes on after the parenthesis.
	it.doubt(goesOnAfterBrackets.MatchString(strings.TrimPrefix(answer, short)), document.ReviewGuessedAnswer)

	// No team will type a sentence as the list has it.
	isLong := func(answer string) bool { return wordCount(answer) > maxHeadingWords }
	it.doubt(slices.ContainsFunc(strings.Split(short, ";"), isLong), document.ReviewGuessedAnswer)
}
