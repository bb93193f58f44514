// Package webhook delivers a hunt's events to other systems, in the format of Standard Webhooks
// (https://www.standardwebhooks.com).
//
// There is no queue: the teams' journals hold the events, and a webhook holds cursors for each hunt that it covers. The
// controller's leader reads what follows the cursors, sends it, and saves the cursors in the controller. Hence:
//
//  1. An event is sent until the receiver responds with a 2xx status. After a change of leader, the
//     events since the last save are sent again. An event's id is the same every time.
//  2. The events of one range of slots, and so of one team, are sent in order and one at a time. An
//     event that the receiver rejects delays those after it.
//  3. A receiver that is slow or down costs the cluster little memory, and players no time.
//
// DESIGN.md explains how the leader learns which hunts to read.
package webhook

import (
	"encoding/base64"
	"fmt"
	"slices"

	"cairn/cluster/hunt/timeline"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// MaxURL is the limit of a URL, in bytes.
const MaxURL = 2048

// Webhook is a subscription to a hunt's events.
type Webhook struct {
	ID      string
	URL     string // may hold a secret, so it must not be logged
	Types   []string
	Key     []byte // of the signatures
	Created fsm.Time
	Creator string // id of the token that created it or has taken it over; the webhook ends with that token
	AllRuns bool
	Stopped bool // see catalog.Webhook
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

	// Cursors apply to a hunt whose catalog.Delivery has none. They advance only below catalog.DeliveriesLevel.
	Cursors timeline.Cursors `cbor:"5,keyasint,omitempty"`

	RetryAt fsm.Time `cbor:"6,keyasint,omitempty" level:"7"` // the receiver has asked for no request before this time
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
	start := view.Cursor{At: w.Created, Rewind: hunt.Rewind.Number}
	progress := Progress{Cursors: timeline.Start(start, maxParallel)} // even one partition is delivered concurrently

	stored := catalog.Webhook{
		ID:       w.ID,
		Hunt:     hunt.Incarnation,
		Creator:  w.Creator,
		Config:   c.Seal(configPurpose, config),
		Progress: wire.Marshal(progress),
	}
	if w.AllRuns {
		stored.Series = hunt.Series()
	}
	return stored
}

// cursorsIn returns the stored position of the webhook in one of its hunts.
func (w *Webhook) cursorsIn(hunt *catalog.Hunt, d catalog.Delivery) (after timeline.Cursors, _ error) {
	if len(d.Cursors) > 0 {
		if err := wire.UnmarshalStrict(d.Cursors, &after); err != nil {
			return nil, fmt.Errorf("decode the progress of webhook %s: %w", w.ID, err)
		}
		return after, nil
	}

	// Each run has rewinds of its own. A run that was restored from a backup has sent its earlier events already.
	after = slices.Clone(w.Cursors)
	for i := 0; w.AllRuns && i < len(after); i++ {
		after[i].After = view.Cursor{At: max(w.Created, hunt.Restored), Rewind: hunt.Rewind.Number}
	}
	return after, nil
}

// startBy returns the cursors of a webhook that was added under a wrong clock with its start moved from the future to
// just before now, so that it gets the event that has woken it. Any other cursor is unchanged.
func (w *Webhook) startBy(after timeline.Cursors, now fsm.Time) timeline.Cursors {
	after = slices.Clone(after)
	for i := range after {
		if k := &after[i].After; k.At == w.Created && k.At-now > fsm.MaxLead {
			k.At = now - fsm.MaxLead
		}
	}
	return after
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
		AllRuns: stored.Series != "",
		Stopped: stored.Stopped,
	}
	if err := wire.UnmarshalStrict(stored.Progress, &w.Progress); err != nil {
		return nil, fmt.Errorf("decode the progress of webhook %s: %w", stored.ID, err)
	}
	return w, nil
}
