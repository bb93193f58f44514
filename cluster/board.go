package cluster

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"sync"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// askAll asks every partition one question and hands each answer to take, never
// two at once. The freshness is that of the stalest answer. For admission this is one
// request of the hunt, of nobody in particular: who reads boards all the time takes
// turns with the hunt's teams.
func (n *Node) askAll(ctx context.Context, c Consistency, q query, take func(p fsm.PartitionID, r *wire.Reader)) (Staleness, error) {
	var mu sync.Mutex
	var fresh Staleness
	ask := func(p fsm.PartitionID) error {
		one := q
		one.read = func(r *wire.Reader) {
			mu.Lock()
			defer mu.Unlock()
			take(p, r)
		}
		f, err := n.ask(ctx, p, c, one)
		mu.Lock()
		defer mu.Unlock()
		fresh = max(fresh, f)
		return err
	}
	err := n.scheduler.Do(ctx, admission.Request{Class: c.class(), Hunt: q.hunt.ID, Partition: admission.AllPartitions}, func() error { return n.allPartitions(ctx, ask) })
	return fresh, err
}

// Rank is a team's rank on its hunt's board, given its place: one more than the
// other teams that are strictly better.
func (n *Node) Rank(ctx context.Context, h HuntRef, place partition.Place, c Consistency) (int, Staleness, error) {
	better := 0
	fresh, err := n.askAll(ctx, c, query{hunt: h, what: askBetter, args: func(w *wire.Writer) {
		partition.AppendPlace(w, &place)
	}}, func(_ fsm.PartitionID, r *wire.Reader) { better += r.Int(1 << 31) })
	return better + 1, fresh, err
}

// Teams lists a hunt's teams by id, after one, over all partitions.
func (n *Node) Teams(ctx context.Context, h HuntRef, after fsm.TeamID, limit int, c Consistency) ([]partition.Team, Staleness, error) {
	return inPieces(limit, func(last *partition.Team, limit int) (out []partition.Team, fresh Staleness, err error) {
		fresh, err = n.askAll(ctx, c, teamsQuery(h, after, last, limit, nil),
			func(_ fsm.PartitionID, r *wire.Reader) { out = append(out, partition.ReadTeams(r)...) })
		slices.SortFunc(out, func(a, b partition.Team) int { return strings.Compare(string(a.ID), string(b.ID)) })
		return out[:min(limit, len(out))], fresh, err
	})
}

// teamsQuery asks for the teams after last or, if that is nil, after an id.
func teamsQuery(h HuntRef, after fsm.TeamID, last *partition.Team, limit int, read func(*wire.Reader)) query {
	if last != nil {
		after = last.ID
	}
	return query{hunt: h, what: askTeams, read: read, args: func(w *wire.Writer) {
		w.String(string(after))
		w.Uvarint(uint64(limit))
	}}
}

// Board returns one page of a hunt's board with exact ranks, merged from the
// pages of all partitions: see partition.Page for how. While an edit is being
// installed it retries, because keys of different rankings are not comparable.
// A stale read does not wait for that.
func (n *Node) Board(ctx context.Context, h HuntRef, q BoardQuery) (*BoardPage, Staleness, error) {
	read, limit := n.boardPages, q.Limit
	if limit == 0 {
		read, limit = n.allRows, math.MaxInt
	}
	for attempt := 0; ; attempt++ {
		pages, fresh, err := read(ctx, h, q)
		if err != nil {
			return nil, 0, err
		}
		if q.Consistency == Stale || oneVersion(pages, q.Version) {
			return merge(pages, q.After, limit), fresh, nil
		}
		if !pause(ctx, attempt) {
			return nil, 0, fsm.Errorf(fsm.Unavailable, "an edit of the hunt has not reached all partitions yet; try again")
		}
	}
}

// oneVersion reports whether all pages follow the same version of the rules, and
// none that is older than oldest.
func oneVersion(pages []partition.Page, oldest uint64) bool {
	var version uint64
	for _, p := range pages {
		if p.Total == 0 {
			continue
		}
		if version = cmp.Or(version, p.Version); p.Version != version || version < oldest {
			return false
		}
	}
	return true
}

// boardPages reads every partition's page for the query's cursor.
func (n *Node) boardPages(ctx context.Context, h HuntRef, q BoardQuery) (pages []partition.Page, fresh Staleness, err error) {
	fresh, err = n.askAll(ctx, q.Consistency, query{hunt: h, what: askBoard, args: func(w *wire.Writer) {
		w.String(q.Division)
		w.Uvarint(uint64(q.Limit + 1)) // one more tells whether there is a next page
		w.Bool(q.After != nil)
		if q.After != nil {
			partition.AppendPlace(w, q.After)
		}
	}}, func(_ fsm.PartitionID, r *wire.Reader) { pages = append(pages, partition.ReadPage(r)) })
	return pages, fresh, err
}

// allRows reads every listed team, as unordered pages. It scans each partition
// by team id, not by rank: a team that scores between two reads would otherwise
// move past the cursor and be missed.
func (n *Node) allRows(ctx context.Context, h HuntRef, q BoardQuery) (pages []partition.Page, fresh Staleness, err error) {
	var mu sync.Mutex
	scan := func(ctx context.Context, p fsm.PartitionID) error {
		teams, age, err := inPieces(math.MaxInt, func(last *partition.Team, limit int) (out []partition.Team, age Staleness, err error) {
			age, err = n.ask(ctx, p, q.Consistency, teamsQuery(h, "", last, limit, func(r *wire.Reader) { out = partition.ReadTeams(r) }))
			return out, age, err
		})
		mu.Lock()
		defer mu.Unlock()
		pages, fresh = append(pages, partition.Pages(teams, q.Division)...), max(fresh, age)
		return err
	}
	err = n.scheduler.Do(ctx, admission.Request{Class: q.Consistency.class(), Hunt: h.ID, Partition: admission.AllPartitions}, func() error {
		return n.allPartitions(ctx, func(p fsm.PartitionID) error { return scan(ctx, p) })
	})
	return pages, fresh, err
}

// merge makes one page out of every partition's page for the same cursor.
func merge(pages []partition.Page, after *partition.Place, limit int) *BoardPage {
	out := &BoardPage{}
	before, better := 0, 0
	for _, p := range pages {
		out.Rows = append(out.Rows, p.Rows...)
		out.AsOf = max(out.AsOf, p.AsOf)
		before += p.Before
		better += p.Better
	}
	slices.SortFunc(out.Rows, func(a, b partition.Row) int { return comparePlaces(a.Place, b.Place) })
	if out.More = len(out.Rows) > limit; out.More {
		out.Rows = out.Rows[:limit]
	}
	for i, row := range out.Rows {
		switch {
		case i > 0 && row.Key == out.Rows[i-1].Key:
			out.Ranks = append(out.Ranks, out.Ranks[i-1])
		case i == 0 && after != nil && row.Key == after.Key:
			out.Ranks = append(out.Ranks, better+1)
		default:
			out.Ranks = append(out.Ranks, before+i+1)
		}
	}
	return out
}

func comparePlaces(a, b partition.Place) int {
	switch {
	case a.Key.Less(b.Key):
		return -1
	case b.Key.Less(a.Key):
		return 1
	}
	return strings.Compare(string(a.Team), string(b.Team))
}

// Stats are a hunt's counts over all partitions, its clues in the hunt's order;
// clues that the hunt no longer has come last, by id.
func (n *Node) Stats(ctx context.Context, h HuntRef, c Consistency) (*partition.Stats, Staleness, error) {
	var out partition.Stats
	clues := map[fsm.ClueID]partition.ClueStats{}
	fresh, err := n.askAll(ctx, c, query{hunt: h, what: askStats}, func(_ fsm.PartitionID, r *wire.Reader) {
		s := partition.ReadStats(r)
		out.Registered += s.Registered
		out.Teams += s.Teams
		for v := range s.Submissions {
			out.Submissions[v] += s.Submissions[v]
		}
		for _, clue := range s.Clues {
			clues[clue.ID] = addClue(clues[clue.ID], clue)
		}
	})
	if err != nil {
		return nil, 0, err
	}
	rules, err := n.hunt(ctx, h.ID, h.Incarnation)
	if err != nil {
		return nil, 0, err
	}
	for i := range rules.document.Clues {
		clue := clues[rules.document.Clues[i].ID]
		clue.ID = rules.document.Clues[i].ID // of a clue that nobody has tried
		out.Clues = append(out.Clues, clue)
		delete(clues, clue.ID)
	}
	out.Clues = append(out.Clues, sortedValues(clues)...)
	return &out, fresh, nil
}

// addClue adds up two partitions' counts of a clue; the earlier first solve
// stays, by team id if they are of one instant.
func addClue(a, b partition.ClueStats) partition.ClueStats {
	b.Solved += a.Solved
	b.Attempts += a.Attempts
	earlier := a.FirstSolve < b.FirstSolve || a.FirstSolve == b.FirstSolve && a.FirstTeam < b.FirstTeam
	if a.FirstSolve != 0 && (b.FirstSolve == 0 || earlier) {
		b.FirstSolve, b.FirstTeam = a.FirstSolve, a.FirstTeam
	}
	return b
}
