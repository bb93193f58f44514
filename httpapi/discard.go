package httpapi

import (
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func discardRoutes() []route {
	return []route{
		{
			id: "deleteTeam", method: "DELETE", path: "/v1/hunts/{hunt}/teams/{team}", access: organize, summary: "Delete a team",
			doc: "Its events and photos are deleted, and its tokens and join code are revoked. The id may be used again, for a team that " +
				"shares nothing with this one. A retry with the same `Idempotency-Key` does not delete that new team.",
			headers: keyed, status: deleted, handle: pending,
		},
		{
			id: "resetTeam", method: "POST", path: "/v1/hunts/{hunt}/teams/{team}/reset", access: organize, summary: "Clear a team's play",
			doc: "Its guesses, solves, hints, skips, adjustments, questions and photos are deleted, and so is a start that it took itself. " +
				"It keeps its profile, token and join code. A retry of a request that preceded the reset is a conflict.",
			headers: keyed, out: rest.Team{}, status: ok200, handle: pending,
		},
		{
			id: "eraseHunt", method: "POST", path: "/v1/hunts/{hunt}/erase", access: organize, summary: "Erase the teams' photos or positions",
			doc: "They are gone from the API and the media store at once, and from logs and snapshots at the next compaction. Scores do " +
				"not change. One request works for at most half of its timeout; repeat it with `page_token` until `done` is true.",
			errors: []fsm.Kind{fsm.Invalid}, in: rest.NewErasure{}, out: rest.Erasure{}, status: ok200, fresh: true, handle: pending,
		},
	}
}
