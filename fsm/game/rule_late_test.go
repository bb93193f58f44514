package game

import (
	"cmp"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func lateSeeds() int {
	if os.Getenv("CAIRN_LONG") != "" {
		return 1_000
	}
	return 60
}

// sendQueued sends an action as a node does, and reports whether it was recorded as late.
func sendQueued(t *testing.T, m *machine, now fsm.Time, cmd Command) (late bool) {
	rejection := applyAt(t, m, now, cmd).Err
	if rejection == nil {
		return false
	}
	record := NewRecordLate(cmd, rejection.Kind)
	return record != nil && *applyAt(t, m, now, record).Stored
}

// planLate returns the ids of a team's late actions, and the commands that accept them. Matching is imitated by looking
// the guess up in sent.
func planLate(r Reader, team partition.Envelope, sent []Command) (ids []uint32, commands []Command) {
	for _, action := range must(r.ListLateActions(view.ListLateActions{Team: team.Team})) {
		ids = append(ids, action.ID)
	}

	q := PlanLatePlay{Team: team.Team, IDs: ids}
	for i, planned := range must(r.PlanLatePlay(q)) {
		team.Key = fmt.Sprint("accept-", i)
		cmd := must(planned.Decode(team))
		if guess, ok := cmd.(*Submit); ok {
			isOriginal := func(c Command) bool { return c.Header().Team == guess.Team && c.Header().Key == guess.Key }
			original := sent[slices.IndexFunc(sent, isOriginal)].(*Submit)
			guess.Version = r.hunt.Version
			guess.Match = original.Match
			guess.Digest = original.Digest
			guess.Part = original.Part
			guess.Target = original.Target
		}
		commands = append(commands, cmd)
	}
	return ids, commands
}

// acceptLate accepts all late actions of the team of machineWithTeam. It returns what the preview had predicted.
func acceptLate(t *testing.T, m *machine, now fsm.Time, sent []Command) Comparison {
	r := m.At(now).of("h", 1)
	ids, commands := planLate(r, to("red", ""), sent)
	preview := PreviewTeam{Team: "red", Late: true}
	for _, cmd := range commands {
		preview.Commands = append(preview.Commands, Plan(cmd))
	}

	before := m.Hash()
	predicted := must(r.CompareResults(CompareResults{Version: r.hunt.Version, Plans: []PreviewTeam{preview}}))
	if m.Hash() != before {
		t.Fatal("the preview has changed the state")
	}
	for _, cmd := range commands {
		if o := applyAt(t, m, now, cmd); o.Err != nil && !DoesNotCount(o.Err) {
			t.Fatalf("%+v: %v", cmd, o.Err)
		}
	}
	applyAt(t, m, now, &DecideLate{Envelope: to("red", ""), IDs: ids, Accepted: true})
	return predicted
}

// Two phones play apart, and at least one returns only after the hunt was closed. Its play earns nothing until staff
// accept it. The team then has what the preview has shown, and the points that it would have had with a signal. It has
// the same time too, once claimed times count.
func TestAcceptedLatePlayCountsAsPlayed(t *testing.T) {
	recorded := 0
	for seed := range uint64(lateSeeds()) {
		g := newHistory(seed).gen
		r := branchedHunt(g)
		queues, online := playApart(t, g, r)
		sent := slices.Concat(queues[0], queues[1])
		for _, cmd := range sent {
			if guess, ok := cmd.(*Submit); ok && guess.Answer == "" {
				guess.Answer = "right"
			}
		}

		m := machineWithTeam(t, r)
		now := online.LogTime() + state.Micros(time.Second)
		inTime := now
		late := sent
		if g.one(2) {
			for _, cmd := range queues[0] {
				sendQueued(t, m, now, cmd)
			}
			late = queues[1]
		}

		closed := *r
		closed.State = rules.Closed
		now += state.Micros(time.Second)
		applyAt(t, m, now, partition.InstallHunt("h", 1, 2, fsm.Layout{}, uncompressed(&closed)))
		before := mergedOf(m, r)
		now += state.Micros(g.seconds(7200))
		for _, cmd := range late {
			cmd.Header().Version = 2
			if sendQueued(t, m, now, cmd) {
				recorded++
			}
		}
		if got := mergedOf(m, r); !reflect.DeepEqual(got, before) {
			t.Fatalf("seed %d: late play has changed the team from %+v to %+v", seed, before, got)
		}

		m = restored(t, m)
		predicted := acceptLate(t, m, now+1, sent)
		if got, want := mergedOf(m, r), mergedOf(online, r); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d:\n got %+v\nwant %+v", seed, got, want)
		}

		reader := m.of("h", 1)
		rows := must(reader.ScanBoard(view.ScanBoard{Unlisted: true, Limit: 1})).Rows
		if want := cmp.Or(predicted.Teams[0].After, &predicted.Teams[0].Before).Row; rows[0] != want {
			t.Fatalf("seed %d: the row is %+v, but the preview had %+v", seed, rows[0], want)
		}
		if left := must(reader.ScanLatePlay(view.ScanLatePlay{})).Teams; left != nil {
			t.Fatalf("seed %d: late play is left: %+v", seed, left)
		}
		for _, clue := range must(m.Team("h", 1, "red")).Clues {
			if !r.Clock.ClaimedTimes && clue.Ranked && clue.SolvedAt != inTime && clue.SolvedAt != now {
				t.Fatalf("seed %d: %s counts at %v, when nothing has arrived", seed, clue.ID, clue.SolvedAt)
			}
		}

		closed.ClaimsAccepted = true
		applyAt(t, m, now+2, partition.InstallHunt("h", 1, 3, fsm.Layout{}, uncompressed(&closed)))
		applyAt(t, m, now+2, &AcceptClaims{Envelope: to("red", "")})
		withTimes := *r
		withTimes.Clock.ClaimedTimes = true
		if got, want := mergedOf(m, &withTimes), mergedOf(online, &withTimes); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d, with claimed times:\n got %+v\nwant %+v", seed, got, want)
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	if recorded < 1_000 {
		t.Errorf("only %d actions were late", recorded)
	}
}

// Accepting the claims of any history keeps each solve, delays none, and leaves nothing for a repetition to do.
func TestAcceptingClaimsOnlyMovesSolvesBack(t *testing.T) {
	moved := 0
	for seed := range uint64(lateSeeds() / 3) {
		h := newHistory(seed)
		h.offline = true
		h.play(t, 700)
		before := h.hunt(h.ref.ID, h.ref.Incarnation)
		if before == nil {
			continue
		}

		accepting := *before.Rules
		accepting.ClaimsAccepted = true
		now := h.LogTime()
		applyAt(t, h.machine, now, partition.InstallHunt(
			h.ref.ID, h.ref.Incarnation, before.Version+1, fsm.Layout{}, uncompressed(&accepting),
		))

		claiming := func() []fsm.TeamID {
			return must(h.of(h.ref.ID, h.ref.Incarnation).ScanClaims(ScanClaims{})).Teams
		}
		solves := func(id fsm.TeamID) []state.ProgressRow {
			team, _ := h.hunt(h.ref.ID, h.ref.Incarnation).Teams.Get(id)
			return slices.Clone(team.Clues.Rows)
		}

		for _, id := range claiming() {
			was := solves(id)
			cmd := &AcceptClaims{Envelope: partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: id}}
			if err := applyAt(t, h.machine, now, cmd).Err; err != nil {
				t.Fatalf("seed %d, team %s: %v", seed, id, err)
			}
			for i, is := range solves(id) {
				if is.Solved != was[i].Solved || is.SolvedAt > was[i].SolvedAt {
					t.Fatalf("seed %d, team %s: %+v has become %+v", seed, id, was[i], is)
				}
				if is.SolvedAt < was[i].SolvedAt {
					moved++
				}
			}
		}

		if left := claiming(); left != nil {
			t.Fatalf("seed %d: the claims of %v are left", seed, left)
		}
		if err := h.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	if moved < 10 {
		t.Errorf("only %d solves have moved", moved)
	}
}

// Whatever phones claim during a freeze, nothing changes that the public sees.
func TestClaimsDoNotChangeAFrozenLeaderboard(t *testing.T) {
	moved := 0
	for seed := range uint64(lateSeeds()) {
		g := newHistory(seed).gen
		r := branchedHunt(g)
		r.Clock.ClaimedTimes = true
		r.Ranking = append(r.Ranking, rules.ByLastSolve, rules.BySolveTime, rules.ByReleaseTime)
		for i := range r.Clues {
			r.Clues[i].Bonuses = 1
		}
		queues, online := playApart(t, g, r)

		m := machineWithTeam(t, r)
		now := online.LogTime() + state.Micros(time.Second)
		for _, cmd := range queues[0] {
			applyAt(t, m, now, cmd)
		}

		cutoff := now + 1
		public := func() string {
			frozen := m.Under(&view.Valuation{Cutoff: cutoff}).of("h", 1)
			return fmt.Sprintf("%+v\n%+v\n%+v\n%+v",
				must(frozen.ScanBoard(view.ScanBoard{Unlisted: true, Limit: 1})),
				must(frozen.ListSolves(view.ListSolves{Cutoff: cutoff})),
				must(frozen.ListScores(view.ListScores{Team: "red", Limit: 1000})),
				must(frozen.ListLatestSolves(view.ListLatestSolves{Cutoff: cutoff, Limit: 100})))
		}
		want := public()
		for _, cmd := range queues[1] {
			o := applyAt(t, m, cutoff, cmd)
			if o.Submission != nil && o.Submission.Verdict == view.VerdictAlreadySolved {
				moved++
			}
			if got := public(); got != want {
				t.Fatalf("seed %d, after %T %+v:\n got %s\nwant %s", seed, cmd, cmd, got, want)
			}
		}
	}
	if moved < 100 {
		t.Errorf("only %d guesses were for a teammate's solve", moved)
	}
}
