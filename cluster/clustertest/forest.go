package clustertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
)

// The forest is a fourth hunt, which two phones of one team have played offline. It needs feature level 2. It has
// no deadline or timer, so its timeline is the same under any faults, including those of clocks.
const (
	ForestID   fsm.HuntID = "forest"
	ForestTeam fsm.TeamID = "owls"
)

const forestDocument = `{
	"id": "forest", "offline": "all", "clock": {"offline_times": "claimed"}, "privacy": {"retain": "forever"},
	"attempts": {"cooldown": "none", "cost": 1}, "clues": [
		{"id": "gate", "points": 10, "answers": ["x"], "hints": [{"id": "h", "text": "Up.", "cost": 2}]},
		{"id": "oak", "points": 20, "answers": ["x"], "unlock": "gate"},
		{"id": "well", "points": 30, "answers": ["x"], "unlock": "gate", "skip": {"cost": 4}},
		{"id": "mill", "points": 40, "answers": ["x"], "unlock": "well"}]}`

// ForestCluster sends the requests of ForestTeam. Like Cluster, it calls one node, once.
type ForestCluster interface {
	Nodes() int
	CreateHunt(ctx context.Context, node int, document []byte) error
	// JoinForest registers the team, always with the same key.
	JoinForest(ctx context.Context, node int) error
	// Checkpoint returns the id of the team's pack, and a stamp of this contact.
	Checkpoint(ctx context.Context, node int) (pack, contact string, err error)
	ConfirmPack(ctx context.Context, node int, pack string) error
	SendQueued(ctx context.Context, node int, action QueuedAction, key string) error
	ForestTimeline(ctx context.Context, node int) ([]ForestEntry, error)
}

// QueuedAction is a guess if it has an Answer, a hint if it has a Hint, and otherwise a skip.
type QueuedAction struct {
	Phone     string
	Clue      fsm.ClueID
	Answer    string
	Hint      string
	Contact   string
	ClaimedAt fsm.Time
}

// ForestEntry is an entry of the team's timeline.
type ForestEntry struct {
	Type    string
	Clue    fsm.ClueID
	Score   int64
	Claimed bool // it has a claimed time, which a hint or a skip has only if the node accepted the stamp
}

var forestActions = []QueuedAction{
	{Phone: "a", Clue: "gate", Hint: "h"},
	{Phone: "b", Clue: "gate", Hint: "h"},
	{Phone: "a", Clue: "gate", Answer: "x"},
	{Phone: "b", Clue: "gate", Answer: "x"},
	{Phone: "a", Clue: "oak", Answer: "y"},
	{Phone: "b", Clue: "well"},
	{Phone: "a", Clue: "oak", Answer: "x"},
	{Phone: "b", Clue: "mill", Answer: "x"},
}

var forestTimeline = []ForestEntry{
	{"registered", "", 0, false},
	{"pack_stored", "", 0, false},
	{"hint", "gate", -2, true},
	{"submission", "gate", 8, true},
	{"submission", "gate", 8, true},
	{"submission", "oak", 7, true},
	{"skip", "well", 3, true},
	{"submission", "oak", 23, true},
	{"submission", "mill", 63, true},
}

// PlayForest sends both phones' queues within about d, and then reads the timeline. It returns an error if that
// is wrong, or if ctx ends first. timeout applies to each call.
func PlayForest(ctx context.Context, c ForestCluster, timeout, d time.Duration) error {
	var pack, contact string
	confirm := func(ctx context.Context, node int, _ string) error { return c.ConfirmPack(ctx, node, pack) }
	steps := script{
		{"create", nil, func(ctx context.Context, node int, _ string) error {
			return c.CreateHunt(ctx, node, []byte(forestDocument))
		}},
		{"register", nil, func(ctx context.Context, node int, _ string) error { return c.JoinForest(ctx, node) }},
		{"read the checkpoint", nil, func(ctx context.Context, node int, _ string) (err error) {
			pack, contact, err = c.Checkpoint(ctx, node)
			return err
		}},
		{"phone a confirms the pack", nil, confirm},
		{"phone b confirms the pack", nil, confirm},
	}

	for i, action := range forestActions {
		send := func(ctx context.Context, node int, key string) error {
			action.Contact = contact
			action.ClaimedAt = longAgo(i)
			return c.SendQueued(ctx, node, action, key)
		}
		steps = append(steps, scriptStep{fmt.Sprintf("phone %s plays %s", action.Phone, action.Clue), nil, send})
	}

	// A step that returns an error is retried, so a wrong timeline is reported separately.
	var violation error
	steps = append(steps, scriptStep{"read the timeline", nil, func(ctx context.Context, node int, _ string) error {
		entries, err := c.ForestTimeline(ctx, node)
		if err == nil && !slices.Equal(entries, forestTimeline) {
			violation = fmt.Errorf("node %d has the timeline %v, want %v", node, entries, forestTimeline)
		}
		return err
	}})

	err := steps.play(ctx, c.Nodes, timeout, steps.pace(ctx, d))
	if err := errors.Join(violation, err); err != nil {
		return fmt.Errorf("the forest: %w", err)
	}
	return nil
}
