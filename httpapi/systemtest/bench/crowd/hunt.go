package crowd

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// Hunt is the id of the hunt of Document.
	Hunt fsm.HuntID = "crowd"
	// SmallClues is the most clues in a hunt of CreateSmallHunt.
	SmallClues = openClues

	allClues, openClues = 40, 20
	promptSize          = 300 // bytes
	// A document of CreateSmallHunt has smallBytes, of which each clue takes clueOverhead besides its prompt.
	smallBytes, clueOverhead = 7000, 135

	hintID             = "h"
	hintCost, skipCost = 5, 3

	// A round has RoundSize clues. Half of them open with the round, and each of those unlocks another. The next round
	// opens once a team has solved roundQuorum of them.
	RoundSize   = 10
	roundQuorum = 8
)

type object = map[string]any

// Document returns the crowd's hunt as a draft. Half of its clues are open at the start, and each of those
// unlocks another. A zero startsAt schedules no start.
func Document(public bool, startsAt time.Time) ([]byte, error) {
	clues := newClues(allClues, promptSize)
	for i, clue := range clues[openClues:] {
		clue["unlock"] = clueID(i)
	}

	doc := object{"id": Hunt, "public": public, "state": "draft", "clues": clues}
	if !startsAt.IsZero() {
		doc["starts_at"] = startsAt
	}
	return json.Marshal(doc)
}

// CreateSmallHunt creates an open, private hunt with n teams. Its document has 7 kB with any number of clues, and no
// cooldown. A crowd needs SmallClues, and with [Crowd.Play] must not play for so long that a team solves them all.
//
// It returns the hunt's id, which for an owner is longer than the given id, also if the teams were not registered.
func CreateSmallHunt(
	ctx context.Context, c *client.Client, id fsm.HuntID, clues, n int,
) (fsm.HuntID, []rest.Team, error) {
	return Script{Clues: clues}.CreateHunt(ctx, c, id, n)
}

// Script describes a hunt, and how the teams of [Crowd.PlayFlatOut] play it. They take its clues in their order.
type Script struct {
	// Clues is the number of clues that are played.
	Clues int
	// Rounds divides those clues into rounds with unlocks, so their number must be a multiple of RoundSize. Otherwise
	// the hunt is that of CreateSmallHunt.
	Rounds bool
	// Extra adds a round of that many clues to a hunt with rounds. No team plays them, and half of them are open.
	Extra int

	// WrongGuesses is their number before each solve or skip.
	WrongGuesses int
	// A team takes the hint of one in HintEvery clues, and skips one in SkipEvery. 0 means none. Skips need Rounds.
	HintEvery, SkipEvery int
}

// SmallHunt plays a hunt of CreateSmallHunt as Crowd.PlayEvenly does.
var SmallHunt = Script{Clues: SmallClues, WrongGuesses: solveEvery - 1}

// RealPlay has all moves that are common at an event.
var RealPlay = Script{Clues: 6 * RoundSize, Rounds: true, WrongGuesses: solveEvery - 1, HintEvery: 3, SkipEvery: 20}

// CreateHunt creates the script's hunt, and is otherwise like CreateSmallHunt.
func (s Script) CreateHunt(
	ctx context.Context, c *client.Client, id fsm.HuntID, n int,
) (fsm.HuntID, []rest.Team, error) {
	doc := object{"id": id, "public": false, "attempts": object{"cooldown": "none"}}
	if s.Rounds {
		doc["rounds"], doc["clues"] = s.roundsAndClues()
	} else {
		doc["clues"] = newClues(s.Clues, smallBytes/s.Clues-clueOverhead)
	}
	encoded, err := json.Marshal(doc)
	if err != nil {
		return "", nil, err
	}

	hunt, err := client.Call(ctx, c, rest.CreateHunt, nil, encoded)
	if err != nil {
		return "", nil, fmt.Errorf("create hunt %s: %w", id, err)
	}
	teams, err := Register(ctx, c, hunt.ID, n)
	return hunt.ID, teams, err
}

func (s Script) roundsAndClues() (rounds, clues []object) {
	clues = newClues(s.Clues+s.Extra, promptSize)
	addRound := func(id string, first, size int) object {
		open := (size + 1) / 2
		for i, clue := range clues[first : first+size] {
			clue["round"] = id
			clue["skip"] = object{"cost": skipCost}
			if i >= open {
				clue["unlock"] = clueID(first + i - open)
			}
		}
		rounds = append(rounds, object{"id": id, "title": "Round " + id})
		return rounds[len(rounds)-1]
	}

	for i := range s.Clues / RoundSize {
		round := addRound(fmt.Sprint("r", i), i*RoundSize, RoundSize)
		if i > 0 {
			round["unlock"] = object{"at_least": roundQuorum, "round": fmt.Sprint("r", i-1)}
		}
	}
	if s.Extra > 0 {
		addRound("extra", s.Clues, s.Extra)
	}
	return rounds, clues
}

// unlocked returns the number of clues that a team has, once it has solved or skipped that many.
func (s Script) unlocked(passed int) int {
	if !s.Rounds {
		return s.Clues
	}

	const half = RoundSize / 2
	n := (s.Extra + 1) / 2
	for first := 0; first < s.Clues && passed >= first-RoundSize+roundQuorum; first += RoundSize {
		n += half + min(max(passed-first, 0), half)
	}
	return n
}

// Register adds n teams to a hunt, with the ids t0, t1 and so on.
func Register(ctx context.Context, c *client.Client, hunt fsm.HuntID, n int) ([]rest.Team, error) {
	lines := make([]rest.NewTeam, n)
	for i := range lines {
		lines[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("t", i)), Name: fmt.Sprint("The team number ", i)}
	}

	teams := make([]rest.Team, n)
	err := c.CreateTeams(ctx, hunt, lines, func(i int, line rest.TeamLine) error {
		if line.Error != nil {
			return fmt.Errorf("register a team: %w", client.ProblemError(line.Error))
		}
		teams[i] = *line.Team
		return nil
	})
	return teams, err
}

// Guess returns a right or wrong guess at the clue with index i.
func Guess(i int, right bool) (clue fsm.ClueID, answer string) {
	if right {
		return clueID(i), rightAnswer(i)
	}
	return clueID(i), "wrong"
}

// newClues returns n clues with a hint each.
func newClues(n, promptBytes int) (clues []object) {
	const letters = "    eeetttaaooiinnsshrdlu" // these words compress a little worse than prose
	random := rand.New(rand.NewPCG(1, 1))

	for i := range n {
		prompt := make([]byte, promptBytes)
		for j := range prompt {
			prompt[j] = letters[random.IntN(len(letters))]
		}

		clues = append(clues, object{
			"id": clueID(i), "title": fmt.Sprint("Clue number ", i), "prompt": string(prompt), "points": points(i),
			"answers": []string{rightAnswer(i)},
			"hints":   []object{{"id": hintID, "text": "Look up.", "cost": hintCost}},
		})
	}
	return clues
}

func clueID(i int) fsm.ClueID  { return fsm.ClueID(fmt.Sprint("c", i)) }
func rightAnswer(i int) string { return fmt.Sprint("right ", i) }
func points(i int) int64       { return 10 + int64(i) }
