package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// GetHuntTimeline follows the events of all teams.
var GetHuntTimeline = declare[HuntTimelineParams, None, HuntTimeline](Operation{
	ID: "getHuntTimeline", Method: "GET", Path: huntPath + "/timeline", Access: permission.Results,
	Summary: "Follow the events of all teams, with a token that can be kept",
	Doc: "Each team's events are in order, and the freeze does not apply. Keep `next_page_token`: at any later " +
		"time and on any node, it gives each new event once. The events before a reset or a deletion of " +
		"a team remain for seven days, without their texts.",
	Errors:     []fsm.Kind{fsm.Conflict},
	ForReaders: true,
})

// HuntTimelineParams are the parameters of GetHuntTimeline.
type HuntTimelineParams struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Team        fsm.TeamID  `query:"team" nonempty:"true"` // Only this team's events.
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// HuntTimeline is a page of the events of all teams.
type HuntTimeline struct {
	Events        []TimelineEvent `json:"events"`          // each team's in order
	NextPageToken string          `json:"next_page_token"` // always present; pass it as page_token for what is new
	HasMore       bool            `json:"has_more"`        // further events may be ready; otherwise wait before the next request

	// Restarted means that a restore, an import, accepted claims or a repair of the hunt's times has changed the past.
	// Discard what you have read: this page is the first again.
	Restarted bool `json:"restarted,omitempty"`
	// ChangedTeams are the teams whose earlier events an event of this page may have changed, as an erasure does. Read
	// each again with the parameter team.
	ChangedTeams []fsm.TeamID `json:"changed_teams,omitempty"`
	// ScoresChanged means that an edit, a falling value or the deletion of a visitor may have changed scores without an
	// event. Read them with listTeams and strong consistency, because the leaderboard lacks hidden, disqualified and
	// test teams. It is set only without has_more.
	ScoresChanged bool `json:"scores_changed,omitempty"`
}

// TimelineEvent is an entry of a team's timeline, or its deletion, which has the type deleted and the seq 0.
type TimelineEvent struct {
	ID   string     `json:"id"`   // identifies the event among those of all hunts, also across resets
	Team fsm.TeamID `json:"team"` // the team's id
	Event
}
