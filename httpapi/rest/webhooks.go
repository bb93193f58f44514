package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for webhooks.
var (
	CreateWebhook = declare[HuntPath, NewWebhook, Webhook](Operation{
		ID: "createWebhook", Method: "POST", Path: huntPath + "/webhooks", Access: permission.Organize,
		Summary: "Send a hunt's events to a URL",
		Doc: "The response has the secret with which the receiver verifies signatures. Webhooks ignore the " +
			"freeze. A webhook ends when the token that created it is revoked or expires, unless another token " +
			"has taken it over.",
		Errors:   []fsm.Kind{fsm.Conflict, fsm.KeyReused},
		Statuses: createdOnce, Keyed: true, Fresh: true, GrantsAccess: true,
		Sample: `{"url": "https://example.org/hook", "events": ["clue.solved"]}`,
	})
	ListWebhooks = declare[HuntPath, None, Webhooks](Operation{
		ID: "listWebhooks", Method: "GET", Path: huntPath + "/webhooks", Access: permission.Organize,
		Summary: "List webhooks with the state of their deliveries",
		Doc:     "A webhook for all runs is listed in each run, but only to a token that organizes every run.",
		Fresh:   true,
	})
	TakeOverWebhook = declare[WebhookPath, None, Webhook](Operation{
		ID: "takeOverWebhook", Method: "POST", Path: huntPath + "/webhooks/{webhook}/takeover",
		Access:  permission.Organize,
		Summary: "Tie a webhook to the caller's token, and resume it",
		Doc: "Call it with a new token before the old token is revoked. Both must have the same owner. The " +
			"webhook keeps its secret and its undelivered events. If it has stopped, it continues.",
		Fresh: true, GrantsAccess: true,
	})
	DeleteWebhook = declare[WebhookPath, None, None](Operation{
		ID: "deleteWebhook", Method: "DELETE", Path: huntPath + "/webhooks/{webhook}", Access: permission.Organize,
		Summary: "Delete a webhook",
		Doc:     "Events that have not been delivered are not sent.",
		Fresh:   true,
	})
)

// WebhookPath names a webhook.
type WebhookPath struct {
	Hunt    fsm.HuntID `path:"hunt"`
	Webhook string     `path:"webhook"` // Id of a webhook.
}

// NewWebhook is a request to send a hunt's events to a URL.
type NewWebhook struct {
	URL    string   `json:"url"`                                                                          // http or https, at a public address unless the operator allows others
	Events []string `json:"events,omitempty" enum:"clue.solved,team.finished,inbox.created,team.changed"` // the types to send; the default is all but team.changed

	AllRuns bool `json:"all_runs,omitempty"` // covers the hunt's present and future runs; needs a token that organizes every run
}

// Webhook is a subscription to a hunt's events, with the state of its deliveries.
type Webhook struct {
	ID      string   `json:"id"`                                                                 // identifies the webhook, to delete it
	URL     string   `json:"url"`                                                                // where events are posted
	Events  []string `json:"events" enum:"clue.solved,team.finished,inbox.created,team.changed"` // the types that are sent
	Secret  string   `json:"secret,omitempty"`                                                   // the key of the signatures; present only when it is created
	Created fsm.Time `json:"created_at"`                                                         // earlier events are not sent

	AllRuns bool `json:"all_runs,omitempty"` // it covers all runs of the hunt

	Delivered    uint64    `json:"delivered"`               // the number of requests that the receiver has confirmed
	DeliveredAt  *fsm.Time `json:"delivered_at,omitempty"`  // when it confirmed the latest
	Failure      string    `json:"failure,omitempty"`       // why the latest attempt failed; absent if it did not
	FailingSince *fsm.Time `json:"failing_since,omitempty"` // when the first of the current failures happened
	RetryAt      *fsm.Time `json:"retry_at,omitempty"`      // the receiver has asked for no request before this time
	Stopped      bool      `json:"stopped,omitempty"`       // the receiver has responded with 410; takeOverWebhook resumes the webhook
}

// Webhooks lists a hunt's webhooks.
type Webhooks struct {
	Webhooks []Webhook `json:"webhooks"` // oldest first
}

// WebhookEvent is the body that a webhook's receiver gets.
type WebhookEvent struct {
	Type      string      `json:"type" enum:"clue.solved,team.finished,inbox.created,team.changed"` // what happened
	Timestamp fsm.Time    `json:"timestamp"`                                                        // when it was recorded
	Data      WebhookData `json:"data"`                                                             // the details
}

// WebhookData describes what happened to a team.
type WebhookData struct {
	Hunt     fsm.HuntID `json:"hunt"`                                 // the hunt's id
	Team     fsm.TeamID `json:"team"`                                 // the team's id
	TeamName string     `json:"team_name"`                            // the team's name when the event was sent; empty once it is deleted
	Test     bool       `json:"test"`                                 // it is a test team
	Seq      uint32     `json:"seq"`                                  // the event's position in the team's timeline; 0 for a deletion
	Clue     fsm.ClueID `json:"clue,omitempty"`                       // the clue's id; absent for a general question
	SolvedAt *fsm.Time  `json:"solved_at,omitempty"`                  // the time that counts; after a review or a rejudge, that of the guess
	Item     string     `json:"item,omitempty"`                       // for inbox.created: the item's id
	Kind     string     `json:"kind,omitempty" enum:"question,photo"` // for inbox.created: the kind of the item

	Score  *int64 `json:"score,omitempty"`                                    // for team.changed: the team's new score
	Change string `json:"change,omitempty"`                                   // for team.changed: the type of the event in the hunt's timeline, such as hint, adjustment, reset or deleted
	Status string `json:"status,omitempty" enum:"active,hidden,disqualified"` // for team.changed: the team's new status, if that was set
}
