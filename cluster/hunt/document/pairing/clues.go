package pairing

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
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
var importedClueID = regexp.MustCompile(`^row-[0-9a-f]{8}(-\d+)?$`)

// HasImportedClueIDs reports whether KeepClueIDs may change the document.
func HasImportedClueIDs(d *document.Document) bool {
	return slices.ContainsFunc(d.Clues, func(c document.Clue) bool { return importedClueID.MatchString(string(c.ID)) })
}

// ReplacesCluesWithRows reports whether d has lost a clue of before, and has gained an imported row. That row may be
// the same clue under another id. It is false for a document that was only edited, in which every id is meant.
func ReplacesCluesWithRows(d, before *document.Document) bool {
	isNewRow := func(c document.Clue) bool {
		return importedClueID.MatchString(string(c.ID)) && before.Clue(c.ID) == nil
	}
	isLost := func(c document.Clue) bool { return d.Clue(c.ID) == nil }
	return slices.ContainsFunc(d.Clues, isNewRow) && slices.ContainsFunc(before.Clues, isLost)
}

// The answers to the question whether a changed row is still the same clue.
const (
	ChangedSame = "same" // it is a correction, and teams keep their solves
	ChangedNew  = "new"  // it is another clue, which teams have yet to solve
)

// Resemblance is a clue that may or may not be a correction of a clue of the earlier version.
type Resemblance struct {
	Clue, Earlier *document.Clue
}

// KeepClueIDs gives the rows of an import that were moved or corrected the ids that they have in before, the document
// being replaced. Their options keep their ids too. An id that an author chose is never replaced.
//
// A wrong pair would hand a solve to another question, so a row that only resembles an earlier clue is treated as
// changed says. If changed is empty, the row is a new clue, and is returned so that the organizer can be asked.
//
// It must be called before the document is shared between goroutines.
func KeepClueIDs(d, before *document.Document, changed string) (unsure []Resemblance) {
	var m rowMatcher
	chosen := map[fsm.ClueID]bool{}
	for i := range d.Clues {
		if c := &d.Clues[i]; importedClueID.MatchString(string(c.ID)) {
			m.rows = append(m.rows, newComparedClue(c, i))
		} else {
			chosen[c.ID] = true
		}
	}
	for i := range before.Clues {
		if c := &before.Clues[i]; !chosen[c.ID] {
			m.earlier = append(m.earlier, newComparedClue(c, i))
		}
	}

	// The content comes before the id, because rows with the same task can swap places without changing any id.
	m.kept = map[fsm.ClueID]fsm.ClueID{}
	repeated := m.repeatedTasks()
	m.pairEqual(func(c comparedClue) string { return fmt.Sprintf("%q %q", c.task, c.answers) })
	m.pairEqual(func(c comparedClue) string { return string(c.ID) })

	// The same task has a corrected answer, unless it is one such as "Name this bird", which several rows have.
	m.pairEqual(func(c comparedClue) string {
		if repeated[c.task] {
			return ""
		}
		return c.task
	})
	m.keep(m.pairSimilar(comparedClue.corrects))

	resembled := m.pairSimilar(comparedClue.resembles)
	if changed == ChangedSame {
		m.keep(resembled)
	}

	for _, row := range m.rows {
		if id := resembled[string(row.ID)]; id != "" && changed == "" {
			unsure = append(unsure, Resemblance{row.Clue, before.Clue(fsm.ClueID(id))})
		}

		// A new row must not have the id of a clue that another row has turned out to be.
		id := row.ID
		for n := 2; before.Clue(id) != nil || (id != row.ID && d.Clue(id) != nil); n++ {
			id = row.ID[:len("row-00000000")] + fsm.ClueID("-"+strconv.Itoa(n))
		}
		m.kept[row.ID] = id
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		if earlier := before.Clue(m.kept[c.ID]); earlier != nil {
			keepChoiceIDs(d, before, c, earlier)
		}
	}
	d.RenameClues(m.kept)
	return unsure
}

// comparedClue is a clue with the parts by which it is recognized.
type comparedClue struct {
	*document.Clue
	index   int      // in its document
	task    string   // on one line
	letters string   // of the task, and its digits
	digits  string   // of the task
	bigrams []uint16 // of the task
	answers []string // that are typed, chosen or reached; sorted
}

func newComparedClue(c *document.Clue, index int) comparedClue {
	task := strings.Join(strings.Fields(cmp.Or(c.Prompt, c.Title)), " ")
	return comparedClue{
		Clue:    c,
		index:   index,
		task:    task,
		letters: answer.Alnum.Apply(task),
		digits:  strings.Join(strings.FieldsFunc(task, func(r rune) bool { return !unicode.IsDigit(r) }), " "),
		bigrams: bigrams(task),
		answers: c.AnswerTexts(),
	}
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
	return similarity >= minResemblance || sameAnswer || sameTitle || sameStation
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
		waiting[key(c)] = append(waiting[key(c)], c.ID)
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

// repeatedTasks returns the tasks that several rows have, or several earlier clues.
func (m *rowMatcher) repeatedTasks() map[string]bool {
	repeated := map[string]bool{}
	for _, clues := range [][]comparedClue{m.rows, m.earlier} {
		seen := map[string]bool{}
		for _, c := range clues {
			repeated[c.task] = repeated[c.task] || seen[c.task]
			seen[c.task] = true
		}
	}
	return repeated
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
