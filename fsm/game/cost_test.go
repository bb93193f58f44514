package game

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// workload generates the play of the throughput benchmark: a uniform team and clue, half of the
// answers right, and a new key each time.
type workload struct {
	teams int
	rand  *rand.Rand
	keys  uint64
	now   fsm.Time

	run        int // submissions
	team, clue int
	right      bool
}

const workloadClues = 100

func workloadRules() *rules.Hunt {
	r := &rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints, rules.ByLastSolve}}
	// the default
	cooldown := rules.Cooldown{After: 10, Base: 5 * time.Second, Max: 5 * time.Minute, FactorPercent: 200}
	for i := range workloadClues {
		r.Clues = append(r.Clues, rules.Clue{
			ID:           fsm.ClueID(fmt.Sprint("c", i)),
			ClueSettings: rules.ClueSettings{Points: 10},
			Cooldown:     cooldown,
		})
	}
	return r
}

// newWorkload returns a machine in which the teams are registered.
func newWorkload(t testing.TB, teams int) (*workload, *machine) {
	t.Helper()
	w, m := &workload{teams: teams, rand: rand.New(rand.NewPCG(1, 2)), now: epoch}, newMachine()
	applyOne(t, m, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	applyOne(t, m, partition.InstallHunt("h", 1, 1, fsm.Layout{}, workloadRules().Encode()))
	applyAll(t, m, w.entries(teams, 1000, func(i int) operation {
		id := fsm.TeamID(fmt.Sprint("t", i))
		return &CreateTeam{
			Envelope: to(id, "import:"+string(id)), Name: fmt.Sprint("Team ", i),
			JoinCode: joincode.Sealed(fmt.Sprintf("%025d", w.rand.Uint64())),
		}
	}))
	return w, m
}

// submit returns the next submission. In a run, consecutive teams send the same answer.
func (w *workload) submit(i int) operation {
	w.team++
	if i%max(w.run, 1) == 0 {
		w.team, w.clue, w.right = w.rand.IntN(w.teams), w.rand.IntN(workloadClues), w.rand.IntN(2) == 0
	}
	clue := w.clue
	w.keys++
	c := &Submit{
		Envelope: to(fsm.TeamID("t"+strconv.Itoa(w.team%w.teams)), "k"+strconv.FormatUint(w.keys, 16)),
		Clue:     fsm.ClueID("c" + strconv.Itoa(clue)), Answer: fmt.Sprintf("guess--%03d-0badc0de", clue),
	}
	if w.right {
		c.Match, c.Answer = Correct, fmt.Sprintf("answer-%03d-600dc0de", clue)
	}
	c.Version, c.Generation, c.Digest = 1, 1, digest(c.Answer)
	return c
}

// entries returns n operations in entries of the given size, a millisecond apart.
func (w *workload) entries(n, size int, next func(i int) operation) (out [][]byte) {
	for i := 0; i < n; w.now += 1000 {
		var b batch
		for ; i < n && b.Len() < size; i++ {
			b.Add(w.now, next(i))
		}
		out = append(out, b.Bytes())
	}
	return out
}

func applyAll(t testing.TB, m *machine, entries [][]byte) {
	for _, entry := range entries {
		results, err := m.Apply(entry)
		if err != nil || results[0].Err != nil {
			t.Fatal(err, results)
		}
	}
}

func liveHeap() float64 {
	var s runtime.MemStats
	runtime.GC()
	runtime.GC() // the contents of a sync.Pool survive one collection
	runtime.ReadMemStats(&s)
	return float64(s.HeapAlloc)
}

// footprint returns the bytes of live heap per team and per submission.
func footprint(t testing.TB, teams, each int) (perTeam, perSubmission float64) {
	empty := liveHeap()
	w, m := newWorkload(t, teams)
	registered := liveHeap()
	applyAll(t, m, w.entries(teams*each, 100, w.submit))
	played := liveHeap()
	runtime.KeepAlive(m)
	return (registered - empty) / float64(teams), (played - registered) / float64(teams*each)
}

// TestSubmissionCost guards the memory that every replica spends on a submission.
func TestSubmissionCost(t *testing.T) {
	const runs, size = 50, 100
	w, m := newWorkload(t, 200)
	entries := w.entries((runs+1)*size, size, w.submit)
	allocations := testing.AllocsPerRun(runs, func() {
		applyAll(t, m, entries[:1])
		entries = entries[1:]
	})
	if allocations > 7*size {
		t.Errorf("a submission takes %.1f allocations", allocations/size)
	}
	if perTeam, perSubmission := footprint(t, 2_000, 20); perTeam > 1_300 || perSubmission > 125 {
		t.Errorf("a team takes %.0f bytes, and a submission %.0f", perTeam, perSubmission)
	}
}
