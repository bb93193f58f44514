package standings

import (
	"cmp"
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// MaxComparedRuns is the number of other runs that a report names.
const MaxComparedRuns = 7

// Report says how the teams have done at each clue.
type Report struct {
	// These cover every team that counts; see view.TeamOutcomes.Uncounted.
	Counted    int
	PercentSum int64
	Clues      map[fsm.ClueID]view.OutcomeCounts

	Teams     []view.TeamOutcomes // the first by id
	More      bool                // teams were left out of Teams
	OtherRuns []fsm.HuntID
}

// Report returns the totals of all teams, and the rows of at most limit teams. A freeze does not apply. It needs
// permission.Organize.
//
// Each partition sums its own teams, in bounded steps between which it applies entries. Only the sums and the listed
// rows reach this node.
func (s *Service) Report(ctx context.Context, session *access.Session, limit int) (*Report, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	scope, err := s.reportScope(ctx, session)
	if err != nil {
		return nil, err
	}
	limit = min(limit, rowsPerQuery(session))

	parts, _, err := engine.Gather(ctx, s.engine, scope.Hunt, engine.Default,
		func(read engine.ReadFunc) (*outcomeSums, error) { return scanOutcomes(read, scope, limit+1) })
	if err != nil {
		return nil, err
	}
	sums := outcomeSums{clues: map[fsm.ClueID]view.OutcomeCounts{}}
	for _, part := range parts {
		sums.addTeams(part.counted, part.percent, part.ids)
		for clue, counts := range part.clues {
			sums.addClue(clue, counts)
		}
	}

	slices.Sort(sums.ids)
	rows, err := s.outcomeRows(ctx, scope, sums.ids[:min(len(sums.ids), limit)])
	if err != nil {
		return nil, err
	}
	return &Report{
		Counted:    sums.counted,
		PercentSum: sums.percent,
		Clues:      sums.clues,
		Teams:      rows,
		More:       len(sums.ids) > limit,
		OtherRuns:  s.otherRuns(session),
	}, nil
}

// ReadOutcomes is ReadPlay for the rows of the report. It leaves out test teams.
func (s *Service) ReadOutcomes(
	ctx context.Context, session *access.Session, teams []fsm.TeamID, each func(*view.TeamOutcomes) error,
) error {
	step, cancel := context.WithTimeout(ctx, resultStep)
	defer cancel()
	scope, err := s.reportScope(step, session)
	if err != nil {
		return err
	}
	if err := checkResultCells(session, len(teams)); err != nil {
		return err
	}

	for chunk := range slices.Chunk(teams, rowsPerQuery(session)) {
		rows, err := s.outcomeRows(ctx, scope, chunk)
		if err != nil {
			return err
		}
		for i := range rows {
			if err := each(&rows[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// reportScope checks the caller's role, and returns a scope with the clues' current values.
func (s *Service) reportScope(ctx context.Context, session *access.Session) (view.Scope, error) {
	if err := session.Require(permission.Results); err != nil {
		return view.Scope{}, err
	}

	scope, err := s.values.Scope(ctx, session, engine.Strong)
	scope.Now = s.meta.Now()
	return scope, err
}

// outcomeSums adds up the steps of scans. Clues are matched by id, because an edit can come between two steps.
type outcomeSums struct {
	counted int
	percent int64
	ids     []fsm.TeamID
	clues   map[fsm.ClueID]view.OutcomeCounts
}

func (s *outcomeSums) addTeams(counted int, percent int64, ids []fsm.TeamID) {
	s.counted += counted
	s.percent += percent
	s.ids = append(s.ids, ids...)
}

func (s *outcomeSums) addClue(clue fsm.ClueID, counts view.OutcomeCounts) {
	for outcome, n := range s.clues[clue] {
		counts[outcome] += n
	}
	s.clues[clue] = counts
}

// scanOutcomes returns the sums of one partition, with the ids of its first limit teams.
func scanOutcomes(read engine.ReadFunc, scope view.Scope, limit int) (*outcomeSums, error) {
	sums := &outcomeSums{clues: map[fsm.ClueID]view.OutcomeCounts{}}
	for after := fsm.TeamID(""); ; {
		step, _, err := call.Read(read, scope, view.ScanOutcomes{After: after, Limit: limit - len(sums.ids)})
		sums.addTeams(step.Counted, step.PercentSum, step.Teams)
		for _, c := range step.Clues {
			sums.addClue(c.Clue, c.Teams)
		}

		after = step.Next
		if err != nil || after == "" {
			return sums, err
		}
	}
}

// outcomeRows returns the rows of the teams, in their order. A team that has been deleted has no row.
func (s *Service) outcomeRows(ctx context.Context, scope view.Scope, teams []fsm.TeamID) ([]view.TeamOutcomes, error) {
	ctx, cancel := context.WithTimeout(ctx, resultStep)
	defer cancel()
	rows, _, err := readTeamRows(teams, func(ids []fsm.TeamID) ([][]view.TeamOutcomes, engine.Staleness, error) {
		return call.ReadAll(ctx, s.engine, scope, engine.Default, view.ListOutcomes{Teams: ids})
	})

	position := make(map[fsm.TeamID]int, len(teams))
	for i, id := range teams {
		position[id] = i
	}
	slices.SortFunc(rows, func(a, b view.TeamOutcomes) int { return cmp.Compare(position[a.Team], position[b.Team]) })
	return rows, err
}

// otherRuns returns the newest runs of the hunt's series that have been opened, and that the caller organizes too.
func (s *Service) otherRuns(session *access.Session) (ids []fsm.HuntID) {
	for run := range s.meta.State().EachRun(session.Ref().ID) {
		hasReport := run.ID != session.Ref().ID && !run.InTrash() && !compiled.IsDraft(&run)
		if hasReport && len(ids) < MaxComparedRuns && session.WhoIn(run.ID).Can(permission.Organize, run.ID, "") {
			ids = append(ids, run.ID)
		}
	}
	return ids
}
