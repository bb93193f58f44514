//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const (
	// valuesWithin is the documented delay of the solves of other teams, with time for an election.
	valuesWithin = 15 * time.Second
	// watchedRows is the size of the leaderboard on a phone of the trail.
	watchedRows = 10
)

// organize calls a node as an organizer of a hunt.
func (w *faultWorld) organize(
	ctx context.Context, i int, hunt fsm.HuntID, team fsm.TeamID, call func(context.Context, *gameSession) error,
) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		s, err := n.authorize(ctx, asOrganizer(hunt, team))
		if err != nil {
			return err
		}
		return call(ctx, s)
	})
}

func (w *faultWorld) EditTrail(ctx context.Context, i int, document []byte) error {
	return w.organize(ctx, i, clustertest.TrailID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.Put(ctx, s.Session, s.Version(), document))
	})
}

func (w *faultWorld) JoinTrail(ctx context.Context, i int, team fsm.TeamID) error {
	return w.organize(ctx, i, clustertest.TrailID, "", func(ctx context.Context, s *gameSession) error {
		r := teams.Registration{NewTeam: teams.NewTeam{ID: team, Name: string(team)}, Key: string(team)}
		return onlyErr(s.game.Teams.Register(ctx, s.Session, r))
	})
}

func (w *faultWorld) Guess(ctx context.Context, i int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error {
	return w.organize(ctx, i, clustertest.TrailID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Play.Submit(ctx, s.Session, key, input.Guess{Clue: clue, Answer: answer, Player: key}))
	})
}

func (w *faultWorld) ResetTeam(ctx context.Context, i int, team fsm.TeamID, key string) error {
	return w.organize(ctx, i, clustertest.TrailID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Reset(ctx, s.Session, key))
	})
}

func (w *faultWorld) Rejudge(ctx context.Context, i int) error {
	return w.organize(ctx, i, clustertest.TrailID, "", func(ctx context.Context, s *gameSession) error {
		for q := (organize.Rejudge{}); ; {
			step, err := s.game.Guesses.Rejudge(ctx, s.Session, q)
			if err != nil || step.Done {
				return err
			}
			q.From, q.Version = step.Next, s.Version()
		}
	})
}

func (w *faultWorld) Notify(ctx context.Context, i int, clue fsm.ClueID, text, key string) error {
	return w.organize(ctx, i, clustertest.TrailID, "", func(ctx context.Context, s *gameSession) error {
		_, _, err := s.game.Notices.Send(ctx, s.Session, key, notices.Notice{Clue: clue, Text: text})
		return err
	})
}

// teamCopy is a phone's copy of its team's state. Its slices are replaced, and never modified.
type teamCopy struct {
	Hunt *hunts.View
	Team show.Team
	show.Sections
	Clues    []show.Clue      `json:",omitempty"`
	Notices  []notices.Notice `json:",omitempty"`
	Timeline []view.Entry
	rows     []standings.RankedRow
	version  string
}

func (c *teamCopy) apply(d *live.Changes) {
	c.version = d.Version
	if d.Hunt != nil {
		c.Hunt = d.Hunt
	}
	if d.Team != nil {
		c.Team = *d.Team
	}
	c.Replace(d.Sections)
	c.Clues = merge(c.Clues, show.List(d.Clues, func(c *show.Clue) *show.Clue { return c }),
		d.ClueIDs, func(c show.Clue) fsm.ClueID { return c.ID })
	for _, v := range d.Values {
		i := slices.IndexFunc(c.Clues, func(c show.Clue) bool { return c.ID == v.ID })
		c.Clues[i].Value, c.Clues[i].Solved = v.Value, v.Solved
	}
	c.Notices = merge(c.Notices, slices.Collect(d.Notices), d.NoticeIDs, func(n notices.Notice) int { return n.ID })
	if len(d.Timeline) > 0 {
		c.Timeline = slices.Concat(c.Timeline[:d.Timeline[0].Seq-1], d.Timeline)
	}
}

// merge returns a copy of list with its changed items, in a new order unless that is nil.
func merge[T any, ID comparable](list []T, changed []*T, order []ID, id func(T) ID) (merged []T) {
	byID, keep := map[ID]T{}, order == nil
	for _, item := range list {
		byID[id(item)] = item
		if keep {
			order = append(order, id(item))
		}
	}
	for _, item := range changed {
		byID[id(*item)] = *item
	}
	for _, key := range order {
		merged = append(merged, byID[key])
	}
	return merged
}

func (c teamCopy) screen() *clustertest.Screen {
	s := &clustertest.Screen{Version: c.Hunt.Version, Score: c.Team.Score, Whole: c}
	for _, clue := range c.Clues {
		s.Clues = append(s.Clues, clustertest.ShownClue{ID: clue.ID, Prompt: clue.Prompt, Solved: clue.Solved})
	}
	for _, n := range c.Notices {
		s.Notices = append(s.Notices, clustertest.ShownNotice{Clue: n.Clue, Text: n.Text})
	}
	for _, e := range c.Timeline {
		s.Timeline = append(s.Timeline, clustertest.ShownEntry{
			Type: string(e.Type), Verdict: e.Detail, Player: e.Player, Clue: e.Clue, Score: e.Score,
		})
	}
	for _, r := range c.rows {
		s.Rows = append(s.Rows, historyRow(r.Row, r.Rank))
	}
	return s
}

// device implements clustertest.Device with a live.StateStream. One of the trail also watches the leaderboard.
type device struct {
	w    *faultWorld
	hunt fsm.HuntID
	team fsm.TeamID

	shown, next teamCopy // next may be incomplete
	show        func(*clustertest.Screen)
}

// call opens a session of the team on a node, whose catalog may be behind.
func (d *device) call(ctx context.Context, i int, call func(context.Context, *gameSession) error) error {
	return d.w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		h, err := n.Hunt(ctx, d.hunt)
		if err != nil {
			return err
		}
		who := &access.Principal{Role: access.RoleTeam, Hunt: h.Ref(), Team: d.team, Generation: 1}
		s, err := n.authorize(ctx, access.Request{Who: who, Level: permission.Play, Hunt: d.hunt, Team: d.team})
		if err != nil {
			return err
		}
		return call(ctx, s)
	})
}

func (d *device) Follow(ctx context.Context, i int, display func(*clustertest.Screen)) error {
	d.next, d.show = d.shown, display
	return d.call(ctx, i, func(ctx context.Context, s *gameSession) error {
		stream, err := s.game.Live.OpenState(ctx, s.Session, d.shown.version)
		if err != nil {
			return err
		}
		defer stream.Close()
		if d.hunt == clustertest.TrailID {
			stream.Watch(show.Watch{Size: watchedRows})
		}
		for err == nil {
			select {
			case <-stream.Ready():
				err = stream.Poll(ctx, d)
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		return err
	})
}

func (d *device) State(c *live.Changes) error {
	d.next.apply(c)
	if !c.More {
		d.shown = d.next
		d.show(d.shown.screen())
	}
	return nil
}

func (d *device) Board(c *live.BoardChanges) error {
	d.shown.rows, d.next.rows = c.Page.Rows, c.Page.Rows
	d.show(d.shown.screen())
	return nil
}

func (*device) Outdated(fsm.Time) error { return nil }

func (d *device) Fresh(ctx context.Context, i int) (screen *clustertest.Screen, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	err = d.call(ctx, i, func(ctx context.Context, s *gameSession) error {
		if err := s.Refresh(ctx); err != nil {
			return err
		}
		team, values, err := s.game.Teams.Get(ctx, s.Session, Default)
		if err != nil {
			return err
		}
		shown, err := s.game.Teams.ShowClues(ctx, s.Session, s.Hunt(), team, values)
		if err != nil {
			return err
		}
		c := teamCopy{Hunt: s.game.Hunts.Get(s.Session), Team: shown.Team, Sections: shown.Sections, Clues: shown.Clues}
		if c.Notices, err = s.game.Notices.List(ctx, s.Session); err != nil {
			return err
		}
		if c.Timeline, err = s.game.Teams.Timeline(ctx, s.Session, 0, partition.MaxRecords, Default); err != nil {
			return err
		}
		if d.hunt == clustertest.TrailID {
			q := BoardQuery{Limit: watchedRows, Unlisted: true, Consistency: Strong}
			page, err := s.game.Standings.Leaderboard(ctx, s.Session, q)
			if err != nil {
				return err
			}
			c.rows = page.Rows
		}
		screen = c.screen()
		return nil
	})
	return screen, err
}

// newPhone returns a phone of a team of the trail, or of the quiz if that is nil.
func (w *faultWorld) newPhone(name string, trail *clustertest.Trail, team fsm.TeamID) *clustertest.Phone {
	d := &device{w: w, hunt: clustertest.HuntID, team: team}
	if trail != nil {
		d.hunt = clustertest.TrailID
	}
	return &clustertest.Phone{Name: fmt.Sprintf("the %s phone of %s", name, team), Device: d, Trail: trail}
}

// phoneRun is the trail and the phones of a run with random faults.
type phoneRun struct {
	w      *faultWorld
	phones []*clustertest.Phone
	played chan error
	stop   context.CancelFunc
	all    sync.WaitGroup
}

// startPhones plays the trail. Two phones follow it, and one follows each team of the quiz.
func (w *faultWorld) startPhones(ctx context.Context, s faultSize) *phoneRun {
	r := &phoneRun{w: w, played: make(chan error, 1)}
	ctx, r.stop = context.WithCancel(ctx)
	if s.script != nil { // its preconditions do not allow for another hunt
		r.played <- nil
		return r
	}
	trail := clustertest.NewTrail(w, s.seed)
	r.all.Go(func() { r.played <- trail.PlayWithin(ctx, s.play.Timeout, s.play.Duration()*9/10) })
	add := func(trail *clustertest.Trail, team fsm.TeamID) {
		name, stay := "steady", time.Duration(0)
		if len(r.phones)%2 == 0 {
			name, stay = "roaming", 8*s.play.Pause
		}
		p := w.newPhone(name, trail, team)
		p.Skewed = slices.Contains(s.kinds, "clock")
		r.phones = append(r.phones, p)
		r.all.Go(func() { p.Roam(ctx, w.Nodes, s.play.Pause/2, stay) })
	}
	add(trail, clustertest.TrailTeam)
	add(trail, clustertest.TrailTeam)
	for n := range s.play.Teams() {
		add(nil, clustertest.TeamID(n))
	}
	return r
}

// awaitTrail waits for the steps that faults have delayed.
func (r *phoneRun) awaitTrail() {
	defer time.AfterFunc(healTime, r.stop).Stop()
	if err := <-r.played; err != nil {
		r.w.t.Errorf("liveness: the trail: %v", err)
	}
}

// check requires that every phone has behaved, and equals a fresh read.
func (r *phoneRun) check(ctx context.Context, pause time.Duration) {
	defer r.close()
	deadline := time.Now().Add(time.Minute + 16*pause) // a phone may try several stopped nodes
	for i, p := range r.phones {
		nodes := r.w.running()
		if len(nodes) == 0 {
			return // heal has reported it
		}
		if err := p.Check(ctx, nodes[i%len(nodes)], time.Until(deadline)); err != nil {
			r.w.t.Errorf("phones: %v", err)
		}
	}
}

func (r *phoneRun) close() {
	r.stop()
	r.all.Wait()
}

// connect keeps a phone connected to one node, until the returned function is called.
func (s *layoutScenario) connect(p *clustertest.Phone, i int) (disconnect func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var following sync.WaitGroup
	following.Go(func() {
		for ok := true; ok; ok = delay.Sleep(ctx, time.Second) {
			_ = p.Connect(ctx, i) // Check reports a phone that cannot connect
		}
	})
	return func() {
		cancel()
		following.Wait()
	}
}

func (s *layoutScenario) requireCurrent(p *clustertest.Phone, when string) {
	s.t.Helper()
	if err := p.Check(s.t.Context(), s.control, valuesWithin); err != nil {
		s.t.Fatalf("%s: %v", when, err)
	}
}

// TestPhonesFollowEachStep compares phones with fresh reads after each step of the trail, so that no later change
// can repair a copy. One stays on its node, and one reconnects. Leaders change between steps, and partitions split.
func TestPhonesFollowEachStep(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		trail := clustertest.NewTrail(s, 0)
		steady := s.newPhone("steady", trail, clustertest.TrailTeam)
		roaming := s.newPhone("roaming", trail, clustertest.TrailTeam)
		defer s.connect(steady, s.late)()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		steps := 0
		err := trail.Play(ctx, 8*time.Second, func(step string) {
			steps++
			s.requireCurrent(steady, "after the step "+step)
			defer s.connect(roaming, steps%3)()
			s.requireCurrent(roaming, "after the step "+step)
			switch step {
			case "schedule an unlock": // a change of leader would cause a read
			case "notice Soon.":
				time.Sleep(time.Minute) // likewise, so placement must have moved the leaders back
			case "rejudge":
				st := s.nodeAt(s.control).Meta.State()
				h, _ := st.Hunt(clustertest.TrailID)
				home := st.Layout(HuntRef{ID: h.ID, Incarnation: h.Incarnation}).Home
				row := s.table()[0]
				s.until("the split is accepted", func() bool { return s.requestSplit(s.lead, row, home) == nil })
				s.until("the split is over", func() bool { return len(s.table()) == 2 && s.unfinishedSplit() == "" })
			default:
				s.moveAll(steps % 3)
			}
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// TestPhoneRereadsOutdatedValues delays the one read that a rival's solve causes, so that it falls back to the
// values from before that solve.
func TestPhoneRereadsOutdatedValues(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		trail := clustertest.NewTrail(s, 0)
		p := s.newPhone("only", trail, clustertest.TrailTeam)
		defer s.connect(p, s.late)()
		dynamic := false
		err := trail.Play(t.Context(), 8*time.Second, func(step string) {
			if dynamic {
				time.Sleep(7800 * time.Millisecond) // the next read is due 10 s after the team's guess
				s.net.hold(s.nodes[s.control].name, s.nodes[s.late].name, true)
				s.net.hold(s.nodes[s.lead].name, s.nodes[s.late].name, true)
				time.Sleep(1900 * time.Millisecond)
				s.net.repair()
				s.requireCurrent(p, "after the step "+step)
			}
			dynamic = step == "make values dynamic"
			if dynamic {
				time.Sleep(time.Minute) // placement moves the leaders back, which causes reads
				if err := s.Guess(s.ctx, s.control, clustertest.TrailTeam, "free", "wrong", "k"); err != nil {
					t.Fatal(err)
				}
				time.Sleep(2 * time.Second)
			}
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// TestPhoneReconnectsToLaggingNode moves a phone to a node whose replica or catalog lacks the last change.
func TestPhoneReconnectsToLaggingNode(t *testing.T) {
	for _, lagging := range []string{"replica", "catalog"} {
		t.Run(lagging, func(t *testing.T) {
			runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
				p := s.newPhone("only", nil, s.teams[0])
				disconnect := s.connect(p, s.lead)
				defer disconnect()
				s.mustSubmit(s.lead, "wrong one", "k1")
				time.Sleep(time.Second)
				behind := s.changeBehind(lagging)
				s.requireCurrent(p, "before the move")
				disconnect()
				if !behind() {
					t.Fatal("precondition failed: the node is not behind")
				}
				defer s.connect(p, s.late)()
				time.Sleep(5 * time.Second)
				s.requireCurrent(p, "after the move")
			})
		})
	}
}

// changeBehind makes a change that the late node's "replica" or "catalog" receives two seconds later. It returns a
// function that reports whether that is still missing.
func (s *layoutScenario) changeBehind(lagging string) (behind func() bool) {
	if lagging == "replica" {
		s.net.hold(s.nodes[s.lead].name, s.nodes[s.late].name, true)
		time.AfterFunc(2*time.Second, s.net.repair)
		s.mustSubmit(s.lead, "wrong two", "k2")
		applied := s.group(s.lead).Applied()
		return func() bool { return s.group(s.late).Applied() < applied }
	}
	s.holdCatalog()
	session, err := s.nodeAt(s.control).authorize(s.ctx, asOrganizer(s.hunt.ID, ""))
	if err == nil {
		_, _, err = session.game.Notices.Send(s.ctx, session.Session, "k", notices.Notice{Text: "Lunch."})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return func() bool { return len(s.nodeAt(s.late).Meta.State().Notices(s.hunt.Incarnation)) == 0 }
}
