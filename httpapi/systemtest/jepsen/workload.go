package jepsen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// Cluster is the system under test, as the quiz uses it. Client implements it, and so does the fake cluster with which
// the checkers are tested. Implementations must be safe for concurrent use.
//
// Each call goes to one node and is not retried, so that every response is recorded. An error wraps an *fsm.Error, as
// in the Go client. If a node is unreachable and nothing was sent, the error is Unavailable.
type Cluster interface {
	// Nodes returns the number of nodes that calls may go to. It includes stopped nodes.
	Nodes() int
	// Register creates a team, always with the same idempotency key, and returns the time of the team's creation.
	// A late team can be used only through a Cluster value that has registered it, because that value has its token.
	Register(ctx context.Context, node int, team fsm.TeamID) (fsm.Time, error)
	// Submit sends one answer. The clue is empty if the answer is a code that identifies its clue.
	Submit(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) (Result, error)
	// Change takes a hint or skips a clue as the team, or makes or undoes an adjustment as an organizer.
	Change(ctx context.Context, node int, team fsm.TeamID, r Request) (Effect, error)
	// Team reads a team with default consistency.
	Team(ctx context.Context, node int, team fsm.TeamID) (State, error)
	// StaleTeam is a stale read of a team. It also returns the staleness bound.
	StaleTeam(ctx context.Context, node int, team fsm.TeamID) (State, time.Duration, error)
	// Board returns the complete board with strong consistency.
	Board(ctx context.Context, node int) ([]Row, error)
	// DefaultBoard is an anonymous read of the complete board with default consistency.
	DefaultBoard(ctx context.Context, node int) ([]Row, error)
	// StaleBoard is a stale read of the complete board. It also returns the staleness bound.
	StaleBoard(ctx context.Context, node int) ([]Row, time.Duration, error)
	// Hunt reads the hunt with default consistency, and returns its version and the number of its Document.
	Hunt(ctx context.Context, node int) (version uint64, number int, err error)
	// Edit replaces the hunt's document with Document(number), if the current version is onto.
	Edit(ctx context.Context, node, number int, onto uint64) (version uint64, err error)
	// Table returns the node's local copy of the partition table.
	Table(ctx context.Context, node int) (Table, error)
	// History returns all of a team's submissions, oldest first, with default consistency.
	History(ctx context.Context, node int, team fsm.TeamID) ([]Result, error)
	// Timeline returns a team's submissions and changes, oldest first, with default consistency.
	Timeline(ctx context.Context, node int, team fsm.TeamID) ([]Entry, error)
	// Hashes returns the state hashes of all replicas, taken at one log index for each partition.
	Hashes(ctx context.Context, node int) ([]Hash, error)
}

// Workload describes the clients that play the quiz. Several clients play for the same team at once. They move on to a
// new team every round, which keeps each team's history short enough to check. For example, with Clients = 6,
// PerTeam = 2 and Rounds = 4, three teams play at a time, and twelve teams in all.
type Workload struct {
	Seed      uint64
	First     int           // id of this process's first client
	Clients   int           // total number of players
	PerTeam   int           // concurrent clients per team
	Rounds    int           // number of teams that each client plays for, in sequence
	Round     time.Duration // duration of a round
	Pause     time.Duration // mean delay between a client's operations
	Timeout   time.Duration // per call
	Editors   int           // clients that edit the hunt, each with distinct documents
	Edits     time.Duration // mean delay between an editor's edits
	TablePoll time.Duration // mean delay between reads of all nodes' tables
	BoardPoll time.Duration // mean delay of two clients that only read strong and stale boards; 0 omits them

	Layout      Layout
	SpreadRound int // for Spreading: the first round with late teams, from 1; earlier rounds must have under 48 teams
}

// maxBoardAge is the guaranteed bound on the age of a default board. It does not use the product's constant, so that a
// change of that constant fails the checkers.
const maxBoardAge = time.Second

// knownVersion is the newest version of the hunt that any worker of a Run has seen, so that players know which answers
// are current. The upper 32 bits are the version, and the lower 32 bits are the number of its document.
type knownVersion struct{ newest atomic.Uint64 }

// learn records a version and its document number, unless a newer version is known.
func (p *knownVersion) learn(version uint64, number int) {
	for now := version<<32 | uint64(number); ; {
		if old := p.newest.Load(); now <= old || p.newest.CompareAndSwap(old, now) {
			return
		}
	}
}

func (p *knownVersion) number() int { return int(uint32(p.newest.Load())) }

// Teams returns the total number of teams.
func (w Workload) Teams() int { return w.activeTeams() * w.Rounds }

// activeTeams returns the number of teams per round.
func (w Workload) activeTeams() int { return (w.Clients + w.PerTeam - 1) / w.PerTeam }

// Duration returns the length of the workload.
func (w Workload) Duration() time.Duration { return time.Duration(w.Rounds) * w.Round }

// Run runs the n clients from First on until the last round ends or ctx is done, and waits for
// their calls to return. Several processes can each run a part of one Workload.
func (w Workload) Run(ctx context.Context, c Cluster, log *Log, n int) {
	ctx, cancel := context.WithTimeout(ctx, w.Duration())
	defer cancel()

	var all sync.WaitGroup
	p := &knownVersion{}
	for i := w.First; i < min(w.First+n, w.Clients); i++ {
		all.Go(func() { newWorker(w, p, c, log, i).play(ctx) })
		all.Go(func() { newWorker(w, p, c, log, w.Clients+w.Editors+2+i).change(ctx, i) })
	}

	// The editors and the observers exist only once, in the process that has the first player.
	if w.First == 0 {
		for i := range w.Editors {
			all.Go(func() { newWorker(w, p, c, log, w.Clients+i).edit(ctx) })
		}
		all.Go(func() { newWorker(w, p, c, log, w.Clients+w.Editors).pollTables(ctx) })
		id := 2*w.Clients + w.Editors + 2
		all.Go(func() { newWorker(w, p, c, log, id+2).pollBoard(ctx, DefaultBoard, (*worker).defaultBoard) })
		if w.BoardPoll > 0 {
			all.Go(func() { newWorker(w, p, c, log, id).pollBoard(ctx, ReadBoard, (*worker).board) })
			all.Go(func() { newWorker(w, p, c, log, id+1).pollBoard(ctx, StaleBoard, (*worker).staleBoard) })
		}
	}

	all.Wait()
}

// worker is one client of the history: a player, an editor or an observer. It makes calls and records them.
type worker struct {
	Workload
	*knownVersion
	cluster Cluster
	log     *Log
	id      int
	rng     *rand.Rand
	begin   time.Duration
	sent    []Op         // the acknowledged writes, some of which are sent again much later
	joined  map[int]bool // the late teams that the worker has registered
}

func newWorker(w Workload, p *knownVersion, c Cluster, log *Log, id int) *worker {
	return &worker{
		Workload:     w,
		knownVersion: p,
		cluster:      c,
		log:          log,
		id:           id,
		rng:          rand.New(rand.NewPCG(w.Seed, uint64(id))),
		begin:        log.Now(),
		joined:       map[int]bool{},
	}
}

// wait sleeps for 0.5 to 1.5 times d. It returns false if ctx is done.
func (c *worker) wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d/2 + time.Duration(c.rng.Int64N(int64(d)))):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// play makes random submissions and reads for the client's current team, until ctx ends.
func (c *worker) play(ctx context.Context) {
	for n := 0; c.wait(ctx, c.Pause); n++ {
		team, exists := c.currentTeam(c.id)
		if !exists {
			continue
		}

		switch r := c.rng.IntN(100); {
		case r < 3:
			c.call(Op{Kind: ReadBoard, Node: c.node()}, c.board)
		case r < 5:
			c.readHunt()
		case r < 12:
			c.call(Op{Kind: StaleRead, Node: c.node(), Team: team}, c.staleTeam)
		case r < 30:
			c.call(Op{Kind: ReadTeam, Node: c.node(), Team: team}, c.team)
		default:
			c.submit(team, n)
		}
	}
}

// currentTeam returns a player's team, and false if it could not be registered.
func (c *worker) currentTeam(player int) (fsm.TeamID, bool) {
	round := min(int((c.log.Now()-c.begin)/c.Round), c.Rounds-1)
	n := round*c.activeTeams() + player/c.PerTeam
	return TeamID(n), c.join(c.cluster, n)
}

func (c *worker) node() int { return c.rng.IntN(c.cluster.Nodes()) }

// submit sends one submission up to five times through random nodes: after an unknown outcome,
// after an acknowledgement, and concurrently.
func (c *worker) submit(team fsm.TeamID, n int) {
	clue := c.rng.IntN(clues)
	op := Op{
		Kind:   Submit,
		Team:   team,
		Clue:   clueIDs[clue],
		Key:    fmt.Sprintf("c%d-%d", c.id, n),
		Answer: guess(c.rng, clue, c.number()),
	}
	// One time in eight, an earlier submission is sent again instead, possibly long after its acknowledgement.
	if len(c.sent) > 0 && c.rng.IntN(8) == 0 {
		op = c.sent[c.rng.IntN(len(c.sent))]
	}

	copies := 1
	if c.rng.IntN(5) == 0 {
		copies = 1 + c.rng.IntN(5)
	}
	if copies > 1 && c.rng.IntN(2) == 0 { // send the first two copies concurrently
		var both sync.WaitGroup
		for _, node := range []int{c.node(), c.node()} {
			both.Go(func() { c.attempt(op, node) })
		}
		both.Wait()
		copies -= 2
	}

	for ; copies > 0; copies-- {
		out := c.attempt(op, c.node())
		if out == Unknown && copies == 1 && c.rng.IntN(3) > 0 {
			copies++ // retry, as a user would
		}
		if out == OK {
			c.sent = append(c.sent, op)
		}
	}
}

func (c *worker) attempt(op Op, node int) Outcome {
	op.Node = node
	return c.call(op, func(ctx context.Context, op *Op) error {
		r, err := c.cluster.Submit(ctx, op.Node, op.Team, sentClue(op), op.Answer, op.Key)
		if err == nil {
			op.Result = &r
		}
		return err
	})
}

func (c *worker) team(ctx context.Context, op *Op) error {
	s, err := c.cluster.Team(ctx, op.Node, op.Team)
	op.State = &s
	return err
}

func (c *worker) staleTeam(ctx context.Context, op *Op) error {
	s, age, err := c.cluster.StaleTeam(ctx, op.Node, op.Team)
	op.State = &s
	op.Age = age
	return err
}

func (c *worker) board(ctx context.Context, op *Op) (err error) {
	op.Board, err = c.cluster.Board(ctx, op.Node)
	return err
}

func (c *worker) defaultBoard(ctx context.Context, op *Op) (err error) {
	op.Age = maxBoardAge
	op.Board, err = c.cluster.DefaultBoard(ctx, op.Node)
	return err
}

func (c *worker) staleBoard(ctx context.Context, op *Op) (err error) {
	op.Board, op.Age, err = c.cluster.StaleBoard(ctx, op.Node)
	return err
}

// pollBoard reads the board so often that some reads overlap a split, and some reads find a cached board.
func (c *worker) pollBoard(ctx context.Context, kind Kind, read func(*worker, context.Context, *Op) error) {
	for c.wait(ctx, cmp.Or(c.BoardPoll, c.Pause)) {
		c.call(Op{Kind: kind, Node: c.node()}, func(ctx context.Context, op *Op) error { return read(c, ctx, op) })
	}
}

// call makes and records one call, and returns its outcome.
func (c *worker) call(op Op, do func(context.Context, *Op) error) Outcome {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout) // not canceled when the workload ends
	defer cancel()

	op.Client = c.id
	op.Call = c.log.Now()
	err := do(ctx, &op)
	op.Return = c.log.Now()

	op.Outcome, op.Code = OutcomeOf(err)
	if err != nil {
		op.Text = err.Error()
		op.State = nil
	}
	// A conflict is unexpected for other calls, but an adjustment races with play. For example, a player may solve a
	// clue just before the organizer grants that solve. The model checks that the conflict was due.
	if op.Kind == ChangeTeam && op.Code == fsm.Conflict.String() {
		op.Outcome = Rejected
	}

	c.log.Add(op)
	return op.Outcome
}

// readHunt returns the hunt's version, or 0 on failure.
func (c *worker) readHunt() (version uint64) {
	c.call(Op{Kind: ReadHunt, Node: c.node()}, func(ctx context.Context, op *Op) (err error) {
		op.Version, op.Number, err = c.cluster.Hunt(ctx, op.Node)
		if err == nil {
			version = op.Version
			c.learn(op.Version, op.Number)
		}
		return err
	})
	return version
}

// edit repeatedly changes the hunt. Some edits are based on an outdated version, to simulate a
// slow editor.
func (c *worker) edit(ctx context.Context) {
	var previous uint64 // the version of the last read
	for number := 1 + c.id - c.Clients; c.wait(ctx, c.Edits); {
		onto := c.readHunt()
		if onto == 0 {
			continue
		}

		current := onto
		if previous != 0 && c.rng.IntN(4) == 0 {
			onto = previous
		}
		previous = current

		// Each document is sent only once. A later read of the document therefore identifies this call, even if
		// its outcome was unknown.
		op := Op{Kind: Edit, Node: c.node(), Number: number, BaseVersion: onto}
		number += c.Editors
		c.call(op, func(ctx context.Context, op *Op) (err error) {
			op.Version, err = c.cluster.Edit(ctx, op.Node, op.Number, onto)
			if err == nil {
				c.learn(op.Version, op.Number)
			}
			return err
		})
	}
}

// pollTables polls every node's partition table.
func (c *worker) pollTables(ctx context.Context) {
	for c.wait(ctx, c.TablePoll) {
		for node := range c.cluster.Nodes() {
			c.call(Op{Kind: ReadTable, Node: node}, func(ctx context.Context, op *Op) error {
				t, err := c.cluster.Table(ctx, op.Node)
				if err == nil {
					op.Table = &t
				}
				return err
			})
		}
	}
}

// Audit reads the final state through each of the given nodes, for the checkers to compare with
// the earlier responses. It retries until ctx is done. If a read is unanswered by then, Check reports
// the run as Unverified.
func (w Workload) Audit(ctx context.Context, cluster Cluster, log *Log, nodes []int) {
	c := newWorker(w, &knownVersion{}, cluster, log, w.Clients+w.Editors+1)
	c.joinAll(ctx, cluster, Op{Kind: Register, Node: slices.Min(nodes)})

	var all sync.WaitGroup
	for _, node := range nodes {
		all.Go(func() {
			for team := range w.Teams() {
				c.callUntilOK(ctx,
					Op{Kind: History, Node: node, Team: TeamID(team)}, func(ctx context.Context, op *Op) (err error) {
						if op.Results, err = cluster.History(ctx, op.Node, op.Team); err == nil {
							op.Timeline, err = cluster.Timeline(ctx, op.Node, op.Team)
						}
						return err
					})
			}
			c.callUntilOK(ctx, Op{Kind: FinalBoard, Node: node}, c.board)
		})
	}
	all.Wait()

	for _, node := range nodes {
		c.callUntilOK(ctx, Op{Kind: ReadHunt, Node: node}, func(ctx context.Context, op *Op) (err error) {
			op.Version, op.Number, err = cluster.Hunt(ctx, op.Node)
			return err
		})
		c.callUntilOK(ctx, Op{Kind: ReadTable, Node: node}, func(ctx context.Context, op *Op) error {
			t, err := cluster.Table(ctx, op.Node)
			op.Table = &t
			return err
		})
	}

	c.callUntilOK(ctx, Op{Kind: Hashes, Node: slices.Min(nodes)}, func(ctx context.Context, op *Op) (err error) {
		op.Hashes, err = cluster.Hashes(ctx, op.Node)
		return err
	})
}

// callUntilOK makes a call of the audit. It retries until the call succeeds, and records only the last attempt.
// The outcome is Unknown if ctx ends first, and Unexpected if a node keeps returning a definite error.
func (c *worker) callUntilOK(ctx context.Context, op Op, do func(context.Context, *Op) error) {
	op.Client = c.id
	op.Audit = true
	for began := c.log.Now(); op.Outcome == ""; {
		op.Call = c.log.Now()
		call, cancel := context.WithTimeout(ctx, c.Timeout)
		err := do(call, &op)
		cancel()
		op.Return = c.log.Now()

		// An error such as NotFound is a definite response. It is retried only for the time of one call, because
		// waiting for a different response until ctx ends would leave no time for the rest of the audit.
		response, definite := errors.AsType[*fsm.Error](err)
		definite = definite && !response.Kind.Public().Info().Transient && response.Kind != fsm.OutcomeUnknown
		switch {
		case err == nil:
			op.Outcome = OK
		case definite && op.Return-began >= c.Timeout:
			op.Outcome = Unexpected
			op.Code = response.Kind.String()
			op.Text += err.Error()
		case !delay.Sleep(ctx, 100*time.Millisecond):
			op.Outcome = Unknown
			op.Text += err.Error()
		}
	}
	c.log.Add(op)
}

// String summarizes the workload for reports.
func (w Workload) String() string {
	return fmt.Sprintf("%d clients, %d teams of a %s hunt, %v", w.Clients, w.Teams(), w.Layout, w.Duration())
}
