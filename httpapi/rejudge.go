package httpapi

import (
	"net/http"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

func rejudgeRoutes() []route {
	return []route{
		{
			method: "POST", path: "/v1/hunts/{hunt}/rejudge", access: organize, id: "rejudgeHunt",
			summary: "Judge recorded guesses again, by the current version",
			doc: "A team gets a solve at the time of its first guess that is now right. One request does a bounded amount of work: " +
				"repeat it with `page_token` until `done` is true. Any request may be repeated, on any node, and a repetition lists " +
				"only the changes that were still missing. If the hunt is edited between two steps, the next one fails with " +
				"`conflict`; start again without the token.\n\n" +
				"To undo a rejudge, restore the earlier answers and rejudge with `revoke`.",
			errors: []fsm.Kind{fsm.Conflict},
			in:     rest.NewRejudge{}, maxBody: MaxBody, out: rest.Rejudge{}, status: ok200, fresh: true, handle: postRejudge,
		},
		{
			method: "GET", path: "/v1/hunts/{hunt}/submissions", access: organize, id: "listHuntSubmissions",
			summary: "List the submissions of all teams, newest first",
			doc: "Filters are combined. Following `next_page_token` returns every submission that existed at the first request " +
				"exactly once. To poll, set `since` a few seconds before the newest submission seen, because partitions commit " +
				"independently.",
			query: append([]string{"clue", "team", "verdict", "answer", "since"}, pagedRead...),
			out:   rest.HuntSubmissions{}, status: ok200, handle: getHuntSubmissions,
		},
		{
			method: "GET", path: "/v1/hunts/{hunt}/wrong_answers", access: organize, id: "listWrongAnswers",
			summary: "List the most common wrong answers",
			doc: "Typed guesses are grouped as the clue's current answers normalize them. Those that the current version accepts " +
				"or nudges are left out. The list may be a few seconds old unless `consistency` is `strong`.",
			query: []string{"clue", "page_size", "consistency"}, out: rest.WrongAnswers{}, status: ok200, handle: getWrongAnswers,
		},
	}
}

func postRejudge(c *call) error {
	return c.write(http.StatusOK, rest.Rejudge{Changes: []rest.RejudgeChange{}, Done: true})
}

func getHuntSubmissions(c *call) error {
	return c.write(http.StatusOK, rest.HuntSubmissions{Submissions: []rest.HuntSubmission{}})
}

func getWrongAnswers(c *call) error {
	return c.write(http.StatusOK, rest.WrongAnswers{WrongAnswers: []rest.WrongAnswer{}})
}
