package standings

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Limits of a Progress report. It lists fewer teams than were requested if teams times
// clues would exceed MaxProgressCells.
const (
	MaxProgressTeams = 500
	MaxProgressCells = 40_000
)

// maxQueryCells keeps a response, of up to 110 bytes per cell, within the size of a message between nodes.
const maxQueryCells = 20_000

// scanStep bounds the teams that one query of a scan evaluates.
const scanStep = 2048

// Progress reports the teams that most need attention, and counts all of them.
type Progress struct {
	At     fsm.Time // at which clocks and unlocks were evaluated
	Totals view.ProgressTotals
	Teams  []TeamProgress
	More   bool // teams that match the filter were left out

	// NextChange is when a clock, or a clue of a listed team, next changes without an event; zero if none does.
	NextChange fsm.Time

	// These are as in view.ProgressScan.
	Test, Absent view.ProgressTotals
	Done         int
}

// TeamProgress is a team's row in a Progress report.
type TeamProgress struct {
	view.TeamProgress
	CheckIn *CheckIn // nil if there is none
}

// CheckIn is the latest evidence of a team's location: a guess with a position, an arrival, or the solve
// of a clue that cannot be solved from elsewhere.
type CheckIn struct {
	At       fsm.Time
	Clue     fsm.ClueID
	Position view.Position // of the team's device; not valid for a station
	Station  *geo.Point    // nil for a position, and for a station without a location

	Missed bool // the position was sent for Clue, but the team has not shown that it got there
}

// Progress returns at most limit teams, the longest stuck first. It needs permission.Organize.
//
// No index has that order, because unlock times are derived and not stored. So the partitions are read twice. A scan
// finds the first teams, in bounded steps between which a partition applies entries, and only the rows of those teams
// are then built. A team that advances in between keeps its position until the next report. On many partitions, the
// scan usually brings those rows; see earlyRows.
func (s *Service) Progress(
	ctx context.Context, session *access.Session, f view.ProgressFilter, limit int, c engine.Consistency,
) (*Progress, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil {
		return nil, err
	}

	doc := session.Hunt().Document
	clues := max(len(doc.Clues), 1)
	limit = min(limit, MaxProgressTeams, MaxProgressCells/clues)

	ctx = engine.WithScatterBarriers(ctx)
	out := &Progress{At: s.meta.Now()}
	query := view.ScanProgress{Filter: f, Teams: scanStep, Limit: limit + 1}
	if early := s.earlyRows(session.Ref(), limit); early > 0 {
		query.Rows = min(early, maxQueryCells/clues)
		query.HomeRows = min(early+fsm.HomeTeams, maxQueryCells/clues)
	}
	keys, early, age, err := scanProgress(ctx, s.engine, session.Ref(), query, c, out)
	if err != nil {
		return nil, err
	}
	out.More = len(keys) > limit
	keys = keys[:min(len(keys), limit)]
	session.Observe(age)

	for chunk := range slices.Chunk(keys, maxQueryCells/clues) {
		rows, age, err := progressRows(ctx, s.engine, session.Ref(), chunk, early, out.At, c)
		if err != nil {
			return nil, err
		}
		session.Observe(age)
		for _, key := range chunk {
			if row := rows[key.Team]; row != nil { // nil if the team was deleted after the scan
				out.Teams = append(out.Teams, TeamProgress{*row, lastCheckIn(doc, row)})
				out.NextChange = view.Sooner(out.NextChange, row.NextChange, out.At)
			}
		}
	}
	return out, nil
}

// earlyRows returns how many rows each partition sends with its scan, for a report of limit teams.
//
// A read of many partitions waits for the slowest, and a second read would wait again. Apart from a hunt's first
// teams, which are in its home, teams are placed by a hash. So the number of a report's teams in one partition hardly
// ever exceeds its mean by four standard deviations.
func (s *Service) earlyRows(hunt fsm.HuntRef, limit int) int {
	st := s.meta.State()
	if st.Layout(hunt).Small || st.PartitionCount() <= partitionsPerSecond {
		return 0
	}
	mean := float64(limit) / float64(st.PartitionCount())
	return int(math.Ceil(mean + 4*math.Sqrt(mean)))
}

// scanProgress returns the first q.Limit keys of all partitions and the encoded rows that came with them, and sets the
// counts of p.
func scanProgress(
	ctx context.Context, e engine.Engine, h fsm.HuntRef, q view.ScanProgress, c engine.Consistency, p *Progress,
) (keys []view.ProgressKey, rows map[fsm.TeamID][]byte, oldest engine.Staleness, err error) {
	scanPartition := func(read engine.ReadFunc) (part view.ProgressScan, _ error) {
		for q := q; ; q.After = part.Next {
			step, _, err := call.Read(read, view.Scope{Hunt: h, Now: p.At}, q)
			part.Keys = view.FirstKeys(append(part.Keys, step.Keys...), q.Limit)
			part.Rows = step.Rows
			part.Next = step.Next
			part.Totals.Add(step.Totals)
			part.Test.Add(step.Test)
			part.Absent.Add(step.Absent)
			part.Done += step.Done
			part.NextChange = view.Sooner(part.NextChange, step.NextChange, p.At)
			if err != nil || part.Next == "" {
				return part, err
			}
		}
	}

	parts, oldest, err := engine.Gather(ctx, e, h, c, scanPartition)
	rows = map[fsm.TeamID][]byte{}
	for _, part := range parts {
		for i := range min(len(part.Rows), len(part.Keys)) {
			rows[part.Keys[i].Team] = part.Rows[i]
		}
		keys = append(keys, part.Keys...)
		p.Totals.Add(part.Totals)
		p.Test.Add(part.Test)
		p.Absent.Add(part.Absent)
		p.Done += part.Done
		p.NextChange = view.Sooner(p.NextChange, part.NextChange, p.At)
	}
	return view.FirstKeys(keys, q.Limit), rows, oldest, err
}

// progressRows returns the rows of the teams in keys, and reads those that early lacks. A team that does not exist has
// none.
func progressRows(
	ctx context.Context, e engine.Engine, h fsm.HuntRef, keys []view.ProgressKey, early map[fsm.TeamID][]byte,
	now fsm.Time, c engine.Consistency,
) (rows map[fsm.TeamID]*view.TeamProgress, oldest engine.Staleness, err error) {
	rows = map[fsm.TeamID]*view.TeamProgress{}
	var ids []fsm.TeamID
	for _, key := range keys {
		encoded, came := early[key.Team]
		if !came {
			ids = append(ids, key.Team)
			continue
		}
		rows[key.Team] = new(view.TeamProgress)
		if err := wire.Unmarshal(encoded, rows[key.Team]); err != nil {
			return nil, 0, fmt.Errorf("decode a row of progress: %w", err)
		}
	}
	if len(ids) == 0 {
		return rows, 0, nil
	}

	list, oldest, err := readTeamRows(ids, func(ids []fsm.TeamID) ([][]view.TeamProgress, engine.Staleness, error) {
		return listProgress(ctx, e, view.Scope{Hunt: h, Now: now}, ids, c)
	})
	for i := range list {
		rows[list[i].Team.ID] = &list[i]
	}
	return rows, oldest, err
}

// listProgress asks each partition for the rows of only those teams that it can have, and skips a partition without
// any. A team is in the slot of its id, or in its hunt's home.
func listProgress(
	ctx context.Context, e engine.Engine, scope view.Scope, teams []fsm.TeamID, c engine.Consistency,
) (lists [][]view.TeamProgress, oldest engine.Staleness, _ error) {
	home := e.Metadata().State().Layout(scope.Hunt).Home

	var mu sync.Mutex
	err := e.Scatter(ctx, scope.Hunt, c, func(slots fsm.Range, read engine.ReadFunc) error {
		own := slices.DeleteFunc(slices.Clone(teams), func(id fsm.TeamID) bool {
			return !slots.Contains(home) && !slots.Contains(fsm.SlotOf(scope.Hunt.ID, id))
		})
		if len(own) == 0 {
			return nil
		}
		rows, age, err := call.Read(read, scope, view.ListProgress{Teams: own})
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		lists = append(lists, rows)
		oldest = max(oldest, age)
		return nil
	})
	return lists, oldest, err
}

// readTeamRows returns the rows that read finds in all partitions, in no particular order.
func readTeamRows[Row any](
	teams []fsm.TeamID, read func([]fsm.TeamID) ([][]Row, engine.Staleness, error),
) (rows []Row, _ engine.Staleness, _ error) {
	lists, oldest, err := read(teams)
	if fsm.KindOf(err) != fsm.TooLarge || len(teams) <= 1 {
		return slices.Concat(lists...), oldest, err
	}

	// Under expensive unlock conditions, a partition evaluates only a few teams in one query.
	for half := range slices.Chunk(teams, (len(teams)+1)/2) {
		part, age, err := readTeamRows(half, read)
		if err != nil {
			return nil, age, err
		}
		rows = append(rows, part...)
		oldest = max(oldest, age)
	}
	return rows, oldest, nil
}

// lastCheckIn returns the latest of a team's reported position, its arrivals at clues and its solves of stations,
// or nil if it has none of them.
func lastCheckIn(d *document.Document, row *view.TeamProgress) (last *CheckIn) {
	if row.Position.Valid {
		last = &CheckIn{At: row.PositionAt, Clue: row.PositionClue, Position: row.Position}
		last.Missed = !slices.ContainsFunc(row.Clues, func(c view.ClueProgress) bool {
			return c.ID == row.PositionClue && (c.Guessed || c.ArrivedAt != 0)
		})
	}

	isLatest := func(at fsm.Time) bool { return last == nil || at > last.At }
	for _, c := range row.Clues {
		if clue := d.Clue(c.ID); clue != nil && c.ArrivedAt != 0 && isLatest(c.ArrivedAt) {
			last = &CheckIn{At: c.ArrivedAt, Clue: c.ID, Station: d.StationPoint(clue)}
			if clue.Location != nil {
				last.Station = clue.Location.Point
			}
		}

		if !c.Guessed || !isLatest(c.DoneAt) {
			continue
		}
		switch clue := d.Clue(c.ID); {
		case clue == nil: // the partition has another version of the hunt
		case !clue.ProvesPlace(): // a team can type the answer to a riddle about the town hall at home
		case clue.Location != nil:
			last = &CheckIn{At: c.DoneAt, Clue: c.ID, Station: clue.Location.Point}
		case slices.ContainsFunc(clue.Answers, isCode):
			last = &CheckIn{At: c.DoneAt, Clue: c.ID}
		}
	}
	return last
}

func isCode(a answer.Answer) bool { return a.Kind == answer.Code }
