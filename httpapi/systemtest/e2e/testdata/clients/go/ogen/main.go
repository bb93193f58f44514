// This program plays a hunt with the client of ogen. It panics at any unexpected response.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/ogen-go/ogen/ogenerrors"

	"clients/ogen/api"
)

// token is a bearer token. An operation that needs none does not ask for it.
type token string

func (t token) Bearer(context.Context, api.OperationName) (api.Bearer, error) {
	return api.Bearer{Token: string(t)}, nil
}

func (token) Cookie(context.Context, api.OperationName) (api.Cookie, error) {
	return api.Cookie{}, ogenerrors.ErrSkipClientSecurity
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// body returns the body of a response, which must be a T. Each status has a type of its own, with this method.
func body[T any](response any, err error) T {
	typed, ok := must(response, err).(interface{ GetResponse() T })
	if !ok {
		panic(fmt.Sprintf("unexpected response: %+v", response))
	}
	return typed.GetResponse()
}

// lines parses the response to a batch. ogen generates no type for its lines.
func lines[Line any](r io.Reader) (all []Line) {
	for decoder := json.NewDecoder(r); decoder.More(); {
		var line Line
		all = append(all, *must(&line, decoder.Decode(&line)))
	}
	return all
}

func main() {
	ctx := context.Background()
	url, hunt := os.Args[1], os.Args[3]
	picture := must(os.ReadFile(os.Args[4]))
	text := api.NewOptString

	admin := must(api.NewClient(url, token(os.Args[2])))
	document := &api.HuntDocument{ID: api.ID(hunt), Clues: []api.DocumentClue{
		{ID: "gate", Points: api.NewOptInt(10), Answers: []any{"iron"}},
		{ID: "pose", Answers: []any{map[string]any{"kind": "photo"}}},
	}}
	created := must(admin.CreateHunt(ctx, document, api.CreateHuntParams{})).(*api.CreateHuntCreated)
	fmt.Println("create:", len(created.Response.Document.Value.Clues))

	newTeam := &api.NewTeam{ID: text("owls"), Name: text("Owls")}
	owls := must(admin.CreateTeam(ctx, newTeam, api.CreateTeamParams{Hunt: hunt})).(*api.CreateTeamCreated)
	join := &api.Join{Code: owls.Response.Team.JoinCode.Value}
	joined := body[api.Joined](must(api.NewClient(url, token(""))).JoinTeam(ctx, join, api.JoinTeamParams{Hunt: hunt}))
	fmt.Println("join:", joined.Team.Value.ID)

	team := must(api.NewClient(url, token(joined.Token.Value)))
	guess := func(key string, s api.NewSubmission) (api.SubmitGuessRes, error) {
		return team.SubmitGuess(ctx, &s, api.SubmitGuessParams{Hunt: hunt, Team: "owls", IdempotencyKey: text(key)})
	}
	right := api.NewSubmission{Clue: text("gate"), Answer: text("iron")}
	fmt.Println("guess:", body[api.Submission](guess("k1", right)).Verdict)
	wrong := api.NewSubmission{Clue: text("gate"), Answer: text("wood")}
	fmt.Println("error:", body[api.Problem](guess("k1", wrong)).Code)

	importBatches(ctx, admin, hunt)

	upload := api.UploadMediaReq{Data: bytes.NewReader(picture)}
	media := body[api.Media](team.UploadMedia(ctx, upload, api.UploadMediaParams{Hunt: hunt}))
	photo := api.NewSubmission{Clue: text("pose"), Media: text(media.ID)}
	fmt.Println("upload:", body[api.Submission](guess("k2", photo)).Verdict)
	file := body[api.DownloadMediaOK](team.DownloadMedia(ctx, api.DownloadMediaParams{Hunt: hunt, Media: media.ID}))
	fmt.Println("download:", bytes.Equal(must(io.ReadAll(file)), picture))

	board := body[api.Leaderboard](admin.GetLeaderboard(ctx, api.GetLeaderboardParams{
		Hunt: hunt, Consistency: api.NewOptGetLeaderboardConsistency("strong"),
	}))
	fmt.Println("leaderboard:", board.Leaderboard[0].Team, board.Leaderboard[0].Score)
	feed := body[api.CTFtimeFeed](admin.GetCTFtimeFeed(ctx, api.GetCTFtimeFeedParams{
		Hunt: hunt, Consistency: api.NewOptGetCTFtimeFeedConsistency("strong"),
	}))
	fmt.Println("feed:", feed.Standings[0].Team, feed.Standings[0].Score)

	followEvents(ctx, team, hunt)
}

func importBatches(ctx context.Context, admin *api.Client, hunt string) {
	newTeams := api.ImportTeamsReq{Data: strings.NewReader(`{"id": "larks", "name": "Larks"}
{"id": "wrens", "name": "Wrens"}`)}
	teams := lines[struct{ Status string }](
		body[api.ImportTeamsOK](admin.ImportTeams(ctx, newTeams, api.ImportTeamsParams{Hunt: hunt})))
	fmt.Println("teams:", teams[0].Status, teams[1].Status)

	guesses := api.ImportSubmissionsReq{Data: strings.NewReader(
		`{"key": "b1", "team": "larks", "clue": "gate", "answer": "wood"}
{"key": "b2", "team": "absent", "clue": "gate", "answer": "iron"}`)}
	results := lines[struct {
		Verdict string
		Error   api.Problem
	}](body[api.ImportSubmissionsOK](admin.ImportSubmissions(ctx, guesses, api.ImportSubmissionsParams{Hunt: hunt})))
	fmt.Println("batch:", results[0].Verdict, results[1].Error.Code)
}

func followEvents(ctx context.Context, team *api.Client, hunt string) {
	params := api.StreamEventsParams{Hunt: hunt, QueryLastEventID: api.NewOptString("0")}
	stream := must(team.StreamEvents(ctx, params)).(*api.StreamEventsOK)
	defer stream.Close()

	var state, verdict, leader string
	for state == "" || verdict == "" || leader == "" {
		switch e := must(stream.Next(ctx)); {
		case e.IsStreamedHunt():
			state = string(e.StreamedHunt.Data.State)
		case e.IsStreamedTeam() && verdict == "":
			verdict = string(e.StreamedTeam.Data.Verdict.Value)
		case e.IsStreamedLeaderboard() && len(e.StreamedLeaderboard.Data.Leaderboard) > 0:
			leader = e.StreamedLeaderboard.Data.Leaderboard[0].Team
		}
	}
	fmt.Println("events:", state, verdict, leader)
}
