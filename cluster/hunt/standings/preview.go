package standings

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// MaxPreviewTeams limits the teams that the commands of one Preview change. Exceeding it is TooLarge.
const MaxPreviewTeams = 5_000

// ErrPreviewTooLarge rejects a preview beyond MaxPreviewTeams.
var ErrPreviewTooLarge = fsm.Errorf(fsm.TooLarge, "a preview can change at most %d teams", MaxPreviewTeams)

// Change is what staff are about to do to a hunt. A field that is nil changes nothing.
type Change struct {
	Rules    []byte             // of the next version, encoded
	Document *document.Document // of the next version, for the values of its dynamic clues
	Teams    []game.PreviewTeam // commands for distinct teams

	losses bool // the comparison also counts game.Losses
}

// Preview is the effect that a Change would have on the results.
type Preview struct {
	Changes []view.ClueChange  // of its commands, by team
	Places  []show.PlaceChange // in the order of the new leaderboard

	dropsUnlocks bool // see game.Comparison
	losses       game.Losses
}

// Preview compares the results with those after a change. It changes nothing, and ignores a freeze. Each team is read
// once for both sides, so play that goes on meanwhile does not appear as a change. It needs permission.Organize.
func (s *Service) Preview(ctx context.Context, session *access.Session, change Change) (*Preview, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if len(change.Teams) == 0 && change.Rules == nil {
		return &Preview{}, nil
	}
	if len(change.Teams) > MaxPreviewTeams {
		return nil, ErrPreviewTooLarge
	}
	if err := s.checkResultTeams(ctx, session, func(int) int { return 0 }); err != nil {
		return nil, err
	}
	return preview(ctx, s.engine, session.Hunt(), change)
}

// query returns the comparison for a change of h.
func (change Change) query(h *compiled.Hunt) game.CompareResults {
	byTeam := func(a, b game.PreviewTeam) int { return cmp.Compare(a.Team, b.Team) }
	doc := h.Document
	q := game.CompareResults{
		Version: h.Version,
		Rules:   change.Rules,
		Plans:   slices.SortedFunc(slices.Values(change.Teams), byTeam),
		Grades:  doc.Occasion == "lesson" || cmp.Or(change.Document, doc).Occasion == "lesson",
		Losses:  change.losses,
	}
	if q.Losses && slices.ContainsFunc(doc.Clues, func(c document.Clue) bool { return doc.SolutionOf(&c) != "" }) {
		q.Solutions = cmp.Or(doc.Solutions, "on_close")
	}
	return q
}

// preview implements Service.Preview. The error is game.ErrEdited if h is no longer the current version.
func preview(ctx context.Context, e engine.Engine, h *compiled.Hunt, change Change) (*Preview, error) {
	scope := view.Scope{Hunt: h.Ref(), Now: e.Metadata().Now()}
	q := change.query(h)

	// With dynamic values or bonuses, a team's solves change the scores of the other teams. A first pass therefore
	// counts the solves of both sides. A solve that arrives between the passes is missing from both counts alike.
	next := cmp.Or(change.Document, h.Document)
	if dynamicScoring(h.Document) != nil || dynamicScoring(next) != nil {
		q.Solves = true
		counted, err := compareAll(ctx, e, scope, q)
		if err != nil {
			return nil, err
		}
		scope.Valuation = FinalValuation(h.Document, counted.SolvesBefore)
		q.Valuation = FinalValuation(next, counted.SolvesAfter)
		q.Solves = false
	}

	compared, err := compareAll(ctx, e, scope, q)
	if err != nil {
		return nil, err
	}
	exists := map[fsm.TeamID]bool{}
	for i := range compared.Teams {
		exists[compared.Teams[i].Before.Row.Team] = true
	}
	for _, plan := range q.Plans {
		if !exists[plan.Team] {
			return nil, fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", h.ID, plan.Team)
		}
	}

	slices.SortStableFunc(compared.Changes, func(a, b view.ClueChange) int { return cmp.Compare(a.Team, b.Team) })
	return &Preview{
		Changes:      compared.Changes,
		Places:       changedPlaces(compared.Teams),
		dropsUnlocks: compared.DropsUnlocks,
		losses:       compared.Losses,
	}, nil
}

// stalledAfter is how long a comparison may get no page, and still count as advancing.
const stalledAfter = time.Second

// unfinishedError wraps the error of a comparison that was still advancing when its time ran out.
type unfinishedError struct{ error }

func (e unfinishedError) Unwrap() error { return e.error }

// compareAll joins all pages of q from all partitions.
func compareAll(
	ctx context.Context, e engine.Engine, scope view.Scope, q game.CompareResults,
) (all game.Comparison, _ error) {
	var advanced atomic.Pointer[time.Time] // when a partition last returned a page that has a successor
	scanPartition := func(read engine.ReadFunc) (pages []game.Comparison, _ error) {
		for from := fsm.TeamID(""); ; {
			page, err := comparePage(ctx, read, scope, pageQuery(q, from))
			pages = append(pages, page)
			if from = page.Next; err != nil || from == "" {
				return pages, err
			}
			advanced.Store(new(time.Now()))
		}
	}

	pages, _, err := engine.Gather(ctx, e, scope.Hunt, engine.Strong, scanPartition)
	deadline, limited := ctx.Deadline()
	if last := advanced.Load(); limited && last != nil && call.Unconfirmed(err) {
		// If pages were arriving until the time ran out, no partition is at fault, and a retry would fare no better.
		if deadline.Sub(*last) < stalledAfter && time.Until(deadline) < stalledAfter {
			return all, unfinishedError{err}
		}
	}
	for _, page := range slices.Concat(pages...) {
		all.Teams = append(all.Teams, page.Teams...)
		all.Changes = append(all.Changes, page.Changes...)
		all.SolvesBefore = append(all.SolvesBefore, page.SolvesBefore...)
		all.SolvesAfter = append(all.SolvesAfter, page.SolvesAfter...)
		all.DropsUnlocks = all.DropsUnlocks || page.DropsUnlocks
		all.Losses.Add(page.Losses)
	}
	return all, err
}

// pagePlanBytes is the size of planned commands at which a page ends, so that its query fits in a message.
const pagePlanBytes = 16 << 10

// pageQuery returns q for the page that begins with a team, with only the plans that the page can reach.
func pageQuery(q game.CompareResults, from fsm.TeamID) game.CompareResults {
	q.From = from
	for len(q.Plans) > 0 && q.Plans[0].Team < from {
		q.Plans = q.Plans[1:]
	}

	size := 0
	for i, plan := range q.Plans {
		if size >= pagePlanBytes {
			q.Plans, q.Until = q.Plans[:i], plan.Team
			break
		}
		for _, cmd := range plan.Commands {
			size += fsm.MaxID + len(cmd.Key) + len(cmd.Body)
		}
	}
	return q
}

// comparePage reads one page. It waits while the partition has yet to install the query's version.
func comparePage(
	ctx context.Context, read engine.ReadFunc, scope view.Scope, q game.CompareResults,
) (game.Comparison, error) {
	for attempt := 0; ; attempt++ {
		page, _, err := call.Read(read, scope, q)
		switch {
		case err != nil || page.OtherVersion == 0:
			return page, err
		case page.OtherVersion > q.Version:
			return page, game.ErrEdited
		case !delay.Backoff(ctx, attempt):
			return page, errMixedVersions
		}
	}
}

// changedPlaces ranks both sides of a comparison. It omits the teams that have not scored on either.
func changedPlaces(teams []game.ComparedTeam) (changes []show.PlaceChange) {
	if !slices.ContainsFunc(teams, func(t game.ComparedTeam) bool { return t.After != nil }) {
		return nil
	}

	var before, after []*game.TeamResult
	scored := map[fsm.TeamID]bool{}
	for i := range teams {
		was := &teams[i].Before
		is := cmp.Or(teams[i].After, was)
		before, after = append(before, was), append(after, is)
		scored[was.Row.Team] = !was.Row.Unlisted || !is.Row.Unlisted
	}

	oldPlaces, newPlaces := rankResults(before), rankResults(after)
	for _, result := range after {
		team := result.Row.Team
		if was, is := oldPlaces[team], newPlaces[team]; scored[team] && !reflect.DeepEqual(was, is) {
			changes = append(changes, show.PlaceChange{Team: team, Name: result.Row.Name, Before: *was, After: *is})
		}
	}
	return changes
}

// rankResults sorts results into the order of the leaderboard, with the excluded teams last, and returns their places.
func rankResults(results []*game.TeamResult) map[fsm.TeamID]*show.Place {
	slices.SortFunc(results, func(a, b *game.TeamResult) int {
		return cmp.Or(cmp.Compare(a.Excluded, b.Excluded), a.Row.Compare(b.Row.Place))
	})

	selections := map[Selection][]RankedRow{}
	rankIn := func(s Selection, row *view.Row) int {
		rank := nextRank(selections[s], row)
		selections[s] = append(selections[s], RankedRow{Row: row, Rank: rank})
		return rank
	}

	places := make(map[fsm.TeamID]*show.Place, len(results))
	for _, result := range results {
		row := &result.Row
		place := show.PlaceOf(row)
		place.Status = cmp.Or(result.Excluded, place.Status)
		if result.Graded {
			place.Percent = &result.Percent
		}
		places[row.Team] = &place
		if place.Status != "" {
			continue
		}

		place.Rank = rankIn(Selection{}, row)
		if row.Division != "" {
			place.DivisionRank = rankIn(Selection{Division: row.Division}, row)
		}
		if row.Categories != "" {
			place.CategoryRanks = map[string]int{}
			for _, id := range row.Categories.IDs() {
				place.CategoryRanks[id] = rankIn(Selection{Category: id}, row)
			}
		}
	}
	return places
}

// nextRank returns the rank of the row that follows rows. Rows with equal keys share a rank.
func nextRank(rows []RankedRow, next *view.Row) int {
	if n := len(rows); n > 0 && rows[n-1].Key == next.Key {
		return rows[n-1].Rank
	}
	return next.Key.Rank(len(rows))
}
