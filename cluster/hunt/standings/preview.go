package standings

import (
	"cmp"
	"context"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// MaxPreviewTeams limits the teams that the commands of one Preview change. Exceeding it is TooLarge.
const MaxPreviewTeams = 5_000

// ErrPreviewTooLarge rejects a preview beyond MaxPreviewTeams.
var ErrPreviewTooLarge = fsm.Errorf(fsm.TooLarge, "a preview can change at most %d teams", MaxPreviewTeams)

// Preview is the effect that some commands would have on the results.
type Preview struct {
	Changes []view.ClueChange // by team
	Places  []PlaceChange     // in the order of the new leaderboard
}

// PlaceChange is a team whose rank, status, division or score would change.
type PlaceChange struct{ Before, After Result }

// Preview compares the results with those after the commands of some distinct teams. It changes nothing, and ignores a
// freeze. The hunt is not read at one instant, so play that goes on meanwhile can appear as a change. It needs
// permission.Organize.
func (s *Service) Preview(ctx context.Context, session *access.Session, teams []game.PreviewTeam) (*Preview, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if len(teams) == 0 {
		return &Preview{}, nil
	}
	if len(teams) > MaxPreviewTeams {
		return nil, ErrPreviewTooLarge
	}
	if err := s.checkResultTeams(ctx, session); err != nil {
		return nil, err
	}

	h := session.Hunt()
	everyTeam := BoardQuery{Unlisted: true, Version: h.Version, Consistency: engine.Strong}
	before, err := s.readBoard(ctx, h, compiled.Visibility{}, everyTeam)
	if err != nil {
		return nil, err
	}

	teams = slices.SortedFunc(slices.Values(teams), func(a, b game.PreviewTeam) int {
		return cmp.Compare(a.Team, b.Team)
	})
	var changed []fsm.TeamID
	for _, t := range teams {
		changed = append(changed, t.Team)
	}
	scope := session.ScopeNow()
	previews, err := s.previewTeams(ctx, scope, teams)
	if err != nil {
		return nil, err
	}

	var rows []view.Row
	for _, row := range before.Rows() {
		rows = append(rows, *row.Row)
	}

	// With dynamic values or bonuses, a team's solves change the scores of the others. So the clues are valued with
	// the solves of the previewed teams in place of their real ones, and all rows are read again.
	if h.Summary.Dynamic {
		solves, _, err := call.ReadAll(ctx, s.engine, scope, engine.Strong, view.ListSolves{Without: changed})
		if err != nil {
			return nil, err
		}
		for _, p := range previews {
			solves = append(solves, p.Solves)
		}
		scope.Valuation = newValues(h, 0, sumSolves(solves)).Valuation

		if previews, err = s.previewTeams(ctx, scope, teams); err != nil {
			return nil, err
		}
		page, _, err := ReadBoard(ctx, s.engine, scope, everyTeam)
		if err != nil {
			return nil, err
		}
		rows = page.Rows
	}

	out := new(Preview)
	rows = slices.DeleteFunc(rows, func(row view.Row) bool {
		_, found := slices.BinarySearch(changed, row.Team)
		return found
	})
	for _, p := range previews {
		rows = append(rows, p.Rows...)
		out.Changes = append(out.Changes, p.Changes...)
	}
	out.Places = changedPlaces(before, rankRows(rows))
	return out, nil
}

// previewTeams returns the result of each query.
func (s *Service) previewTeams(
	ctx context.Context, scope view.Scope, teams []game.PreviewTeam,
) ([]game.TeamPreview, error) {
	previews := make([]game.TeamPreview, len(teams))
	reads, ctx := engine.NewGroup(ctx)
	reads.SetLimit(previewReaders)
	for i, q := range teams {
		reads.Go(func() (err error) {
			if err := admission.Pay(ctx, previewWork); err != nil {
				return err
			}
			previews[i], _, err = call.ReadTeam(ctx, s.engine, scope, q.Team, engine.Default, q)
			return err
		})
	}
	return previews, reads.Wait()
}

const (
	// previewReaders is the number of teams that are previewed at a time. Each holds the lock of a state machine.
	previewReaders = 4
	// previewWork is the least work of one team. Paying it in advance ends a preview whose caller has no credit left.
	previewWork = 2 * admission.RequestWork
)

// rankRows returns the leaderboard of rows that are in any order.
func rankRows(rows []view.Row) *Leaderboard {
	slices.SortFunc(rows, func(a, b view.Row) int { return a.Compare(b.Place) })
	b := newLeaderboard(summary{}, compiled.Visibility{}, nil)
	for i := range rows {
		b.add(&rows[i], nextRank(b.Rows(), &rows[i]))
	}
	return b
}

// changedPlaces compares two leaderboards. It omits the teams that have not scored on either.
func changedPlaces(before, after *Leaderboard) (places []PlaceChange) {
	old := before.Results(Selection{})
	for _, is := range after.Results(Selection{}) {
		i, known := before.index()[is.Team]
		neverListed := known && old[i].Unlisted && is.Unlisted
		if !known || neverListed {
			continue
		}

		was := old[i]
		samePlace := was.Rank == is.Rank && was.DivisionRank == is.DivisionRank && was.Status == is.Status
		if !samePlace || was.Division != is.Division || was.Score != is.Score || was.Solves != is.Solves {
			places = append(places, PlaceChange{was, is})
		}
	}
	return places
}
