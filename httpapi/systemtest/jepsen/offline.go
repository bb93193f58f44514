package jepsen

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// offlineTeam is the team of PlayOffline.
var offlineTeam = rest.TeamPath{Hunt: "offline", Team: "owls"}

// offlineDocument has no deadline and no timer. The team's timeline is therefore the same under any faults, including
// wrong clocks.
const offlineDocument = `{
	"id": "offline", "offline": "all", "clock": {"offline_times": "claimed"}, "privacy": {"retain": "forever"},
	"attempts": {"cooldown": "none", "cost": 1}, "clues": [
		{"id": "gate", "points": 10, "answers": ["x"], "hints": [{"id": "h", "text": "Up.", "cost": 2}]},
		{"id": "oak", "points": 20, "answers": ["x"], "unlock": "gate"},
		{"id": "well", "points": 30, "answers": ["x"], "unlock": "gate", "skip": {"cost": 4}},
		{"id": "mill", "points": 40, "answers": ["x"], "unlock": "well"}]}`

// queuedAction is what a phone did without a signal. It is a guess if it has an Answer, a hint if it has a Hint, and
// otherwise a skip.
type queuedAction struct {
	Phone  string
	Clue   fsm.ClueID
	Answer string
	Hint   string
}

// offlineEntry is an entry of the team's timeline.
type offlineEntry struct {
	Type  string
	Clue  fsm.ClueID
	Score int64
	// Claimed means that the entry has the time that the phone has claimed. A hint or a skip has that time only if the
	// node has accepted the stamp of the phone's last contact, which another node may have signed.
	Claimed bool
}

// offlineActions are the queues of two phones. Both phones have taken the same hint and solved the same clue, and the
// team must be charged and rewarded only once.
var offlineActions = []queuedAction{
	{Phone: "a", Clue: "gate", Hint: "h"},
	{Phone: "b", Clue: "gate", Hint: "h"},
	{Phone: "a", Clue: "gate", Answer: "x"},
	{Phone: "b", Clue: "gate", Answer: "x"},
	{Phone: "a", Clue: "oak", Answer: "y"},
	{Phone: "b", Clue: "well"},
	{Phone: "a", Clue: "oak", Answer: "x"},
	{Phone: "b", Clue: "mill", Answer: "x"},
}

// offlineTimeline is the timeline that offlineActions must produce.
var offlineTimeline = []offlineEntry{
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

// PlayOffline sends the queues of two phones that have played without a signal, within about d, and then reads their
// team's timeline. It returns an error if the timeline is wrong, or if ctx ends first. timeout applies to each call.
func PlayOffline(ctx context.Context, c *Client, timeout, d time.Duration) error {
	// Before they lose their signal, both phones store the team's pack and the stamp of that contact.
	var checkpoint *rest.Checkpoint
	confirm := func(ctx context.Context, node int, _ string) error {
		receipt := rest.PackReceipt{Pack: checkpoint.Pack}
		return onlyErr(client.Call(ctx, c.asAdmin(node), rest.ConfirmPack, offlineTeam, receipt))
	}
	steps := script{
		c.createStep(offlineDocument),
		c.registerStep(offlineTeam.Hunt, rest.NewTeam{ID: offlineTeam.Team}),
		{"read the checkpoint", nil, func(ctx context.Context, node int, _ string) (err error) {
			checkpoint, err = client.Call(ctx, c.asAdmin(node), rest.GetCheckpoint, offlineTeam, nil)
			return err
		}},
		{"phone a confirms the pack", nil, confirm},
		{"phone b confirms the pack", nil, confirm},
	}

	for i, action := range offlineActions {
		send := func(ctx context.Context, node int, key string) error {
			queued := rest.Offline{ClaimedAt: new(longAgo(i)), Contact: checkpoint.Contact, Phone: action.Phone}
			return action.send(ctx, c.asAdmin(node), queued, client.WithKey(key))
		}
		steps = append(steps, scriptStep{fmt.Sprintf("phone %s plays %s", action.Phone, action.Clue), nil, send})
	}

	// A step that returns an error is retried, so a wrong timeline is reported separately.
	var violation error
	steps = append(steps, scriptStep{"read the timeline", nil, func(ctx context.Context, node int, _ string) error {
		events, err := ReadTimeline(ctx, c.asAdmin(node), offlineTeam)
		var entries []offlineEntry
		for _, e := range events {
			entries = append(entries, offlineEntry{string(e.Type), e.Clue, e.Score, e.ClaimedAt != nil})
		}
		if err == nil && !slices.Equal(entries, offlineTimeline) {
			violation = fmt.Errorf("node %d has the timeline %v, want %v", node, entries, offlineTimeline)
		}
		return err
	}})

	err := steps.play(ctx, c.Nodes, timeout, steps.pace(ctx, d))
	if err := errors.Join(violation, err); err != nil {
		return fmt.Errorf("offline play: %w", err)
	}
	return nil
}

func (a queuedAction) send(ctx context.Context, c *client.Client, queued rest.Offline, key client.Option) error {
	switch {
	case a.Answer != "":
		guess := rest.NewSubmission{
			Clue: a.Clue, Answer: a.Answer, ClaimedAt: queued.ClaimedAt, Contact: queued.Contact, Phone: queued.Phone,
		}
		return onlyErr(client.Call(ctx, c, rest.SubmitGuess, offlineTeam, guess, key))
	case a.Hint != "":
		hint := rest.NewHint{Clue: a.Clue, Hint: a.Hint, Offline: queued}
		return onlyErr(client.Call(ctx, c, rest.TakeHint, offlineTeam, hint, key))
	}
	return onlyErr(client.Call(ctx, c, rest.SkipClue, offlineTeam, rest.NewSkip{Clue: a.Clue, Offline: queued}, key))
}
