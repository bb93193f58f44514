package pairing

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
)

// ImportedClueIDs returns an id for each row of a list or a table, given the rows' tasks.
//
// Teams see ids, also of clues that are still locked. Each id therefore depends on all tasks and on no answer, so that
// it cannot confirm a guess at either. The price is that one changed task changes all ids; see KeepClueIDs.
func ImportedClueIDs(tasks []string) []fsm.ClueID {
	all := sha256.Sum256(fmt.Appendf(nil, "%q", tasks))
	ids := make([]fsm.ClueID, len(tasks))
	for i := range ids {
		sum := sha256.Sum256(strconv.AppendInt(all[:], int64(i), 10))
		ids[i] = fsm.ClueID(fmt.Sprintf("row-%x", sum[:4]))
	}
	return ids
}

// importedClueID matches a result of ImportedClueIDs, which may have gained a suffix that makes it unique.
var importedClueID = lazyregexp.New(`^row-[0-9a-f]{8}(-\d+)?$`)

func isRow(c *document.Clue) bool { return importedClueID.MatchString(string(c.ID)) }

// KeepClueIDs handles a fresh import that is put in the place of the document before. Rows that were moved, corrected
// or restored get the ids that they had, and so do their options. An id that an author chose is never replaced, and
// neither is any id of a document that was only edited.
//
// A wrong pair would hand a solve to another question, so a row that only resembles an earlier clue is a new clue.
//
// It must be called before the document is shared between goroutines.
func KeepClueIDs(d, before *document.Document) {
	isNewRow := func(c document.Clue) bool { return isRow(&c) && before.ClueOrDeleted(c.ID) == nil }
	isLost := func(c document.Clue) bool { return d.Clue(c.ID) == nil }
	hasLostClues := len(before.DeletedClues) > 0 || slices.ContainsFunc(before.Clues, isLost)
	if !hasLostClues || !slices.ContainsFunc(d.Clues, isNewRow) {
		return
	}

	m := newRowMatcher(d, before)
	m.rows = slices.DeleteFunc(m.rows, func(c comparedClue) bool { return !isRow(c.Clue) })
	m.earlier = slices.DeleteFunc(m.earlier, func(c comparedClue) bool { return !isRow(c.Clue) && d.Clue(c.ID) != nil })
	m.pairCertain(before)
	m.rename(d, before, "row", nil)
}

// Identify gives all clues of an import, and their options, the ids that they have or had in a hunt. Unlike
// KeepClueIDs, it also replaces the ids of the source, because rows get renumbered and titles get corrected. isSame
// decides about each row that only resembles a clue. The result has the ids that differ from the source's.
//
// It must be called before the document is shared between goroutines.
func Identify(
	d, hunt *document.Document, isSame func(row, earlier *document.Clue) bool, isReworded IsReworded,
) (renamed map[fsm.ClueID]bool) {
	m := newRowMatcher(d, hunt)
	m.pairCertain(hunt)

	resembled := m.pairSimilar(comparedClue.resembles)
	for _, row := range m.rows {
		if id := resembled[string(row.ID)]; id != "" && !isSame(row.Clue, hunt.ClueOrDeleted(fsm.ClueID(id))) {
			delete(resembled, string(row.ID))
		}
	}
	m.keep(resembled)

	// With the id of a row, a new clue would be paired again by KeepClueIDs, perhaps against the organizer's answer.
	m.rename(d, hunt, "clue", isReworded)

	renamed = map[fsm.ClueID]bool{}
	for from, to := range m.kept {
		renamed[to] = from != to
	}
	return renamed
}

func newRowMatcher(d, before *document.Document) *rowMatcher {
	m := &rowMatcher{kept: map[fsm.ClueID]fsm.ClueID{}}
	for i := range d.Clues {
		m.rows = append(m.rows, newComparedClue(&d.Clues[i], i))
	}
	for i := range before.Clues {
		m.earlier = append(m.earlier, newComparedClue(&before.Clues[i], i))
	}
	for i := range before.DeletedClues {
		m.earlier = append(m.earlier, newComparedClue(before.DeletedClues[i].Clue(), -1))
	}
	return m
}

// pairCertain pairs the rows about which the organizer need not be asked.
func (m *rowMatcher) pairCertain(before *document.Document) {
	// The same task has a corrected answer, unless it is one such as "Name this bird", which several rows have.
	task := m.unique(func(c comparedClue) string { return c.task })
	place := m.unique(func(c comparedClue) string { return c.place })
	title := m.unique(func(c comparedClue) string { return c.Title })

	// The content comes before the id, because a sheet may number its rows, and an inserted row then shifts all ids.
	m.pairEqual(func(c comparedClue) string { return c.content(c.Title, c.Prompt, string(c.ID)) })
	m.pairEqual(func(c comparedClue) string { return c.content(c.Title, c.Prompt, c.Round) })
	m.pairEqual(func(c comparedClue) string { return c.content(string(c.ID)) })
	m.pairEqual(func(c comparedClue) string { return c.content(c.Title) })
	m.pairEqual(func(c comparedClue) string { return keyIf(len(c.answers) > 0, c.content()) })
	m.pairEqual(task)

	// An id is evidence only if no row has turned out to have the id of another clue. The id of a deleted clue may
	// have been reused.
	renumbered := false
	for from, to := range m.kept {
		renumbered = renumbered || (from != to && before.Clue(from) != nil)
	}
	m.pairEqual(func(c comparedClue) string { return keyIf(!renumbered && before.Clue(c.ID) != nil, string(c.ID)) })
	m.keep(m.pairSimilar(comparedClue.corrects))

	// A row without a task is a waypoint, or a line in a sheet of titles and points.
	for _, key := range []func(comparedClue) string{title, place} {
		m.pairEqual(func(c comparedClue) string { return keyIf(c.Prompt == "" || before.Clue(c.ID) == c.Clue, key(c)) })
	}
}

func keyIf(applies bool, key string) string {
	if applies {
		return key
	}
	return ""
}

// rename gives the paired rows their earlier ids. The generated id of any other row gets a prefix.
func (m *rowMatcher) rename(d, before *document.Document, prefix string, isReworded IsReworded) {
	// A new row must not have the id of a clue that it has turned out not to be.
	given := map[fsm.ClueID]bool{}
	for _, row := range m.rows {
		id := row.ID
		if isRow(row.Clue) {
			id = fsm.ClueID(prefix) + id[len("row"):len("row-00000000")]
		}
		base := id[:min(len(id), fsm.MaxID-len("-0000"))]
		for n := 2; given[id] || before.ClueOrDeleted(id) != nil || (id != row.ID && d.Clue(id) != nil); n++ {
			id = base + fsm.ClueID("-"+strconv.Itoa(n))
		}
		given[id] = true
		m.kept[row.ID] = id
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		if earlier := before.ClueOrDeleted(m.kept[c.ID]); earlier != nil {
			keepChoiceIDs(d, before, c, earlier, isReworded)
		}
	}
	d.RenameClues(m.kept)
}

// comparedClue is a clue with the parts by which it is recognized.
type comparedClue struct {
	*document.Clue
	index   int      // in its document, or -1 if it is deleted
	task    string   // on one line, without pictures
	letters string   // of the task, and its digits
	digits  string   // of the task
	bigrams []uint16 // of the task
	answers []string // that are typed, chosen or reached; sorted
	place   string   // its position, or else its own code
}

func newComparedClue(c *document.Clue, index int) comparedClue {
	words, _ := CutPictures(c.Prompt)
	task := strings.Join(strings.Fields(cmp.Or(words, c.Title, c.Prompt)), " ")
	compared := comparedClue{
		Clue:    c,
		index:   index,
		task:    task,
		letters: answer.Alnum.Apply(task),
		digits:  strings.Join(strings.FieldsFunc(task, func(r rune) bool { return !unicode.IsDigit(r) }), " "),
		bigrams: bigrams(task),
		answers: c.AnswerTexts(),
	}

	if c.Location != nil && c.Location.Point != nil {
		compared.place = fmt.Sprint(*c.Location.Point)
	} else if len(c.Answers) > 0 && c.Answers[0].Kind == answer.Code {
		compared.place = c.Answers[0].Value
	}
	return compared
}

// picture matches a picture or a recording in Markdown.
var picture = lazyregexp.New(`!\[[^\]\n]*\]\([^)\n]*\)|\[[^\]\n]*\]\(media:\w+#\w+\)`)

// CutPictures separates the pictures and recordings of a Markdown text, which organizers add to imported tasks.
func CutPictures(markdown string) (words string, pictures []string) {
	if !strings.Contains(markdown, "](") {
		return strings.TrimSpace(markdown), nil
	}
	return strings.TrimSpace(picture.ReplaceAllString(markdown, "")), picture.FindAllString(markdown, -1)
}

// content returns a key of the task, the answers and further parts. It is empty for a clue without a task.
func (c comparedClue) content(parts ...string) string {
	return keyIf(c.task != "", fmt.Sprintf("%q %q %q", c.task, c.answers, parts))
}

func (c comparedClue) sharesAnswer(other comparedClue) bool {
	return slices.ContainsFunc(c.answers, func(a string) bool {
		_, found := slices.BinarySearch(other.answers, a)
		return found
	})
}

// corrects reports whether c is certainly a correction of earlier. A similar task is not enough: "the capital of
// Austria" and "the capital of Australia" differ by no more than a typo, but their answers differ too. A shared answer
// says little if it is one of two options, such as "true".
func (c comparedClue) corrects(earlier comparedClue, similarity float64) bool {
	if c.digits != earlier.digits || similarity < minCorrection {
		return false
	}
	if c.letters == earlier.letters && slices.Equal(c.answers, earlier.answers) {
		return true
	}
	return c.sharesAnswer(earlier) && len(c.Choices) != 2
}

// minResemblance is the similarity of two tasks from which the organizer is asked whether they are the same clue.
const minResemblance = 0.6

// resembles reports whether c may be a correction of earlier. A station has no answer by which to recognize it, but
// its sheet may hang somewhere already, so its position in the list is enough.
func (c comparedClue) resembles(earlier comparedClue, similarity float64) bool {
	sameTitle := c.Title != "" && c.Title == earlier.Title
	sameStation := c.index == earlier.index && c.HasKind(answer.Code) && earlier.HasKind(answer.Code)
	sameAnswer := c.sharesAnswer(earlier) && len(c.Choices) != 2
	samePlace := c.place != "" && c.place == earlier.place
	return similarity >= minResemblance || sameAnswer || sameTitle || sameStation || samePlace || c.ID == earlier.ID
}

// rowMatcher pairs the rows of an import with the clues of the earlier version.
type rowMatcher struct {
	rows, earlier []comparedClue            // that are not paired yet
	kept          map[fsm.ClueID]fsm.ClueID // the earlier id of each row that is paired
}

// keep records pairs, given as the earlier id for each row's id.
func (m *rowMatcher) keep(pairs map[string]string) {
	taken := map[fsm.ClueID]bool{}
	for from, to := range pairs {
		m.kept[fsm.ClueID(from)] = fsm.ClueID(to)
		taken[fsm.ClueID(to)] = true
	}
	m.rows = slices.DeleteFunc(m.rows, func(c comparedClue) bool { return m.kept[c.ID] != "" })
	m.earlier = slices.DeleteFunc(m.earlier, func(c comparedClue) bool { return taken[c.ID] })
}

// pairEqual pairs the clues that have the same key, in their order. An empty key equals no other.
func (m *rowMatcher) pairEqual(key func(comparedClue) string) {
	waiting := map[string][]fsm.ClueID{}
	for _, c := range m.earlier {
		k := key(c)
		waiting[k] = append(waiting[k], c.ID)
	}

	pairs := map[string]string{}
	for _, c := range m.rows {
		if k := key(c); k != "" && len(waiting[k]) > 0 {
			pairs[string(c.ID)] = string(waiting[k][0])
			waiting[k] = waiting[k][1:]
		}
	}
	m.keep(pairs)
}

// unique returns a key that is empty where several rows have the same key, or several clues of the hunt.
func (m *rowMatcher) unique(key func(comparedClue) string) func(comparedClue) string {
	repeated := map[string]bool{}
	for _, clues := range [][]comparedClue{m.rows, m.earlier} {
		seen := map[string]bool{}
		for _, c := range clues {
			repeated[key(c)] = seen[key(c)] || repeated[key(c)]
			seen[key(c)] = true
		}
	}
	return func(c comparedClue) string { return keyIf(!repeated[key(c)], key(c)) }
}

// maxComparedRows bounds the work of an update that changes most rows of a long list. Among the changed rows, each is
// compared with the earlier clues that are at most this far from its position.
const maxComparedRows = 50

// pairSimilar returns the most similar pairs for which related holds, as the earlier id for each row's id.
func (m *rowMatcher) pairSimilar(related func(c, earlier comparedClue, similarity float64) bool) map[string]string {
	var candidates []pair
	for i, c := range m.rows {
		for j := max(i-maxComparedRows, 0); j < min(i+maxComparedRows+1, len(m.earlier)); j++ {
			earlier := m.earlier[j]
			if similarity := dice(c.bigrams, earlier.bigrams); related(c, earlier, similarity) {
				candidates = append(candidates, pair{from: string(c.ID), to: string(earlier.ID), score: similarity})
			}
		}
	}
	return bestPairs(candidates)
}
