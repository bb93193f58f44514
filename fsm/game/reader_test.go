package game

import (
	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// reader abbreviates the queries of tests, which read several hunts of one machine.
type reader struct {
	m         *partition.Machine
	now       fsm.Time
	valuation *view.Valuation
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (q reader) At(now fsm.Time) reader { return reader{q.m, now, q.valuation} }

func (q reader) Under(v *view.Valuation) reader { return reader{q.m, q.now, v} }

func (q reader) of(hunt fsm.HuntID, inc fsm.Incarnation) Reader {
	r := NewReader(q.m, fsm.HuntRef{ID: hunt, Incarnation: inc})
	r.scope.Now = q.now
	r.scope.Valuation = q.valuation
	return r
}

func (q reader) hunt(id fsm.HuntID, inc fsm.Incarnation) *hunt { return q.of(id, inc).hunt }

func (q reader) version(ref fsm.HuntRef) uint64 {
	in, _ := q.m.Installed(ref.ID)
	return in.Version
}

func (q reader) Teams(hunt fsm.HuntID, inc fsm.Incarnation, after fsm.TeamID, limit int) []view.Team {
	return must(q.of(hunt, inc).ListTeams(view.ListTeams{After: after, Limit: limit}))
}

func (q reader) Board(hunt fsm.HuntID, inc fsm.Incarnation, division string, after *view.Place, limit int) view.Page {
	return q.of(hunt, inc).page(false, division, after, limit)
}

func (q reader) Unlisted(
	hunt fsm.HuntID, inc fsm.Incarnation, division string, after *view.Place, limit int,
) view.Page {
	return q.of(hunt, inc).page(true, division, after, limit)
}

func (q reader) Tail(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, after uint32, limit int) (view.Tail, error) {
	return q.of(hunt, inc).tail(view.TailRange{Team: id, After: after, Limit: limit})
}

func (q reader) CheckGeneration(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, generation uint32) error {
	_, err := q.of(hunt, inc).CheckToken(view.CheckToken{Team: id, Generation: generation})
	return err
}

func (q reader) Team(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID) (*view.Team, error) {
	return q.of(hunt, inc).GetTeam(view.GetTeam{Team: id})
}

func (q reader) SearchTeams(
	hunt fsm.HuntID, inc fsm.Incarnation, text string, after fsm.TeamID, limit int,
) []view.Team {
	return must(q.of(hunt, inc).ListTeams(view.ListTeams{After: after, Limit: limit, Search: text}))
}

func (q reader) TeamByJoinCode(hunt fsm.HuntRef, slot fsm.Slot, code joincode.Sealed) (id fsm.TeamID, err error) {
	return q.of(hunt.ID, hunt.Incarnation).FindJoinCode(view.FindJoinCode{Slot: slot, Code: code})
}

func (q reader) Submissions(
	hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, below uint32, limit int,
) ([]view.Submission, error) {
	return q.of(hunt, inc).ListSubmissions(view.ListSubmissions{Team: id, Below: below, Limit: limit})
}

func (q reader) Feed(
	ref fsm.HuntRef, f view.FeedFilter, limit int,
) (page view.FeedPage, err error) {
	return q.of(ref.ID, ref.Incarnation).ListFeed(view.ListFeed{Filter: f, Limit: limit})
}

func (q reader) Timeline(
	hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, after uint32, limit int,
) ([]view.Entry, error) {
	return q.of(hunt, inc).ListTimeline(view.ListTimeline{Team: id, After: after, Limit: limit})
}

func (q reader) Scores(hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, limit int) ([]view.ScorePoint, error) {
	return q.of(hunt, inc).ListScores(view.ListScores{Team: id, Limit: limit})
}

func (q reader) Scan(
	hunt fsm.HuntID, inc fsm.Incarnation, unlisted bool, after fsm.TeamID, limit int,
) (_ view.Page, next fsm.TeamID) {
	s := must(q.of(hunt, inc).ScanBoard(view.ScanBoard{Unlisted: unlisted, After: after, Limit: limit}))
	return s.Page, s.Next
}

func (q reader) Better(hunt fsm.HuntID, inc fsm.Incarnation, p view.Place) int {
	return must(q.of(hunt, inc).CountBetter(view.CountBetter{Place: p}))
}

func (q reader) Solves(hunt fsm.HuntID, inc fsm.Incarnation, cutoff fsm.Time) (out []view.ClueSolves) {
	return must(q.of(hunt, inc).ListSolves(view.ListSolves{Cutoff: cutoff}))
}

func (q reader) Stats(hunt fsm.HuntID, inc fsm.Incarnation) view.Stats {
	return must(q.of(hunt, inc).GetStats(view.GetStats{}))
}

func (q reader) Inbox(ref fsm.HuntRef, query view.ListInbox) (page view.InboxPage) {
	return must(q.of(ref.ID, ref.Incarnation).ListInbox(query))
}

func (q reader) Item(ref fsm.HuntRef, id fsm.TeamID, r view.ItemRef) (*view.ItemDetail, error) {
	return q.of(ref.ID, ref.Incarnation).GetItem(view.GetItem{Team: id, Item: r})
}

func (q reader) ScanProgress(
	hunt fsm.HuntID, inc fsm.Incarnation, f view.ProgressFilter, after fsm.TeamID, limit int,
) (s view.ProgressScan) {
	return must(q.of(hunt, inc).ScanProgress(view.ScanProgress{Filter: f, After: after, Teams: limit, Limit: limit}))
}

func (q reader) Guesses(ref fsm.HuntRef, s view.ScanGuesses) (page view.GuessPage) {
	s.Version = q.version(ref)
	return must(q.of(ref.ID, ref.Incarnation).ScanGuesses(s))
}

func (q reader) Milestones(
	id fsm.HuntID, inc fsm.Incarnation, cursors []view.RangeCursor, limit int,
) (pages []view.Milestones) {
	return must(q.of(id, inc).ListMilestones(view.ListMilestones{Cursors: cursors, Limit: limit}))
}

func (q reader) Expiries(ref fsm.HuntRef, restored fsm.Time) (x view.Expiries) {
	return must(q.of(ref.ID, ref.Incarnation).GetExpiries(view.GetExpiries{Restored: restored}))
}

func (q reader) SurveyTimes(ref fsm.HuntRef, horizon fsm.Time) view.TimeSurvey {
	return must(q.of(ref.ID, ref.Incarnation).SurveyTimes(view.SurveyTimes{Horizon: horizon}))
}

func (q reader) Export(ref fsm.HuntRef, id fsm.TeamID, offset uint32) (*Export, error) {
	return q.of(ref.ID, ref.Incarnation).ExportTeam(ExportTeam{Team: id, Offset: offset})
}
