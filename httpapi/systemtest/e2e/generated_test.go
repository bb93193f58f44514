package e2e

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Shape of the generated hunt. The last clue is the finish clue.
const (
	generatedTeams = 40
	generatedClues = 30
	generatedStart = fsm.Time(1_600_000_000_000_000)
	generatedEnd   = generatedStart + fsm.Time(24*time.Hour/time.Microsecond)
)

// unusualNames exercise the import and the display of team names.
var unusualNames = []string{"🧭 Compass", "⠞⠗⠁⠊⠇", "فريق", "寻宝队", "<b>bold</b>", "O'Neil, Smith & Co", "100%"}

// standing is a team's expected result.
type standing struct {
	team         fsm.TeamID
	solves       int
	last, finish fsm.Time // zero if there is none before the end
}

// generateHunt writes a deterministic hunt in the format of the real data sets, and reads it
// back. Teams range from those that solve nothing to those that solve everything, and slow teams
// keep submitting after the end.
func generateHunt(t *testing.T) *recordedHunt {
	t.Helper()
	rng := rand.New(rand.NewPCG(1, 2))
	teams := []string{"team\tname"}
	var lines []rest.BatchLine
	var standings []standing
	for i := range generatedTeams {
		id, name := fsm.TeamID(fmt.Sprintf("t%04d", i)), fmt.Sprint("Team ", i)
		if i < len(unusualNames) {
			name = unusualNames[i]
		}
		teams = append(teams, fmt.Sprintf("%s\t%s", id, name))
		played, result := generatePlay(rng, id, min(i, generatedClues))
		lines = append(lines, played...)
		if result.solves > 0 {
			standings = append(standings, result)
		}
	}
	slices.SortFunc(lines, func(a, b rest.BatchLine) int { return cmp.Compare(*a.At, *b.At) })
	var submissions bytes.Buffer
	z := gzip.NewWriter(&submissions)
	for _, line := range lines {
		fmt.Fprintln(z, show(line))
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	for name, data := range map[string][]byte{
		"hunt.json":             generateDocument().json(),
		"teams.tsv":             []byte(strings.Join(teams, "\n") + "\n"),
		"submissions.ndjson.gz": submissions.Bytes(),
		"expected_ranks.tsv":    expectedRanks(standings),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return readRecordedHunt(t, dir)
}

func generatedClue(i int) fsm.ClueID { return fsm.ClueID(fmt.Sprint("clue-", i)) }

func generateDocument() source {
	var clues []any
	for i := range generatedClues {
		answer := map[string]any{"kind": "text", "value": "solution of " + generatedClue(i)}
		clues = append(clues, map[string]any{"id": generatedClue(i), "points": 1, "answers": []any{answer}})
	}
	return source{
		"id": fsm.HuntID("generated"), "title": "A generated hunt", "public": true, "clues": clues,
		"attempts":  map[string]any{"cooldown": "none"},
		"starts_at": generatedStart, "ends_at": generatedEnd, "after_end": "unranked",
		"ranking": []string{"finish", "solves", "last_solve"}, "finish_clue": generatedClue(generatedClues - 1),
	}
}

// generatePlay returns the submissions of a team that solves n random clues, each after up to
// five wrong answers, and the team's result.
func generatePlay(rng *rand.Rand, team fsm.TeamID, n int) ([]rest.BatchLine, standing) {
	var lines []rest.BatchLine
	now, result := generatedStart, standing{team: team}
	pace := between(rng, 10*time.Minute, time.Hour)
	submit := func(clue fsm.ClueID, answer string) {
		now += fsm.Time(between(rng, time.Minute, pace).Microseconds())
		lines = append(lines, rest.BatchLine{
			Key: fmt.Sprintf("%s-%d", team, len(lines)), Team: team, Clue: clue, Answer: answer, At: new(now),
		})
	}
	for _, i := range rng.Perm(generatedClues)[:n] {
		clue := generatedClue(i)
		for guess := range rng.IntN(6) {
			submit(clue, fmt.Sprint("guess ", guess))
		}
		submit(clue, "Solution of "+string(clue))
		if now < generatedEnd {
			result.solves, result.last = result.solves+1, now
			if i == generatedClues-1 {
				result.finish = now
			}
		}
	}
	return lines, result
}

// expectedRanks ranks by finish time, solves and last solve, independently of the product.
func expectedRanks(standings []standing) []byte {
	const never = fsm.Time(math.MaxInt64)
	slices.SortFunc(standings, func(a, b standing) int {
		return cmp.Or(cmp.Compare(cmp.Or(a.finish, never), cmp.Or(b.finish, never)), cmp.Compare(b.solves, a.solves),
			cmp.Compare(a.last, b.last))
	})
	out := []byte("rank\tteam\tsolves\tlast_solve\tfinish\n")
	for i, s := range standings {
		finish := ""
		if s.finish != 0 {
			finish = s.finish.String()
		}
		out = fmt.Appendf(out, "%d\t%s\t%d\t%s\t%s\n", i+1, s.team, s.solves, s.last, finish)
	}
	return out
}
