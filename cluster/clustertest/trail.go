package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// The trail is a second hunt, with the changes that the quiz's model lacks: rejudges, resets, a timed unlock,
// dynamic values and a freeze. Phones follow TrailTeam.
const (
	TrailID   fsm.HuntID = "trail"
	TrailTeam fsm.TeamID = "red"
	rival     fsm.TeamID = "blue"
)

const (
	// secret is the text of clues and notices that no team may see.
	secret = "Secret."
	// nearMiss is an answer that an edit accepts later.
	nearMiss = "nearly"
	// timedClue unlocks by time. The rival solves frozenClue during the freeze; it is worth more than all others.
	timedClue, frozenClue fsm.ClueID = "timed", "frozen"
	frozenPoints                     = 10_000
	// beyondSkew exceeds the error of any clock under a fault.
	beyondSkew = 5 * 365 * 24 * time.Hour
)

// TrailCluster plays the trail as an organizer. Like Cluster, it calls one node, once.
type TrailCluster interface {
	Nodes() int
	CreateHunt(ctx context.Context, node int, document []byte) error
	// EditTrail reads the hunt's version, and replaces the document of that version.
	EditTrail(ctx context.Context, node int, document []byte) error
	// JoinTrail registers a team, always with the same key.
	JoinTrail(ctx context.Context, node int, team fsm.TeamID) error
	// Guess submits an answer. The idempotency key is also the name of its player.
	Guess(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string) error
	ResetTeam(ctx context.Context, node int, team fsm.TeamID, key string) error
	// Rejudge runs all steps of a rejudge.
	Rejudge(ctx context.Context, node int) error
	// Notify sends a notice to the teams that have a clue, or to all if that is empty.
	Notify(ctx context.Context, node int, clue fsm.ClueID, text, key string) error
}

// Trail is the only client that changes its hunt. It retries each step until that is acknowledged.
type Trail struct {
	cluster TrailCluster
	seed    uint64

	// The content of the document.
	edits                     int
	accepted, dynamic, frozen bool
	distant                   time.Time // an unlock that is never reached

	// What phones may have seen. Each is set before the request that causes it is sent.
	resets   atomic.Int64
	unlock   atomic.Int64 // of timedClue, in Unix seconds
	revealed atomic.Bool
}

// NewTrail returns a trail whose hunt does not exist yet. The seed selects its last step.
func NewTrail(c TrailCluster, seed uint64) *Trail {
	t := &Trail{cluster: c, seed: seed, distant: time.Now().Add(beyondSkew)}
	t.unlock.Store(t.distant.Unix())
	return t
}

func (t *Trail) document() []byte {
	type object map[string]any
	at := func(when time.Time) string { return when.UTC().Format(time.RFC3339) }

	first := object{"id": clueIDs[free], "points": 10 + t.edits, "answers": []string{right}}
	first["attempts"] = object{"cost": 1 + t.edits} // which the rejudge refunds
	prize := object{"id": "prize", "points": 100, "answers": []string{right}}
	if t.accepted {
		first["answers"] = []string{right, nearMiss}
	}
	if t.dynamic {
		first["first_solves"] = []int{3}
		prize["scoring"] = object{"curve": "linear", "minimum": 1, "decay": 10}
	}

	doc := object{"id": TrailID, "attempts": object{"cooldown": "none"}, "clues": []object{
		first, prize,
		{"id": clueIDs[later], "answers": []string{right}, "unlock": object{"solved": clueIDs[free]}},
		{"id": timedClue, "answers": []string{right}, "unlock": object{"at": at(time.Unix(t.unlock.Load(), 0))}},
		{"id": "locked", "answers": []string{right}, "unlock": object{"at": at(t.distant)}, "prompt": secret},
		{"id": frozenClue, "answers": []string{right}, "points": frozenPoints},
	}}
	if t.frozen { // in the past for every clock
		doc["freeze_at"] = at(t.distant.Add(-2 * beyondSkew))
	}

	text, err := json.Marshal(doc)
	if err != nil {
		panic(err) // unreachable for maps and strings
	}
	return text
}

// trailSetup is the number of steps that create the hunt and TrailTeam.
const trailSetup = 2

func (t *Trail) steps() script {
	join := func(team fsm.TeamID) scriptStep {
		return scriptStep{"register " + string(team), nil, func(ctx context.Context, node int, _ string) error {
			return t.cluster.JoinTrail(ctx, node, team)
		}}
	}
	edit := func(name string, change func()) scriptStep {
		return scriptStep{name, change, func(ctx context.Context, node int, _ string) error {
			return t.cluster.EditTrail(ctx, node, t.document())
		}}
	}
	guess := func(team fsm.TeamID, clue fsm.ClueID, answer string) scriptStep {
		name := fmt.Sprintf("%s answers %s with %q", team, clue, answer)
		return scriptStep{name, nil, func(ctx context.Context, node int, key string) error {
			return t.cluster.Guess(ctx, node, team, clue, answer, key)
		}}
	}
	notify := func(clue fsm.ClueID, text string) scriptStep {
		return scriptStep{"notice " + text, nil, func(ctx context.Context, node int, key string) error {
			return t.cluster.Notify(ctx, node, clue, text, key)
		}}
	}

	create := scriptStep{"create", nil, func(ctx context.Context, node int, _ string) error {
		return t.cluster.CreateHunt(ctx, node, t.document())
	}}
	rejudge := scriptStep{"rejudge", nil, func(ctx context.Context, node int, _ string) error {
		return t.cluster.Rejudge(ctx, node)
	}}
	reset := scriptStep{"reset", func() { t.resets.Add(1) }, func(ctx context.Context, node int, key string) error {
		return t.cluster.ResetTeam(ctx, node, TrailTeam, key)
	}}
	await := scriptStep{"await the unlock", nil, func(ctx context.Context, _ int, _ string) error {
		delay.Sleep(ctx, time.Until(time.Unix(t.unlock.Load(), 0)))
		return ctx.Err()
	}}
	points := edit("edit points", func() { t.edits++ })

	// A later change repairs a copy that has missed an earlier one, so each kind must sometimes be the last.
	last := []scriptStep{
		points, reset, notify("", "Goodbye."), guess(TrailTeam, "prize", right), guess(rival, clueIDs[free], right),
	}

	return script{
		create, join(TrailTeam), join(rival),
		notify(clueIDs[later], "Look up."), notify("locked", secret), notify("", "Welcome."),
		guess(TrailTeam, clueIDs[free], nearMiss),
		edit("accept an answer", func() { t.accepted = true }), rejudge, points,
		guess(TrailTeam, clueIDs[later], "wrong"), reset, guess(TrailTeam, "prize", right), notify("", "Soon."),
		edit("schedule an unlock", func() { t.unlock.Store(time.Now().Unix() + 3) }), await,
		edit("make values dynamic", func() { t.dynamic = true }), guess(rival, "prize", right),
		edit("freeze", func() { t.frozen = true }), guess(rival, frozenClue, right),
		guess(TrailTeam, clueIDs[free], "wrong"), reset,
		guess(TrailTeam, clueIDs[free], right),
		edit("reveal", func() {
			t.revealed.Store(true)
			t.frozen = false
		}),
		last[t.seed%uint64(len(last))],
	}
}

// Play takes all steps, and calls after with the name of each, once TrailTeam exists. It returns an error if ctx
// ends first.
func (t *Trail) Play(ctx context.Context, timeout time.Duration, after func(step string)) error {
	taken := 0
	return t.steps().play(ctx, t.cluster.Nodes, timeout, func(step string) {
		taken++
		if taken >= trailSetup {
			after(step)
		}
	})
}

// PlayWithin is Play with the steps spread evenly over d.
func (t *Trail) PlayWithin(ctx context.Context, timeout, d time.Duration) error {
	return t.Play(ctx, timeout, t.steps().pace(ctx, d))
}
