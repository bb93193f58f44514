package game

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// quiz is a hunt whose questions are in a fixed order. Each command takes a second.
type quiz struct {
	testing.TB
	m       *machine
	rules   *rules.Hunt
	version uint64
	now     fsm.Time
}

func newQuiz(t testing.TB, questions int, decay *rules.TimeDecay) *quiz {
	r := &rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints}, Routes: []rules.Route{{Round: "quiz", Open: 1}}}
	r.StartsAt = epoch
	for i := range questions {
		c := rules.Clue{ID: fsm.ClueID(fmt.Sprint("q", i))}
		c.Round = "quiz"
		c.Points = 1_000
		c.TimeDecay = decay
		r.Clues = append(r.Clues, c)
	}

	q := &quiz{TB: t, m: newMachine(), rules: r, now: epoch}
	q.apply(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	q.install()
	return q
}

func (q *quiz) apply(op operation) outcome {
	q.now += state.Micros(time.Second)
	o := applyAt(q, q.m, q.now, op)
	if o.Err != nil {
		q.Fatalf("%T: %v", op, o.Err)
	}
	return o
}

func (q *quiz) install() {
	q.version++
	q.apply(partition.InstallHunt("h", 1, q.version, fsm.Layout{}, uncompressed(q.rules)))
}

// reorder moves the last question to the front, in each of some versions.
func (q *quiz) reorder(versions int) {
	for range versions {
		last := len(q.rules.Clues) - 1
		q.rules.Clues = slices.Concat(q.rules.Clues[last:], q.rules.Clues[:last])
		q.install()
	}
}

func (q *quiz) register(first, end int) {
	for i := first; i < end; i++ {
		q.apply(&CreateTeam{Envelope: to(benchTeam(i), "k"), Name: "A"})
	}
}

func (q *quiz) answer(team int, clue fsm.ClueID) *Submit {
	cmd := &Submit{Envelope: to(benchTeam(team), string(clue)), Clue: clue, Match: Correct}
	cmd.Version = q.version
	return cmd
}

func (q *quiz) team(i int) *view.Team { return must(q.m.Team("h", 1, benchTeam(i))) }

// onePointPerSecond is a decay for a quiz.
var onePointPerSecond = &rules.TimeDecay{Over: 1_000 * time.Second}

func TestReorderingChangesNoScore(t *testing.T) {
	q := newQuiz(t, 100, onePointPerSecond)
	q.register(0, 1_000)
	q.apply(q.answer(0, "q0"))
	q.apply(q.answer(0, "q1"))

	// The team keeps the question that it has got, with its time.
	q.reorder(20)
	if got := q.apply(q.answer(0, "q2")).Submission; got.Points != 979 || got.Score != 999+979 {
		t.Errorf("the open question earns %d points, for a score of %d", got.Points, got.Score)
	}

	// The solves do not need the past conditions.
	q.reorder(170)
	if kept := len(q.m.hunt("h", 1).Durable.Revisions); kept > 170 || q.team(0).Score != 999+979 {
		t.Errorf("with %d revisions, the score is %d", kept, q.team(0).Score)
	}
}

func TestEditsCostLaterTeamsNothing(t *testing.T) {
	cost := func(edits int) (predicted, steps int) {
		q := newQuiz(t, 40, onePointPerSecond)
		q.register(0, 1)
		q.reorder(edits)
		q.register(1, 901)

		solve := q.answer(900, q.rules.Clues[0].ID)
		return q.m.MaxSteps(Encode(solve)), countSteps(t, func() { q.apply(solve) })
	}

	wantPredicted, want := cost(0)
	if predicted, steps := cost(10); predicted != wantPredicted || steps != want {
		t.Errorf("a solve takes %d steps of %d, and without edits %d of %d", steps, predicted, want, wantPredicted)
	}
}

// An archive has no past versions, so it must state when an edit gave a team a clue that is still open.
func TestArchiveHasReleasesOfOpenClues(t *testing.T) {
	q := newQuiz(t, 3, onePointPerSecond)
	q.register(0, 1)
	q.reorder(1)
	export := must(q.m.of("h", 1).ExportTeam(ExportTeam{Team: benchTeam(0)}))

	copied := newQuiz(t, 3, onePointPerSecond)
	copied.reorder(1)
	copied.now = q.now
	copied.apply(&ImportTeam{Envelope: to(benchTeam(0), ""), Excerpt: export.Excerpt})

	if got := copied.apply(copied.answer(0, "q2")).Submission.Points; got != 998 {
		t.Errorf("two seconds after the edit, the question earns %d points", got)
	}
}

// BenchmarkQuizSolve measures a solve in a quiz of 100 questions. The teams have registered before the edits, so all
// past conditions apply to them.
func BenchmarkQuizSolve(b *testing.B) {
	const teams, questions = 20, 100
	run := func(b *testing.B, decay *rules.TimeDecay, edits int) {
		var q *quiz
		for n := 0; b.Loop(); n = (n + 1) % (teams * questions) {
			if n == 0 {
				b.StopTimer()
				q = newQuiz(b, questions, decay)
				q.register(0, teams)
				q.reorder(edits)
				b.StartTimer()
			}
			q.apply(q.answer(n%teams, q.rules.Clues[n/teams].ID))
		}
	}

	b.Run("plain", func(b *testing.B) { run(b, nil, 0) })
	b.Run("timed-reordered", func(b *testing.B) { run(b, onePointPerSecond, 20) })
}
