// Package webhook delivers a hunt's solves, finishes and inbox items to other systems, in the format
// of Standard Webhooks (https://www.standardwebhooks.com).
//
// There is no queue: the teams' journals hold the events, and a webhook holds a cursor for each
// range of slots. The controller's leader reads what follows the cursors, sends it, and saves the
// cursors in the controller. Hence:
//
//  1. An event is sent until the receiver responds with a 2xx status. After a change of leader, the
//     events since the last save are sent again. An event's id is the same every time.
//  2. The events of one range, and so of one team, are sent in order and one at a time. An
//     event that the receiver rejects delays those after it.
//  3. A receiver that is slow or down costs the cluster no memory, and players no time.
package webhook

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// The types of event.
const (
	Solved   = "clue.solved"
	Finished = "team.finished"
	Inbox    = "inbox.created"
)

// Types lists all types of event.
var Types = []string{Solved, Finished, Inbox}

// MaxURL is the limit of a URL, in bytes.
const MaxURL = 2048

// Webhook is a subscription to a hunt's events.
type Webhook struct {
	ID      string
	URL     string // may hold a secret, so it must not be logged
	Types   []string
	Key     []byte // of the signatures
	Created fsm.Time
	Creator string // id of the token that created it; the webhook ends with that token
	Progress
}

// Secret returns the key in the form that receivers' libraries take.
func (w *Webhook) Secret() string { return "whsec_" + base64.StdEncoding.EncodeToString(w.Key) }

// Progress is the state of a webhook's deliveries.
type Progress struct {
	Delivered    uint64   `cbor:"1,keyasint,omitempty"` // confirmed requests, including repeated ones
	DeliveredAt  fsm.Time `cbor:"2,keyasint,omitempty"` // of the latest
	Failure      string   `cbor:"3,keyasint,omitempty"` // why the latest attempt failed; empty if it did not
	FailingSince fsm.Time `cbor:"4,keyasint,omitempty"`

	Cursors Cursors `cbor:"5,keyasint,omitempty"`
}

// Cursors holds the positions that deliveries have reached, for disjoint ranges that cover all slots.
// A range that spans several partitions is divided by the next read, and each part continues from
// its position.
type Cursors []view.RangeCursor

// at returns the position of a slot.
func (c Cursors) at(slot fsm.Slot) view.Cursor {
	for _, r := range c {
		if r.Slots.Contains(slot) {
			return r.After
		}
	}
	return view.Cursor{}
}

// outside returns the cursors of the slots that pages, which are contiguous, do not cover. A small hunt lives in
// one partition, and only that is read. The other slots keep their cursors, because they get teams if it spreads.
func (c Cursors) outside(pages []view.Milestones) (rest Cursors) {
	read := fsm.Range{First: fsm.Slots - 1}
	for _, p := range pages {
		read = fsm.Range{First: min(read.First, p.Slots.First), Last: max(read.Last, p.Slots.Last)}
	}

	for _, r := range c {
		if r.Slots.First < read.First {
			below := r
			below.Slots.Last = min(r.Slots.Last, read.First-1)
			rest = append(rest, below)
		}
		if r.Slots.Last > read.Last {
			above := r
			above.Slots.First = max(r.Slots.First, read.Last+1)
			rest = append(rest, above)
		}
	}
	return rest
}

// configPurpose separates the encryption of webhooks from that of other values.
const configPurpose = "webhook"

// storedConfig is the encrypted part of a stored webhook.
type storedConfig struct {
	URL     string   `cbor:"1,keyasint,omitempty"`
	Key     []byte   `cbor:"2,keyasint,omitempty"`
	Created fsm.Time `cbor:"3,keyasint,omitempty"`
	Types   []string `cbor:"4,keyasint,omitempty"`
}

// Stored returns a new webhook in the controller's form, with its URL and key encrypted. It will
// deliver the events after w.Created.
func (w *Webhook) Stored(c *atrest.Cipher, hunt catalog.Hunt) catalog.Webhook {
	config := wire.Marshal(storedConfig{URL: w.URL, Key: w.Key, Created: w.Created, Types: w.Types})
	var progress Progress
	start := view.Cursor{At: w.Created, Rewind: hunt.Rewind.Number}
	for _, slots := range fsm.SplitSlots(maxParallel) { // even one partition is delivered concurrently
		progress.Cursors = append(progress.Cursors, view.RangeCursor{Slots: slots, After: start})
	}

	return catalog.Webhook{
		ID:       w.ID,
		Hunt:     hunt.Incarnation,
		Creator:  w.Creator,
		Config:   c.Seal(configPurpose, config),
		Progress: wire.Marshal(progress),
	}
}

// startBy moves the start of a webhook that was added under a wrong clock from the future to now.
func (w *Webhook) startBy(now fsm.Time) {
	for i := range w.Cursors {
		if after := &w.Cursors[i].After; after.At == w.Created && after.At-now > fsm.MaxLead {
			after.At = now
		}
	}
}

// Decode is the inverse of Stored.
func Decode(c *atrest.Cipher, stored catalog.Webhook) (*Webhook, error) {
	plaintext, err := c.Open(configPurpose, stored.Config)
	if err != nil {
		return nil, fmt.Errorf("decrypt webhook %s: %w", stored.ID, err)
	}
	var config storedConfig
	if err := wire.UnmarshalStrict(plaintext, &config); err != nil {
		return nil, fmt.Errorf("decode webhook %s: %w", stored.ID, err)
	}

	w := &Webhook{
		ID:      stored.ID,
		URL:     config.URL,
		Types:   config.Types,
		Key:     config.Key,
		Created: config.Created,
		Creator: stored.Creator,
	}
	if err := wire.UnmarshalStrict(stored.Progress, &w.Progress); err != nil {
		return nil, fmt.Errorf("decode the progress of webhook %s: %w", stored.ID, err)
	}
	return w, nil
}

// event is the same in every attempt and for every webhook, unless its team is renamed.
type event struct {
	id   string
	body []byte // the API documents it as WebhookEvent
}

// events returns the events of a milestone that w subscribes to.
func (w *Webhook) events(hunt fsm.HuntRef, m *view.Milestone) (events []event) {
	happened := map[string]bool{Solved: m.SolvedAt != 0, Finished: m.Finish, Inbox: m.Item != ""}
	for _, t := range Types {
		if !happened[t] || !slices.Contains(w.Types, t) {
			continue
		}

		data := map[string]any{"hunt": hunt.ID, "team": m.Team, "team_name": m.Name, "test": m.Test, "seq": m.Seq}
		if m.Clue != "" {
			data["clue"] = m.Clue
		}
		if t == Inbox {
			data["kind"] = m.Item
			data["item"] = m.ItemID
		} else {
			data["solved_at"] = m.SolvedAt
		}
		body, err := json.Marshal(map[string]any{"type": t, "timestamp": m.At, "data": data})
		if err != nil {
			panic(err) // it has only strings, numbers and times
		}

		// The time distinguishes the events of a team that was deleted and created again.
		id := sha256.Sum256(fmt.Appendf(nil, "%s %d %s %d %d %s", hunt.ID, hunt.Incarnation, m.Team, m.Seq, m.At, t))
		events = append(events, event{"msg_" + hex.EncodeToString(id[:16]), body})
	}
	return events
}
