package standings

import (
	"context"
	"maps"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Stats are a hunt's counters, with the current value of each clue that it still has.
type Stats struct {
	*view.Stats
	Values map[fsm.ClueID]int64
}

// Stats returns the hunt's counters. It needs permission.Results.
func (s *Service) Stats(ctx context.Context, session *access.Session, c engine.Consistency) (*Stats, error) {
	if err := session.Require(permission.Results); err != nil {
		return nil, err
	}

	stats, err := s.readStats(ctx, session, c)
	if err != nil {
		return nil, err
	}
	h, err := s.huntCache.Load(ctx, session.Ref())
	if err != nil {
		return nil, err
	}

	values := map[fsm.ClueID]int64{}
	for _, counts := range stats.Clues {
		if clue := h.Document.Clue(counts.ID); clue != nil {
			values[counts.ID] = clue.Value(counts.Ranked)
		}
	}
	return &Stats{stats, values}, nil
}

// readStats lets the default reads of all consoles share the aggregator's next read, so they are linearizable too.
func (s *Service) readStats(ctx context.Context, session *access.Session, c engine.Consistency) (*view.Stats, error) {
	if c == engine.Default {
		return s.stats.Next(ctx, session.Hunt(), struct{}{})
	}
	stats, age, err := ReadStats(ctx, s.engine, s.huntCache, session.Ref(), c)
	session.Observe(age)
	return stats, err
}

func (s *Service) readSharedStats(ctx context.Context, h *compiled.Hunt, _ struct{}) (*view.Stats, error) {
	stats, _, err := ReadStats(ctx, s.engine, s.huntCache, h.Ref(), engine.Default)
	return stats, err
}

// ReadStats sums a hunt's counters over all partitions. Clues are in document order,
// followed by removed clues in order of id.
func ReadStats(
	ctx context.Context, e engine.Engine, hunts *compiled.Cache, ref fsm.HuntRef, c engine.Consistency,
) (*view.Stats, engine.Staleness, error) {
	parts, age, err := call.ReadAll(ctx, e, view.Scope{Hunt: ref}, c, view.GetStats{})
	if err != nil {
		return nil, 0, err
	}
	h, err := hunts.Load(ctx, ref)
	if err != nil {
		return nil, 0, err
	}

	var total view.Stats
	clues := map[fsm.ClueID]view.ClueStats{}
	for _, part := range parts {
		total.Registered += part.Registered
		total.Teams += part.Teams
		for verdict, n := range part.Submissions {
			total.Submissions[verdict] += n
		}
		for _, clue := range part.Clues {
			clues[clue.ID] = addClue(clues[clue.ID], clue)
		}
	}

	for i := range h.Document.Clues {
		id := h.Document.Clues[i].ID
		clue := clues[id]
		clue.ID = id // the clue may have no submissions
		total.Clues = append(total.Clues, clue)
		delete(clues, id)
	}
	// What is left are the clues that an edit has removed.
	for _, id := range slices.Sorted(maps.Keys(clues)) {
		total.Clues = append(total.Clues, clues[id])
	}
	return &total, age, nil
}

// addClue sums two partitions' counters for a clue and keeps the earlier first
// solve. Ties go to the lower team id.
func addClue(a, b view.ClueStats) view.ClueStats {
	b.Solved += a.Solved
	b.Ranked += a.Ranked
	b.Attempts += a.Attempts

	winsTie := a.FirstSolve == b.FirstSolve && a.FirstTeam < b.FirstTeam
	earlier := a.FirstSolve < b.FirstSolve || winsTie
	if a.FirstSolve != 0 && (b.FirstSolve == 0 || earlier) {
		b.FirstSolve = a.FirstSolve
		b.FirstTeam = a.FirstTeam
	}
	return b
}
