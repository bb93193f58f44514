// Judge plays hunts for the tests of the pages, with the server's own parser, matcher and rules. It reads a JSON array
// of plays from standard input, and writes an array of their outcomes; see src/testing/judge.ts.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

const team = "team"

var hunt = fsm.HuntRef{ID: "hunt", Incarnation: 1}

// play is a hunt, and what a player does at each of its clues.
type play struct {
	Document json.RawMessage     `json:"document"`
	Moves    map[fsm.ClueID]move `json:"moves"`
}

type move struct {
	Scan     string          `json:"scan"`
	Answer   string          `json:"answer"`
	Position *input.Position `json:"position"`
}

type outcome struct {
	Error    string       `json:"error,omitempty"` // why the server would not store or run the hunt
	Unsolved []fsm.ClueID `json:"unsolved"`
	// Tasks has the task of each clue as phones show it, by language.
	Tasks map[string]map[fsm.ClueID]string `json:"tasks"`
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var plays []play
	if err := json.NewDecoder(os.Stdin).Decode(&plays); err != nil {
		return fmt.Errorf("read the plays: %w", err)
	}

	outcomes := make([]outcome, len(plays))
	for i, p := range plays {
		if err := p.judge(&outcomes[i]); err != nil {
			outcomes[i].Error = err.Error()
		}
	}
	return json.NewEncoder(os.Stdout).Encode(outcomes)
}

func (p play) judge(out *outcome) error {
	doc, err := document.Parse(p.Document)
	if err != nil {
		return err
	}
	m, err := open(doc)
	if err != nil {
		return err
	}

	// The player makes one move at each clue, as soon as the phone shows the clue.
	matcher := match.New(doc.Matchable())
	solved := map[fsm.ClueID]bool{}
	for moved := true; moved; {
		shown, err := game.NewReader(m.partition, hunt).GetTeam(view.GetTeam{Team: team})
		if err != nil {
			return err
		}

		moved = false
		for _, clue := range shown.Clues {
			solved[clue.ID] = clue.SolvedAt != 0
			if next, isLeft := p.Moves[clue.ID]; isLeft {
				delete(p.Moves, clue.ID)
				cmd := next.guess(clue.ID).Command(partition.Envelope{Team: team})
				matcher.Match(&cmd)
				_ = m.send(&cmd) // after a rejection, the clue stays unsolved
				moved = true
			}
		}
	}

	out.Unsolved = []fsm.ClueID{}
	for _, clue := range doc.Clues {
		if !solved[clue.ID] {
			out.Unsolved = append(out.Unsolved, clue.ID)
		}
	}
	out.Tasks = tasksOf(doc)
	return nil
}

// guess returns what the app sends for a move. A scan names no clue.
func (m move) guess(clue fsm.ClueID) *input.Guess {
	if m.Scan != "" {
		return &input.Guess{Answer: m.Scan}
	}
	return &input.Guess{Clue: clue, Answer: m.Answer, Position: m.Position}
}

func tasksOf(doc *document.Document) map[string]map[fsm.ClueID]string {
	tasks := map[string]map[fsm.ClueID]string{}
	for _, language := range doc.Languages {
		translated := doc.In(language)
		tasks[language] = map[fsm.ClueID]string{}
		for _, clue := range doc.Clues {
			tasks[language][clue.ID] = translated.TeamContent(translated.Clue(clue.ID), team).Prompt
		}
	}
	return tasks
}

// machine is a partition in memory, in which a minute passes between commands.
type machine struct {
	partition *partition.Machine
	commands  int
}

// open returns a partition that has the hunt, and a team whose clock runs.
func open(doc *document.Document) (*machine, error) {
	compiled, err := doc.Rules(rules.Open)
	if err != nil {
		return nil, err
	}

	m := &machine{partition: partition.New(game.NewHunt)}
	err = errors.Join(
		m.apply(partition.Init(0, fsm.SplitSlots(1)[0], 1)),
		m.apply(partition.InstallHunt(hunt.ID, hunt.Incarnation, 1, fsm.Layout{}, compiled.Encode())),
		m.send(&game.CreateTeam{Name: team}),
	)
	if err == nil && compiled.Clock.TeamStart {
		err = m.send(new(game.Start))
	}
	return m, err
}

func (m *machine) send(cmd game.Command) error {
	*cmd.Header() = partition.Envelope{
		Hunt:        hunt.ID,
		Incarnation: hunt.Incarnation,
		Version:     1,
		Team:        team,
		Key:         strconv.Itoa(m.commands),
	}
	return m.apply(game.Encode(cmd))
}

func (m *machine) apply(cmd *partition.Command) error {
	m.commands++
	cmd.Level = feature.Latest
	var entry partition.Batch
	entry.Add(fsm.Time(int64(m.commands)*time.Minute.Microseconds()), cmd)

	results, err := m.partition.Apply(entry.Bytes())
	if err == nil && results[0].Err != nil {
		return results[0].Err
	}
	return err
}
