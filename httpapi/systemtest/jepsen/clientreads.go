package jepsen

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Team implements Cluster.
func (c *Client) Team(ctx context.Context, node int, team fsm.TeamID) (State, error) {
	t, err := c.getTeam(ctx, node, HuntID, team)
	if err != nil {
		return State{}, err
	}
	return stateOf(t), nil
}

// getTeam reads a team of any hunt with its own token, and with default consistency.
func (c *Client) getTeam(ctx context.Context, node int, hunt fsm.HuntID, team fsm.TeamID) (*rest.Team, error) {
	return client.Call(ctx, c.asTeam(node, hunt, team), rest.GetTeam, rest.TeamParams{Hunt: hunt, Team: team}, nil)
}

// StaleTeam implements Cluster.
func (c *Client) StaleTeam(ctx context.Context, node int, team fsm.TeamID) (State, time.Duration, error) {
	var t rest.Team
	path := rest.URL(rest.GetTeam.Operation, rest.TeamParams{Hunt: HuntID, Team: team, Consistency: rest.Stale})
	age, err := c.getStale(ctx, node, c.Token(HuntID, team), path, &t)
	return stateOf(&t), age, err
}

func stateOf(t *rest.Team) State {
	state := State{Score: t.Score, Solves: int(t.Solves)}
	for _, c := range t.Clues {
		state.Clues = append(state.Clues, ClueState{ID: c.ID, Attempts: int(c.Attempts), Solved: c.State == "solved"})
	}
	return state
}

// getStale makes a stale read into out, and returns the bound on its age. It uses plain HTTP, because the Go client
// does not return the header with that bound.
func (c *Client) getStale(ctx context.Context, node int, token, path string, out any) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URLs[node]+path, nil)
	if err != nil {
		return 0, err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := c.HTTP.Do(req)
	if err != nil {
		return 0, fsm.Errorf(fsm.Unavailable, "%v", err)
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		var problem rest.Problem
		if err := json.NewDecoder(resp.Body).Decode(&problem); err != nil {
			return 0, fsm.Errorf(fsm.Unavailable, "%s: %v", resp.Status, err)
		}
		return 0, client.ProblemError(&problem)
	}
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return 0, fsm.Errorf(fsm.Unavailable, "truncated response: %v", err)
	}
	return time.ParseDuration(resp.Header.Get("Cairn-Staleness"))
}

// Board implements Cluster.
func (c *Client) Board(ctx context.Context, node int) ([]Row, error) {
	params := rest.LeaderboardParams{Hunt: HuntID, PageSize: pageSize, Consistency: rest.Strong}
	return rowsOf(client.Call(ctx, c.asAdmin(node), rest.GetLeaderboard, params, nil))
}

// DefaultBoard implements Cluster.
func (c *Client) DefaultBoard(ctx context.Context, node int) ([]Row, error) {
	params := rest.LeaderboardParams{Hunt: HuntID, PageSize: pageSize}
	return rowsOf(client.Call(ctx, c.as(node, ""), rest.GetLeaderboard, params, nil))
}

// StaleBoard implements Cluster. The public's leaderboard comes from the caches of two nodes, and an organizer's from
// the partitions. Each read therefore takes one of the two roles at random.
func (c *Client) StaleBoard(ctx context.Context, node int) ([]Row, time.Duration, error) {
	var board rest.Leaderboard
	token := []string{"", c.Admin}[rand.IntN(2)]
	params := rest.LeaderboardParams{Hunt: HuntID, PageSize: pageSize, Consistency: rest.Stale}
	age, err := c.getStale(ctx, node, token, rest.URL(rest.GetLeaderboard.Operation, params), &board)
	rows, err := rowsOf(&board, err)
	return rows, age, err
}

// rowsOf converts the response to a read of the leaderboard.
func rowsOf(board *rest.Leaderboard, err error) ([]Row, error) {
	if err != nil {
		return nil, err
	}
	if board.NextPageToken != "" {
		return nil, fsm.Errorf(fsm.Invalid, "the board has more than %d teams, which is more than one page", pageSize)
	}

	rows := make([]Row, len(board.Leaderboard))
	for i, row := range board.Leaderboard {
		rows[i] = Row{Rank: row.Rank, Team: row.Team, Score: row.Score, Solves: int(row.Solves)}
		if row.LastSolve != nil {
			rows[i].LastSolve = *row.LastSolve
		}
	}
	return rows, nil
}

// Hunt implements Cluster.
func (c *Client) Hunt(ctx context.Context, node int) (version uint64, number int, err error) {
	h, err := client.Call(ctx, c.asAdmin(node), rest.GetHunt, rest.HuntPath{Hunt: HuntID}, nil)
	if err != nil {
		return 0, 0, err
	}
	return h.Version, NumberOf(h.Title), nil
}

// Table implements Cluster. It fails if the node restarts during the call, because it is then unknown which of the two
// processes has responded.
func (c *Client) Table(ctx context.Context, node int) (Table, error) {
	life := c.life(node)
	routing, err := client.Call(ctx, c.asAdmin(node), rest.GetRouting, nil, nil)
	if err != nil {
		return Table{}, err
	}
	if c.life(node) != life {
		return Table{}, fsm.Errorf(fsm.Unavailable, "the node restarted during the call")
	}

	table := Table{Life: life, Version: routing.Version}
	slices.SortFunc(routing.Partitions, func(a, b rest.RoutePartition) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range routing.Partitions {
		table.Epochs = append(table.Epochs, p.Epoch)
	}
	return table, nil
}

func (c *Client) life(node int) int {
	if c.Life == nil {
		return 0
	}
	return c.Life(node)
}

// History implements Cluster.
func (c *Client) History(ctx context.Context, node int, team fsm.TeamID) (results []Result, err error) {
	params := rest.TeamPage{Hunt: HuntID, Team: team, PageSize: pageSize}
	for page, err := range client.Pages(ctx, c.asAdmin(node), rest.ListTeamSubmissions, params) {
		if err != nil {
			return nil, err
		}
		for i := range page.Submissions {
			result, err := resultOf(&page.Submissions[i])
			if err != nil {
				return nil, err
			}
			results = append(results, result)
		}
	}

	slices.Reverse(results) // the API lists the newest submission first
	return results, nil
}

// Timeline implements Cluster.
func (c *Client) Timeline(ctx context.Context, node int, team fsm.TeamID) (entries []Entry, err error) {
	events, err := ReadTimeline(ctx, c.asAdmin(node), rest.TeamPath{Hunt: HuntID, Team: team})
	for _, e := range events {
		detail := cmp.Or(e.Verdict, e.Hint, e.Kind)
		if detail == "" && e.Type != Skip && e.Type != Buy {
			continue // an event that the model does not have, such as the registration
		}

		id, _ := strconv.Atoi(e.Adjustment) // 0 for other types of event
		entry := Entry{
			Type:   string(e.Type),
			Detail: detail,
			Clue:   e.Clue,
			Reason: e.Reason,
			ID:     id,
			At:     e.At,
			Points: e.Points,
			Score:  e.Score,
		}
		if e.PlayedAt != nil {
			entry.PlayedAt = *e.PlayedAt
		}
		entries = append(entries, entry)
	}
	return entries, err
}

// ReadTimeline returns all events of a team, oldest first.
func ReadTimeline(ctx context.Context, c *client.Client, team rest.TeamPath) (events []rest.Event, err error) {
	params := rest.TeamPage{Hunt: team.Hunt, Team: team.Team, PageSize: pageSize}
	for page, err := range client.Pages(ctx, c, rest.GetTimeline, params) {
		if err != nil {
			return nil, err
		}
		events = append(events, page.Events...)
	}
	return events, nil
}

// Hashes implements Cluster with a consistency check. A replica that lags reports no hash, so the check is repeated for
// as long as ctx has time for it. Two different hashes are final, because a repetition could hide them.
func (c *Client) Hashes(ctx context.Context, node int) ([]Hash, error) {
	for {
		hashes, agree, err := c.checkConsistency(ctx, node)
		if err != nil || agree || hashesDiffer(hashes) {
			return hashes, err
		}

		deadline, bounded := ctx.Deadline()
		if (bounded && time.Until(deadline) < c.Timeout) || !delay.Sleep(ctx, 20*time.Millisecond) {
			return hashes, nil
		}
	}
}

// checkConsistency runs one consistency check, and reports whether all replicas have responded with the same hash.
func (c *Client) checkConsistency(ctx context.Context, node int) (hashes []Hash, agree bool, err error) {
	check, err := client.Call(ctx, c.asAdmin(node), rest.CheckConsistency, nil, rest.NewConsistencyCheck{})
	if err != nil {
		return nil, false, err
	}

	agree = true
	for _, p := range check.Partitions {
		if len(p.Replicas) == 0 {
			hashes = append(hashes, Hash{Partition: int(p.ID), Node: "no replica: " + p.Detail})
			agree = false
		}
		for _, replica := range p.Replicas {
			hashes = append(hashes, Hash{Partition: int(p.ID), Node: string(replica.Node), Sum: replica.Hash})
			agree = agree && replica.Hash != "" && p.Agree
		}
	}
	return hashes, agree, nil
}

// hashesDiffer reports whether two replicas of a partition have reported different hashes.
func hashesDiffer(hashes []Hash) bool {
	sums := map[int]string{}
	for _, h := range hashes {
		if h.Sum == "" {
			continue
		}
		if sum, seen := sums[h.Partition]; seen && sum != h.Sum {
			return true
		}
		sums[h.Partition] = h.Sum
	}
	return false
}
