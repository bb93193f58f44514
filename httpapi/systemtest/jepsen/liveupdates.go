package jepsen

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// The hunt of LiveUpdates, the team that phones follow in it, and the other team.
const (
	LiveID   fsm.HuntID = "live-updates"
	LiveTeam fsm.TeamID = "red"
	rival    fsm.TeamID = "blue"
)

const (
	// secret is the text of clues and notices that no team may see.
	secret = "Secret."
	// nearMiss is an answer that an edit accepts later.
	nearMiss = "nearly"
	// timedClue unlocks by time. The rival solves frozenClue during the freeze. That clue is worth more than all other
	// clues together, so a leaderboard that includes the solve is easy to recognize.
	timedClue, frozenClue fsm.ClueID = "timed", "frozen"
	frozenPoints                     = 10_000
	// beyondSkew exceeds the error of any clock under a fault.
	beyondSkew = 5 * 365 * 24 * time.Hour
)

// LiveUpdates makes each kind of change that a phone must learn of: edits, notices, a rejudge, resets, a timed unlock,
// dynamic values and a freeze. It is the only client that changes its hunt, and retries each step until the step is
// acknowledged. It checks nothing itself: each Phone of LiveTeam checks what it receives.
type LiveUpdates struct {
	client *Client
	seed   uint64

	// The content of the document.
	edits                     int
	accepted, dynamic, frozen bool
	distant                   time.Time // an unlock that is never reached

	// What phones may have seen. Each field is set before the request that causes the change is sent.
	resets   atomic.Int64
	unlock   atomic.Int64 // of timedClue, in Unix seconds
	revealed atomic.Bool

	notices atomic.Pointer[[]rest.Notice] // those that were acknowledged, in order
}

// NewLiveUpdates returns the workload. Its first step creates the hunt, and the seed selects its last step.
func NewLiveUpdates(c *Client, seed uint64) *LiveUpdates {
	l := &LiveUpdates{client: c, seed: seed, distant: time.Now().Add(beyondSkew)}
	l.unlock.Store(l.distant.Unix())
	return l
}

func (l *LiveUpdates) document() []byte {
	type object map[string]any
	at := func(when time.Time) string { return when.UTC().Format(time.RFC3339) }

	first := object{"id": clueIDs[free], "points": 10 + l.edits, "answers": []string{right}}
	first["attempts"] = object{"cost": 1 + l.edits} // which the rejudge refunds
	prize := object{"id": "prize", "points": 100, "answers": []string{right}}
	if l.accepted {
		first["answers"] = []string{right, nearMiss}
	}
	if l.dynamic {
		first["first_solves"] = []int{3}
		prize["scoring"] = object{"curve": "linear", "minimum": 1, "decay": 10}
	}

	doc := object{"id": LiveID, "attempts": object{"cooldown": "none"}, "clues": []object{
		first, prize,
		{"id": clueIDs[later], "answers": []string{right}, "unlock": object{"solved": clueIDs[free]}},
		{"id": timedClue, "answers": []string{right}, "unlock": object{"at": at(time.Unix(l.unlock.Load(), 0))}},
		{"id": "locked", "answers": []string{right}, "unlock": object{"at": at(l.distant)}, "prompt": secret},
		{"id": frozenClue, "answers": []string{right}, "points": frozenPoints},
	}}
	if l.frozen { // in the past for every clock
		doc["freeze_at"] = at(l.distant.Add(-2 * beyondSkew))
	}

	text, err := json.Marshal(doc)
	if err != nil {
		panic(err) // unreachable for maps and strings
	}
	return text
}

// Guess submits an answer for a team of the hunt. The idempotency key is also the name of the player, so that a Phone
// can tell from a timeline which step has made each guess.
func (l *LiveUpdates) Guess(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error {
	path, in := rest.TeamPath{Hunt: LiveID, Team: team}, rest.NewSubmission{Clue: clue, Answer: answer, Player: key}
	return onlyErr(client.Call(ctx, l.client.asAdmin(node), rest.SubmitGuess, path, in, client.WithKey(key)))
}

// rejudge runs all steps of a rejudge.
func (l *LiveUpdates) rejudge(ctx context.Context, node int, _ string) error {
	for in := (rest.NewRejudge{}); ; {
		step, err := client.Call(ctx, l.client.asAdmin(node), rest.RejudgeHunt, rest.HuntPath{Hunt: LiveID}, in,
			client.Confirm())
		if err != nil || step.Done {
			return err
		}
		in.PageToken = step.NextPageToken
	}
}

// acknowledgedNotices returns the responses to the notices so far. l may be nil.
func (l *LiveUpdates) acknowledgedNotices() []rest.Notice {
	if l == nil || l.notices.Load() == nil {
		return nil
	}
	return slices.Clone(*l.notices.Load())
}

// checkNotices returns an error unless the acknowledged notices have consecutive ids, and a team's later list has each
// notice without a clue exactly once, under that id.
func checkNotices(acknowledged, listed []rest.Notice) error {
	for i, n := range acknowledged {
		if n.ID != strconv.Itoa(i+1) {
			return fmt.Errorf("notice %d, %q, was acknowledged with the id %s", i+1, n.Text, n.ID)
		}
		found := slices.DeleteFunc(slices.Clone(listed), func(m rest.Notice) bool { return m.Text != n.Text })
		if n.Clue == "" && (len(found) != 1 || found[0].ID != n.ID) {
			return fmt.Errorf("the acknowledged notice %s, %q, is listed as %v", n.ID, n.Text, found)
		}
	}
	return nil
}

// liveSetup is the number of steps that create the hunt and LiveTeam.
const liveSetup = 2

func (l *LiveUpdates) steps() script {
	c := l.client
	join := func(team fsm.TeamID) scriptStep { return c.registerStep(LiveID, rest.NewTeam{ID: team}) }
	edit := func(name string, change func()) scriptStep {
		return scriptStep{name, change, func(ctx context.Context, node int, _ string) error {
			return c.replaceDocument(ctx, node, LiveID, l.document())
		}}
	}
	guess := func(team fsm.TeamID, clue fsm.ClueID, answer string) scriptStep {
		name := fmt.Sprintf("%s answers %s with %q", team, clue, answer)
		return scriptStep{name, nil, func(ctx context.Context, node int, key string) error {
			return l.Guess(ctx, node, team, clue, answer, key)
		}}
	}
	notify := func(clue fsm.ClueID, text string) scriptStep {
		return scriptStep{"notice " + text, nil, func(ctx context.Context, node int, key string) error {
			path, in := rest.HuntPath{Hunt: LiveID}, rest.NewNotice{Clue: clue, Text: text}
			sent, err := client.Call(ctx, c.asAdmin(node), rest.SendNotice, path, in, client.WithKey(key))
			if err == nil {
				l.notices.Store(new(append(l.acknowledgedNotices(), *sent)))
			}
			return err
		}}
	}

	create := c.createStep(string(l.document()))
	rejudge := scriptStep{"rejudge", nil, l.rejudge}
	reset := scriptStep{"reset", func() { l.resets.Add(1) }, func(ctx context.Context, node int, key string) error {
		path := rest.TeamPath{Hunt: LiveID, Team: LiveTeam}
		return onlyErr(client.Call(ctx, c.asAdmin(node), rest.ResetTeam, path, nil, client.WithKey(key)))
	}}
	await := scriptStep{"await the unlock", nil, func(ctx context.Context, _ int, _ string) error {
		delay.Sleep(ctx, time.Until(time.Unix(l.unlock.Load(), 0)))
		return ctx.Err()
	}}
	points := edit("edit points", func() { l.edits++ })

	// If a phone misses a change, the next change repairs its copy. Only a missed last change is noticed, so each kind
	// of change is the last one for some seeds.
	last := []scriptStep{
		points, reset, notify("", "Goodbye."), guess(LiveTeam, "prize", right), guess(rival, clueIDs[free], right),
	}

	return script{
		create, join(LiveTeam), join(rival),
		notify(clueIDs[later], "Look up."), notify("locked", secret), notify("", "Welcome."),
		guess(LiveTeam, clueIDs[free], nearMiss),
		edit("accept an answer", func() { l.accepted = true }), rejudge, points,
		guess(LiveTeam, clueIDs[later], "wrong"), reset, guess(LiveTeam, "prize", right), notify("", "Soon."),
		edit("schedule an unlock", func() { l.unlock.Store(time.Now().Unix() + 3) }), await,
		edit("make values dynamic", func() { l.dynamic = true }), guess(rival, "prize", right),
		edit("freeze", func() { l.frozen = true }), guess(rival, frozenClue, right),
		guess(LiveTeam, clueIDs[free], "wrong"), reset,
		guess(LiveTeam, clueIDs[free], right),
		edit("reveal", func() {
			l.revealed.Store(true)
			l.frozen = false
		}),
		last[l.seed%uint64(len(last))],
	}
}

// Play takes all steps. Once LiveTeam exists, it calls after with the name of each step that it has taken. It returns
// an error if ctx ends first.
func (l *LiveUpdates) Play(ctx context.Context, timeout time.Duration, after func(step string)) error {
	taken := 0
	return l.steps().play(ctx, l.client.Nodes, timeout, func(step string) {
		taken++
		if taken >= liveSetup {
			after(step)
		}
	})
}

// PlayWithin is Play with the steps spread evenly over d.
func (l *LiveUpdates) PlayWithin(ctx context.Context, timeout, d time.Duration) error {
	if err := l.Play(ctx, timeout, l.steps().pace(ctx, d)); err != nil {
		return fmt.Errorf("live updates: %w", err)
	}
	return nil
}
