// This program plays a hunt with the client of oapi-codegen. It panics at any unexpected response.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"os"

	"github.com/tmaxmax/go-sse"

	"clients/oapicodegen/api"
)

const ndjson = "application/x-ndjson"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// connect returns a client that sends a bearer token, unless it is empty.
func connect(token string) *api.ClientWithResponses {
	authorize := func(_ context.Context, r *http.Request) error {
		if token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
		return nil
	}
	return must(api.NewClientWithResponses(os.Args[1], api.WithRequestEditorFn(authorize)))
}

// toLines returns the body of a batch.
func toLines[Line any](lines ...Line) *bytes.Buffer {
	var body bytes.Buffer
	for _, line := range lines {
		body.Write(append(must(json.Marshal(line)), '\n'))
	}
	return &body
}

// line parses one line of the response to a batch.
func line[Line any](body []byte, index int) (parsed Line) {
	return *must(&parsed, json.Unmarshal(bytes.Split(body, []byte("\n"))[index], &parsed))
}

func main() {
	ctx := context.Background()
	admin, hunt := connect(os.Args[2]), os.Args[3]
	picture := must(os.ReadFile(os.Args[4]))

	var iron, photo api.DocumentAnswer
	must(iron, iron.FromDocumentAnswer0("iron"))
	must(photo, photo.FromDocumentAnswerFields(api.DocumentAnswerFields{Kind: new(api.DocumentAnswerFieldsKindPhoto)}))
	document := api.HuntDocument{Id: hunt, Clues: &[]api.DocumentClue{
		{Id: "gate", Points: new(10), Answers: []api.DocumentAnswer{iron}},
		{Id: "pose", Answers: []api.DocumentAnswer{photo}},
	}}
	created := must(admin.CreateHuntWithResponse(ctx, nil, document)).JSON201
	fmt.Println("create:", len(*created.Document.Clues))

	owls := must(admin.CreateTeamWithResponse(ctx, hunt, nil, api.NewTeam{Id: new("owls"), Name: new("Owls")})).JSON201
	joined := must(connect("").JoinTeamWithResponse(ctx, hunt, nil, api.Join{Code: *owls.Team.JoinCode})).JSON200
	fmt.Println("join:", joined.Team.Id)

	team := connect(*joined.Token)
	guess := func(key string, s api.NewSubmission) *api.SubmitGuessResponse {
		return must(team.SubmitGuessWithResponse(ctx, hunt, "owls", &api.SubmitGuessParams{IdempotencyKey: &key}, s))
	}
	fmt.Println("guess:", guess("k1", api.NewSubmission{Clue: new("gate"), Answer: new("iron")}).JSON200.Verdict)
	reused := guess("k1", api.NewSubmission{Clue: new("gate"), Answer: new("wood")})
	fmt.Println("error:", reused.ApplicationproblemJSON422.Code)

	importBatches(ctx, admin, hunt)

	upload := bytes.NewReader(picture)
	media := must(team.UploadMediaWithBodyWithResponse(ctx, hunt, nil, "application/octet-stream", upload)).JSON201
	fmt.Println("upload:", guess("k2", api.NewSubmission{Clue: new("pose"), Media: &media.Id}).JSON200.Verdict)
	fmt.Println("download:", bytes.Equal(must(team.DownloadMediaWithResponse(ctx, hunt, media.Id, nil)).Body, picture))

	board := must(admin.GetLeaderboardWithResponse(ctx, hunt, &api.GetLeaderboardParams{
		Consistency: new(api.GetLeaderboardParamsConsistency("strong")),
	})).JSON200
	fmt.Println("leaderboard:", board.Leaderboard[0].Team, board.Leaderboard[0].Score)
	feed := must(admin.GetCTFtimeFeedWithResponse(ctx, hunt, &api.GetCTFtimeFeedParams{
		Consistency: new(api.GetCTFtimeFeedParamsConsistency("strong")),
	})).JSON200
	fmt.Println("feed:", feed.Standings[0].Team, feed.Standings[0].Score)

	followEvents(ctx, team, hunt)
}

func importBatches(ctx context.Context, admin *api.ClientWithResponses, hunt string) {
	newTeams := toLines(
		api.NewTeam{Id: new("larks"), Name: new("Larks")},
		api.NewTeam{Id: new("wrens"), Name: new("Wrens")},
	)
	teams := must(admin.ImportTeamsWithBodyWithResponse(ctx, hunt, nil, ndjson, newTeams)).Body
	fmt.Println("teams:", *line[api.TeamLine](teams, 0).Status, *line[api.TeamLine](teams, 1).Status)

	guesses := toLines(
		api.BatchLine{Key: "b1", Team: "larks", Clue: new("gate"), Answer: new("wood")},
		api.BatchLine{Key: "b2", Team: "absent", Clue: new("gate"), Answer: new("iron")},
	)
	results := must(admin.ImportSubmissionsWithBodyWithResponse(ctx, hunt, nil, ndjson, guesses)).Body
	fmt.Println("batch:", line[api.Submission](results, 0).Verdict, line[api.BatchError](results, 1).Error.Code)
}

func followEvents(ctx context.Context, team *api.ClientWithResponses, hunt string) {
	// StreamEventsWithResponse would wait for the end of the stream.
	response := must(team.StreamEvents(ctx, hunt, &api.StreamEventsParams{LastEventId: new("0")}))
	defer response.Body.Close()
	next, stop := iter.Pull2(sse.Read(response.Body, nil))
	defer stop()

	var state, verdict, leader string
	for state == "" || verdict == "" || leader == "" {
		switch e := must(nextEvent(next).ValueByDiscriminator()).(type) {
		case api.StreamedHunt:
			state = string(e.Data.State)
		case api.StreamedTeam:
			if verdict == "" && e.Data.Verdict != nil {
				verdict = string(*e.Data.Verdict)
			}
		case api.StreamedLeaderboard:
			if len(e.Data.Leaderboard) > 0 {
				leader = e.Data.Leaderboard[0].Team
			}
		}
	}
	fmt.Println("events:", state, verdict, leader)
}

// nextEvent returns the next server-sent event in the form of the schema ServerEvent.
func nextEvent(next func() (sse.Event, error, bool)) (event api.ServerEvent) {
	e, err, ok := next()
	if err != nil || !ok {
		panic(fmt.Sprint("the stream ended: ", err))
	}
	return *must(&event, event.UnmarshalJSON(fmt.Appendf(nil, `{"event": %q, "data": %s}`, e.Type, e.Data)))
}
