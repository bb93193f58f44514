package game

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// These tests count the steps of a job at two sizes, or compare them with the size.

// maxGrowth is how many times the steps may grow when a job grows ten times.
const maxGrowth = 15

// playOrders returns the team that takes each turn.
var playOrders = map[string]func(teams int) []int{
	"in order": upTo,
	"reversed": func(teams int) []int { order := upTo(teams); slices.Reverse(order); return order },
	"random":   func(teams int) []int { return rand.New(rand.NewPCG(1, 2)).Perm(teams) },
}

// playedInTurns returns a hunt in which the teams have each made some guesses, one team after another, and the time
// after the last guess. A few solves earn bonuses.
func playedInTurns(t testing.TB, order []int, guesses int) (*machine, fsm.Time) {
	m := populated(t, len(order), 0)
	r := tenClues()
	r.Clues[0].Bonuses = 3
	if err := installNext(t, m, r); err != nil {
		t.Fatal(err)
	}

	now := epoch + 10
	for _, i := range order {
		var b batch
		for n := range guesses {
			guess := benchSubmit(i, n)
			guess.Version = 2
			now++
			b.Add(now, guess)
		}
		apply(t, m, &b)
	}
	return m, now
}

func TestRemovingTeamsTakesLinearWork(t *testing.T) {
	removals := map[string]func(partition.Envelope) operation{
		"reset":  func(e partition.Envelope) operation { return &ResetTeam{Envelope: e} },
		"delete": func(e partition.Envelope) operation { return &DeleteTeam{Envelope: e} },
		"disqualify": func(e partition.Envelope) operation {
			return &PatchTeam{Envelope: e, Status: new(view.Disqualified)}
		},
	}
	for orderName, order := range playOrders {
		for name, remove := range removals {
			t.Run(name+" "+orderName, func(t *testing.T) {
				work := func(teams int) (steps int) {
					m, now := playedInTurns(t, order(teams), 8)
					for i := range teams {
						steps += countSteps(t, func() {
							if err := applyAt(t, m, now, remove(to(benchTeam(i), "remove"))).Err; err != nil {
								t.Fatal(err)
							}
						})

						// The check compares the first solves and the time of the last change with a recount.
						if teams <= 100 {
							if err := m.Check(); err != nil {
								t.Fatalf("after team %d: %v", i, err)
							}
						}
					}
					return steps
				}

				if small, large := work(40), work(400); large > maxGrowth*small {
					t.Errorf("40 teams take %d steps, and 400 take %d", small, large)
				}
			})
		}
	}
}

// readFeed returns the positions of all pages of a feed, and the number of pages.
func readFeed(t testing.TB, m *machine, q view.ListFeed) (positions []view.FeedPosition, pages int) {
	var cursor FeedCursor
	for ; ; pages++ {
		page, err := m.of("h", 1).ContinueFeed(&cursor, q)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range page.Rows {
			positions = append(positions, row.Position)
		}
		if q.Filter.Before = page.Next; page.Next == nil {
			return positions, pages + 1
		}
	}
}

func TestFeedHasEverySelectedGuessInOrder(t *testing.T) {
	const teams, guesses = 90, 40
	hunts := map[string]*machine{"at once": populated(t, teams, guesses)}
	for name, order := range playOrders {
		hunts[name], _ = playedInTurns(t, order(teams), guesses)
	}
	queries := []view.ListFeed{
		{},
		{Answer: "ANSWER 3"},
		{Answer: "nothing"},
		{Filter: view.FeedFilter{Clue: "clue-0"}},
		{Filter: view.FeedFilter{Verdict: new(view.VerdictCorrect), Since: epoch + 1000}},
		{Filter: view.FeedFilter{Team: benchTeam(7), Clue: "clue-4"}},
	}

	for name, m := range hunts {
		for _, q := range queries {
			var want []view.FeedPosition
			for i := range teams {
				f, id := q.Filter, benchTeam(i)
				for _, s := range must(m.of("h", 1).ListSubmissions(view.ListSubmissions{Team: id, Limit: guesses})) {
					if (f.Team == "" || f.Team == id) && (f.Clue == "" || f.Clue == s.Clue) && s.At >= f.Since &&
						(f.Verdict == nil || *f.Verdict == s.Verdict) &&
						strings.Contains(s.Answer, strings.ToLower(q.Answer)) {
						want = append(want, view.FeedPosition{At: s.At, Team: id, Seq: s.Number + 1})
					}
				}
			}
			slices.SortFunc(want, func(a, b view.FeedPosition) int { return b.Compare(a) })

			for _, q.Limit = range []int{37, 1000} {
				if got, _ := readFeed(t, m, q); !slices.Equal(got, want) {
					t.Errorf("%s, %+v: %d rows differ from the %d selected guesses", name, q, len(got), len(want))
				}
			}
		}
	}
}

func TestSearchTakesLinearWork(t *testing.T) {
	const teams, guesses = 3_000, 24
	m := populated(t, teams, guesses)

	for _, q := range []view.ListFeed{{Answer: "nothing"}, {Filter: view.FeedFilter{Clue: "clue-9"}}} {
		q.Limit = 50
		var pages int
		steps := countSteps(t, func() { _, pages = readFeed(t, m, q) })
		if pages > guesses/8 || steps > 2*teams*guesses {
			t.Errorf("%+v takes %d pages and %d steps", q, pages, steps)
		}
	}
}

func TestExportTakesLinearWork(t *testing.T) {
	work := func(teams int) int {
		m := populated(t, teams, 10)
		return countSteps(t, func() { readFeed(t, m, view.ListFeed{Limit: 20}) })
	}
	if small, large := work(40), work(400); large > maxGrowth*small {
		t.Errorf("40 teams take %d steps, and 400 take %d", small, large)
	}
}

// TestFeedCursorChangesNoResult moves a cursor back and forth, while teams play, and are reset and deleted.
func TestFeedCursorChangesNoResult(t *testing.T) {
	const teams = 60
	for _, q := range []view.ListFeed{{Limit: 9}, {Limit: 9, Answer: "answer 1"}} {
		random := rand.New(rand.NewPCG(3, 4))
		m, now := playedInTurns(t, random.Perm(teams), 20)
		var cursor FeedCursor
		for turn := range 300 {
			want := must(m.of("h", 1).ListFeed(q)).Rows
			if got := must(m.of("h", 1).ContinueFeed(&cursor, q)).Rows; !reflect.DeepEqual(got, want) {
				t.Fatalf("turn %d: got %+v, want %+v", turn, got, want)
			}

			if q.Filter.Before = nil; len(want) > 0 && turn%100 != 0 {
				q.Filter.Before = &want[random.IntN(len(want))].Position
			}
			team := random.IntN(teams)
			switch e := to(benchTeam(team), fmt.Sprint("turn-", turn)); random.IntN(20) {
			case 0:
				applyAt(t, m, now, &ResetTeam{Envelope: e})
			case 1:
				applyAt(t, m, now, &DeleteTeam{Envelope: e})
			case 2, 3, 4:
				guess := benchSubmit(team, 100+turn)
				guess.Version = 2
				applyAt(t, m, now, guess)
			}
		}
	}
}

// TestLongSpreadRoutes compares the orders with the plain definition, for primes, powers and the longest route.
func TestLongSpreadRoutes(t *testing.T) {
	const teams = 12
	for _, stations := range []int{1, 2, 3, 49, 210, 256, 482, 498, rules.MaxStops - 1} {
		m := spreadHunt(t, stations, teams, false)
		for i := range teams {
			var want []fsm.ClueID
			for _, station := range williams(stations, uint32(xxhash.Sum64String(string(benchTeam(i))))) {
				want = append(want, fsm.ClueID(fmt.Sprint("station-", station)))
			}
			if got := must(m.Team("h", 1, benchTeam(i))).Route; !slices.Equal(got[:stations], want) {
				t.Fatalf("team %d on %d stations has the order %v, want %v", i, stations, got, want)
			}
		}
	}
}

// A phone gets its team's order as a fixed route, in which the stops have other positions than in the rules.
func TestPhoneFollowsASpreadRoute(t *testing.T) {
	const stations = 5
	m := spreadHunt(t, stations, stations, true)
	var names []ClueNames
	for _, c := range spreadRules(upTo(stations)...).Clues {
		names = append(names, ClueNames{ID: c.ID})
	}

	for i := range stations {
		checkpoint := must(m.of("h", 1).GetCheckpoint(GetCheckpoint{Team: benchTeam(i)}))
		fork := must(NewFork(checkpoint.State, names))

		phone, server := fork.Team().Clues, checkpoint.Team.Clues
		if len(phone) != 1 || phone[0].ID != server[0].ID {
			t.Errorf("team %d has %+v on its phone, and %+v on the server", i, phone, server)
		}
	}
}

// firstStopGuess creates a hunt with a spread route and one team. It returns a function that makes a further wrong
// guess at the first stop.
func firstStopGuess(t testing.TB, stations int) (guess func()) {
	m := spreadHunt(t, stations, 1, false)
	clue := must(m.Team("h", 1, benchTeam(0))).Route[0]
	n := 0
	return func() {
		n++
		cmd := benchSubmit(0, 4*n)
		cmd.Clue, cmd.Version = clue, 2
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatal(err)
		}
	}
}

func TestGuessDoesNotOrderItsRoute(t *testing.T) {
	short, long := firstStopGuess(t, 5), firstStopGuess(t, rules.MaxStops-1)
	if few, many := testing.AllocsPerRun(20, short), testing.AllocsPerRun(20, long); many > few+1 {
		t.Errorf("a guess allocates %v times on a short route, and %v times on a long route", few, many)
	}
}

// manyClues is tenClues with further clues that are open from the start.
func manyClues(n int) *rules.Hunt {
	r := tenClues()
	for i := len(r.Clues); i < n; i++ {
		id := fsm.ClueID(fmt.Sprint("clue-", i))
		r.Clues = append(r.Clues, rules.Clue{ID: id, ClueSettings: r.Clues[0].ClueSettings})
	}
	return r
}

func TestUntouchedCluesAreEvaluatedTogether(t *testing.T) {
	const teams, clues = 50, 1_000
	m := populated(t, 0, 0)
	r := manyClues(clues)
	if err := installNext(t, m, r); err != nil {
		t.Fatal(err)
	}
	for i := range teams {
		applyOne(t, m, &CreateTeam{Envelope: to(benchTeam(i), "k"), Name: "A"})
		for n := range 5 {
			guess := benchSubmit(i, n)
			guess.Version = 2
			applyOne(t, m, guess)
		}
	}
	const maxSteps = teams * clues / 10

	var scan view.OutcomeScan
	steps := countSteps(t, func() { scan = must(m.of("h", 1).ScanOutcomes(view.ScanOutcomes{})) })
	got := []int{
		scan.Clues[0].Teams[view.OutcomeLater],
		scan.Clues[1].Teams[view.OutcomeWrong],
		scan.Clues[2].Teams[view.OutcomeUnanswered],
		scan.Clues[clues-1].Teams[view.OutcomeUnanswered],
	}
	if steps > maxSteps || !slices.Equal(got, []int{teams, teams, teams, teams}) {
		t.Errorf("the report takes %d steps, and counts %v", steps, got)
	}

	// An edit of points takes no clue away. Fewer attempts at the clue that the teams have missed does.
	for _, want := range []int{0, teams} {
		r.Clues[0].Points++
		if want > 0 {
			r.Clues[1].Limit = 1
		}
		var compared Comparison
		q := CompareResults{Version: 2, Rules: r.Encode(), Losses: true}
		steps := countSteps(t, func() { compared = must(m.of("h", 1).CompareResults(q)) })
		if steps > maxSteps || len(compared.Teams) != teams || compared.Losses.Clues != want {
			t.Errorf("a preview of %d teams takes %d steps: %+v", len(compared.Teams), steps, compared.Losses)
		}
	}
}
