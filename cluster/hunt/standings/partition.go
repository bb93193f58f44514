package standings

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// RowsQuery returns the changes of a partition's standings. Package game cannot evaluate it, because it keeps
// state between two calls.
type RowsQuery struct {
	From position `cbor:"1,keyasint,omitempty"`
}

// Number implements view.Query.
func (RowsQuery) Number() view.Number[delta] { return view.ServiceQueries }

// partitionRows is a partition's side of a hunt's standings, as of one cutoff.
type partitionRows struct {
	cursor game.RowCursor
	log    rowLog
}

// Evaluate evaluates a RowsQuery. It reads the rows that may have changed in steps, between which entries are applied.
func (s *Snapshots) Evaluate(ctx context.Context, inView engine.ViewFunc, q *game.Query) ([]byte, error) {
	var cutoff fsm.Time
	if v := q.Scope.Valuation; v != nil {
		cutoff = v.Cutoff
	}

	var first fsm.Slot
	err := inView(func(m *partition.Machine) error {
		first = m.Info().Range.First
		return nil
	})
	if err != nil {
		return nil, err
	}

	return game.Answer(q, func(args RowsQuery) (d delta, _ error) {
		err := s.partitions.Update(ctx, q.Scope.Hunt.Incarnation, cutoff, first, func(p *partitionRows) (int, error) {
			err := p.readRound(ctx, inView, q)
			if err == nil {
				d = p.log.since(args.From)
			}
			return p.cursor.Size() + p.log.size(), err
		})
		return d, err
	})
}

// readRound brings the log up to date. The log changes only after the last step, so its rows are of one version of the
// hunt.
func (p *partitionRows) readRound(ctx context.Context, inView engine.ViewFunc, q *game.Query) error {
	var steps []game.RowStep
	for len(steps) == 0 || !steps[len(steps)-1].Last {
		err := inView(func(m *partition.Machine) error {
			r, err := q.Reader(m)
			if err != nil {
				return err
			}
			step := r.NextRows(&p.cursor, view.MaxPage)
			if step.Scan {
				steps = nil
			}
			steps = append(steps, step)
			return nil
		})
		// The cursor has passed rows that the log will not get, so the next round must scan all teams.
		if err != nil {
			if steps != nil {
				p.cursor = game.RowCursor{}
			}
			return err
		}
		if len(steps) > 1 {
			engine.StepDone(ctx)
		}
	}

	last := &steps[len(steps)-1]
	s := &summary{Version: last.Version, AsOf: last.AsOf, Solves: last.Solves}
	if steps[0].Scan {
		p.log.replace(s, changesOf(steps))
	} else {
		p.log.update(s, changesOf(steps))
	}
	return nil
}

func changesOf(steps []game.RowStep) rowChanges {
	return func(yield func(fsm.TeamID, *view.Row) bool) {
		for _, step := range steps {
			for _, team := range step.Removed {
				if !yield(team, nil) {
					return
				}
			}
			for _, row := range step.Rows { // a copy, so that one row does not keep a whole step in memory
				if !yield(row.Team, &row) {
					return
				}
			}
		}
	}
}
