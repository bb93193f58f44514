package client_test

import (
	"context"
	"fmt"
	"log"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// An organizer creates a hunt and a team, submits two guesses for it, and reads them back page by page.
func Example() {
	addr, token, stop := startNode() // stands for "cairn serve" and its admin token
	defer stop()

	ctx := context.Background()
	c, err := client.New([]string{addr}, token)
	if err != nil {
		log.Fatal(err)
	}
	defer c.HTTP.CloseIdleConnections()

	hunt, err := client.Call(ctx, c, rest.CreateHunt, nil, rest.Document(`
id: old-town
clues:
  - {id: gate, prompt: "Which animal guards the gate?", answers: [lion], points: 10}
`))
	if err != nil {
		log.Fatal(err)
	}
	_, err = client.Call(ctx, c, rest.CreateTeam, rest.HuntPath{Hunt: hunt.ID}, rest.NewTeam{ID: "red", Name: "Red"})
	if err != nil {
		log.Fatal(err)
	}

	red := rest.TeamPath{Hunt: hunt.ID, Team: "red"}
	for _, answer := range []string{"bear", "Lion"} {
		result, err := client.Call(ctx, c, rest.SubmitGuess, red, rest.NewSubmission{Clue: "gate", Answer: answer})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(result.Verdict, result.Score)
	}

	history := rest.TeamPage{Hunt: hunt.ID, Team: "red", PageSize: 1}
	for page, err := range client.Pages(ctx, c, rest.ListTeamSubmissions, history) {
		if err != nil {
			log.Fatal(err)
		}
		for _, guess := range page.Submissions {
			fmt.Println(guess.Answer)
		}
	}

	_, err = client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: "new-town"}, nil)
	fmt.Println(fsm.KindOf(err))

	// Output:
	// incorrect 0
	// correct 10
	// Lion
	// bear
	// not_found
}
