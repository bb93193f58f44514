package document

import (
	"context"
	"reflect"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// validate returns the problems of a document's values, without lines. If ctx ends, the result is incomplete.
//
// stored means that the cluster has accepted the document before. It must then remain valid, so validate skips the
// checks whose result may differ between releases or CPUs; see ParseStored.
func (d *Document) validate(ctx context.Context, stored bool) Problems {
	v := &validator{
		ctx:     ctx,
		doc:     d,
		stored:  stored,
		rounds:  map[string]int{},
		clues:   map[fsm.ClueID]bool{},
		ids:     map[listedID]string{},
		anchors: map[fsm.ClueID]bool{},
		codes:   map[string]string{},
	}

	// A reference may precede its target, so the targets are collected first.
	for _, round := range d.Rounds {
		v.rounds[round.ID] = 0
	}
	for i := range d.Clues {
		v.clues[d.Clues[i].ID] = true
		if _, ok := v.rounds[d.Clues[i].Round]; ok {
			v.rounds[d.Clues[i].Round]++
		}
	}

	v.checkFields("", reflect.ValueOf(d).Elem())
	checkDocument(v, d)
	v.checkPlaceholders(d)
	return v.problems
}

// validator is the state that the checks of one document share.
type validator struct {
	ctx      context.Context
	doc      *Document
	stored   bool // see Document.validate
	problems Problems
	rounds   map[string]int // clues in each round
	clues    map[fsm.ClueID]bool

	// What the checks have seen so far.
	ids        map[listedID]string // the path of each id
	anchors    map[fsm.ClueID]bool // the clues that since_unlock names
	codes      map[string]string   // the path of each code, by its answer.CodeKey
	regexTotal int                 // see MaxHuntRegex
	classTotal int                 // see maxHuntClasses
}

// listedID is an id together with the path of the list in which it must be unique.
type listedID struct{ list, id string }

func (v *validator) problem(path, format string, args ...any) {
	v.problems.add(0, path, format, args...)
}

// failed reports whether the value at path may have a problem. Expensive checks use it to skip
// values that are beyond their limits.
func (v *validator) failed(path string) bool {
	return len(v.problems) == maxProblems ||
		slices.ContainsFunc(v.problems, func(p Problem) bool { return within(p.Path, path) })
}

// stopped reports whether the elements of lists remain unchecked, because time has run out or the
// document has too many of them.
func (v *validator) stopped() bool {
	return v.ctx.Err() != nil || max(len(v.doc.Clues), len(v.doc.Stations)) > rules.MaxClues ||
		len(v.doc.Rounds) > MaxRounds
}
