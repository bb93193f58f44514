package jepsen

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// fakeCluster is an in-memory Cluster that is correct except for one optional bug.
type fakeCluster struct {
	bug  string
	slow func() // called before and after each call's work

	mu      sync.Mutex
	calls   int
	teams   map[fsm.TeamID]*fakeTeam
	number  int
	version uint64
	clock   fsm.Time
	tables  uint64

	board    []Row // cached for DefaultBoard
	cachedAt time.Time
}

type fakeTeam struct {
	created  fsm.Time
	state    teamState
	old      teamState // before the last write
	since    time.Time // time of the last write
	results  []Result
	timeline []Entry
	keys     map[string]int
}

func newFakeCluster(bug string) *fakeCluster {
	return &fakeCluster{
		bug: bug, slow: func() { time.Sleep(3 * time.Millisecond) }, teams: map[fsm.TeamID]*fakeTeam{},
		version: 1, clock: longAgo(60),
	}
}

// enter starts a call and counts it, so that a bug can affect every nth one.
func (t *fakeCluster) enter() (leave func()) {
	t.slow()
	t.mu.Lock()
	t.calls++
	return func() { t.mu.Unlock(); t.slow() }
}

func (t *fakeCluster) has(bug string, every int) bool { return t.bug == bug && t.calls%every == 0 }

func (t *fakeCluster) team(id fsm.TeamID) *fakeTeam {
	if t.teams[id] == nil {
		t.teams[id] = &fakeTeam{keys: map[string]int{}}
	}
	return t.teams[id]
}

func (t *fakeCluster) Nodes() int { return 3 }

func (t *fakeCluster) Register(_ context.Context, _ int, id fsm.TeamID) (fsm.Time, error) {
	defer t.enter()()
	team := t.team(id)
	if team.created == 0 || t.has("creates teams twice", 2) {
		t.clock++
		team.created = t.clock
	}
	return team.created, nil
}

func (t *fakeCluster) Submit(
	_ context.Context, _ int, id fsm.TeamID, clue fsm.ClueID, answer, key string,
) (Result, error) {
	defer t.enter()()
	team := t.team(id)
	if answer == stationCode {
		clue = clueIDs[outward]
	} else if answer == millCode {
		clue = clueIDs[distant]
	} else if clue == "" {
		clue = clueIDs[paired]
	}
	repeats := t.has("counts keys twice", 2) || (t.bug == "counts scans twice" && answer == stationCode)
	if n, known := team.keys[key]; known && !repeats {
		r := team.results[n]
		r.Replayed = true
		if t.has("replays a different result", 5) {
			r.Verdict = "nudge"
		}
		return r, nil
	}
	if t.has("loses submissions", 50) {
		return Result{
			Number: team.state.recorded + 1, Key: key, Clue: clue, Verdict: "incorrect", Attempts: 1,
			Version: t.version, At: t.clock,
		}, nil
	}
	i := clueIndex(clue)
	switch {
	case !team.state.unlocked(i):
		return Result{}, fsm.Errorf(fsm.ClueLocked, "locked")
	case team.state.notArrived(i) && answer != millCode:
		return Result{}, fsm.Errorf(fsm.NotArrived, "away")
	case team.state.closed(i):
		return Result{}, fsm.Errorf(fsm.ClueClosed, "skipped")
	case team.state.exhausted(i) || t.has("rejects valid submissions", 30):
		return Result{}, fsm.Errorf(fsm.AttemptsExhausted, "exhausted")
	}
	r := t.record(team, clue, answer, key)
	switch {
	case t.has("applies failed submissions", 40):
		return Result{}, fsm.Errorf(fsm.Unavailable, "nothing was done")
	case t.calls%17 == 0:
		return Result{}, fsm.Errorf(fsm.OutcomeUnknown, "response lost")
	case t.has("returns unexpected errors", 100):
		return Result{}, fsm.Errorf(fsm.NotFound, "no such team")
	}
	return r, nil
}

func (t *fakeCluster) record(team *fakeTeam, clue fsm.ClueID, answer, key string) Result {
	team.old, team.since = team.state, time.Now()
	i := clueIndex(clue)
	number, version := t.number, t.version
	if t.has("judges by an old document", 5) && number > 0 {
		number--
	}
	if t.has("judges under an old version", 5) && version > 1 {
		version--
	}
	t.clock++
	m := modelOp{op: &Op{Key: key, Clue: clue, Answer: answer}, clue: i, match: differs, at: t.clock}
	if (i >= dated && answer == datedAnswer(number)) || (i < dated && isRight(i, answer)) {
		m.match = matches
	}
	var r Result
	team.state, r = team.state.submit(m)
	r.Version = version
	if t.bug == "charges no wrong answer" && r.Points < 0 {
		team.state.score += wrongCost
	}
	if t.has("moves time backward", 20) {
		r.At = 900
	}
	team.keys[key] = len(team.results)
	team.results = append(team.results, r)
	team.timeline = append(team.timeline, r.entry())
	return r
}

func (t *fakeCluster) Change(_ context.Context, _ int, id fsm.TeamID, r Request) (Effect, error) {
	defer t.enter()()
	team := t.team(id)
	before := team.state
	if r.Type == TakeHint && t.bug == "charges hints twice" {
		before.clues[clueIndex(r.Clue)].hintKey = ""
	}
	if r.Type == Skip && t.bug == "charges each phone for a skip" && before.clues[limited].skipKey != r.Key {
		before.clues[limited].skipKey = ""
	}
	if r.Type == Adjust && t.bug == "counts adjustments twice" {
		before.adjustments = slices.Clone(before.adjustments)
		for i := range before.adjustments {
			before.adjustments[i].Key = ""
		}
	}
	if r.Type == Buy && t.bug == "spends a key twice" && before.balance() == 0 {
		before.grantedKeys++
	}
	if t.bug == "refunds nothing" {
		before.wrongGuesses = nil
	}
	if t.bug == "ignores the time of a solve" {
		r.At = 0
	}
	t.clock++
	next, effect, code := before.change(&r, t.clock)
	switch {
	case code != "":
		return Effect{}, &fsm.Error{Kind: fsm.KindByCode(code)}
	case next.equal(before), r.Type == Undo && t.has("loses undos", 2):
		return effect, nil
	}
	entry := Entry{
		Type: r.Type, Detail: r.Detail, Clue: r.Clue, ID: effect.ID, At: t.clock, Points: next.score - before.score,
		Score: next.score, PlayedAt: r.At,
	}
	switch r.Type {
	case Adjust:
		entry.Reason = r.Key
	case Undo:
		a := next.adjustments[r.ID-1]
		entry.ID, entry.Detail, entry.Clue = r.ID, a.Detail, a.Clue
	}
	team.old, team.since, team.state, team.timeline = team.state, time.Now(), next, append(team.timeline, entry)
	switch {
	case t.has("applies failed changes", 3):
		return Effect{}, fsm.Errorf(fsm.Unavailable, "not applied")
	case t.calls%5 == 0:
		return Effect{}, fsm.Errorf(fsm.OutcomeUnknown, "response lost")
	}
	return effect, nil
}

func (t *fakeCluster) Timeline(_ context.Context, _ int, id fsm.TeamID) ([]Entry, error) {
	defer t.enter()()
	return slices.Clone(t.team(id).timeline), nil
}

func (t *fakeCluster) Team(_ context.Context, _ int, id fsm.TeamID) (State, error) {
	defer t.enter()()
	team := t.team(id)
	if t.has("serves stale default reads", 3) {
		return team.old.view(), nil
	}
	return team.state.view(), nil
}

func (t *fakeCluster) StaleTeam(_ context.Context, _ int, id fsm.TeamID) (State, time.Duration, error) {
	defer t.enter()()
	team := t.team(id)
	if t.has("understates staleness", 3) {
		return team.old.view(), time.Millisecond, nil
	}
	return team.old.view(), time.Since(team.since), nil
}

// view returns the state as a read would.
func (s teamState) view() State {
	out := State{Score: s.score, Solves: s.solves}
	for i, c := range clueIDs {
		if s.unlocked(i) {
			out.Clues = append(out.Clues, ClueState{c, s.clues[i].attempts, s.clues[i].solved})
		}
	}
	out.Clues = append(out.Clues, s.bought()...)
	return out
}

func (t *fakeCluster) Board(context.Context, int) ([]Row, error) {
	defer t.enter()()
	e := &history{histories: map[fsm.TeamID][]*Op{}, teams: slices.Sorted(maps.Keys(t.teams))}
	for id, team := range t.teams {
		e.histories[id] = []*Op{{Outcome: OK, Timeline: team.timeline}}
	}
	rows := e.board()
	if t.has("forgets a team on the board", 2) && len(rows) > 0 {
		rows = rows[1:]
	}
	if t.has("lists a team twice", 7) && len(rows) > 0 {
		rows = append(rows, Row{Team: rows[0].Team})
	}
	if t.bug == "ranks wrongly" && len(rows) > 1 {
		rows[0].Rank, rows[1].Rank = 2, 1
	}
	return rows, nil
}

// DefaultBoard has only one caller.
func (t *fakeCluster) DefaultBoard(ctx context.Context, node int) (_ []Row, err error) {
	lifetime := time.Second
	if t.bug == "caches boards too long" {
		lifetime *= 2
	}
	if time.Since(t.cachedAt) > lifetime {
		t.cachedAt = time.Now()
		t.board, err = t.Board(ctx, node)
	}
	return t.board, err
}

func (t *fakeCluster) StaleBoard(ctx context.Context, node int) ([]Row, time.Duration, error) {
	rows, err := t.Board(ctx, node)
	if t.bug == "omits a team from stale boards" && len(rows) > 0 {
		rows = rows[1:]
	}
	return rows, time.Second, err
}

func (t *fakeCluster) Hunt(context.Context, int) (uint64, int, error) {
	defer t.enter()()
	return t.version, t.number, nil
}

func (t *fakeCluster) Edit(_ context.Context, _, number int, onto uint64) (uint64, error) {
	defer t.enter()()
	if onto != t.version && !t.has("ignores If-Match", 1) {
		return 0, fsm.Errorf(fsm.PreconditionFailed, "version %d", t.version)
	}
	t.version++
	t.number = number
	if t.has("rejects an applied edit", 4) {
		return 0, fsm.Errorf(fsm.PreconditionFailed, "version %d", t.version)
	}
	if t.calls%3 == 0 {
		return 0, errors.Join(context.DeadlineExceeded)
	}
	return t.version, nil
}

func (t *fakeCluster) Table(context.Context, int) (Table, error) {
	defer t.enter()()
	t.tables++
	if t.has("forgets its table", 10) {
		t.tables = 1
	}
	return Table{Version: t.tables, Epochs: []uint64{t.tables}}, nil
}

func (t *fakeCluster) History(_ context.Context, node int, id fsm.TeamID) ([]Result, error) {
	defer t.enter()()
	out := slices.Clone(t.team(id).results)
	for i := range out {
		out[i].Replayed = false
	}
	if t.bug == "has a divergent node" && node == 2 && len(out) > 0 {
		out = out[:len(out)-1]
	}
	return out, nil
}

func (t *fakeCluster) Hashes(context.Context, int) ([]Hash, error) {
	defer t.enter()()
	b := "x"
	if t.bug == "has replicas that differ" {
		b = "y"
	}
	return []Hash{{0, "a", "x"}, {0, "b", b}, {1, "a", "z"}, {1, "b", "z"}}, nil
}

// fakeHistory returns the history of a workload on a fakeCluster.
func fakeHistory(t *testing.T, bug string) (ops []Op) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { ops = runWorkload(t, newFakeCluster(bug)) })
	return ops
}

// runWorkload returns the history of a workload on c. It must run in a synctest bubble.
func runWorkload(t *testing.T, c Cluster) []Op {
	t.Helper()
	w := Workload{
		Seed: 7, Clients: 6, PerTeam: 3, Rounds: 2, Round: 20 * time.Second,
		Pause: 50 * time.Millisecond, Timeout: time.Second, Editors: 2, Edits: 4 * time.Second,
		TablePoll: time.Second / 2, BoardPoll: time.Second, Layout: Spreading, SpreadRound: 1,
	}
	log := NewLog(time.Now(), nil)
	w.Run(t.Context(), c, log, w.Clients)
	audit, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	w.Audit(audit, c, log, []int{0, 1, 2})
	ops, err := log.Ops()
	if err != nil {
		t.Fatal(err)
	}
	return ops
}

// TestCorrectClusterPasses checks that a correct cluster has no findings and that the workload
// exercises every outcome.
func TestCorrectClusterPasses(t *testing.T) {
	ops := fakeHistory(t, "")
	for _, f := range Findings(Check(ops, "")) {
		t.Error(f)
	}
	s := Summarize(ops)
	if s.Acked < 1000 || s.Unknown < 20 || s.Replayed < 50 || s.Rejected < 20 || s.Late < 500 || s.Boards < 20 {
		t.Errorf("%+v: too few operations of some kind to test the checkers", s)
	}
	t.Logf("%+v", s)
}

// failingAudit is a cluster whose teams cannot be read after the workload.
type failingAudit struct {
	*fakeCluster
	err error
}

func (c failingAudit) History(context.Context, int, fsm.TeamID) ([]Result, error) { return nil, c.err }

// TestUnansweredAudit checks that a cluster that does not answer is not reported as incorrect, and that
// it can still be told from one that is.
func TestUnansweredAudit(t *testing.T) {
	silent := fsm.Errorf(fsm.Unavailable, "no quorum")
	for _, tc := range []struct {
		name, bug string
		err       error
		want      []string // the checkers with findings
	}{
		{"correct", "", silent, []string{Unverified}},
		{"stale reads", "serves stale default reads", silent, []string{"recent", Unverified}},
		{"lost teams", "", fsm.Errorf(fsm.NotFound, "no such team"), nil},
	} {
		var ops []Op
		synctest.Test(t, func(t *testing.T) { ops = runWorkload(t, failingAudit{newFakeCluster(tc.bug), tc.err}) })

		var got []string
		for _, result := range Check(ops, "") {
			if len(result.Findings) > 0 {
				got = append(got, result.Checker)
			}
		}
		switch {
		case tc.want == nil && (!slices.Contains(got, "durable") || slices.Contains(got, Unverified)):
			t.Errorf("%s: an error that is an answer has the findings of %v", tc.name, got)
		case tc.want != nil && !slices.Equal(got, tc.want):
			t.Errorf("%s: findings of %v, want %v", tc.name, got, tc.want)
		}
	}
}
