package jepsen

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Warehouse keeps a hunt's events and scores from its timeline, as the guide for apps describes. It reads short pages
// through random nodes, so that faults and splits fall between the pages of one backlog. It is not safe for concurrent
// use.
type Warehouse struct {
	Client  *Client
	Hunt    fsm.HuntID
	Timeout time.Duration // of one page

	Restarts int // how often the timeline began again

	token  string
	events []rest.TimelineEvent // in the order of arrival
	scores map[fsm.TeamID]int64

	stalled bool // errStalled has occurred
}

// errStalled means that a client would repeat one request without a pause.
var errStalled = errors.New("a page had has_more, but the token of its request")

// Follow reads pages until ctx ends. It waits for pause after an error, and when it has caught up.
func (w *Warehouse) Follow(ctx context.Context, pause time.Duration) {
	for ctx.Err() == nil {
		if more, err := w.ReadPage(ctx, rand.IntN(w.Client.Nodes()), 1+rand.IntN(30)); err != nil || !more {
			delay.Sleep(ctx, pause)
		}
	}
}

// ReadPage reads one page through a node, and reports whether more events may be ready. Like a transaction of a
// database, it changes nothing if it fails.
func (w *Warehouse) ReadPage(ctx context.Context, node, size int) (more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, w.Timeout)
	defer cancel()

	params := rest.HuntTimelineParams{Hunt: w.Hunt, PageSize: size, PageToken: w.token}
	page, err := client.Call(ctx, w.Client.asAdmin(node), rest.GetHuntTimeline, params, nil)
	if err != nil {
		return false, err
	}
	if page.HasMore && page.NextPageToken == w.token {
		w.stalled = true
		return false, errStalled
	}

	var board []rest.Row
	if page.ScoresChanged {
		if board, err = w.leaderboard(ctx, node); err != nil {
			return false, err
		}
	}

	if page.Restarted {
		w.Restarts++
	}
	if page.Restarted || w.token == "" {
		w.events, w.scores = nil, map[fsm.TeamID]int64{}
	}
	w.events = append(w.events, page.Events...)
	for _, e := range page.Events {
		w.scores[e.Team] = e.Score
	}
	for _, row := range board {
		w.scores[row.Team] = row.Score
	}
	w.token = page.NextPageToken
	return page.HasMore, nil
}

func (w *Warehouse) leaderboard(ctx context.Context, node int) ([]rest.Row, error) {
	params := rest.LeaderboardParams{Hunt: w.Hunt, Include: "all", Paginate: new(false), Consistency: rest.Strong}
	board, err := client.Call(ctx, w.Client.asAdmin(node), rest.GetLeaderboard, params, nil)
	if err != nil {
		return nil, err
	}
	return board.Leaderboard, nil
}

// Check catches up through the given nodes, and returns an error unless the warehouse has every event of the teams'
// timelines once and in order, and has the leaderboard's scores. Play must have ended.
//
// After a clock has stepped back, a partition withholds its last events for up to fsm.MaxLead. Check therefore tries
// again until ctx ends, and then returns its last finding.
func (w *Warehouse) Check(ctx context.Context, nodes []int) (finding error) {
	if w.stalled {
		return fmt.Errorf("the warehouse of %s: %w", w.Hunt, errStalled)
	}
	for attempt := 0; ; attempt++ {
		err := w.check(ctx, nodes[attempt%len(nodes)])
		if err == nil {
			return nil
		}
		if finding == nil || ctx.Err() == nil {
			finding = err
		}
		if !delay.Sleep(ctx, time.Second) {
			return fmt.Errorf("the warehouse of %s: %w", w.Hunt, finding)
		}
	}
}

func (w *Warehouse) check(ctx context.Context, node int) (err error) {
	for more := true; more; {
		if more, err = w.ReadPage(ctx, node, pageSize); err != nil {
			return err
		}
	}

	admin := w.Client.asAdmin(node)
	timelines := map[fsm.TeamID][]rest.Event{}
	teams := rest.TeamsParams{Hunt: w.Hunt, PageSize: pageSize}
	for page, err := range client.Pages(ctx, admin, rest.ListTeams, teams) {
		if err != nil {
			return err
		}
		for _, team := range page.Teams {
			timelines[team.ID], err = ReadTimeline(ctx, admin, rest.TeamPath{Hunt: w.Hunt, Team: team.ID})
			if err != nil {
				return err
			}
		}
	}
	board, err := w.leaderboard(ctx, node)
	if err != nil {
		return err
	}
	return errors.Join(checkEvents(w.events, timelines), checkScores(w.scores, board))
}

// checkEvents compares the events that a warehouse has got with the final timelines of the teams that exist.
func checkEvents(events []rest.TimelineEvent, timelines map[fsm.TeamID][]rest.Event) error {
	ids := map[string]bool{}
	byTeam := map[fsm.TeamID][]rest.Event{}
	for _, e := range events {
		if ids[e.ID] {
			return fmt.Errorf("event %d of team %s has arrived twice", e.Seq, e.Team)
		}
		ids[e.ID] = true
		byTeam[e.Team] = append(byTeam[e.Team], e.Event)
	}

	for team, got := range byTeam {
		if timelines[team] == nil && got[len(got)-1].Type != view.EntryDeleted {
			return fmt.Errorf("the deletion of team %s is missing", team)
		}
	}
	for team, want := range timelines {
		if err := checkTeamEvents(byTeam[team], want); err != nil {
			return fmt.Errorf("team %s: %w", team, err)
		}
	}
	return nil
}

// checkTeamEvents compares the events of one team. The warehouse also has events that a deletion or a reset has
// discarded since, and has those that a reset has kept at their earlier positions.
func checkTeamEvents(got, want []rest.Event) error {
	got = got[lastOfType(got, view.EntryDeleted)+1:]
	if reset := lastOfType(want, view.EntryReset); reset >= 0 {
		for _, kept := range want[:reset] {
			if !slices.ContainsFunc(got, func(e rest.Event) bool { return e.Type == kept.Type && e.At == kept.At }) {
				return fmt.Errorf("event %d, %s, is missing", kept.Seq, kept.Type)
			}
		}
		got, want = got[max(lastOfType(got, view.EntryReset), 0):], want[reset:]
	}

	for i, e := range want {
		if i >= len(got) || got[i].Seq != e.Seq || got[i].Type != e.Type || got[i].At != e.At {
			return fmt.Errorf("event %d, %s, is missing or out of order", e.Seq, e.Type)
		}
	}
	if len(got) > len(want) {
		return fmt.Errorf("event %d, %s, is not in the team's timeline", got[len(want)].Seq, got[len(want)].Type)
	}
	return nil
}

// lastOfType returns the index of the last event of a type, or -1.
func lastOfType(events []rest.Event, of view.EntryType) int {
	for i, e := range slices.Backward(events) {
		if e.Type == of {
			return i
		}
	}
	return -1
}

func checkScores(scores map[fsm.TeamID]int64, board []rest.Row) error {
	for _, row := range board {
		if scores[row.Team] != row.Score {
			return fmt.Errorf("team %s has the score %d, but %d on the leaderboard",
				row.Team, scores[row.Team], row.Score)
		}
	}
	return nil
}
