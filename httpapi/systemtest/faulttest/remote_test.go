//go:build full && linux

package faulttest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// pageSize is the maximum page size. A strong board must fit in one page.
const pageSize = 1000

// clusterInfo is what a client needs to use the cluster.
type clusterInfo struct {
	URLs   []string              `json:"urls"` // of all node slots
	Admin  string                `json:"admin"`
	Tokens map[fsm.TeamID]string `json:"tokens"` // of the initial teams
	Hunt   fsm.Incarnation       `json:"hunt"`   // the incarnation in the hunt's ETags
	Lives  string                `json:"lives"`  // directory with each node's start counter
}

// remote implements clustertest.Cluster over HTTP.
type remote struct {
	clusterInfo
	http    *http.Client
	timeout time.Duration // timeout sent to the node; the client waits until the context's deadline
	sent    atomic.Int64  // submissions
	late    sync.Map      // the tokens that Register has received, by team
}

var _ clustertest.Cluster = (*remote)(nil)

// at returns a client for one node, without retries.
func (r *remote) at(node int, token string) *client.Client {
	return &client.Client{Addrs: r.URLs[node : node+1], Token: token, HTTP: r.http, Timeout: r.timeout, Attempts: 1}
}

func (r *remote) Nodes() int { return len(r.URLs) }

func (r *remote) Register(ctx context.Context, node int, team fsm.TeamID) (fsm.Time, error) {
	t, err := client.Call(ctx, r.organizer(node), rest.CreateTeam, rest.HuntPath{Hunt: clustertest.HuntID},
		rest.NewTeam{ID: team, Name: string(team)}, client.WithKey("create-"+string(team)))
	if err != nil {
		return 0, err
	}
	r.late.Store(team, t.Token)
	return t.Team.Created, nil
}

func (r *remote) token(team fsm.TeamID) string {
	if token, ok := r.late.Load(team); ok {
		return token.(string)
	}
	return r.Tokens[team]
}

// Submit sends every fourth submission as an organizer's batch.
func (r *remote) Submit(
	ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) (clustertest.Result, error) {
	if r.sent.Add(1)%4 == 0 {
		return r.stream(ctx, node, rest.BatchLine{Key: key, Team: team, Clue: clue, Answer: answer})
	}
	s, err := client.Call(ctx, r.at(node, r.token(team)), rest.SubmitGuess,
		rest.TeamPath{Hunt: clustertest.HuntID, Team: team},
		rest.NewSubmission{Clue: clue, Answer: answer}, client.WithKey(key))
	if err != nil {
		return clustertest.Result{}, err
	}
	return resultOf(s)
}

// resultOf converts a submission for the history. A malformed response is Invalid, so that the
// checkers report it.
func resultOf(s *rest.Submission) (clustertest.Result, error) {
	n, err := strconv.Atoi(s.Submission)
	if err != nil {
		return clustertest.Result{}, fsm.Errorf(fsm.Invalid, "invalid submission id %q", s.Submission)
	}
	return clustertest.Result{
		Number: n, Key: s.Key, Clue: s.Clue, Answer: s.Answer, Verdict: s.Verdict, At: s.At, Version: s.HuntVersion,
		Points: s.Points, Score: s.Score, Solves: int(s.Solves), Attempts: int(s.Attempts), Replayed: s.Replayed,
	}, nil
}

func (r *remote) Team(ctx context.Context, node int, team fsm.TeamID) (clustertest.State, error) {
	t, err := client.Call(ctx, r.at(node, r.token(team)), rest.GetTeam,
		rest.TeamParams{Hunt: clustertest.HuntID, Team: team}, nil)
	if err != nil {
		return clustertest.State{}, err
	}
	return stateOf(t), nil
}

func (r *remote) StaleTeam(ctx context.Context, node int, team fsm.TeamID) (clustertest.State, time.Duration, error) {
	var t rest.Team
	age, err := r.getStale(ctx, node, r.token(team), fmt.Sprintf("teams/%s?", team), &t)
	return stateOf(&t), age, err
}

func (r *remote) StaleBoard(ctx context.Context, node int) ([]clustertest.Row, time.Duration, error) {
	var b rest.Leaderboard
	age, err := r.getStale(ctx, node, r.Admin, fmt.Sprintf("leaderboard?page_size=%d&", pageSize), &b)
	if err != nil {
		return nil, 0, err
	}
	rows, err := rowsOf(&b)
	return rows, age, err
}

// getStale is a stale read of a path in the hunt, which must end in a separator of parameters. It uses
// plain HTTP, because the Go client does not return the staleness.
func (r *remote) getStale(ctx context.Context, node int, token, path string, out any) (age time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	url := fmt.Sprintf("%s/v1/hunts/%s/%sconsistency=stale", r.URLs[node], clustertest.HuntID, path)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := r.http.Do(req)
	if err != nil {
		return 0, fsm.Errorf(fsm.Unavailable, "%v", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		var p rest.Problem
		if err := json.NewDecoder(resp.Body).Decode(&p); err != nil {
			return 0, fsm.Errorf(fsm.Unavailable, "%s: %v", resp.Status, err)
		}
		return 0, client.ProblemError(&p)
	}
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return 0, fsm.Errorf(fsm.Unavailable, "truncated response: %v", err)
	}
	return time.ParseDuration(resp.Header.Get("Cairn-Staleness"))
}

func stateOf(t *rest.Team) clustertest.State {
	out := clustertest.State{Score: t.Score, Solves: int(t.Solves)}
	for _, c := range t.Clues {
		out.Clues = append(out.Clues, clustertest.ClueState{
			ID: c.ID, Attempts: int(c.Attempts), Solved: c.State == "solved",
		})
	}
	return out
}

func (r *remote) Board(ctx context.Context, node int) ([]clustertest.Row, error) {
	b, err := client.Call(ctx, r.at(node, r.Admin), rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: clustertest.HuntID, PageSize: pageSize, Consistency: rest.Strong},
		nil)
	if err != nil {
		return nil, err
	}
	return rowsOf(b)
}

func (r *remote) DefaultBoard(ctx context.Context, node int) ([]clustertest.Row, error) {
	b, err := client.Call(ctx, r.at(node, ""), rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: clustertest.HuntID, PageSize: pageSize}, nil)
	if err != nil {
		return nil, err
	}
	return rowsOf(b)
}

func rowsOf(b *rest.Leaderboard) ([]clustertest.Row, error) {
	if b.NextPageToken != "" {
		return nil, fsm.Errorf(fsm.Invalid, "the board has more than %d teams and cannot be read in one request",
			pageSize)
	}
	rows := make([]clustertest.Row, len(b.Leaderboard))
	for i, row := range b.Leaderboard {
		rows[i] = clustertest.Row{Rank: row.Rank, Team: row.Team, Score: row.Score, Solves: int(row.Solves)}
		if row.LastSolve != nil {
			rows[i].LastSolve = *row.LastSolve
		}
	}
	return rows, nil
}

func (r *remote) Hunt(ctx context.Context, node int) (version uint64, number int, err error) {
	h, err := client.Call(ctx, r.at(node, r.Admin), rest.GetHunt,
		rest.HuntPath{Hunt: clustertest.HuntID}, nil)
	if err != nil {
		return 0, 0, err
	}
	return h.Version, clustertest.NumberOf(h.Title), nil
}

func (r *remote) Edit(ctx context.Context, node, number int, onto uint64) (version uint64, err error) {
	etag := fmt.Sprintf(`"v%d-%d"`, onto, r.clusterInfo.Hunt)
	h, err := client.Call(ctx, r.at(node, r.Admin), rest.ReplaceHunt, rest.HuntPath{Hunt: clustertest.HuntID},
		clustertest.Document(number), client.IfMatch(etag))
	if err != nil {
		return 0, err
	}
	return h.Version, nil
}

// Table reads the node's routing table. It fails if the node's start counter, which is incremented
// before each start, changes during the call.
func (r *remote) Table(ctx context.Context, node int) (clustertest.Table, error) {
	before := r.life(node)
	t, err := client.Call(ctx, r.at(node, r.Admin), rest.GetRouting, nil, nil)
	if err != nil {
		return clustertest.Table{}, err
	}
	if after := r.life(node); after != before {
		return clustertest.Table{}, fsm.Errorf(fsm.Unavailable, "the node restarted during the call")
	}
	table := clustertest.Table{Life: before, Version: t.Version}
	slices.SortFunc(t.Partitions, func(a, b rest.RoutePartition) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range t.Partitions {
		table.Epochs = append(table.Epochs, p.Epoch)
	}
	return table, nil
}

// life returns how often a node has been started.
func (r *remote) life(node int) int {
	text, err := os.ReadFile(lifeFile(r.Lives, node))
	if err != nil {
		return 0
	}
	n, _ := strconv.Atoi(string(text)) // written atomically by rig.countStart
	return n
}

func lifeFile(dir string, node int) string { return filepath.Join(dir, strconv.Itoa(node)) }

func (r *remote) History(ctx context.Context, node int, team fsm.TeamID) ([]clustertest.Result, error) {
	return r.history(ctx, node, team, rest.Default)
}

func (r *remote) history(
	ctx context.Context, node int, team fsm.TeamID, c rest.Consistency,
) (out []clustertest.Result, err error) {
	for p := (rest.TeamPage{Hunt: clustertest.HuntID, Team: team, PageSize: pageSize, Consistency: c}); ; {
		list, err := client.Call(ctx, r.at(node, r.Admin), rest.ListTeamSubmissions, p, nil)
		if err != nil {
			return nil, err
		}
		for i := range list.Submissions {
			result, err := resultOf(&list.Submissions[i])
			if err != nil {
				return nil, err
			}
			out = append(out, result)
		}
		if p.PageToken = list.NextPageToken; p.PageToken == "" {
			slices.Reverse(out)
			return out, nil
		}
	}
}

// Hashes returns all replicas' state hashes at a consistency check. Lagging replicas get time to catch up.
func (r *remote) Hashes(ctx context.Context, node int) ([]clustertest.Hash, error) {
	for {
		hashes, same, err := r.checkConsistency(ctx, node)
		if err != nil || same || differ(hashes) {
			return hashes, err
		}
		until, bounded := ctx.Deadline()
		if bounded && time.Until(until) < auditTimeout/2 || !delay.Sleep(ctx, pollEvery) {
			return hashes, nil
		}
	}
}

// differ reports whether two replicas returned different hashes. At a consistency check this is final;
// retrying could hide it.
func differ(hashes []clustertest.Hash) bool {
	sums := map[int]string{}
	for _, h := range hashes {
		if first := sums[h.Partition]; h.Sum != "" && first != "" && first != h.Sum {
			return true
		} else if h.Sum != "" {
			sums[h.Partition] = h.Sum
		}
	}
	return false
}

// checkConsistency runs one consistency check and reports whether all replicas agree.
func (r *remote) checkConsistency(ctx context.Context, node int) (out []clustertest.Hash, same bool, err error) {
	list, err := client.Call(ctx, r.at(node, r.Admin), rest.CheckConsistency, nil,
		rest.NewConsistencyCheck{Partitions: nil})
	if err != nil {
		return nil, false, err
	}
	same = true
	for _, p := range list.Partitions {
		if len(p.Replicas) == 0 {
			out, same = append(out, clustertest.Hash{Partition: int(p.ID), Node: "no replica: " + p.Detail}), false
		}
		for _, replica := range p.Replicas {
			out = append(out, clustertest.Hash{Partition: int(p.ID), Node: string(replica.Node), Sum: replica.Hash})
			same = same && replica.Hash != "" && p.Agree
		}
	}
	return out, same, nil
}
