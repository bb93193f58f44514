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

// Evaluate evaluates a RowsQuery. It scans the hunt's teams in steps, between which entries are applied.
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
		err := s.logs.Update(ctx, q.Scope.Hunt.Incarnation, cutoff, first, func(log *rowLog) (int, error) {
			scan := &partitionScan{query: q, cutoff: cutoff}
			for !scan.done {
				if err := inView(scan.step); err != nil {
					return log.size(), err
				}
			}

			log.replace(&scan.summary, scan.rows)
			d = log.since(args.From)
			return log.size(), nil
		})
		return d, err
	})
}

// partitionScan collects the rows of all competing teams under one version of a hunt.
type partitionScan struct {
	query  *game.Query
	cutoff fsm.Time

	summary summary
	pages   [][]view.Row
	after   fsm.TeamID
	done    bool
}

// step reads the next page of teams. The last step also reads the solves.
func (s *partitionScan) step(m *partition.Machine) error {
	r, err := s.query.Reader(m)
	if err != nil {
		return err
	}
	page, err := r.ScanBoard(view.ScanBoard{Unlisted: true, After: s.after, Limit: view.MaxPage})
	if err != nil {
		return err
	}

	// An edit of the hunt was installed between two steps. The rank keys of two versions are not comparable, so the
	// scan starts again.
	if s.after != "" && page.Version != s.summary.Version {
		*s = partitionScan{query: s.query, cutoff: s.cutoff}
		return nil
	}

	s.summary.include(page.Version, page.AsOf, page.Divisions)
	s.pages = append(s.pages, page.Rows)
	s.after = page.Next
	s.done = page.Next == ""
	if s.done {
		s.summary.Solves, err = r.ListSolves(view.ListSolves{Cutoff: s.cutoff})
	}
	return err
}

func (s *partitionScan) rows(yield func(*view.Row) bool) {
	for _, page := range s.pages {
		for i := range page {
			if !yield(&page[i]) {
				return
			}
		}
	}
}
