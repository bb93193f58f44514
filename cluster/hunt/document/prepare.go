package document

import (
	"context"
	"fmt"
	"slices"

	"cairn/fsm/game/rules"
)

// rankingWithoutPoints applies to a document with neither a ranking nor points, where the default
// would tie all teams. It only appends tie-breakers to the default, so it remains correct if clues
// get points later.
var rankingWithoutPoints = []string{"points", "last_score", "solves", "last_solve"}

// Prepare parses a posted document and returns it together with its stored form; see Stored.
func Prepare(posted []byte, before *Document) (*Document, []byte, error) {
	d, err := Parse(posted)
	if err != nil {
		return nil, nil, err
	}
	stored, err := d.Stored(context.Background(), before)
	return d, stored, err
}

// Stored returns the form in which a valid document is stored. It rejects a document whose rules
// are too large to install or whose stored form would not parse. Any default that it chooses is
// written into d and the stored form, so all readers see the same hunt.
//
// before is the document being replaced, or nil. A hunt that started without points keeps its
// ranking when a clue gains points; otherwise all teams that have not solved that clue would tie.
func (d *Document) Stored(ctx context.Context, before *Document) ([]byte, error) {
	if err := d.checkStorable(); err != nil {
		return nil, err
	}
	noPoints := !slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.Points > 0 || c.Dynamic() })
	startedWithoutPoints := before != nil && slices.Equal(before.Ranking, rankingWithoutPoints)
	if !d.explicitRanking && (noPoints || startedWithoutPoints) {
		d.Ranking = rankingWithoutPoints
	}
	stored := d.JSON()
	if _, err := ParseContext(ctx, stored); err != nil { // it may be longer than what was posted
		return nil, fmt.Errorf("after conversion to the stored form: %w", err)
	}
	return stored, nil
}

// checkStorable applies the checks of Stored that do not depend on the stored form.
func (d *Document) checkStorable() error {
	if err := d.requireUploaded(); err != nil {
		return err
	}
	_, err := d.Rules(rules.Open)
	return err
}
