package editor

import (
	"bytes"
	"context"
	"math/big"
	"reflect"
	"slices"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// A clue's key is all that decides whether a guess matches: its answers, marks and place, and the settings for
// matching. An edit of a key can mean that the key was wrong, or that it has changed, as after a leak. If that makes a
// difference to past guesses, the organizer must say which is meant.

// PastGuesses says what an edit of keys means for the guesses that are recorded.
type PastGuesses uint8

const (
	// AskOrKeep rejects an unconfirmed edit that would judge them differently. A confirmed edit keeps their verdicts.
	AskOrKeep PastGuesses = iota
	// JudgeAgain judges them by the new keys, which gives solves and takes solves away.
	JudgeAgain
	// LeaveToCaller is for an edit that is part of a rejudge.
	LeaveToCaller
)

// KeyEdit names the clues whose keys an edit changes.
type KeyEdit struct {
	Corrected []fsm.ClueID // an accepted guess may now be wrong
	Extended  []fsm.ClueID // they only get further answers
}

// Rejudger judges the recorded guesses by edited keys. Package organize implements it.
type Rejudger interface {
	// Plan returns what Apply would do after the change next, whose Document is nil if h has the edit already. It
	// returns nil if no team would change, or if next gives every guess at a corrected clue the verdict that h gives.
	Plan(ctx context.Context, h *compiled.Hunt, next standings.Change, keys KeyEdit) (*standings.RejudgePlan, error)
	// Apply judges the guesses by h, which has the edit, and records that beside act. After a failure, a repetition
	// makes the changes that are missing.
	Apply(ctx context.Context, act audit.Act, h *compiled.Hunt, keys KeyEdit) (*show.Rejudged, error)
}

// keyEdit returns the keys that p changes, or with JudgeAgain those whose guesses are to be judged. correction is
// the catalog.Hunt.Correction of the version that p replaces.
func (p *prepared) keyEdit(past PastGuesses, correction []byte) KeyEdit {
	switch {
	case past == LeaveToCaller:
		return KeyEdit{}
	case past == JudgeAgain && (p.previous.Document == nil || bytes.Equal(p.previous.JSON, p.Stored)):
		// This may be the retry of an interrupted correction, and the earlier keys are gone by now.
		return decodeKeyEdit(correction, p.doc)
	case p.previous.Document == nil:
		return KeyEdit{}
	}

	var keys KeyEdit
	_, clues := p.doc.Matchable()
	for _, after := range clues {
		id := fsm.ClueID(after.ID)
		switch before := p.previous.Matcher.Clue(id); {
		case before == nil || reflect.DeepEqual(before, after):
		case !keepsAnswers(before, after):
			keys.Corrected = append(keys.Corrected, id)
		default:
			keys.Extended = append(keys.Extended, id)
		}
	}
	return keys
}

// keepsAnswers reports whether a clue has kept its answers, marks and settings, so that it can only have got further
// answers. False is always safe, because the guesses are then compared.
func keepsAnswers(before, after *match.Matchable) bool {
	for _, old := range before.Answers {
		isKept := func(a answer.Answer) bool {
			translations := containsAll(a.Translations, old.Translations)
			a.Translations, a.Reply = old.Translations, old.Reply
			return translations && reflect.DeepEqual(a, old)
		}
		if !slices.ContainsFunc(after.Answers, isKept) {
			return false
		}
	}
	for _, mark := range after.Marks {
		if !mark.Right && !slices.Contains(before.Marks, mark) {
			return false
		}
	}
	samePartIDs := containsAll(before.Parts, after.Parts) && containsAll(after.Parts, before.Parts)
	if !samePartIDs || !containsAll(after.Marks, before.Marks) || !containsAll(after.Codes, before.Codes) {
		return false
	}

	// The remaining fields must be equal, except for those that follow from the list of answers.
	rest := *after
	rest.Answers, rest.Marks, rest.Parts, rest.HasParts = before.Answers, before.Marks, before.Parts, before.HasParts
	rest.Choices, rest.Aliases, rest.Limited = before.Choices, before.Aliases, before.Limited
	rest.Codes, rest.HasShortCode = before.Codes, before.HasShortCode
	rest.Open, rest.UsesPosition = before.Open, before.UsesPosition
	if containsAll(after.Units, before.Units) {
		rest.Units = before.Units
	}
	if keepsLanguages(&before.Guessable, &after.Guessable) {
		rest.Languages, rest.Forgiving, rest.Notation = before.Languages, before.Forgiving, before.Notation
	}
	isOldNudge := func(a answer.Answer) bool {
		return slices.ContainsFunc(before.Nudges, func(old answer.Answer) bool { return reflect.DeepEqual(a, old) })
	}
	if !slices.ContainsFunc(after.Nudges, func(a answer.Answer) bool { return !isOldNudge(a) }) {
		rest.Nudges = before.Nudges // a nudge must go if it becomes an answer
	}
	return reflect.DeepEqual(&rest, before)
}

// keepsLanguages reports whether a clue's matching has got at most further languages, as with a translated answer.
func keepsLanguages(before, after *answer.Guessable) bool {
	sameFirst := len(before.Languages) > 0 && slices.Index(after.Languages, before.Languages[0]) == 0
	sameSettings := (after.Forgiving == nil) == (before.Forgiving == nil) &&
		(after.Notation == "") == (before.Notation == "")
	return sameFirst && sameSettings && containsAll(after.Languages, before.Languages)
}

func containsAll[T comparable](list, wanted []T) bool {
	return !slices.ContainsFunc(wanted, func(v T) bool { return !slices.Contains(list, v) })
}

// encode returns the catalog.Hunt.Correction of an edit that results in doc. It is a big-endian number. Bit 0 is always
// set. For the clue at position i, bit 2i+1 means corrected, and bit 2i+2 extended.
func (k KeyEdit) encode(doc *document.Document) []byte {
	bits := big.NewInt(1)
	for i := range doc.Clues {
		if id := doc.Clues[i].ID; slices.Contains(k.Corrected, id) {
			bits.SetBit(bits, 2*i+1, 1)
		} else if slices.Contains(k.Extended, id) {
			bits.SetBit(bits, 2*i+2, 1)
		}
	}
	return bits.Bytes()
}

// decodeKeyEdit is the inverse of encode. Without a record, all clues count as corrected.
func decodeKeyEdit(record []byte, doc *document.Document) (k KeyEdit) {
	bits := new(big.Int).SetBytes(record)
	for i := range doc.Clues {
		if id := doc.Clues[i].ID; len(record) == 0 || bits.Bit(2*i+1) == 1 {
			k.Corrected = append(k.Corrected, id)
		} else if bits.Bit(2*i+2) == 1 {
			k.Extended = append(k.Extended, id)
		}
	}
	return k
}

// checkKeys extends compared, the verdict on the other effects of an edit of h, by the question about its keys.
func (e *Editor) checkKeys(
	ctx context.Context, h *compiled.Hunt, next standings.Change, edit *prepared, compared error,
) error {
	switch {
	case len(edit.keys.Corrected) == 0:
		return compared
	case edit.past == JudgeAgain:
		return standings.AllowScores(compared)
	}
	plan := func(ctx context.Context) (*standings.RejudgePlan, error) {
		return e.rejudger.Plan(ctx, h, next, edit.keys)
	}
	return standings.CheckKeys(ctx, e.engine, h, next, plan, compared)
}

var errNotJudged = fsm.Errorf(fsm.OutcomeUnknown,
	"the edit is saved, but not all guesses have been judged again; repeat the request, or rejudge with revoke")

// rejudge follows the edit that has resulted in h. It judges the past guesses again, or returns the offer to do so.
func (e *Editor) rejudge(ctx context.Context, act audit.Act, h *compiled.Hunt, edit *prepared) (*show.Rejudged, error) {
	if edit.past == JudgeAgain {
		made, err := e.rejudger.Apply(ctx, act, h, edit.keys)
		if err != nil && fsm.KindOf(err) != fsm.TooLarge && fsm.KindOf(err) != fsm.BudgetExceeded {
			return nil, errNotJudged
		} else if err != nil { // a repetition would fail too
			return nil, fsm.Errorf(fsm.KindOf(err),
				"the edit is saved, but not all guesses have been judged again: %v", err)
		}
		return made, nil
	}

	if len(edit.keys.Extended) == 0 {
		return nil, nil
	}
	plan := func(ctx context.Context) (*standings.RejudgePlan, error) {
		return e.rejudger.Plan(ctx, h, standings.Change{}, KeyEdit{Extended: edit.keys.Extended})
	}
	return standings.OfferRejudge(ctx, e.engine, h, plan), nil
}
