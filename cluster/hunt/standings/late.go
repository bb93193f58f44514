package standings

import (
	"cmp"
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/fsm/game/view"
)

// Limits of a LatePlay report.
const (
	MaxLateRows = 100 // of each list
	// maxLateActions is the number of actions at which the list of teams ends.
	maxLateActions = 5_000
)

// LatePlay is what may still change a hunt's results because of phones without a signal. The API's type of the same
// name describes the fields.
type LatePlay struct {
	Teams        []view.LateTeam
	Undecided    int
	ClaimedTimes bool

	Phones       int
	Silent       int
	SilentPhones []view.SilentPhone

	Implausible []view.ImplausibleSolve
}

// lateReport adds what only a warning needs.
type lateReport struct {
	LatePlay
	afterSolutions, needGrace int // see view.LateScan
}

// LatePlay scans all teams. It needs permission.Organize.
func (s *Service) LatePlay(ctx context.Context, session *access.Session) (*LatePlay, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	report, err := scanLatePlay(ctx, s.engine, session.ScopeNow(), view.ScanLatePlay{Restored: session.RestoredAt()})
	if err != nil {
		return nil, err
	}

	doc := session.Hunt().Document
	report.ClaimedTimes = doc.Clock.ClaimedTimes || doc.ClaimsAccepted

	var reads engine.Group
	reads.SetLimit(scanReaders)
	for i := range report.Teams {
		t := &report.Teams[i]
		reads.Go(ctx, func() (err error) {
			t.Actions, _, err = call.ReadTeam(ctx, s.engine, session.Scope(), t.Team, engine.Default,
				view.ListLateActions{Team: t.Team, Restored: session.RestoredAt()})
			return call.IgnoreNotFound(err)
		})
	}
	if err := reads.Wait(ctx); err != nil {
		return nil, err
	}

	// A team's actions may have been decided since the scan.
	listed := 0
	report.Teams = slices.DeleteFunc(report.Teams, func(t view.LateTeam) bool {
		full := listed >= maxLateActions
		listed += len(t.Actions)
		return full || len(t.Actions) == 0
	})
	return &report.LatePlay, nil
}

// scanLatePlay returns a report without the teams' actions.
func scanLatePlay(
	ctx context.Context, e engine.Engine, scope view.Scope, first view.ScanLatePlay,
) (*lateReport, error) {
	all := &lateReport{LatePlay: LatePlay{
		Teams:        []view.LateTeam{},
		SilentPhones: []view.SilentPhone{},
		Implausible:  []view.ImplausibleSolve{},
	}}

	scanPartition := func(read engine.ReadFunc) (part lateReport, _ error) {
		q := first
		for {
			scan, _, err := call.Read(read, scope, q)
			part.add(latePlayOf(&scan))
			part.afterSolutions += scan.AfterSolutions
			part.needGrace += scan.NeedGrace
			if q.After = scan.Next; err != nil || q.After == "" {
				return part, err
			}
		}
	}

	parts, _, err := engine.Gather(ctx, e, scope.Hunt, engine.Default, scanPartition)
	for _, part := range parts {
		all.add(part.LatePlay)
		all.afterSolutions += part.afterSolutions
		all.needGrace += part.needGrace
	}
	return all, err
}

func latePlayOf(scan *view.LateScan) LatePlay {
	p := LatePlay{
		Teams:        scan.Teams,
		Phones:       scan.Phones,
		Silent:       len(scan.Silent),
		SilentPhones: scan.Silent,
		Implausible:  scan.Implausible,
	}
	for _, t := range scan.Teams {
		p.Undecided += min(t.Undecided, 1)
	}
	return p
}

// add merges the report of other teams into p.
func (p *LatePlay) add(other LatePlay) {
	p.Undecided += other.Undecided
	p.Phones += other.Phones
	p.Silent += other.Silent

	p.Teams = firstRows(append(p.Teams, other.Teams...), func(a, b view.LateTeam) int {
		return cmp.Or(min(b.Undecided, 1)-min(a.Undecided, 1), cmp.Compare(a.Team, b.Team))
	})
	p.SilentPhones = firstRows(append(p.SilentPhones, other.SilentPhones...), func(a, b view.SilentPhone) int {
		return cmp.Or(cmp.Compare(a.ReportedAt, b.ReportedAt), cmp.Compare(a.Team, b.Team))
	})
	p.Implausible = firstRows(append(p.Implausible, other.Implausible...), func(a, b view.ImplausibleSolve) int {
		return cmp.Or(cmp.Compare(a.PlayedAt, b.PlayedAt), cmp.Compare(a.Team, b.Team))
	})
}

func firstRows[T any](rows []T, compare func(a, b T) int) []T {
	slices.SortFunc(rows, compare)
	return rows[:min(len(rows), MaxLateRows)]
}
