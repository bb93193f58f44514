package webhook

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/timeline"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// The types of event.
const (
	Solved   = "clue.solved"
	Finished = "team.finished"
	Inbox    = "inbox.created"
	Changed  = "team.changed"
)

var (
	// Types lists all types of event.
	Types = []string{Solved, Finished, Inbox, Changed}
	// DefaultTypes are those of a webhook that names none.
	DefaultTypes = []string{Solved, Finished, Inbox}
)

// checkTypes validates the types of a new webhook, and returns them in their stored form.
func (s *Service) checkTypes(ctx context.Context, types []string) ([]string, error) {
	if types == nil {
		types = DefaultTypes
	}
	types = slices.Compact(slices.Sorted(slices.Values(types)))
	unknown := func(t string) bool { return !slices.Contains(Types, t) }
	if len(types) == 0 || slices.ContainsFunc(types, unknown) {
		return nil, input.Invalid("events", "must be one or more of %s", strings.Join(Types, ", "))
	}

	// An older node would skip the changes of results.
	return types, s.meta.CheckLevel(ctx, view.ListMilestones{Results: slices.Contains(types, Changed)})
}

// read returns the milestones of a hunt that follow the cursors, of which w.events makes the events.
func (s *Service) read(
	ctx context.Context, w *Webhook, hunt fsm.HuntRef, after timeline.Cursors, c engine.Consistency,
) ([]view.Milestones, error) {
	q := view.ListMilestones{Cursors: after, Limit: PageSize, Results: slices.Contains(w.Types, Changed)}
	return s.events.Milestones(ctx, hunt, q, c)
}

// event has the same id in every attempt and for every webhook. Its body has the team's name and score as they are
// computed for the attempt.
type event struct {
	id   string
	body []byte // the API documents it as WebhookEvent
}

// events returns the events of a milestone that w subscribes to.
func (w *Webhook) events(hunt fsm.HuntRef, m *view.Milestone) (events []event) {
	happened := map[string]bool{
		Solved:   m.SolvedAt != 0,
		Finished: m.Finish,
		Inbox:    m.Item != "",
		Changed:  m.Change != nil,
	}
	for _, t := range Types {
		if !happened[t] || !slices.Contains(w.Types, t) {
			continue
		}
		body, err := json.Marshal(map[string]any{"type": t, "timestamp": m.At, "data": eventData(t, hunt.ID, m)})
		if err != nil {
			panic(err) // it has only strings, numbers and times
		}

		// The time distinguishes the events of a team that was reset, or deleted and created again.
		id := sha256.Sum256(fmt.Appendf(nil, "%s %d %s %d %d %s", hunt.ID, hunt.Incarnation, m.Team, m.Seq, m.At, t))
		events = append(events, event{"msg_" + hex.EncodeToString(id[:16]), body})
	}
	return events
}

// eventData returns the details of a milestone's event of the given type.
func eventData(eventType string, hunt fsm.HuntID, m *view.Milestone) map[string]any {
	data := map[string]any{"hunt": hunt, "team": m.Team, "team_name": m.Name, "test": m.Test, "seq": m.Seq}
	if m.Clue != "" {
		data["clue"] = m.Clue
	}

	switch eventType {
	case Inbox:
		data["kind"] = m.Item
		data["item"] = m.ItemID
	case Changed:
		data["score"] = m.Change.Score
		data["change"] = m.Change.Type
		if m.Change.Clue != "" {
			data["clue"] = m.Change.Clue
		}
		if m.Change.Type == view.EntryUpdated && m.Change.Detail != "" {
			data["status"] = m.Change.Detail
		}
	default:
		data["solved_at"] = m.SolvedAt
	}
	return data
}
