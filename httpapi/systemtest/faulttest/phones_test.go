//go:build full && linux

package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// maxQuizPhones bounds the teams of the quiz that have a phone.
	maxQuizPhones = 12
	// watchedRows is the size of the leaderboard on a socket of the trail.
	watchedRows = 10
	// pollTimeout exceeds the time for which a node holds a request for changes.
	pollTimeout = 25 * time.Second
)

var trailPath = rest.HuntPath{Hunt: clustertest.TrailID}

func (r *remote) EditTrail(ctx context.Context, node int, document []byte) error {
	return r.replaceHunt(ctx, node, trailPath, document)
}

func (r *remote) replaceHunt(ctx context.Context, node int, path rest.HuntPath, document []byte) error {
	var etag string
	_, err := client.Call(ctx, r.organizer(node), rest.GetHunt, path, nil, client.SaveETag(&etag))
	if err == nil {
		_, err = client.Call(ctx, r.organizer(node), rest.ReplaceHunt, path, document, client.IfMatch(etag))
	}
	return err
}

func (r *remote) JoinTrail(ctx context.Context, node int, team fsm.TeamID) error {
	return r.join(ctx, node, trailPath, team)
}

func (r *remote) join(ctx context.Context, node int, path rest.HuntPath, team fsm.TeamID) error {
	t, err := client.Call(ctx, r.organizer(node), rest.CreateTeam, path,
		rest.NewTeam{ID: team, Name: string(team)}, client.WithKey(string(team)))
	if err == nil {
		r.late.Store(team, t.Token) // the quiz has no team with its id
	}
	return err
}

func (r *remote) Guess(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.SubmitGuess, rest.TeamPath{Hunt: trailPath.Hunt, Team: team},
		rest.NewSubmission{Clue: clue, Answer: answer, Player: key}, client.WithKey(key))
	return err
}

func (r *remote) ResetTeam(ctx context.Context, node int, team fsm.TeamID, key string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.ResetTeam, rest.TeamPath{Hunt: trailPath.Hunt, Team: team},
		nil, client.WithKey(key))
	return err
}

func (r *remote) Rejudge(ctx context.Context, node int) error {
	for in := (rest.NewRejudge{}); ; {
		step, err := client.Call(ctx, r.organizer(node), rest.RejudgeHunt, trailPath, in)
		if err != nil || step.Done {
			return err
		}
		in.PageToken = step.NextPageToken
	}
}

func (r *remote) Notify(ctx context.Context, node int, clue fsm.ClueID, text, key string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.SendNotice, trailPath,
		rest.NewNotice{Clue: clue, Text: text}, client.WithKey(key))
	return err
}

// device implements clustertest.Device with a socket, or by long polling.
type device struct {
	remote *remote
	counts *counts
	rest.TeamPath
	polls bool

	state client.State // the last complete one
	rows  []rest.Row

	atLevel2 bool // see rig.staysAtLevel2
}

func (d *device) watches() bool { return d.Hunt == clustertest.TrailID && !d.polls }

func (d *device) client(node int, timeout time.Duration) (*client.Client, error) {
	c := d.remote.at(node, d.remote.token(d.Team))
	if c.Token == "" {
		return nil, errors.New("the team is not registered")
	}
	c.Timeout = timeout
	return c, nil
}

func (d *device) Follow(ctx context.Context, node int, show func(*clustertest.Screen)) error {
	c, err := d.client(node, nodeTimeout)
	if err != nil {
		return err
	}
	next := d.state
	params := func() rest.StateParams { return rest.StateParams{Hunt: d.Hunt, Team: d.Team, Version: next.Version} }
	apply := func(changes *rest.Changes, counter string) {
		next = next.Apply(changes)
		if !changes.More {
			d.state = next
			d.counts.add(counter, 1)
			show(d.screenOf(d.state, d.rows))
		}
	}
	for d.polls {
		c.Timeout = pollTimeout
		changes, err := client.Call(ctx, c, rest.AwaitChanges, params(), nil)
		if err != nil {
			return err
		}
		apply(changes, "polled states")
	}
	socket, err := c.OpenSocket(ctx, params())
	if err != nil {
		return err
	}
	defer socket.Close()
	if d.watches() {
		if err := socket.Send(ctx, rest.ClientMessage{Watch: &rest.Watch{Size: watchedRows}}); err != nil {
			return err
		}
	}
	for {
		switch m, err := socket.Receive(ctx); {
		case err != nil:
			return err
		case m.State != nil:
			apply(m.State, "pushed states")
		case m.Leaderboard != nil:
			d.rows = client.ApplyRows(d.rows, m.Leaderboard)
			show(d.screenOf(d.state, d.rows))
		}
	}
}

func (d *device) Fresh(ctx context.Context, node int) (*clustertest.Screen, error) {
	c, err := d.client(node, auditTimeout)
	if err != nil {
		return nil, err
	}
	hunt, huntErr := client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: d.Hunt}, nil)
	team, teamErr := client.Call(ctx, c, rest.GetTeam, rest.TeamParams{Hunt: d.Hunt, Team: d.Team}, nil)
	clues, cluesErr := client.Call(ctx, c, rest.ListClues, rest.CluesParams{Hunt: d.Hunt, Team: d.Team}, nil)
	notices, noticesErr := client.Call(ctx, c, rest.ListNotices, rest.HuntPath{Hunt: d.Hunt}, nil)
	timeline, timelineErr := readTimeline(ctx, c, d.TeamPath)
	if err := errors.Join(huntErr, teamErr, cluesErr, noticesErr, timelineErr); err != nil {
		return nil, err
	}
	team.Clues = nil
	for i := range clues.Clues {
		if !hunt.Dynamic {
			clues.Clues[i].Solved = 0
		}
	}
	board := new(rest.Leaderboard)
	if d.watches() {
		params := rest.LeaderboardParams{Hunt: d.Hunt, Include: "all", PageSize: watchedRows}
		if board, err = client.Call(ctx, c, rest.GetLeaderboard, params, nil); err != nil {
			return nil, err
		}
	}
	return d.screenOf(client.State{
		Hunt: *hunt, Team: *team, Clues: clues.Clues, Notices: notices.Notices, Timeline: timeline,
		Sections: rest.Sections{Rounds: slices.Concat(clues.Rounds), Offers: clues.Offers}, // nil if empty
	}, board.Leaderboard), nil
}

func (d *device) screenOf(state client.State, rows []rest.Row) *clustertest.Screen {
	state.Version = "" // a fresh read has none
	if d.atLevel2 {
		// Version 1.0.0 does not send these fields, and the fresh read may come from another version than the copy.
		state.Hunt.UsesCamera, state.Hunt.UsesLocation = false, false
	}

	s := &clustertest.Screen{Version: state.Hunt.Version, Score: state.Team.Score, Whole: []any{state, rows}}
	for _, c := range state.Clues {
		s.Clues = append(s.Clues, clustertest.ShownClue{ID: c.ID, Prompt: c.Prompt, Solved: c.Solved})
	}
	for _, n := range state.Notices {
		s.Notices = append(s.Notices, clustertest.ShownNotice{Clue: n.Clue, Text: n.Text})
	}
	for _, e := range state.Timeline {
		s.Timeline = append(s.Timeline, clustertest.ShownEntry{
			Type: string(e.Type), Verdict: e.Verdict, Player: e.Player, Clue: e.Clue, Score: e.Score,
		})
	}
	for _, r := range rows {
		s.Rows = append(s.Rows, clustertest.Row{Rank: r.Rank, Team: r.Team, Score: r.Score})
	}
	return s
}

// phones plays the trail, the race, the forest, the giveaway and the gala, and follows the trail and some teams of
// the quiz.
type phones struct {
	r      *rig
	list   []*clustertest.Phone
	stop   context.CancelFunc
	played chan error
}

// startPhones takes the tokens of late teams from the subscribers, which register them.
func (r *rig) startPhones(p *plan, w clustertest.Workload) *phones {
	ctx, stop := context.WithCancel(r.ctx)
	ps := &phones{r: r, stop: stop, played: make(chan error, 5)}
	teams := r.streams.teams
	trail := clustertest.NewTrail(teams, p.seed)
	r.all.Go(func() { ps.played <- trail.PlayWithin(ctx, callTimeout, w.Duration()*3/4) })
	r.all.Go(func() { ps.played <- clustertest.PlayRace(ctx, teams, callTimeout, w.Duration()*3/4) })
	r.all.Go(func() { ps.played <- r.giveaway.Play(ctx, w.Duration()-calm) })
	r.all.Go(func() { ps.played <- r.gala.Play(ctx, w.Duration()*3/4) })
	r.all.Go(func() { ps.played <- clustertest.PlayForest(ctx, teams, callTimeout, w.Duration()*3/4) })
	add := func(trail *clustertest.Trail, path rest.TeamPath) {
		d := &device{
			remote: teams, counts: &r.count, TeamPath: path, polls: len(ps.list)%4 >= 2, atLevel2: r.staysAtLevel2(p),
		}
		stay := maxConnection * time.Duration(len(ps.list)%2)
		phone := &clustertest.Phone{
			Name:   fmt.Sprintf("a phone of %s (polls: %t, roams: %t)", path.Team, d.polls, stay > 0),
			Device: d, Trail: trail, Skewed: p.needs&clocks != 0,
		}
		ps.list = append(ps.list, phone)
		r.all.Go(func() { phone.Roam(ctx, teams.Nodes, movePause, stay) })
	}
	for range 4 {
		add(trail, rest.TeamPath{Hunt: clustertest.TrailID, Team: clustertest.TrailTeam})
	}
	subscribers := r.streams.subscribers
	for i := 0; i < len(subscribers); i += (len(subscribers) + maxQuizPhones - 1) / maxQuizPhones {
		add(nil, rest.TeamPath{Hunt: clustertest.HuntID, Team: subscribers[i].team})
	}
	return ps
}

// awaitScripts waits for the steps that faults have delayed.
func (ps *phones) awaitScripts(within time.Duration) error {
	defer time.AfterFunc(within, ps.stop).Stop()
	return errors.Join(<-ps.played, <-ps.played, <-ps.played, <-ps.played, <-ps.played)
}

// check requires that every phone has behaved and equals a fresh read, and stops them.
func (ps *phones) check(within time.Duration) error {
	defer ps.stop()
	nodes, errs := ps.r.wanted(), make([]error, len(ps.list))
	var all sync.WaitGroup
	for i, p := range ps.list {
		all.Go(func() { errs[i] = p.Check(ps.r.ctx, nodes[i%len(nodes)], min(within, 2*deliverWithin)) })
	}
	all.Wait()
	return errors.Join(errs...)
}
