package httpapi

import (
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// A reader's token goes to a warehouse or a dashboard, so it must change nothing, and learn no secret and nothing that
// players have sent. Each of three checks denies what it does not name:
//
//   - The Authorizer admits a reader only to the operations that are declared ForReaders, which are all reads.
//   - The services require permission.Results or TeamResults, and a reader has no permission of an organizer.
//   - forReader names the types of responses, and show.Team.ForReader and show.Event.ForReader name their fields.
//
// Leaderboards and the files of results are written without call.respond. They have only teams' names, scores and
// times.

var errReaderSignIn = fsm.Errorf(fsm.Forbidden, "a reader's token is for programs, and cannot sign a browser in")

// forReader returns what a reader gets of a response. allowed is false for a type that readers must not get.
func forReader(response any) (_ any, allowed bool) {
	switch r := response.(type) {
	case *rest.Team:
		return new(r.ForReader()), true
	case *rest.Teams:
		return &rest.Teams{Teams: show.List(r.Teams, (*rest.Team).ForReader), NextPageToken: r.NextPageToken}, true
	case *rest.Timeline:
		events := show.List(r.Events, (*rest.Event).ForReader)
		return &rest.Timeline{Events: events, NextPageToken: r.NextPageToken}, true
	case *rest.HuntTimeline:
		page := *r
		page.Events = show.List(r.Events, func(e *rest.TimelineEvent) rest.TimelineEvent {
			return rest.TimelineEvent{ID: e.ID, Team: e.Team, Event: e.ForReader()}
		})
		return &page, true
	case *rest.Hunt, *rest.Hunts: // the service adds a document only for organizers
		return r, true
	case *rest.Stats, *rest.WhoAmI, *rest.Routing:
		return r, true
	}
	return nil, false
}
