package standings

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Limits of Results. Exceeding one is TooLarge.
const (
	MaxResultTeams = 200_000    // each takes about 400 bytes of memory
	MaxResultCells = 20_000_000 // teams times clues, for ReadPlay
)

const (
	// resultStep bounds the time to read all rows, and that to read the play of one chunk of teams.
	resultStep = time.Minute
	// maxScans is the number of a team's last submissions in which ReadPlay looks for codes.
	maxScans = 200
	// scanReaders is the number of teams whose submissions are read at a time.
	scanReaders = 32
)

// Result is a team's line in the results.
type Result struct {
	*view.Row        // without a rank key and its times if the team is on no leaderboard
	Rank         int // 0 with a Status
	DivisionRank int // 0 also without a division
	// Status is why the team has no rank: the name of a view.Placing, or hidden, test or disqualified.
	Status string

	OffBoard    bool // it is hidden, disqualified or a test team, and so on no leaderboard
	Unpublished bool // it is hidden or a test team, even a disqualified one
}

// Results returns every team of a selection, with its rank in the selection: those of the leaderboard in its order, and
// then the others by id. A freeze does not apply. fileMemory returns the bytes that the caller needs to write so many
// teams, which are reserved too. ctx needs no deadline. It needs permission.Results.
func (s *Service) Results(
	ctx context.Context, session *access.Session, of Selection, fileMemory func(teams int) int,
) ([]Result, error) {
	if err := session.Require(permission.Results); err != nil {
		return nil, err
	}
	if err := checkCategory(session.Hunt().Document, of.Category); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, resultStep)
	defer cancel()

	if err := s.checkResultTeams(ctx, session, fileMemory); err != nil {
		return nil, err
	}
	board, _, err := s.readBoard(ctx, session.Hunt(), session.Visibility(),
		BoardQuery{Category: of.Category, Unlisted: true, Consistency: engine.Strong})
	if err != nil {
		return nil, err
	}
	others, err := s.unranked(ctx, session)
	if err != nil {
		return nil, err
	}

	// A team that was disqualified or hidden between the two reads is in both lists.
	others = slices.DeleteFunc(others, func(r Result) bool {
		listed := board.rowOf(r.Team) != nil
		otherCategory := of.Category != "" && !r.Categories.Has(of.Category)
		otherDivision := of.Division != "" && r.Division != of.Division
		return listed || otherCategory || otherDivision
	})
	results := append(slices.Collect(board.Results(of)), others...)
	if len(results) == 0 {
		err = s.checkDivision(ctx, session, of.Division, engine.Default)
	}
	return results, err
}

// checkResultTeams enforces MaxResultTeams. Results are held in memory, so teams are counted before any row is read.
func (s *Service) checkResultTeams(ctx context.Context, session *access.Session, fileMemory func(int) int) error {
	stats, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, view.GetStats{})
	if err != nil {
		return err
	}
	teams := 0
	for _, part := range stats {
		teams += part.Registered
	}
	if teams > MaxResultTeams {
		return fsm.Errorf(fsm.TooLarge,
			"results are limited to %d teams; read the leaderboard and the teams in pages", MaxResultTeams)
	}

	// The caller keeps the rows, and one chunk of ReadPlay, until its client has read them.
	const teamBytes, cellBytes = 512, 256
	cells := min(teams*len(session.Hunt().Document.Clues), maxQueryCells)
	return admission.Reserve(ctx, session.Hunt().Memory()+teams*teamBytes+cells*cellBytes+fileMemory(teams))
}

// Len returns the number of rows of a selection.
func (b *Leaderboard) Len(of Selection) int { return b.selected(of).length }

// Results yields the rows of a selection with their ranks in it. DivisionRank is among all teams of the division.
func (b *Leaderboard) Results(of Selection) iter.Seq[Result] {
	const step = 1024
	return func(yield func(Result) bool) {
		selected := b.selected(of)
		divisions := divisionRanks{}
		for start := 0; start < selected.length; start += step {
			for _, row := range selected.rows(start, min(start+step, selected.length)) {
				r := Result{Row: row.Row, Rank: row.Rank, Status: row.Key.Placing().String()}
				switch {
				case row.Division == "":
				case of.Category == "": // the selection has the whole division
					r.DivisionRank = divisions.next(row.Row)
				default:
					r.DivisionRank = row.Key.Rank(b.selected(Selection{Division: row.Division}).better(row.Key))
				}
				if !yield(r) {
					return
				}
			}
		}
	}
}

// divisionRanks ranks rows within their divisions, in one pass.
type divisionRanks map[string]struct {
	key        view.RankKey // of the division's last row
	rank, rows int
}

// next returns the rank of the row that follows in the order of the leaderboard.
func (d divisionRanks) next(row *view.Row) int {
	last := d[row.Division]
	if last.rows == 0 || row.Key != last.key {
		last.key, last.rank = row.Key, row.Key.Rank(last.rows)
	}
	last.rows++
	d[row.Division] = last
	return last.rank
}

// unranked returns the teams that are on no leaderboard, by id.
func (s *Service) unranked(ctx context.Context, session *access.Session) ([]Result, error) {
	scope, err := s.values.Scope(ctx, session, engine.Strong)
	if err != nil {
		return nil, err
	}
	scope.Now = s.meta.Now()
	parts, _, err := engine.Gather(ctx, s.engine, scope.Hunt, engine.Default,
		func(read engine.ReadFunc) ([]Result, error) { return scanUnranked(read, scope) })
	all := slices.Concat(parts...)
	slices.SortFunc(all, func(a, b Result) int { return cmp.Compare(a.Team, b.Team) })
	return all, err
}

// scanUnranked returns one partition's test teams, and its teams that are not active.
func scanUnranked(read engine.ReadFunc, scope view.Scope) (found []Result, _ error) {
	const step = 250 // with the longest names and metadata, a page fits in a message between nodes
	for after := fsm.TeamID(""); ; {
		teams, _, err := call.Read(read, scope, view.ListTeams{After: after, Limit: step})
		for _, t := range teams {
			after = t.ID
			status := t.Status.Name()
			if t.Kind == view.Test && t.Status != view.Disqualified {
				status = t.Kind.Name()
			} else if t.Status == view.Active {
				continue
			}

			unpublished := t.Kind == view.Test || t.Status == view.Hidden
			found = append(found, Result{Status: status, OffBoard: true, Unpublished: unpublished, Row: &view.Row{
				Place:         view.Place{Team: t.ID},
				Name:          t.Name,
				Division:      t.Division,
				Categories:    t.Categories,
				Score:         t.Score,
				Solves:        t.Solves,
				FinishedAt:    t.FinishedAt,
				LastSolve:     t.LastSolve,
				Elapsed:       t.Elapsed,
				ClaimedSolves: t.ClaimedSolves,
			}})
		}

		if err != nil || len(teams) < step {
			return found, err
		}
	}
}

// Play is what a team has done.
type Play struct {
	*Result
	Clock     view.Clock
	Submitted uint32                  // the number of its submissions
	Solved    map[fsm.ClueID]fsm.Time // unranked solves too
	Skipped   map[fsm.ClueID]bool
	// Scans are the codes that a team without a finish has sent since its last solve, oldest first. After a missed
	// stop of a route they are the only record of the later ones, whose clues stay locked.
	Scans []Scan
}

// Scan is a submission, read as a code.
type Scan struct {
	Digest uint64 // see answer.ReadCode
	At     fsm.Time
}

// ReadPlay calls each for the teams in their order, except for those that have been deleted since. It holds one
// chunk of teams at a time, so they are not read at one instant. Play.Scans is set only on request, because it
// takes a query for each team that has not finished. ctx needs no deadline. It needs permission.Results.
func (s *Service) ReadPlay(
	ctx context.Context, session *access.Session, teams []Result, scans bool, each func(*Play) error,
) error {
	if err := session.Require(permission.Results); err != nil {
		return err
	}
	if err := checkResultCells(session, len(teams)); err != nil {
		return err
	}

	for chunk := range slices.Chunk(teams, rowsPerQuery(session)) {
		plays, err := s.readPlays(ctx, session, chunk, scans)
		if err != nil {
			return err
		}
		for _, p := range plays {
			if err := each(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkResultCells enforces MaxResultCells.
func checkResultCells(session *access.Session, teams int) error {
	if teams*len(session.Hunt().Document.Clues) > MaxResultCells {
		return fsm.Errorf(fsm.TooLarge,
			"results by clue are limited to %d teams times clues; export the archive instead", MaxResultCells)
	}
	return nil
}

// rowsPerQuery returns for how many teams one query may read all clues.
func rowsPerQuery(session *access.Session) int {
	return min(MaxProgressTeams, maxQueryCells/max(len(session.Hunt().Document.Clues), 1))
}

// readPlays reads one chunk of teams for ReadPlay.
func (s *Service) readPlays(
	ctx context.Context, session *access.Session, teams []Result, scans bool,
) (plays []*Play, _ error) {
	ctx, cancel := context.WithTimeout(ctx, resultStep)
	defer cancel()

	keys := make([]view.ProgressKey, len(teams))
	for i := range teams {
		keys[i].Team = teams[i].Team
	}
	rows, _, err := progressRows(ctx, s.engine, session.Ref(), keys, nil, s.meta.Now(), engine.Default)
	if err != nil {
		return nil, err
	}

	var reads engine.Group
	reads.SetLimit(scanReaders)
	for i := range teams {
		row := rows[teams[i].Team]
		if row == nil { // the team has been deleted
			continue
		}
		p := newPlay(&teams[i], row)
		plays = append(plays, p)
		if scans && !p.Clock.Finished && p.Submitted > 0 {
			reads.Go(ctx, func() error { return call.IgnoreNotFound(s.readScans(ctx, session, p)) })
		}
	}
	return plays, reads.Wait(ctx)
}

func newPlay(r *Result, row *view.TeamProgress) *Play {
	p := &Play{
		Result:    r,
		Clock:     *row.Team.Clock,
		Submitted: row.Team.Submitted,
		Solved:    map[fsm.ClueID]fsm.Time{},
		Skipped:   map[fsm.ClueID]bool{},
	}
	for _, c := range row.Clues {
		if c.State == view.ClueSolved {
			p.Solved[c.ID] = c.DoneAt
		} else if c.State == view.ClueSkipped {
			p.Skipped[c.ID] = true
		}
	}
	return p
}

// readScans sets p.Scans.
func (s *Service) readScans(ctx context.Context, session *access.Session, p *Play) error {
	list, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), p.Team, engine.Default,
		view.ListSubmissions{Team: p.Team, Limit: maxScans})

	// The list has the newest submission first, so it is read back to the last solve and then reversed.
	series := string(session.Hunt().Series())
	for _, sub := range list {
		if sub.Verdict == view.VerdictCorrect {
			break
		}
		if _, digest, bad := answer.ReadCode(string(session.Ref().ID), series, sub.Answer); bad == nil {
			p.Scans = append(p.Scans, Scan{digest, sub.At})
		}
	}
	slices.Reverse(p.Scans)
	return err
}
