package jepsen

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"cairn/fsm"
)

// HuntID is the id of the workload's hunt, the quiz.
const HuntID fsm.HuntID = "quiz"

// The quiz has a clue for each game rule that a fault could violate. These constants are the clues' indexes.
const (
	free    = iota // unlocked, unlimited attempts
	limited        // three attempts; wrong answers have a price; can be skipped
	later          // locked until free is solved; wrong answers have a price
	paired         // needs both of two codes, which are often sent without the clue's id
	outward        // solved by the first scan of the station
	inward         // solved by the second scan, so a scan that is counted twice becomes visible
	distant        // takes no answer and gives no hint until the team has scanned the mill
	dated          // this and the following clues have an answer that changes with each edit
	clues   = dated + 6
)

// The clues' ids and points, which edits do not change.
var (
	clueIDs [clues]fsm.ClueID
	points  [clues]int64
)

func init() {
	copy(clueIDs[:], []fsm.ClueID{"free", "limited", "later", "paired", "outward", "inward", "distant"})
	for i := range clues {
		points[i] = int64(3 + 2*i)
		if i >= dated {
			clueIDs[i] = fsm.ClueID(fmt.Sprintf("dated-%d", i-dated+1))
		}
	}
}

const (
	attemptLimit = 3
	hintID       = "tip" // every clue has this hint
	hintCost     = 2
	skipCost     = 4
	wrongCost    = 1
	stationCode  = "OLD-STONE-BRIDGE"
	millCode     = "OLD-WATER-MILL"
	right        = "the right one"
)

// codes are the parts of the paired clue.
var codes = []string{"NORTH-GATE", "SOUTH-GATE"}

// isRight reports whether an answer is correct for a clue whose answers edits do not change.
func isRight(clue int, answer string) bool {
	if clue == paired {
		return slices.Contains(codes, answer)
	}
	if atStation(clue) {
		return answer == stationCode
	}
	return answer == right
}

func atStation(clue int) bool { return clue == outward || clue == inward }

func pricesWrong(clue int) bool { return clue == limited || clue == later }

// sentClue returns the clue that a submission names. All scans of stations and half of the paired clue's codes are sent
// without a clue. Which half depends on the idempotency key, so that a retry is the same request.
func sentClue(op *Op) fsm.ClueID {
	scan := op.Answer == stationCode || op.Answer == millCode
	partWithoutClue := slices.Contains(codes, op.Answer) && op.Key[len(op.Key)-1]%2 == 0
	if scan || partWithoutClue {
		return ""
	}
	return op.Clue
}

// Document returns the quiz with the given number in its title and in the answers of its dated clues. Each edit sends a
// new number. The verdict of a guess at a dated clue therefore reveals which version has judged it.
func Document(number int) []byte {
	type object map[string]any
	var list []object
	for i, id := range clueIDs {
		c := object{"id": id, "title": "A clue", "points": points[i], "answers": []any{right}}
		c["hints"] = []object{{"id": hintID, "text": "Think.", "cost": hintCost}}
		switch {
		case i == limited:
			c["attempts"] = object{"limit": attemptLimit, "cost": wrongCost}
			c["skip"] = object{"cost": skipCost}
		case i == later:
			c["unlock"] = object{"solved": clueIDs[free]}
			c["attempts"] = object{"cost": wrongCost}
		case i == paired:
			c["require"] = "all"
			c["answers"] = []object{
				{"kind": "code", "value": codes[0]}, {"kind": "code", "value": codes[1]},
			}
		case atStation(i):
			c["answers"] = []object{{"kind": "code", "station": "bridge"}}
		case i == distant:
			c["arrive"] = object{"station": "mill"}
		case i >= dated:
			c["answers"] = []any{object{"kind": "text", "value": datedAnswer(number), "normalize": "exact"}}
		}
		list = append(list, c)
	}

	hunt := object{
		"id":       HuntID,
		"public":   true,
		"title":    fmt.Sprintf("Number %d", number),
		"attempts": object{"cooldown": "none"},
		"stations": []object{{"id": "bridge", "code": stationCode}, {"id": "mill", "code": millCode}},
		"clues":    list,
	}
	addKeys(hunt, list)

	doc, err := json.Marshal(hunt)
	if err != nil {
		panic(err) // unreachable for maps and strings
	}
	return doc
}

// NumberOf returns the number in the title of a Document, or -1.
func NumberOf(title string) int {
	n := -1
	if _, err := fmt.Sscanf(title, "Number %d", &n); err != nil {
		return -1
	}
	return n
}

// datedAnswer spells the number in letters, so that normalization cannot make two answers equal.
func datedAnswer(number int) string {
	return "edition " + letters(number)
}

func letters(n int) string {
	return strings.Map(func(r rune) rune { return r - '0' + 'a' }, strconv.Itoa(n))
}

// clueIndex returns the index of a clue in the quiz, or -1.
func clueIndex(id fsm.ClueID) int {
	for i, c := range clueIDs {
		if c == id {
			return i
		}
	}
	return -1
}

// guess returns a random answer. Most answers are wrong, and some wrong answers repeat. For a dated clue, guess often
// returns the answer of the previous or the next document, so that judging by a wrong version gives a wrong verdict.
func guess(rng *rand.Rand, clue, number int) string {
	switch r := rng.IntN(40); {
	case clue >= dated && r < 2:
		return datedAnswer(number)
	case clue >= dated && r < 20:
		return datedAnswer(max(0, number-1+2*rng.IntN(2)))
	case clue == paired && r < 16:
		return codes[r%len(codes)]
	case atStation(clue) && r < 12:
		return stationCode
	case clue == distant && r < 12:
		return millCode
	case clue < paired && r == 0, clue == distant && r < 15:
		return right
	}
	return "wrong " + letters(rng.IntN(200))
}

// TeamID returns the id of the nth team.
func TeamID(n int) fsm.TeamID { return fsm.TeamID(fmt.Sprintf("team-%03d", n)) }
