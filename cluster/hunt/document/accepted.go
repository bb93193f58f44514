package document

import (
	"context"
	"errors"
	"slices"
)

// Some checks of a new document depend on the release of Go: the size of its compressed rules, and whatever follows
// from the Unicode tables. A hunt that a cluster has accepted may fail them after an upgrade. It must still be
// possible to edit, repeat, copy and import that hunt.

// marginPercent is how far a hunt that was stored before may exceed MaxRules and MaxAnswerText. Go 1.27 compresses
// rules up to 2.6 % worse than Go 1.26. With the margin, the rules and their pauses still fit in partition.MaxRules.
const marginPercent = 3

// AllowMargin marks the document as a hunt that was stored before, possibly by another release. It must be called
// before the document is shared between goroutines.
func (d *Document) AllowMargin() { d.hasMargin = true }

// withMargin returns the value that a limit for new documents has for d.
func (d *Document) withMargin(limit int) int {
	if d.hasMargin {
		return limit + limit*marginPercent/100
	}
	return limit
}

// ParseEdit is Parse for a document that was made from base, which is a stored document or nil. It accepts the problems
// that base has too.
func (unstated Defaults) ParseEdit(ctx context.Context, data, base []byte) (*Document, error) {
	d, err := unstated.Parse(ctx, data)
	found, isInvalid := errors.AsType[*Error](err)
	if !isInvalid || base == nil {
		return d, err
	}

	_, baseErr := FirstDefaults.Parse(ctx, base)
	known, _ := errors.AsType[*Error](baseErr)
	if known == nil || slices.ContainsFunc(found.Problems, known.Problems.lacks) {
		return nil, err
	}

	if d, err = parse(ctx, data, readJSON, reading{unstated: unstated, stored: true}); err == nil {
		d.inheritsProblems = true
	}
	return d, err
}

// lacks reports whether p has no such problem, on any line.
func (p Problems) lacks(problem Problem) bool {
	same := func(q Problem) bool {
		q.Line = problem.Line
		return q == problem
	}
	return !slices.ContainsFunc(p, same)
}
